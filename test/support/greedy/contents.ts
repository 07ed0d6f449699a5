/** The contents that make parsers, matchers and normalization work hardest. */

/** When repeated, each of these pieces almost matches a keyword, a mention, code, a link or a pattern at every offset. */
export const WORST_PIECES = [
  ...['1', '!', '/', '語', '*', '[', '`a', '> ', '](a:'],
  ...['@a', '@É ', '@語', '@_00000000,'],
  // Marks that normalization must reorder, and the character that it expands most.
  ...['\u0301\u0316', '\ufdfa '],
];

/** Repeats a piece of text up to `bytes` bytes. */
export function runOf(piece: string, bytes: number): string {
  return piece.repeat(Math.max(0, Math.floor(bytes / Buffer.byteLength(piece))));
}

/** The nth of 64 keywords that overlap each other, and that almost match a repetition of `piece` at every offset. */
export function worstKeyword(piece: string, nth: number): string {
  return piece
    .trim()
    .repeat(64)
    .slice(0, 64 - (nth % 64));
}
