/** Normalizes a text to NFC in linear time. Runs of combining marks get sorted, so long ones are split first (UAX #15, section 13). */
export function composed(text: string): string {
  return text.replace(/\p{M}{30}/gu, '$&\u034f').normalize('NFC');
}
