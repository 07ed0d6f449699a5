/** What release 0.2.0 stored with the word "line" is still read, and is still written where a mixed cluster needs it. */
import { readRecords } from '../../src/backup/export/records';
import { decodeDetails, encodeDetails } from '../../src/chat/kinds';
import { retentionText } from '../../src/chat/retention';
import { auditMessageNoun } from '../../src/lib/legacy-names';

test('the details of a reply keep their stored key', () => {
  expect(encodeDetails({ kind: 'reply', replyIndex: 7 })).toBe('{"line":7}');
  expect(decodeDetails('reply', '{"line":7}')).toEqual({ replyIndex: 7 });
});

test('a `line` record of an export is read as a message', () => {
  const json = '{"type":"line","room":"lobby","time":"2024-05-17T09:30:00Z","nick":"ann","text":"hi"}';
  expect([...readRecords('old.jsonl', [json])]).toMatchObject([{ type: 'message', text: 'hi' }]);
});

test.each([
  [true, '5 lines'],
  [false, '5 messages'],
])('with isLegacy %s, the audit log says %s', (isLegacy, text) => {
  expect(retentionText({ ageMs: 0, count: 5, bytes: 0 }, auditMessageNoun({ isLegacy }))).toBe(text);
});
