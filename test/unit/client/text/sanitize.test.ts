import fc from 'fast-check';
import { sanitize, sanitizeLine } from '../../../../src/client/text/sanitize';

test.each([
  ['plain', 'plain'],
  ['two\nlines', 'two\nlines'],
  ['a\tb', 'a   b'],
  ['\u001b[31mred\u001b[0m', 'red'],
  ['\u001b[38;2;1;2;3mrgb', 'rgb'],
  ['\u001b[?1049l\u001b[>4;2mx', 'x'],
  ['\u001b]0;title\u0007x', 'x'],
  ['\u001b]8;;http://a\u001b\\x\u001b]8;;\u001b\\', 'x'],
  ['\u001bP1$r\u001b\\x', 'x'],
  ['\u001b_apc\u001b\\x', 'x'],
  ['\u009b31mred', 'red'],
  ['\u009d0;title\u009cx', 'x'],
  ['\u001bcx', 'x'],
  ['\u001b(0x', 'x'],
  ['x\u001b', 'x'],
  ['x\u001b[', 'x'],
  ['x\u001b[31', 'x'],
  ['\u001b\u001b[31mx', 'x'],
  ['\u001b[3\u001b[31m1mx', '1mx'],
  ['\r\b\u0000\u007f\u0085x', 'x'],
  ['\u202egnp\u202c\u2066\u2069\u200e\u200f\u061cx', 'gnpx'],
  ['a\u2028b\u2029c', 'abc'],
  ['\ud800x\udfff', '\ufffdx\ufffd'],
  ['{red-fg}x{/}', '{red-fg}x{/}'],
  ['👨‍👩‍👧 漢字 é', '👨‍👩‍👧 漢字 é'],
])('sanitizing the text %j for the terminal keeps only its printable characters', (text, expected) => {
  expect(sanitize(text)).toBe(expected);
});

test('an unterminated escape sequence does not remove any text from the next line', () => {
  expect(sanitize('\u001b]0;title\nnext')).toBe('\nnext');
  expect(sanitize('\u001b[31\nnext')).toBe('\nnext');
});

test('in single-line mode, a line break becomes a visible symbol', () => {
  expect(sanitizeLine('a\nb')).toBe('a ⏎ b');
});

test('sanitized text never has control characters, and a second pass changes nothing', async () => {
  const unit = fc.oneof(
    fc.constantFrom(...'\u001b\u009b\u009d\u0090\u009c\u0007[]P\\;?0123m(hH\n\t'),
    fc.string({ unit: 'binary', minLength: 1, maxLength: 1 }),
  );
  await fc.assert(
    fc.property(fc.array(unit, { maxLength: 80 }), (units) => {
      const shown = sanitize(units.join(''));
      // biome-ignore lint/suspicious/noControlCharactersInRegex: none of them may be left
      expect(shown).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069\ud800-\udfff]/u);
      expect(sanitize(shown)).toBe(shown);
    }),
    { numRuns: 1000 },
  );
});
