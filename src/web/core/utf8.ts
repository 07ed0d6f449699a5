/** The browser implementation of `#utf8`. */
const DECODER = new TextDecoder('utf-8', { fatal: true });

export function areUtf8(bytes: Uint8Array, ends: readonly number[]): boolean {
  try {
    for (const [at, end] of ends.entries()) DECODER.decode(bytes.subarray(ends[at - 1] ?? 0, end));
    return true;
  } catch {
    return false;
  }
}

export function isUtf8(bytes: Uint8Array): boolean {
  return areUtf8(bytes, [bytes.length]);
}
