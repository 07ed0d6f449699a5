/** Z85 writes the 32 bytes of a CURVE key as 40 printable characters (https://rfc.zeromq.org/spec/32). */

const ALPHABET = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#';
/** Four bytes become a group of five digits, with these place values. */
const PLACES = [4, 3, 2, 1, 0].map((power) => ALPHABET.length ** power);
const BYTES_PER_GROUP = 4;
const KEY_BYTES = 32;

/** @param bytes their number must be a multiple of 4 */
export function z85(bytes: Uint8Array): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let text = '';
  for (let at = 0; at < bytes.length; at += BYTES_PER_GROUP)
    for (const place of PLACES) text += ALPHABET[Math.floor(view.getUint32(at) / place) % ALPHABET.length];
  return text;
}

/** The bytes of a key. They are meaningless unless the text passes `isZ85Key`. */
export function z85Decoded(key: string): Uint8Array {
  const view = new DataView(new ArrayBuffer(KEY_BYTES));
  for (let group = 0; group < KEY_BYTES / BYTES_PER_GROUP; group += 1) {
    const digitAt = (at: number) => ALPHABET.indexOf(key.charAt(group * PLACES.length + at));
    const value = PLACES.reduce((sum, place, at) => sum + place * digitAt(at), 0);
    view.setUint32(group * BYTES_PER_GROUP, value);
  }
  return new Uint8Array(view.buffer);
}

/** Whether a text is a valid 32-byte key in Z85. It is tested by decoding and encoding again, which changes any other text. */
export function isZ85Key(text: string): boolean {
  return z85(z85Decoded(text)) === text;
}
