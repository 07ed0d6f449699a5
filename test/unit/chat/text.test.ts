/** Tests the validation of message texts, and how texts are packed into bytes. */
import fc from 'fast-check';
import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import { refuseText, Texts, utf8Length } from '../../../src/chat/values/text';

const texts = fc.oneof(
  fc.string(),
  fc.string({ unit: 'grapheme' }),
  fc.string({ unit: 'grapheme', minLength: 6000, maxLength: 6100 }),
);

test("the UTF-8 length of a text matches Node's byte length", async () => {
  await fc.assert(
    fc.property(texts, (text) => {
      expect(utf8Length(text)).toBe(Buffer.byteLength(text));
    }),
  );
});

test.each([
  ['plain', undefined],
  ['two\nlines\tof it', undefined],
  ['\u00fcber \u65e5\u672c \ud83d\ude00', undefined],
  ['', 'bad-text'],
  [' \n\t\u3000', 'bad-text'],
  ['a bell \u0007', 'bad-text'],
  ['a carriage return \r', 'bad-text'],
  ['deleted \u007f', 'bad-text'],
  ['c1 \u0085', 'bad-text'],
  ['half \ud83d', 'bad-text'],
  ['x'.repeat(FIRST_LIMITS.textBytes), undefined],
  ['x'.repeat(FIRST_LIMITS.textBytes + 1), 'text-too-long'],
  ['\u00fc'.repeat(FIRST_LIMITS.textBytes / 2), undefined],
  ['\u00fc'.repeat(FIRST_LIMITS.textBytes / 2 + 1), 'text-too-long'],
])(
  'message validation refuses blank, overlong and malformed texts, and accepts all others (text: %j, error code: %s)',
  (text, code) => {
    expect(refuseText(text, FIRST_LIMITS)?.code).toBe(code);
  },
);

describe('texts packed into one buffer', () => {
  const all = fc.array(fc.string({ unit: 'binary', maxLength: 12 }), { minLength: 1, maxLength: 9 });

  test('unpack to the same texts, whole or sliced', async () => {
    await fc.assert(
      fc.property(all, fc.nat(8), fc.nat(8), (texts, one, other) => {
        const made = Texts.of(texts);
        expect(made.toStrings()).toEqual(texts);
        expect(texts.map((_, at) => [made.at(at), made.lengthOf(at)])).toEqual(
          texts.map((said) => [said, Buffer.byteLength(said)]),
        );
        const from = Math.min(one, other, texts.length - 1);
        const to = Math.min(Math.max(one, other), texts.length - 1) + 1;
        expect(made.slice(from, to).toStrings()).toEqual(texts.slice(from, to));
        expect(Texts.concat([made, made.slice(from, to)]).toStrings()).toEqual([...texts, ...texts.slice(from, to)]);
      }),
    );
  });

  test('pass `arePlain` only if each is printable ASCII, not blank, and within the length limit', async () => {
    const plain = fc.array(fc.string({ unit: 'binary-ascii', maxLength: 9 }), { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.property(plain, (texts) => {
        const expected = texts.every((said) => /^[\t\n\x20-\x7e]{1,7}$/.test(said) && said.trim() !== '');
        expect(Texts.of(texts).arePlain(7)).toBe(expected);
      }),
      { numRuns: 500 },
    );
    for (let code = 0; code < 300; code += 1) {
      for (const around of ['', 'abc', 'abcdefg']) {
        const said = `${around}${String.fromCharCode(code)}z`;
        expect(Texts.of([said]).arePlain(100)).toBe(/^[\t\n\x20-\x7e]*$/.test(said));
      }
    }
  });
});
