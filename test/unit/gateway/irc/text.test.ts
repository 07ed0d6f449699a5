/** Tests the conversion of text from IRC clients to the chat, and from the chat to IRC clients. */
import fc from 'fast-check';
import { plain, readText, splitLine } from '../../../../src/client/text/irc';

test.each([
  ['hi', { text: 'hi', kind: 'message' }],
  ['\u0001ACTION waves\u0001', { text: 'waves', kind: 'action' }],
  ['\u0001ACTION waves', { text: 'waves', kind: 'action' }],
  ['\u0001ACTION one\u0001 two\u0001', { text: 'one two', kind: 'action' }],
  ['\u0001ACTIONS\u0001', 'ctcp'],
  [
    '\u001b[1;32mpassed\u001b(B\u001b[m \u001b]8;;http://ci\u0007log\u001b]8;;\u0007',
    { text: 'passed log', kind: 'message' },
  ],
  ['a\u0002\u0002nn \u0002\u000304\u0002b\u0002 \u0002ob\u0011\u0011', { text: 'ann b ob', kind: 'message' }],
  ['\u0001VERSION\u0001', 'ctcp'],
  [
    '\u0002bold\u0002 and \u000304,12red\u000f, \u0011code\u0011',
    { text: '**bold** and red, `code`', kind: 'message' },
  ],
])('IRC formatting codes in a message are converted to Markdown or removed (IRC text: %j, result: %j)', (text, read) =>
  expect(readText(text, 'message')).toEqual(read),
);

test('converted text has no control characters, which the chat would refuse', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => expect(plain(text)).not.toMatch(/(?![\t\n])\p{Cc}/u)),
  );
});

test('a long line is split where words end, and nothing is lost', async () => {
  expect(splitLine('one two three', 8)).toEqual(['one two', 'three']);
  expect(splitLine('one two three', 8, true)).toEqual(['one two ', 'three']);
  expect(splitLine('onetwothree', 8)).toEqual(['onetwoth', 'ree']);
  await fc.assert(
    fc.property(fc.string({ unit: 'grapheme' }), fc.integer({ min: 4, max: 50 }), (text, bytes) => {
      const line = text.toWellFormed();
      const parts = [splitLine(line, bytes), splitLine(line, bytes, true)] as const;
      expect(parts.flat().every((part) => Buffer.byteLength(part) <= bytes)).toBe(true);
      expect(parts[0].join('').replaceAll(' ', '')).toBe(line.replaceAll(' ', ''));
      expect(parts[1].join('')).toBe(line);
    }),
  );
});

test('splitting a text into IRC lines terminates even if no character fits on a line', () => {
  expect(splitLine('語語', 2)).toEqual(['語', '語']);
});
