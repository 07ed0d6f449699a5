/** Backups in temporary folders. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { History } from '../../../../src/store/history/history';
import { withBackup } from '../../../../src/tools/backup/folder';
import { exportBackup } from '../../../../src/tools/export/export';
import type { WrittenRecord } from '../../../../src/tools/export/records';
import type { World } from '../../chat/world';

const root = mkdtempSync(path.join(tmpdir(), 'synod-backup-'));
afterAll(() => rmSync(root, { recursive: true }));

export const newFolder = () => mkdtempSync(path.join(root, 'folder-'));
export const load = (folder: string) => withBackup(folder, 'read', (backup) => backup.load());

/** A backup with a segment for each few runs. */
export function backupOf({ state, runs, round }: World): Promise<string> {
  return withBackup(newFolder(), 'write', async (backup) => {
    const history = new History([], 0);
    for (let at = 0; at < runs.length; at += 5) {
      history.append(runs.slice(at, at + 5));
      await backup.flush(history);
    }
    await backup.commit(state, history, round);
    return backup.folder;
  });
}

export function exported(folder: string): Promise<readonly WrittenRecord[]> {
  return withBackup(folder, 'read', async (backup) => {
    const records: WrittenRecord[] = [];
    for await (const record of exportBackup(backup)) records.push(record);
    return records;
  });
}

export async function messagesIn(folder: string) {
  return (await exported(folder)).filter((record) => record.type === 'message');
}

export function damage(folder: string, name = ''): void {
  const bytes = readFileSync(path.join(folder, name));
  bytes.writeUInt8(bytes.readUInt8(10) ^ 0x40, 10);
  writeFileSync(path.join(folder, name), bytes);
}
