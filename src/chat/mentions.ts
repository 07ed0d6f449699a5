/** Finds mentions in a text. The result may differ between Unicode versions, so the state machine must not depend on it. */

import { addCount, addTo, removeFrom } from '../lib/multimap';
import { MAX_MENTIONS, type Mention, type Resolution } from './notified';

/** Matches an unterminated code block. Its opening fence must be at the start or the end of a line. */
const OPEN = /(?<=^|\n)```[\s\S]*$|```[\w+#.-]{0,16}(?:\n[\s\S]*)?$/;
/** Matches a code block or inline code. */
const CODE = new RegExp(
  `(${/````[\s\S]*?(?:````|$)|```[\s\S]*?```/.source}|${OPEN.source}|${/``[^`\n].*?``|`[^`\n]+`/.source})`,
);

/** Splits a text into alternating prose and code. The parts at odd indexes are code. */
export function splitAtCode(text: string): readonly string[] {
  return text.includes('`') ? text.split(CODE) : [text];
}

/** A line of a quotation. `>= 5` and `>_<` are none. */
const QUOTATION = /^[ \t]*(?:[-+*] +|\d+[.)] +){0,8}>(?![=_<.:]).*/gm;
/** A URL, from the first characters that show it to be one. In a Markdown link it ends at `)`, and without a scheme where ASCII ends. */
const URL_TAIL =
  /\]\([a-z]+:[^\s()]*\)|(?::\/\/|\bwww\.|\bmailto:)[\p{L}\p{N}\p{M}!#-;=?-~]*|(?<=\w)\.[a-z]{2,8}\/[!#-;=?-~]*/giu;

/** A letter of a script in which no space follows a name. */
const UNSPACED =
  /[\p{scx=Hani}\p{scx=Hira}\p{scx=Kana}\p{sc=Hang}\p{sc=Thai}\p{sc=Laoo}\p{sc=Khmr}\p{sc=Mymr}\p{sc=Tibt}]/u;
/** Hebrew and Arabic write "and" and "to" directly before a name. */
const AFTER_PREFIX = /(?<=[\p{sc=Hebr}\p{sc=Arab}]-?)@/u;
/** A part of a word in a script with spaces. The two marks that end emoji, such as the warning sign, are none. */
const LETTER = String.raw`(?!${UNSPACED.source}|\ufe0f|\u20e3)[\p{L}\p{N}\p{M}]`;
/** These sticky patterns match where a word, an address or a path continues, so that no name can end or begin there. */
const CONTINUES = new RegExp(
  String.raw`\p{M}|(?<!${UNSPACED.source})(?:[-.@]|_{0,2})${LETTER}|[/\\]${LETTER}|:[\w.-]{1,63}\.(?:org|com|net|im)\b`,
  'uy',
);
const IS_INSIDE = new RegExp(
  String.raw`(?<=${LETTER}(?:[-+]|_{0,2}))(?!${UNSPACED.source}|${AFTER_PREFIX.source})|(?<=${LETTER}[.@])${LETTER}|(?<=[/\\=])`,
  'uy',
);

const NAME = /[\p{L}\p{N}][\p{L}\p{N}\p{M}_.-]{0,127}/u.source;
/** `@name` anywhere, or `name:` at the start, as on IRC. Chinese and Japanese keyboards type the wide forms. */
const CANDIDATE = new RegExp(String.raw`[@＠](${NAME})|^(${NAME})[:：](?![:/\\\d\0])`, 'gu');
const WHOLE_ROOM = /^(?:channel|all|everyone|room|here)$/i;

/** Where no space ends a nick, each beginning of the word is looked up. These bound its length, and the lookups for one text. */
const MAX_PREFIX_UNITS = 32;
const MAX_PREFIXES = 512;
/** Keywords are matched in this many UTF-16 units at the start of a text. */
export const KEYWORD_UNITS = 8192;

function matchesAt(pattern: RegExp, text: string, at: number): boolean {
  pattern.lastIndex = at;
  return pattern.test(text);
}

/** Blanks out code, quotations and URLs. All other characters keep their offsets. */
function proseOf(text: string): string {
  const blank = (part: string) => part.replace(/./g, '\0');
  const parts = splitAtCode(text).map((part, at) => (at % 2 === 0 ? part : blank(part)));
  return parts.join('').replace(QUOTATION, blank).replace(URL_TAIL, blank);
}

/** A fast test on UTF-8 that most texts fail: it looks for `@`, `:` and the first byte of their wide forms. */
export function mayMention(bytes: Uint8Array): boolean {
  return bytes.includes(0x40) || bytes.includes(0x3a) || bytes.includes(0xef);
}

/** @param numberOf the number of the person with this nick. Where several nicks fit, the longest counts */
export function findMentions(
  text: string,
  numberOf: (nick: string) => number | undefined,
): Pick<Resolution, 'mentions' | 'everyone'> {
  const mentions: Mention[] = [];
  let prefixesLeft = MAX_PREFIXES;
  let everyone: Resolution['everyone'];
  const prose = text.search(CANDIDATE) < 0 ? '' : proseOf(text);
  for (const { index: from, 1: word = '', 2: leading = '' } of prose === '' ? [] : prose.matchAll(CANDIDATE)) {
    const addressed = leading && numberOf(leading);
    if (addressed) mentions.push({ person: addressed, from, to: leading.length });
    // `@ann/@bob` is no path.
    if (matchesAt(IS_INSIDE, prose, from) && mentions.at(-1)?.to !== from - 1) continue;
    const end = from + 1 + word.length;
    for (
      let to = end;
      to > from + 1 && mentions.length < MAX_MENTIONS;
      to = Math.min(to - 1, from + 1 + MAX_PREFIX_UNITS)
    ) {
      if (to < end && prefixesLeft === 0) break;
      if (matchesAt(CONTINUES, prose, to)) continue;
      if (to < end) prefixesLeft -= 1;
      const name = prose.slice(from + 1, to);
      const person = WHOLE_ROOM.test(name) ? 0 : numberOf(name);
      if (person === undefined) continue;
      if (person === 0 && everyone !== 'channel') everyone = /here/i.test(name) ? 'here' : 'channel';
      mentions.push({ person, from, to });
      break;
    }
  }
  return { mentions, everyone };
}

/** Finds whose keywords a text has, as whole words and ignoring case. The time does not grow with the number of keywords. */
export class KeywordIndex<Owner> {
  private readonly byKeyword = new Map<string, Set<Owner>>();
  /** For each first character, how many keywords there are of each length. */
  private readonly lengths = new Map<string, Map<number, number>>();
  /** The keywords of everybody who has some. */
  readonly owners = new Map<Owner, readonly string[]>();

  set(owner: Owner, keywords: readonly string[]): void {
    this.count(owner, -1);
    if (keywords.length === 0) this.owners.delete(owner);
    else this.owners.set(owner, keywords.map(comparable));
    this.count(owner, 1);
  }

  ownersIn(text: string): readonly Owner[] {
    const start = comparable(text.slice(0, KEYWORD_UNITS));
    // Blanking out code and links is the slow part, and most texts have no keyword anywhere.
    return this.match(start).length === 0 ? [] : this.match(proseOf(start));
  }

  private match(prose: string): readonly Owner[] {
    const found = new Set<ReadonlySet<Owner>>();
    for (let from = 0; from < prose.length; from += 1) {
      const lengths =
        !(isAsciiLetter(prose, from) && isAsciiLetter(prose, from - 1)) && this.lengths.get(prose.charAt(from));
      if (!lengths) continue;
      for (const length of lengths.keys()) {
        const owners = from + length <= prose.length && this.byKeyword.get(prose.slice(from, from + length));
        if (
          owners &&
          !found.has(owners) &&
          !matchesAt(IS_INSIDE, prose, from) &&
          !matchesAt(CONTINUES, prose, from + length)
        )
          found.add(owners);
      }
    }
    return [...new Set([...found].flatMap((owners) => [...owners]))];
  }

  private count(owner: Owner, change: 1 | -1): void {
    for (const keyword of this.owners.get(owner) ?? []) {
      const first = keyword.charAt(0);
      const lengths = this.lengths.get(first) ?? new Map();
      addCount(lengths, keyword.length, change);
      if (lengths.size > 0) this.lengths.set(first, lengths);
      else this.lengths.delete(first);
      (change > 0 ? addTo : removeFrom)(this.byKeyword, keyword, owner);
    }
  }
}

function isAsciiLetter(lowerCase: string, at: number): boolean {
  return at >= 0 && lowerCase.charCodeAt(at) >= 0x61 && lowerCase.charCodeAt(at) <= 0x7a;
}

/** Normalizes a text for comparison. NFC is needed because some keyboards write an accented letter as two characters. */
function comparable(text: string): string {
  return text.normalize('NFC').toLowerCase();
}
