/**
 * Checks msgpack bytes before they are decoded. Only what Synod's own encoders write passes: nil, booleans, integers, strings,
 * binaries and arrays; no maps, no extension types; limited depth and number of values; no length beyond the end; strings in
 * UTF-8; and nothing after the end.
 */

import { isUtf8 } from '#utf8';
import { MAX_STRING_BYTES } from '../../chat/values/limits';
import { MAX_DEPTH } from './limits';

/** Maps the first byte of a msgpack value to a fixed number of bytes to skip, or to one of the negative kinds below. */
const KINDS = new Int8Array(256);
const REFUSED = -1;
const BINARY = -2;
const ARRAY = -3;
const STRING = -4;

/** How many bytes after the first one hold the length; 0 if the low bits of the first byte hold it. */
const LENGTH_BYTES = new Uint8Array(256);

for (let first = 0; first < 256; first += 1) KINDS[first] = kindOf(first);
LENGTH_BYTES.set([1, 2, 4], 0xc4); // bin 8, 16, 32
LENGTH_BYTES.set([1, 2, 4], 0xd9); // str 8, 16, 32
LENGTH_BYTES.set([2, 4], 0xdc); // array 16, 32

function kindOf(first: number): number {
  if (first <= 0x7f || first >= 0xe0) return 0; // fixint
  if (first <= 0x8f) return REFUSED; // fixmap
  if (first <= 0x9f) return ARRAY; // fixarray
  if (first <= 0xbf) return STRING; // fixstr
  if (first === 0xc0 || first === 0xc2 || first === 0xc3) return 0; // nil, false, true
  if (first >= 0xc4 && first <= 0xc6) return BINARY;
  // msgpackr writes integers beyond 32 bits as doubles. The schema checks later that the value is whole.
  if (first === 0xcb) return 8;
  if (first >= 0xcc && first <= 0xcf) return 1 << (first - 0xcc); // uint
  if (first >= 0xd0 && first <= 0xd3) return 1 << (first - 0xd0); // int
  if (first >= 0xd9 && first <= 0xdb) return STRING; // str
  if (first === 0xdc || first === 0xdd) return ARRAY;
  return REFUSED; // 0xc1, ext, float, map
}

/** The stack of enclosing arrays: how many values remain in each. */
const OPEN = new Uint32Array(MAX_DEPTH);

/**
 * @param maxValues limit on the number of values, counting arrays and everything in them
 * @param bomTexts is filled here: if text number n starts with a byte order mark (U+FEFF), entry n gets its bytes
 * @returns '' if the bytes are one well-formed value of the allowed kinds, otherwise why not
 */
export function scan(bytes: Uint8Array, maxValues: number, bomTexts: Uint8Array[] = []): string {
  const end = bytes.length;
  let at = 0;
  let depth = 0;
  let left = 1;
  let values = 1;
  let texts = 0;
  for (;;) {
    while (left === 0 && depth > 0) {
      depth -= 1;
      left = OPEN[depth] as number;
    }
    if (left === 0) return endedAt(at, end);
    if (at >= end) return TRUNCATED;
    const first = bytes[at] as number;
    const kind = KINDS[first] as number;
    left -= 1;
    at += 1;
    if (kind >= 0) {
      at += kind;
      continue;
    }
    if (kind === REFUSED) return `type 0x${first.toString(16)} is not allowed`;
    const lengthBytes = LENGTH_BYTES[first] as number;
    if (at + lengthBytes > end) return TRUNCATED;
    const length = lengthBytes === 0 ? first & (kind === ARRAY ? 0x0f : 0x1f) : lengthAt(bytes, at, lengthBytes);
    at += lengthBytes;
    if (length > end - at) return 'a length beyond the end';
    if (kind === ARRAY) {
      values += length;
      if (values > maxValues) return `more than ${maxValues} values`;
      if (depth === MAX_DEPTH) return `nested deeper than ${MAX_DEPTH}`;
      OPEN[depth] = left;
      depth += 1;
      left = length;
      continue;
    }
    if (kind === STRING) {
      if (!isText(bytes, at, length)) return badText(length);
      if (length > 0 && isBomAt(bytes, at)) bomTexts[texts] = bytes.subarray(at, at + length);
      texts += 1;
    }
    at += length;
  }
}

const TRUNCATED = 'truncated';

function endedAt(at: number, end: number): string {
  if (at > end) return TRUNCATED;
  return at === end ? '' : 'bytes after the end';
}

function badText(length: number): string {
  return length > MAX_STRING_BYTES ? `a text of more than ${MAX_STRING_BYTES} bytes` : 'a text that is not UTF-8';
}

function lengthAt(bytes: Uint8Array, at: number, count: number): number {
  let length = 0;
  for (let index = at; index < at + count; index += 1) length = length * 256 + (bytes[index] as number);
  return length;
}

function isBomAt(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === 0xef && bytes[at + 1] === 0xbb && bytes[at + 2] === 0xbf;
}

/** Validates a string's length and UTF-8. Most text is ASCII, and checking that here is faster than the native `isUtf8`. */
function isText(bytes: Uint8Array, from: number, length: number): boolean {
  if (length > MAX_STRING_BYTES) return false;
  const to = from + length;
  let at = from;
  for (; at + 4 <= to; at += 4) {
    const four =
      (bytes[at] as number) | (bytes[at + 1] as number) | (bytes[at + 2] as number) | (bytes[at + 3] as number);
    if (four >= 0x80) return isUtf8(bytes.subarray(at, to));
  }
  for (; at < to; at += 1) {
    if ((bytes[at] as number) >= 0x80) return isUtf8(bytes.subarray(at, to));
  }
  return true;
}
