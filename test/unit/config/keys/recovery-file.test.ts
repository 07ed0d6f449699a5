import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { formatRecovery, readRecovery } from '../../../../src/config/keys/recovery-file';

const folder = mkdtempSync(path.join(tmpdir(), 'synod-recovery-'));
afterAll(() => rmSync(folder, { recursive: true }));

test.each([
  ['as it was written', '\n'],
  ['after an editor has added spaces and carriage returns', ' \r\n'],
])('a recovery file gives back credentials that contain spaces, %s', (_, lineEnd) => {
  const recovery = {
    file: path.join(folder, 'recovery.key'),
    to: 's3://bucket/chat',
    keys: [{ identity: 'AGE-SECRET-KEY-1A', createdMs: 1000 }],
    settings: { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'correct horse battery staple' },
  };
  writeFileSync(recovery.file, formatRecovery(recovery).replaceAll('\n', lineEnd));
  expect(readRecovery(recovery.file)).toEqual(recovery);
});
