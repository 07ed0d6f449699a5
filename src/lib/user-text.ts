/** Decodes the text that people supply, in files that they have saved or on standard input. */
import { attempt } from './attempt';

/** What an error says after the name of a file that `decodeText` has refused. */
export const NOT_UTF8 = 'is not UTF-8 text; save it as UTF-8';

/** Creates a decoder that drops the byte order mark which some editors write, and throws at bytes that are not UTF-8. */
export function newTextDecoder() {
  return new TextDecoder('utf-8', { fatal: true });
}

const DECODER = newTextDecoder();

/** Decodes a whole file or line. @returns undefined if the bytes are not UTF-8 */
export function decodeText(bytes: Uint8Array): string | undefined {
  return attempt(() => DECODER.decode(bytes));
}
