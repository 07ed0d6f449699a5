/**
 * Normalizes a text to NFC in linear time. Normalization sorts each sequence of combining marks, which is slow for long
 * sequences, so these are split up first (UAX #15, section 13).
 */
export function composed(text: string): string {
  return text.replace(/\p{M}{30}/gu, '$&\u034f').normalize('NFC');
}
