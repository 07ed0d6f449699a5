/** Tests the parsing and formatting of IRC lines, including arbitrary and hostile content. */
import { PassThrough } from 'node:stream';
import fc from 'fast-check';
import { shorten } from '../../../../src/chat/values/text';
import { formatMessage, LINE_BYTES, parseMessage, parseTags, TAG_BYTES } from '../../../../src/gateway/irc/message';
import { LineReader } from '../../../../src/gateway/irc/sockets';
import { clientTags } from '../../../../src/gateway/irc/tag-messages';
import { IRC_LINE_BYTES } from '../../../../src/gateway/net/connections';

test.each([
  ['PING', { command: 'PING', params: [] }],
  ['nick  bob ', { command: 'NICK', params: ['bob'] }],
  [':someone PRIVMSG #a :hi  there: you', { command: 'PRIVMSG', params: ['#a', 'hi  there: you'] }],
  ['JOIN :', { command: 'JOIN', params: [''] }],
  ['USER a 0 * :', { command: 'USER', params: ['a', '0', '*', ''] }],
  ['@label=x;+y=a\\sb\\:c\\\\d\\q;z PING :t', { command: 'PING', params: ['t'] }],
])('parses the IRC line %j', (line, message) => expect(parseMessage(line)).toMatchObject(message));

test.each(['', ' ', '@a=b', ':source', '@a=b '])('%j is not a valid IRC message', (line) => {
  expect(parseMessage(line)).toBeUndefined();
});

test('IRC tags survive formatting and parsing', () => {
  expect(Object.entries(parseTags('label=x;+y=a\\sb\\:c\\\\d\\q;z;;=w'))).toEqual([
    ['label', 'x'],
    ['+y', 'a b;c\\dq'],
    ['z', ''],
  ]);
});

const word = fc.string({ minLength: 1 }).filter((text) => !/[\s\0]/u.test(text) && !text.startsWith(':'));
const value = fc.string({ unit: 'grapheme' }).filter((text) => !text.includes('\0'));

test('any IRC message survives formatting and parsing', async () => {
  const tags = fc.uniqueArray(fc.tuple(fc.stringMatching(/^\+?[a-z][a-z/-]{0,8}$/), value), {
    selector: ([name]) => name,
  });
  const text = fc.string({ unit: 'grapheme', maxLength: 60 }).filter((one) => !/[\r\n\0]/.test(one));
  await fc.assert(
    fc.property(tags, fc.array(word, { maxLength: 4 }), text, (pairs, words, last) => {
      const params = [...words, last];
      const line = formatMessage({ tags: Object.fromEntries(pairs), source: 'a!b@c', command: 'PRIVMSG', params });
      const read = parseMessage(line);
      expect(Object.entries(read?.tags ?? {})).toEqual(pairs);
      expect(read?.params).toEqual(params);
    }),
  );
});

test('no line is longer than IRC allows, and no character is cut in half', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'grapheme', maxLength: 700 }), fc.nat(600), (text, bytes) => {
      const cut = shorten(text.toWellFormed(), bytes);
      expect(text.toWellFormed().startsWith(cut)).toBe(true);
      expect(Buffer.byteLength(cut)).toBeLessThanOrEqual(bytes);
      const line = formatMessage({ source: 's', command: 'NOTICE', params: ['x', text] });
      expect(Buffer.byteLength(line)).toBeLessThanOrEqual(LINE_BYTES - 2);
    }),
  );
});

/** Feeds the chunks to a line reader, and returns the lines that it yields. */
function linesOf(chunks: readonly Uint8Array[]): readonly string[] {
  const lines: string[] = [];
  const stream = new PassThrough();
  const reader = new LineReader(stream);
  for (const chunk of chunks) {
    stream.write(chunk);
    for (let line = reader.next(); line !== undefined; line = reader.next())
      lines.push(Buffer.from(line, 'latin1').toString());
  }
  return lines;
}

test('IRC input is split into the same lines however its bytes are chunked', async () => {
  const lines = fc.array(fc.string({ unit: 'grapheme' }).map((text) => text.toWellFormed().replace(/[\r\n]/g, '')));
  await fc.assert(
    fc.property(lines, fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 1 }), (sent, sizes) => {
      const bytes = Buffer.from(sent.map((line, at) => `${line}${at % 2 ? '\n' : '\r\n'}`).join(''));
      const chunks: Uint8Array[] = [];
      for (let at = 0, turn = 0; at < bytes.length; turn += 1) {
        const size = sizes[turn % sizes.length] as number;
        chunks.push(bytes.subarray(at, at + size));
        at += size;
      }
      expect(linesOf(chunks)).toEqual(sent.filter((line) => line !== ''));
    }),
  );
});

test('an endless IRC line uses bounded memory, and is still recognized as too long', () => {
  const long = Buffer.alloc(100_000, 'x');
  expect(linesOf([Buffer.from('a\r\n'), long, long, Buffer.from('\r\nb\r\n')])).toEqual([
    'a',
    'x'.repeat(IRC_LINE_BYTES),
    'b',
  ]);
  expect(IRC_LINE_BYTES).toBeGreaterThan(TAG_BYTES + LINE_BYTES);
});

test('neither a message text nor a tag name can inject an IRC line', () => {
  const forged = ':boss PRIVMSG #a :pay';
  const tags = clientTags({ [`+a ${forged}`]: '', '+b\nc': '', '+example.org/re-act': 'x' });
  expect(formatMessage({ tags, source: 'eve', command: 'TOPIC', params: ['#a', `hi\n${forged}`] })).toBe(
    `@+example.org/re-act=x :eve TOPIC #a :hi ${forged}`,
  );
});
