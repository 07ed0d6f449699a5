import { MAX_STRING_BYTES } from '../../../../src/chat/values/limits';
import { MAX_DEPTH } from '../../../../src/protocol/wire/limits';
import { scan } from '../../../../src/protocol/wire/scan';

const PLENTY = 1000;
const look = (...bytes: number[]) => scan(Uint8Array.from(bytes), PLENTY);
const text = (value: string) => [0xd9, value.length, ...Buffer.from(value, 'latin1')];
const nested = (depth: number) => [...new Array<number>(depth).fill(0x91), 0xc0];

test('the MessagePack scanner accepts nil, booleans, integers, doubles, strings, binaries and arrays', () => {
  expect(look(0xc0)).toBe('');
  expect(look(0x92, 0xc2, 0xc3)).toBe('');
  expect(look(0x93, 0x00, 0x7f, 0xe0)).toBe('');
  expect(look(0x91, 0xcc, 1)).toBe('');
  expect(look(0x91, 0xcd, 1, 2)).toBe('');
  expect(look(0x91, 0xce, 1, 2, 3, 4)).toBe('');
  expect(look(0x91, 0xcf, 1, 2, 3, 4, 5, 6, 7, 8)).toBe('');
  expect(look(0x91, 0xd0, 1)).toBe('');
  expect(look(0x91, 0xd1, 1, 2)).toBe('');
  expect(look(0x91, 0xd2, 1, 2, 3, 4)).toBe('');
  expect(look(0x91, 0xd3, 1, 2, 3, 4, 5, 6, 7, 8)).toBe('');
  expect(look(0x91, 0xcb, 1, 2, 3, 4, 5, 6, 7, 8)).toBe('');
  expect(look(0xa2, 0x61, 0x62)).toBe('');
  expect(look(0xbf, ...new Array<number>(31).fill(0x61))).toBe('');
  expect(look(0xda, 0, 2, 0x61, 0x62)).toBe('');
  expect(look(0xdb, 0, 0, 0, 2, 0x61, 0x62)).toBe('');
  expect(look(0xc4, 2, 0xff, 0xff)).toBe('');
  expect(look(0xc5, 0, 2, 0xff, 0xff)).toBe('');
  expect(look(0xc6, 0, 0, 0, 2, 0xff, 0xff)).toBe('');
  expect(look(0x9f, ...new Array<number>(15).fill(0))).toBe('');
  expect(look(0xdc, 0, 2, 0, 0)).toBe('');
  expect(look(0xdd, 0, 0, 0, 2, 0, 0)).toBe('');
  expect(look(0x93, 0x90, 0x91, 0x90, 0x90)).toBe('');
});

test('the MessagePack scanner refuses extension types, maps and 32-bit floats at any position', () => {
  const refused = [0xc1, 0xc7, 0xc8, 0xc9, 0xca, 0xd4, 0xd5, 0xd6, 0xd7, 0xd8, 0xde, 0xdf];
  for (let first = 0x80; first <= 0x8f; first += 1) refused.push(first);
  for (const first of refused) {
    const reason = `type 0x${first.toString(16)} is not allowed`;
    const rest = new Array<number>(40).fill(0);
    expect(look(first, ...rest)).toBe(reason);
    expect(look(0x92, 0x01, first, ...rest)).toBe(reason);
    expect(look(0x92, 0x91, 0xa1, 0x61, first, ...rest)).toBe(reason);
  }
});

test('the MessagePack scanner refuses arrays that are nested too deeply', () => {
  expect(look(...nested(MAX_DEPTH))).toBe('');
  expect(look(...nested(MAX_DEPTH + 1))).toMatch('nested deeper');
  // Sibling arrays do not add to the depth.
  expect(look(0x9f, ...Array.from({ length: 15 }, () => nested(MAX_DEPTH - 1)).flat())).toBe('');
});

test('the MessagePack scanner refuses too many values, counting both arrays and their elements', () => {
  const three = Uint8Array.from([0x92, 0xc0, 0xc0]);
  expect(scan(three, 3)).toBe('');
  expect(scan(three, 2)).toBe('more than 2 values');
  const seven = Uint8Array.from([0x92, 0x92, 0xc0, 0xc0, 0x92, 0xc0, 0xc0]);
  expect(scan(seven, 7)).toBe('');
  expect(scan(seven, 6)).toBe('more than 6 values');
});

test('the MessagePack scanner refuses a declared count or length that exceeds the remaining bytes', () => {
  const headsOfTwo = [
    ...[[0x92], [0xdc, 0, 2], [0xdd, 0, 0, 0, 2]],
    ...[[0xa2], [0xd9, 2], [0xda, 0, 2], [0xdb, 0, 0, 0, 2]],
    ...[
      [0xc4, 2],
      [0xc5, 0, 2],
      [0xc6, 0, 0, 0, 2],
    ],
  ];
  for (const head of headsOfTwo) {
    expect(look(...head, 0x61, 0x62)).toBe('');
    expect(look(...head, 0x61)).toBe('a length beyond the end');
  }
});

test('the MessagePack scanner refuses truncated input and trailing bytes', () => {
  const whole = [0x96, 0x01, 0xcd, 1, 2, 0xcb, 1, 2, 3, 4, 5, 6, 7, 8, ...text('lobby'), 0xc5, 0, 2, 9, 9, 0x91, 0xc0];
  expect(look(...whole)).toBe('');
  for (let end = 0; end < whole.length; end += 1) expect(look(...whole.slice(0, end))).not.toBe('');
  for (const more of [0x00, 0xc0, 0xc1, 0x90]) expect(look(...whole, more)).toBe('bytes after the end');
  expect(look()).toBe('truncated');
  expect(look(0xcd, 1)).toBe('truncated');
  expect(look(0x91, 0xcb, 1, 2, 3, 4, 5, 6, 7)).toBe('truncated');
});

test('the MessagePack scanner refuses invalid UTF-8 at any position in a string', () => {
  const broken = ['\x80', '\xc3', '\xc0\x80', '\xe2\x82', '\xed\xa0\x80', '\xed\xbf\xbf', '\xf5\x80\x80\x80', '\xff'];
  for (const bytes of broken) {
    for (const before of ['', '\0', '\0\0\0', 'a', 'ab', 'abc', 'abcd', 'abcde', 'abcdefghijkl']) {
      for (const after of ['', '\0\0\0', 'x', 'xyz', 'xyzwv']) {
        expect(look(...text(before + bytes + after))).toBe('a text that is not UTF-8');
      }
    }
  }
  for (const fine of ['é', 'abcé', '€uro', 'a🙂', '\u0000', '\ufffd', '\ufeffx']) {
    const bytes = Buffer.from(fine);
    expect(look(0xd9, bytes.length, ...bytes)).toBe('');
  }
});

test('the MessagePack scanner refuses a string that is too long', () => {
  const long = (length: number) =>
    Uint8Array.from([
      0xdb,
      0,
      length >> 16,
      (length >> 8) & 0xff,
      length & 0xff,
      ...new Array<number>(length).fill(0x61),
    ]);
  expect(scan(long(MAX_STRING_BYTES), PLENTY)).toBe('');
  expect(scan(long(MAX_STRING_BYTES + 1), PLENTY)).toBe(`a text of more than ${MAX_STRING_BYTES} bytes`);
});
