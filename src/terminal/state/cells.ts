/** Text in terminal cells: splits it into graphemes, measures its width, and truncates or wraps it. */
import { eastAsianWidth } from 'get-east-asian-width';
import { LINK_END, LINK_START } from '../../client/text/links';
import { sanitize, sanitizeLine } from '../../client/text/sanitize';
import { composed } from '../../lib/unicode';

/** The most combining marks that are kept on one letter. More would overflow into the rows above and below. */
const MAX_MARKS = 4;
const ASCII = /^[\n -~]*$/;
/** Text is passed to `Intl.Segmenter` in chunks of this many UTF-16 units, because it is slow on long strings. */
const SLICE_UNITS = 64;
/** Text in which each UTF-16 unit is a grapheme: Latin letters, punctuation, and the symbols that the window draws. */
const NEVER_JOINED = /^[\n -\u02ff\u2010-\u2027\u2190-\u2bff]*$/;

/** Matches an Arabic or Persian letter followed by a zero-width non-joiner, which is kept because spelling needs it. */
const UNJOINED = /^(?=\p{L})\p{sc=Arabic}.*\u200c$/u;
/** Matches symbols such as trigrams, which are wide in glibc or since Unicode 16, and narrow elsewhere. They count as wide. */
export const DISPUTED_WIDTH = /^[\u2630-\u2637\u268a-\u268f\u3248-\u324f\u4dc0-\u4dff\u{1d300}-\u{1d376}]/u;

/** Matches a character of a script that is written from right to left, such as Hebrew or Arabic. */
export const RIGHT_TO_LEFT = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

/** The segmenter and the emoji pattern are created at their first use, because constructing them is slow. */
let segmenter: Intl.Segmenter | undefined;
let listedEmoji: RegExp | undefined;

/** Splits a text into graphemes (user-perceived characters): a letter with its accents is one, and so is a flag. */
export function graphemes(text: string): readonly string[] {
  // Fast path for simple text, because the segmenter is slow.
  if (NEVER_JOINED.test(text)) return text.split('');
  const all: string[] = [];
  let length = SLICE_UNITS;
  for (let at = 0; at < text.length;) {
    segmenter ??= new Intl.Segmenter(undefined, { granularity: 'grapheme' });
    const end = at + length + (isInsideCharacter(text, at + length) ? 1 : 0);
    const found = [...segmenter.segment(text.slice(at, end))].map(({ segment }) => segment);
    // Drop the last grapheme, which may continue in the next chunk.
    if (end < text.length) found.pop();
    length = found.length === 0 ? length * 2 : SLICE_UNITS;
    for (const grapheme of found) {
      all.push(grapheme);
      at += grapheme.length;
    }
  }
  return all;
}

/** Whether this index is between the two halves of a surrogate pair. */
function isInsideCharacter(text: string, at: number): boolean {
  return (text.codePointAt(at - 1) ?? 0) > 0xffff;
}

/** Sanitizes untrusted text for display, so that it cannot control the terminal and its width is known. */
export function printable(text: string): string {
  return normalizeWidth(sanitize(text));
}

/** Like `printable`, but on one line: line breaks become a visible mark. */
export function printableLine(text: string): string {
  return normalizeWidth(sanitizeLine(text));
}

/**
 * Rewrites text so that no terminal draws it wider than `cellsOf` says. A composite emoji on Unicode's official list is
 * kept, and its width is the sum of its parts (ADR 88). Any other composite is reduced to its first part or to U+FFFD,
 * so that no text can be hidden in it. Invisible characters are removed, and a combining mark without a letter gets a
 * dotted circle.
 */
export function normalizeWidth(text: string): string {
  return ASCII.test(text) ? text : graphemes(composed(text)).map(normalizeGrapheme).join('');
}

function normalizeGrapheme(grapheme: string): string {
  if (grapheme.charCodeAt(0) <= 0x7e && grapheme.length === 1) return grapheme;
  if (isListedEmoji(grapheme)) return grapheme;
  const characters = [...grapheme].filter((character) => !/\p{Cf}|\ufe0f/u.test(character));
  const [first = ''] = characters;
  if (/^\p{RI}/u.test(first)) return '\ufffd';
  if (/^\p{Extended_Pictographic}/u.test(first)) return first;
  let marks = 0;
  const kept = characters.filter((character) => {
    if (cellsOfCharacter(character) > 0) return character !== '\u20e3';
    marks += 1;
    return marks <= MAX_MARKS && !/\p{Me}|[\ufe00-\ufe0f]/u.test(character);
  });
  const shown = kept.join('').replace(/[\p{Cn}\p{Cs}]/gu, '\ufffd');
  if (UNJOINED.test(grapheme)) return `${shown}\u200c`;
  return shown !== '' && cellsOfCharacter(kept[0] ?? '') === 0 ? `\u25cc${shown}` : shown;
}

