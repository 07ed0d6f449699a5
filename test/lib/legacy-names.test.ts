/** What release 0.2.0 stored under other names is still read, and what both versions write is the same. */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { readRecords } from '../../src/backup/export/records';
import { decodeDetails, encodeDetails } from '../../src/chat/event-kinds';
import { QueryKind } from '../../src/chat/queries';
import { retentionText } from '../../src/chat/retention';
import { checkConfig } from '../../src/config/load';
import { auditTerm, translateBackupLabel, withLegacyLimits } from '../../src/lib/legacy-names';
import { fromRow, toRow } from '../../src/lib/schema';
import { ROOT } from '../../src/lib/version';
import { createClientCodec } from '../../src/protocol/wire/client';

describe('a configuration of 0.2.0', () => {
  const key = 'xprZJKagSVvmQUaB26XQp6IkR8GBUzYkeTvwdZexYFM';
  const file = path.join(ROOT, 'config/cluster-1.json');
  const configWith = (more: object) => checkConfig(file, { ...JSON.parse(readFileSync(file, 'utf8')), ...more });

  test('loads with its old names', () => {
    const people = { firstOperator: key, doorKey: key, guests: true };
    expect(configWith({ door: { shared: true, port: 6700 }, people })).toMatchObject({
      gateway: { port: 6700 },
      access: { firstAdmin: key, gatewayKey: key, anonymousUsers: true },
    });
  });

  test('is refused if it has both names of a setting', () => {
    expect(() => configWith({ people: { guests: true, anonymousUsers: false } })).toThrow('people.guests: unknown key');
  });
});

test('an export of 0.2.0 is read with the new roles and fields of rooms', () => {
  const file = path.join(ROOT, 'test/releases/0.2.0/export.jsonl');
  const records = [...readRecords(file, readFileSync(file, 'utf8').split('\n'))];
  expect(records.flatMap((one) => (one.type === 'person' ? (one.role ?? []) : [])).slice(0, 3)).toEqual([
    'admin',
    'bot',
    'webhook',
  ]);
  expect(records.find((one) => one.type === 'room' && one.name === 'plans')).toMatchObject({
    options: ['invite-only'],
    moderators: ['ann'],
  });
});

test('details of events are stored under the keys of 0.2.0', () => {
  expect(encodeDetails({ kind: 'join', anonymous: true, bot: undefined })).toBe('{"guest":true}');
  expect(encodeDetails({ kind: 'option', option: 'archived' })).toBe('{"rule":"archived"}');
  expect(decodeDetails('join', '{"guest":true}')).toEqual({ anonymous: true });
  expect(decodeDetails('no-option', '{"rule":"archived"}')).toEqual({ option: 'archived' });
});

test('the audit log has the terms of 0.2.0 until the cluster is upgraded', () => {
  expect([true, false].map((isLegacy) => auditTerm({ isLegacy }, 'admin'))).toEqual(['operator', 'admin']);
});

test('the log ID in a backup.json of 0.2.0 is read', () => {
  expect(translateBackupLabel({ birth: 'abc', round: 3 })).toEqual({ logId: 'abc', round: 3 });
  for (const other of [{ logId: 'abc' }, null, 7]) expect(translateBackupLabel(other)).toEqual(other);
});

test('the chunks of files in an export of 0.2.0 are read', () => {
  const lines = readFileSync(path.join(__dirname, '../releases/0.2.0/export.jsonl'), 'utf8').split('\n');
  const chunks = [...readRecords('export.jsonl', lines)].filter(({ type }) => type === 'chunk');
  expect(chunks).toMatchObject([{ chunkBytes: 61_440 }, { chunkBytes: 61_440 }]);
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

test('a `line` record of an export is read as a message', () => {
  const json = '{"type":"line","room":"lobby","time":"2024-05-17T09:30:00Z","nick":"ann","text":"hi"}';
  expect([...readRecords('old.jsonl', [json])]).toMatchObject([{ type: 'message', text: 'hi' }]);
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
