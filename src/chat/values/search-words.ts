/**
 * Tokenization and matching for search. The index and the highlighting of matches use the same rules. Changing them requires a
 * new `VERSION` in database.ts.
 */

/** Scripts without spaces, and emoji. Each character of these is a word. */
const SINGLE = String.raw`[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}ーｰ\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}\p{Extended_Pictographic}]`;
const WORD = new RegExp(
  String.raw`${SINGLE}[\u3099\u309aﾞﾟ]?|(?:(?!${SINGLE})[\p{L}\p{N}])(?:(?!${SINGLE})[\p{L}\p{N}\p{M}])*`,
  'gu',
);
const ASCII_WORD = /[a-z\d]+/gi;
const NOT_ASCII = /[^\0-\x7f]/;
/** Marks that search ignores: accents, and the optional vowels of Hebrew and Arabic. In other scripts, marks distinguish words. */
const ACCENTS =
  /[\u0300-\u036f]|[\u0591-\u05c7]|[\u064b-\u065f]|\u0670|\u0640|[\ufe00-\ufe0f]|[^\p{L}\p{N}\p{M}\p{Extended_Pictographic}]/gu;
/** Replacements for letters that Unicode normalization does not decompose. */
export const PLAINER: Record<string, string> = { ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ı: 'i', ς: 'σ' };
/** Words are truncated to this many UTF-16 units. */
const MAX_WORD_UNITS = 64;
const LONG_WORD = new RegExp(` [^ ]{${MAX_WORD_UNITS + 1}}`);
/** The maximum number of matches highlighted in one message. */
export const MAX_MATCHES = 32;

/** A search term: words that must occur consecutively. With `isPrefix`, the last word matches as a prefix. */
export interface Term {
  readonly words: readonly string[];
  readonly isPrefix: boolean;
  /** For a term of one word: other whole words that match it too. */
  readonly forms?: readonly string[];
}

/** A half-open range of offsets in a text, in UTF-16 units. */
export type Range = readonly [from: number, to: number];

/** The words of a text, in lower case and without accents. */
export function wordsOf(text: string): readonly string[] {
  return wordsWithOffsets(text).map(({ word }) => word);
}

/**
 * Returns the normalized words of a text as one string, each between single spaces. ASCII texts take a fast path, which
 * speeds up indexing.
 */
export function spacedWordsOf(text: string): string {
  if (!NOT_ASCII.test(text)) {
    const spaced = ` ${text} `.toLowerCase().replace(/[^a-z\d]{2,}|[^a-z\d ]/g, ' ');
    if (!LONG_WORD.test(spaced)) return spaced;
  }
  return ['', ...wordsOf(text), ''].join(' ');
}

function wordsWithOffsets(
  text: string,
): readonly { readonly word: string; readonly from: number; readonly to: number }[] {
  const found = Array.from(text.matchAll(NOT_ASCII.test(text) ? WORD : ASCII_WORD), ({ 0: written, index }) => {
    return { word: folded(written), from: index, to: index + written.length };
  });
  return found.filter(({ word }) => word !== '');
}

function folded(written: string): string {
  const start = written.slice(0, 4 * MAX_WORD_UNITS);
  if (!NOT_ASCII.test(start)) return start.toLowerCase().slice(0, MAX_WORD_UNITS);
  const bare = start.normalize('NFKD').toLowerCase().replace(ACCENTS, '').normalize('NFC');
  const plain = bare.replace(/[ßæœøłđıς]/g, (letter) => PLAINER[letter] as string);
  return plain.slice(0, MAX_WORD_UNITS).toWellFormed();
}

/** Parses search input. A quoted phrase must match exactly. An unquoted word of two or more letters also matches as a prefix. */
export function termsOf(typed: string): readonly Term[] {
  const terms = Array.from(typed.matchAll(/["“”„]([^"“”„]*)["“”„]?|[^\s"“”„]+/g), ([all, quoted]) => {
    const words = wordsOf(quoted ?? all);
    return { words, isPrefix: quoted === undefined && (words.at(-1)?.length ?? 0) > 1 };
  });
  return terms.filter(({ words }) => words.length > 0);
}

/** For each term, the ranges of its first matches in the text. */
export function placesOf(terms: readonly Term[], text: string): readonly (readonly Range[])[] {
  const all = terms.length === 0 ? [] : wordsWithOffsets(text);
  return terms.map(({ words, isPrefix, forms }) => {
    const isAt = (word: string, offset: number, at: number) =>
      isPrefix && offset === words.length - 1
        ? all[at + offset]?.word.startsWith(word)
        : all[at + offset]?.word === word;
    const ranges: Range[] = [];
    for (let at = 0; at < all.length && ranges.length < MAX_MATCHES; at += 1) {
      if (words.every((word, offset) => isAt(word, offset, at)) || forms?.includes(all[at]?.word ?? ''))
        ranges.push([all[at]?.from ?? 0, all[at + words.length - 1]?.to ?? 0]);
    }
    return ranges;
  });
}

/** The text that is indexed for a message: its body plus the name of its attached file. */
export function searchedText(text: string, fileName: string | undefined): string {
  return fileName === undefined ? text : `${text} ${fileName}`;
}
