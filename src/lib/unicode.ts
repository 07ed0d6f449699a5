/** A text in NFC, in linear time. Normalization sorts each run of marks, so long runs are split first, as in UAX #15, section 13. */
export function composed(text: string): string {
  return text.replace(/\p{M}{30}/gu, '$&\u034f').normalize('NFC');
}
