/** What release 0.2.0 stored under other names is still read, and what both versions write is the same. */

import { decodeDetails, encodeDetails } from '../../src/chat/event-kinds';
import { QueryKind } from '../../src/chat/queries';
import { retentionText } from '../../src/chat/retention';
import { auditTerm, withLegacyLimits } from '../../src/lib/legacy-names';
import { fromRow, toRow } from '../../src/lib/schema';
import { createClientCodec } from '../../src/protocol/wire/client';

test('details of events are stored under the keys of 0.2.0', () => {
  expect(encodeDetails({ kind: 'join', anonymous: true, bot: undefined })).toBe('{"guest":true}');
  expect(encodeDetails({ kind: 'option', option: 'archived' })).toBe('{"rule":"archived"}');
  expect(decodeDetails('join', '{"guest":true}')).toEqual({ anonymous: true });
  expect(decodeDetails('no-option', '{"rule":"archived"}')).toEqual({ option: 'archived' });
});

test('the audit log has the terms of 0.2.0 until the cluster is upgraded', () => {
  expect([true, false].map((isLegacy) => auditTerm({ isLegacy }, 'admin'))).toEqual(['operator', 'admin']);
});

test.each([
  ['other-log', 'other-birth'],
  ['log-rolled-back', 'log-put-back'],
  ['session-gone', 'session-gone'],
])('a session that is refused with %s gets the code that 0.2.0 knows', (code, onWire) => {
  const codec = createClientCodec('test');
  const refused = { type: 'refused', session: '', nick: '', code, message: '' } as const;
  const bytes = codec.encodeMessage(refused);
  expect(bytes.includes(onWire)).toBe(true);
  expect(codec.decodeMessage(bytes)).toEqual(refused);
});

test('the details of a reply keep their stored key', () => {
  expect(encodeDetails({ kind: 'reply', replyIndex: 7 })).toBe('{"line":7}');
  expect(decodeDetails('reply', '{"line":7}')).toEqual({ replyIndex: 7 });
});

test.each([
  [true, '5 lines'],
  [false, '5 messages'],
])('with isLegacy %s, the audit log says %s', (isLegacy, text) => {
  expect(retentionText({ ageMs: 0, count: 5, bytes: 0 }, auditTerm({ isLegacy }, 'message'))).toBe(text);
});

test('refusals and queries travel under the names that 0.2.0 knows', () => {
  const codec = createClientCodec('test');
  const failed = { type: 'failed', seq: 1, code: 'deletes-messages', message: '', round: 1 } as const;
  const error = { type: 'error', id: 1, seq: 0, code: 'missing-role', message: '' } as const;
  expect(codec.encodeMessage(failed).includes('deletes-lines')).toBe(true);
  expect(codec.encodeMessage(error).includes('not-operator')).toBe(true);
  for (const one of [failed, error]) expect(codec.decodeMessage(codec.encodeMessage(one))).toEqual(one);
  expect((['options', 'webhooks'] as const).map((what) => toRow(QueryKind, what))).toEqual([['rules'], ['hooks']]);
  expect(fromRow(QueryKind, ['rules'], 'query')).toBe('options');
});

test('the limits in a greeting have both names, whichever version sent them', () => {
  const [old, present] = [
    { questionsAtOnce: 4, resendMostMs: 9 },
    { queriesAtOnce: 4, resendMaxMs: 9 },
  ];
  for (const limits of [old, present]) expect(withLegacyLimits(limits)).toEqual({ ...old, ...present });
});