function isListedEmoji(grapheme: string): boolean {
  if (grapheme.length === 1) return false;
  // biome-ignore lint/complexity/useRegexLiterals: a literal is parsed at the start, which is slow for this property
  listedEmoji ??= new RegExp('^\\p{RGI_Emoji}$', 'v');
  return listedEmoji.test(grapheme);
}

/** How many cells a character (a code point) takes on a terminal: 0, 1 or 2. */
export function cellsOfCharacter(character: string): number {
  const code = character.codePointAt(0) ?? 0;
  if (code < 0x300) return code < 0x20 || (code >= 0x7f && code < 0xa0) ? 0 : 1;
  // Fast path for box-drawing characters, which occur in most rows.
  if (code >= 0x2500 && code < 0x2580) return 1;
  // Count one cell for half of a flag, and one for the emoji variation selector, as some terminals widen its symbol.
  if (/^(?:\p{RI}|\ufe0f)/u.test(character)) return 1;
  // The vowels and final consonants of a Korean syllable are drawn into the cells of its first letter.
  if (/^[\p{Mn}\p{Me}\p{Cf}\u1160-\u11ff]/u.test(character)) return 0;
  if (/^\p{Emoji_Presentation}/u.test(character)) return 2;
  if (DISPUTED_WIDTH.test(character)) return 2;
  return eastAsianWidth(code);
}

/** How many cells a text takes, after `normalizeWidth`. */
export function cellsOf(text: string): number {
  let cells = 0;
  for (const character of text) cells += cellsOfCharacter(character);
  return cells;
}

/** Shortens a text to at most `width` cells. An ellipsis at the end shows that something is missing. */
export function truncate(text: string, width: number): string {
  if (cellsOf(text) <= width) return text;
  let cells = 0;
  let kept = '';
  for (const grapheme of graphemes(text)) {
    cells += cellsOf(grapheme);
    if (cells > width - 1) break;
    kept += grapheme;
  }
  return width > 0 ? `${kept}…` : '';
}

/** Truncates a text or adds spaces, so that it takes exactly `width` cells. */
export function padTo(text: string, width: number): string {
  const short = truncate(text, width);
  return short + ' '.repeat(Math.max(0, width - cellsOf(short)));
}

/**
 * Breaks a text into rows of at most `width` cells, between words where possible.
 * @param margin the prefix of each continuation row. Its leading spaces are dropped if it would take half the row. In the middle of a
 * link it is replaced with spaces
 * @param isContinued whether the first row is prefixed with the margin too
 */
export function wrap(text: string, width: number, margin: string, isContinued = false): readonly string[] {
  const rows: string[] = [];
  const max = Math.max(4, width);
  const before = cellsOf(margin) < max / 2 ? margin : margin.trimStart();
  const beforeCells = cellsOf(before);
  let row = isContinued ? before : '';
  let cells = cellsOf(row);
  if (text.length <= max && cells + cellsOf(text) <= max) return [(row + text).trimEnd()];
  let isInLink = false;
  const endRow = () => {
    rows.push(row);
    row = isInLink ? ' '.repeat(beforeCells) : before;
    cells = beforeCells;
  };
  for (const word of text.split(/(?<=\s)/)) {
    const wide = cellsOf(word.trimEnd());
    if (cells + wide > max && cells > beforeCells) endRow();
    if (cells + wide <= max) {
      row += word;
      cells += cellsOf(word);
      continue;
    }
    // The word is longer than a row, so break it between graphemes, or inside a grapheme that is itself too wide.
    const fits = (grapheme: string) => cellsOf(grapheme) <= max - beforeCells;
    for (const part of graphemes(word).flatMap((grapheme) => (fits(grapheme) ? [grapheme] : [...grapheme]))) {
      if (cells + cellsOf(part) > max) endRow();
      if (part === LINK_START || part === LINK_END) isInLink = part === LINK_START;
      row += part;
      cells += cellsOf(part);
    }
  }
  if (row.trimEnd() !== before.trimEnd() || rows.length === 0) rows.push(row);
  return rows.map((each) => each.trimEnd());
}
