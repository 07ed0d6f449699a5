/** Finds mentions in a text. The result may differ between Unicode versions, so the state machine must not depend on it. */

/** Matches an unterminated code block. Its opening fence must be at the start or the end of a line. */
const OPEN = /(?<=^|\n)```[\s\S]*$|```[\w+#.-]{0,16}(?:\n[\s\S]*)?$/;
/** Matches a code block or inline code. */
const CODE = new RegExp(`(${/````[\s\S]*?(?:````|$)|```[\s\S]*?```/.source}|${OPEN.source}|${/`[^`\n]+`/.source})`);

/** Splits a text into alternating prose and code. The parts at odd indexes are code. */
export function splitAtCode(text: string): readonly string[] {
  return text.includes('`') ? text.split(CODE) : [text];
}

/** These detect that a match is only part of a longer word: it touches a letter, a digit, or a dot that does not end a sentence. */
const WORD_BEFORE = /[\p{L}\p{N}\p{M}_-]\.?$/u;
const WORD_AFTER = /^\.?[\p{L}\p{N}\p{M}_-]/u;
/** How many UTF-16 units before and after a match are examined for a word boundary. */
const NEAR_UNITS = 3;

/** Matches a whole word. A dot between word characters is part of the word, as in `bob.smith`. */
const WORD = /[\p{L}\p{N}\p{M}_-]+(?:\.[\p{L}\p{N}\p{M}_-]+)*/gu;

/** Whether a text has one of these words outside of code. Ignores upper and lower case. */
export function hasWord(text: string, words: readonly string[]): boolean {
  const prose = comparable(withoutCode(text));
  return words.map(comparable).some((word) => {
    for (let at = prose.indexOf(word); word !== '' && at >= 0; at = prose.indexOf(word, at + 1)) {
      const [before, end] = [prose.slice(Math.max(0, at - NEAR_UNITS), at), at + word.length];
      if (!WORD_BEFORE.test(before) && !WORD_AFTER.test(prose.slice(end, end + NEAR_UNITS))) return true;
    }
    return false;
  });
}

/** The words of a text outside of code, in lower case. Use it to check for many nicks at once. */
export function wordsIn(text: string): readonly string[] {
  return comparable(withoutCode(text)).match(WORD) ?? [];
}

/** Whether a text mentions `@here`, which addresses everybody who is online. */
export function isForAllHere(text: string): boolean {
  return text.includes('@') && hasWord(text, ['@here']);
}

export function withoutCode(text: string): string {
  return splitAtCode(text)
    .filter((_, at) => at % 2 === 0)
    .join(' ');
}

/** Normalizes a text for comparison. NFC is needed because some keyboards write an accented letter as two characters. */
function comparable(text: string): string {
  return text.normalize('NFC').toLowerCase();
}
