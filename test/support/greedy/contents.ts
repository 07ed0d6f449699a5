/** Worst-case message texts, which make parsing, keyword matching and Unicode normalization as slow as possible. */

/** When repeated, each of these pieces almost matches a keyword, a mention, code, a link or a pattern at every offset. */
export const WORST_PIECES = [
  ...['1', '!', '/', '語', '*', '[', '`a', '> ', '](a:'],
  ...['@a', '@É ', '@語', '@_00000000,'],
  // Two combining marks that Unicode normalization must reorder, and the character that normalization expands the most.
  ...['\u0301\u0316', '\ufdfa '],
];

/** Repeats a piece of text up to `bytes` bytes. */
export function runOf(piece: string, bytes: number): string {
  return piece.repeat(Math.max(0, Math.floor(bytes / Buffer.byteLength(piece))));
}

/**
 * Returns the nth of 64 keywords that are slow to search for: they overlap, and almost match at every offset of a text that repeats
 * `piece`.
 */
export function worstKeyword(piece: string, nth: number): string {
  return piece
    .trim()
    .repeat(64)
    .slice(0, 64 - (nth % 64));
}
