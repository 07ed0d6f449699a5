/** Finds mentions in a text. The result may differ between Unicode versions, so the state machine must not depend on it. */

import { MAX_MENTIONS } from './limits';
import type { Mention, Resolution } from './notified';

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

/** Converts the prose and the code of a text separately. By default, code stays as it is. */
export function mapProse(text: string, inProse: (prose: string) => string, inCode = (code: string) => code): string {
  const parts = splitAtCode(text).map((part, at) => (at % 2 === 0 ? inProse(part) : inCode(part)));
  return parts.join('');
}

/** Matches a line of a Markdown block quote, but not a line such as `>= 5` or `>_<`. */
const QUOTATION = /^[ \t]*(?:[-+*] +|\d+[.)] +){0,8}>(?![=_<.:]).*/gm;
/**
 * Matches a URL from its first distinctive characters, such as `://`, to its end. In a Markdown link it ends at `)`,
 * and without a scheme it ends at the first non-ASCII character.
 */
const URL_TAIL =
  /\]\([a-z]+:[^\s()]*\)|(?::\/\/|\bwww\.|\bmailto:)[\p{L}\p{N}\p{M}!#-;=?-~]*|(?<=\w)\.[a-z]{2,8}\/[!#-;=?-~]*/giu;

/** A letter of a script in which no space follows a name. */
export const UNSPACED =
  /[\p{scx=Hani}\p{scx=Hira}\p{scx=Kana}\p{sc=Hang}\p{sc=Thai}\p{sc=Laoo}\p{sc=Khmr}\p{sc=Mymr}\p{sc=Tibt}]/u;
/** Matches an `@` directly after a Hebrew or Arabic letter. Those languages attach "and" and "to" to a name without a space. */
const AFTER_PREFIX = /(?<=[\p{sc=Hebr}\p{sc=Arab}]-?)@/u;
/**
 * Matches a letter, digit or combining mark of a script that separates words by spaces. It excludes U+FE0F and U+20E3,
 * the combining marks that end some emoji.
 */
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

/** An invisible character (word joiner) that keeps an `@name` directly after it from counting as a mention. */
export const NO_MENTION = '\u2060';
/**
 * An invisible character (invisible separator) that turns off keyword matching for the rest of its line. Clients remove
 * it.
 */
export const NO_KEYWORDS = '\u2063';
/**
 * The suffix of a message that a bot is still streaming. It also keeps the spaces at the end of a chunk from being
 * trimmed.
 */
export const OPEN_END = `${NO_MENTION}…`;

const NAME = /[\p{L}\p{N}][\p{L}\p{N}\p{M}_.-]{0,127}/u.source;
/** `@name` anywhere, or `name:` at the start, as on IRC. Chinese and Japanese keyboards type the wide forms. */
const CANDIDATE = new RegExp(String.raw`[@＠](?:(${NAME})|(?=[\p{S}\p{P}]))|^(${NAME})[:：](?![:/\\\d\0])`, 'gu');
/** The text after an `@` that may belong to a name. It is long enough for `nick (Display Name)`. */
const PHRASE = /^[^@＠\n\0]{0,120}/u;
/** The names that mention a whole room. */
export const WHOLE_ROOM_NAME = /^(?:channel|all|everyone|room|here)$/i;

/**
 * In scripts without spaces, a nick's end is unknown, so each prefix of the word is looked up. These constants bound
 * the length of a prefix, and the number of lookups for one text.
 */
const MAX_PREFIX_UNITS = 32;
const MAX_PREFIXES = 512;

export function isWordStart(text: string, at: number): boolean {
  IS_INSIDE.lastIndex = at;
  return !isInAsciiWord(text, at) && !IS_INSIDE.test(text);
}

export function isWordEnd(text: string, at: number): boolean {
  CONTINUES.lastIndex = at;
  return !isInAsciiWord(text, at) && !CONTINUES.test(text);
}

/** A fast check for the most common case: whether an offset lies between two lower-case ASCII letters or digits, and so inside a word. */
function isInAsciiWord(text: string, at: number): boolean {
  const isPlain = (unit: number) => (unit >= 0x61 && unit <= 0x7a) || (unit >= 0x30 && unit <= 0x39);
  return at > 0 && at < text.length && isPlain(text.charCodeAt(at - 1)) && isPlain(text.charCodeAt(at));
}

/** Blanks out code, Markdown block quotes and URLs. All other characters keep their offsets. */
export function proseOf(text: string): string {
  const blank = (part: string) => part.replace(/.+/g, ({ length }) => '\0'.repeat(length));
  const withoutCode = mapProse(text, (prose) => prose, blank);
  return withoutCode.replace(QUOTATION, blank).replace(URL_TAIL, blank);
}

/** Returns the name in a text that begins with `name:`, which is the IRC way to mention somebody. */
export function leadingName(text: string): string | undefined {
  return text.matchAll(CANDIDATE).next().value?.[2];
}

/** The name in a mention as it was typed, without its `@`. */
export function mentionedName(text: string, { from, to }: Pick<Mention, 'from' | 'to'>): string {
  return text.slice(from, to).replace(/^[@＠]/, '');
}

/**
 * A quick check that rules out mentions in most texts: it searches the UTF-8 for `@`, `:` and the first byte of their
 * wide forms.
 */
export function mayMention(bytes: Uint8Array): boolean {
  return bytes.includes(0x40) || bytes.includes(0x3a) || bytes.includes(0xef);
}

/**
 * Finds the mentions of people, groups and the whole room in a text, outside of code, Markdown block quotes and URLs.
 * @param numberOf returns the numeric ID of the person or group with this name. Where several nicks fit, the longest counts
 * @param decide chooses the mention for the `@` at offset `from`, given the text after the `@` and the mention by nick, if there is one
 */
export function findMentions(
  text: string,
  numberOf: (nick: string) => number | undefined,
  decide?: (phrase: string, from: number, byNick: Mention | undefined) => Mention | undefined,
): Pick<Resolution, 'mentions' | 'everyone'> {
  const mentions: Mention[] = [];
  let prefixesLeft = MAX_PREFIXES;
  let everyone: Resolution['everyone'];
  // Test for `@` and `:` first: most texts have neither, and `CANDIDATE` is slow to rule them out.
  const prose = /[@＠:：]/.test(text) && text.search(CANDIDATE) >= 0 ? proseOf(text) : '';
  for (const { index: from, 1: word = '', 2: leading = '' } of prose === '' ? [] : prose.matchAll(CANDIDATE)) {
    const addressed = leading && numberOf(leading);
    if (addressed) mentions.push({ person: addressed, from, to: leading.length });
    if (leading || text[from - 1] === NO_MENTION || mentions.length >= MAX_MENTIONS) continue;
    // Skip an `@` inside a word or a path, unless it follows another mention, as in `@ann/@bob`.
    if (!isWordStart(prose, from) && mentions.at(-1)?.to !== from - 1) continue;
    const end = from + 1 + word.length;
    let found: Mention | undefined;
    for (let to = end; to > from + 1; to = Math.min(to - 1, from + 1 + MAX_PREFIX_UNITS)) {
      if (to < end && prefixesLeft === 0) break;
      if (!isWordEnd(prose, to)) continue;
      if (to < end) prefixesLeft -= 1;
      const name = prose.slice(from + 1, to);
      const person = WHOLE_ROOM_NAME.test(name) ? 0 : numberOf(name);
      if (person === undefined) continue;
      if (person === 0 && everyone !== 'channel') everyone = /here/i.test(name) ? 'here' : 'channel';
      found = { person, from, to };
      break;
    }
    if (decide && (found ? found.person > 0 : isWordEnd(prose, end)))
      found = decide(PHRASE.exec(prose.slice(from + 1))?.[0] ?? '', from, found);
    if (found) mentions.push(found);
  }
  return { mentions, everyone };
}
