import { curveKeyPair } from 'zeromq';
import { isZ85Key, z85 } from '../../../src/lib/z85';

test('Z85 encoding matches the example in its specification', () => {
  expect(z85(Uint8Array.of(0x86, 0x4f, 0xd2, 0x6f, 0xb5, 0x59, 0xf7, 0x5b))).toBe('HelloWorld');
});

test('Z85 encoding of a buffer slice ignores the bytes outside the slice', () => {
  const whole = Uint8Array.of(1, 2, 3, 0x86, 0x4f, 0xd2, 0x6f, 9);
  expect(z85(whole.subarray(3, 7))).toBe('Hello');
});

test('Z85 encodes four 0x00 bytes and four 0xff bytes to their known texts', () => {
  expect(z85(new Uint8Array(4))).toBe('00000');
  expect(z85(new Uint8Array(4).fill(255))).toBe('%nSc0');
});

test('Z85 key validation accepts the keys that ZeroMQ creates', () => {
  for (let n = 0; n < 50; n += 1) {
    const { publicKey, secretKey } = curveKeyPair();
    expect([isZ85Key(publicKey), isZ85Key(secretKey)]).toEqual([true, true]);
  }
});

test.each([
  ['an empty text', ''],
  ['a text one character too short', '0'.repeat(39)],
  ['a text one character too long', '0'.repeat(41)],
  ['a character outside Z85', `${'0'.repeat(39)}"`],
  ['more than four bytes in a group', `${'0'.repeat(35)}%nSc1`],
  ['the largest character throughout', '#'.repeat(40)],
])('Z85 key validation refuses %s', (_, text) => {
  expect(isZ85Key(text)).toBe(false);
});
