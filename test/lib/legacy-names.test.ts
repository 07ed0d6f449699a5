import { readFileSync } from 'node:fs';
import path from 'node:path';
import { readRecords } from '../../src/backup/export/records';
import { upgradeBackupLabel } from '../../src/lib/legacy-names';
import { createClientCodec } from '../../src/protocol/wire/client';

test('the log ID in a backup.json of 0.2.0 is read', () => {
  expect(upgradeBackupLabel({ birth: 'abc', round: 3 })).toEqual({ logId: 'abc', round: 3 });
  for (const other of [{ logId: 'abc' }, null, 7]) expect(upgradeBackupLabel(other)).toBe(other);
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
