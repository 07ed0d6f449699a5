/** Z85 writes the 32 bytes of a CURVE key as 40 printable characters (https://rfc.zeromq.org/spec/32). */

const ALPHABET = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#';
const CHARS_PER_GROUP = 5;
const BYTES_PER_GROUP = 4;

/** @param bytes their number must be a multiple of 4 */
export function z85(bytes: Uint8Array): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let text = '';
  for (let at = 0; at < bytes.length; at += BYTES_PER_GROUP) text += groupOf(view.getUint32(at));
  return text;
}

function groupOf(value: number): string {
  let group = '';
  for (let rest = value; group.length < CHARS_PER_GROUP; rest = Math.floor(rest / ALPHABET.length)) {
    group = ALPHABET.charAt(rest % ALPHABET.length) + group;
  }
  return group;
}

/** Whether a text is 32 bytes in Z85. */
export function isZ85Key(text: string): boolean {
  return text.length === 40 && z85Decoded(text) !== undefined;
}

/** @returns undefined if the text is not Z85 */
export function z85Decoded(text: string): Uint8Array | undefined {
  if (text.length % CHARS_PER_GROUP !== 0) return undefined;
  const bytes = Buffer.alloc((text.length / CHARS_PER_GROUP) * BYTES_PER_GROUP);
  for (let at = 0; at < text.length; at += CHARS_PER_GROUP) {
    const value = groupValue(text.slice(at, at + CHARS_PER_GROUP));
    if (value === undefined) return undefined;
    bytes.writeUInt32BE(value, (at / CHARS_PER_GROUP) * BYTES_PER_GROUP);
  }
  return bytes;
}

/** @returns undefined if the five characters stand for more than four bytes can hold, or are not in the alphabet */
function groupValue(group: string): number | undefined {
  let value = 0;
  for (const char of group) {
    const digit = ALPHABET.indexOf(char);
    if (digit === -1) return undefined;
    value = value * ALPHABET.length + digit;
  }
  return value <= 0xffff_ffff ? value : undefined;
}
