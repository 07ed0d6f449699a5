import fc from 'fast-check';
import { cellsOf, cellsOfCharacter, normalizeWidth, padTo, truncate, wrap } from '../../../src/terminal/state/cells';
import { WITH_INVISIBLE } from './hostile-text';

test.each([
  ['plain text', 'plain text', 10],
  ['e\u0301', 'é', 1],
  ['x\u0302', 'x\u0302', 1],
  ['é\nb', 'é\nb', 2],
  ['漢字', '漢字', 4],
  ['👨‍👩‍👧', '👨‍👩‍👧', 6],
  ['👍🏽', '👍🏽', 4],
  ['❤️', '❤️', 2],
  ['🇩🇪', '🇩🇪', 2],
  ['🇦🇦', '\ufffd', 1],
  ['👍\u200d👍', '👍', 2],
  ['👍\u{e0061}\u{e007f}', '👍', 2],
  ['a\ufe0f', 'a', 1],
  ['می\u200cروم', 'می\u200cروم', 5],
  ['ی\u200c\u200c\u200d\u200c', 'ی\u200c', 1],
  ['ad\u200cmin', 'admin', 5],
  ['🇩', '\ufffd', 1],
  ['1️⃣', '1️⃣', 2],
  ['ﾊﾝ', 'ﾊﾝ', 2],
  ['\u3164\uffa0', '\u3164\uffa0', 3],
  ['한글', '한글', 4],
  ['\u1112\u1161\u11ab', '한', 2],
  ['का', 'का', 2],
  ['a\u200bb\u200dc\u00ad', 'abc', 3],
  ['\u0301', '\u25cc\u0301', 1],
  [`z${'\u0300'.repeat(30)}`, `z${'\u0300'.repeat(4)}`, 1],
  ['\u{10ffff}', '\ufffd', 1],
  ['©™', '©™', 2],
  ['㊙🈂〰', '㊙🈂〰', 6],
  ['\u{16fe0}\u{17000}\u{18b00}\u{1b002}\u{1b170}', '\u{16fe0}\u{17000}\u{18b00}\u{1b002}\u{1b170}', 10],
  ['☰䷀㉈𝌀', '☰䷀㉈𝌀', 8],
])('the text %s is displayed as %s, which is %i terminal cells wide', (text, expected, cells) => {
  // Long texts are not compared exactly: only their first few combining marks are kept, and NFC may merge one of those into its letter.
  const shown = normalizeWidth(text);
  expect(cellsOf(shown)).toBe(cells);
  expect(shown.normalize('NFD').length).toBeLessThanOrEqual(expected.normalize('NFD').length + 1);
  if (text.length < 20) expect(shown).toBe(expected);
});

const anyText = fc.string({ unit: 'grapheme', maxLength: 60 });

test('the width of normalized text is the sum of the widths of its characters', async () => {
  await fc.assert(
    fc.property(anyText, (text) => {
      const shown = normalizeWidth(text);
      const characters = [...shown].map(cellsOfCharacter);
      expect(characters.reduce((sum, cells) => sum + cells, 0)).toBe(cellsOf(shown));
      expect(normalizeWidth(shown)).toBe(shown);
      expect(shown.replace(WITH_INVISIBLE, '')).not.toMatch(/[\p{Cf}\p{Cs}\p{RI}]|\ufe0f/u);
    }),
  );
});

test.each([
  ['hello', 5, 'hello'],
  ['hello', 4, 'hel…'],
  ['hello', 1, '…'],
  ['hello', 0, ''],
  ['漢字', 3, '漢…'],
  ['漢字', 2, '…'],
])(
  'truncating a text to a width in terminal cells ends it with an ellipsis if it does not fit (text: %s, width: %i, result: %s)',
  (text, width, expected) => {
    expect(truncate(text, width)).toBe(expected);
  },
);

test('padTo pads or truncates any text to exactly the given width', async () => {
  await fc.assert(
    fc.property(anyText, fc.nat(40), (text, width) => {
      expect(cellsOf(padTo(normalizeWidth(text), width))).toBe(width);
    }),
  );
});

describe('line wrapping', () => {
  test.each([
    ['one two three', 8, 2, ['one two', '  three']],
    ['one two three', 7, 2, ['one two', '  three']],
    ['abcdefghij', 4, 0, ['abcd', 'efgh', 'ij']],
    ['abcdefghij', 6, 2, ['abcdef', '  ghij']],
    ['to 漢字漢字漢字', 9, 1, ['to', ' 漢字漢字', ' 漢字']],
    ['', 10, 2, ['']],
    ['a         b', 5, 0, ['a', '    b']],
  ])('wraps "%s" at %i cells', (text, width, indent, rows) => {
    expect(wrap(text, width, ' '.repeat(indent))).toEqual(rows);
  });

  test('continuation rows of a wrapped line start with the marker in the margin, even if the row is very narrow', () => {
    expect(wrap('one two three', 20, '      | ')).toEqual(['one two three']);
    expect(wrap('one two three four', 17, '      | ')).toEqual(['one two three', '      | four']);
    expect(wrap('one two three', 8, '      | ')).toEqual(['one two', '| three']);
    expect(wrap('one two', 17, '      | ', true)).toEqual(['      | one two']);
    expect(wrap('one two', 6, '      | ', true)).toEqual(['| one', '| two']);
    expect(wrap('', 6, '  | ', true)).toEqual(['|']);
  });

  test('no row is too wide, and no printable text is lost', async () => {
    await fc.assert(
      fc.property(anyText, fc.integer({ min: 4, max: 30 }), fc.nat(8), (text, width, indent) => {
        const given = normalizeWidth(text);
        const rows = wrap(given, width, ' '.repeat(indent));
        for (const row of rows) expect(cellsOf(row)).toBeLessThanOrEqual(width);
        expect(rows.join('').replace(/\s/gu, '')).toBe(given.replace(/\s/gu, ''));
      }),
    );
  });

  test('a long line takes as many rows as it needs', () => {
    for (const text of ['x'.repeat(5500), '漢 '.repeat(1800)]) expect(wrap(text, 60, '   | ')).toHaveLength(100);
  });
});
