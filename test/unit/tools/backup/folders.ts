/** Backups in temporary folders. */

import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { History } from '../../../../src/store/history/history';
import { FolderDestination } from '../../../../src/tools/backup/destination';
import { withBackup } from '../../../../src/tools/backup/folder';
import { type ReadOptions, withRestorePoint } from '../../../../src/tools/backup/reading';
import { exportBackup } from '../../../../src/tools/export/export';
import type { WrittenRecord } from '../../../../src/tools/export/records';
import type { World } from '../../chat/world';

const root = mkdtempSync(path.join(tmpdir(), 'synod-backup-'));
afterAll(() => rmSync(root, { recursive: true }));

export const newFolder = () => mkdtempSync(path.join(root, 'folder-'));
export const load = (folder: string) => withBackup(folder, 'read', (backup) => backup.load());

/** Writes a backup of this chat, and returns its folder. Each history segment holds five `runs` (batches of consecutive events). */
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

/**
 * Simulates copying a backup folder while a new backup is being written into it. Each yielded copy takes its first few entries (in sorted
 * or reverse order) from `before`, the folder before the new backup, and the rest from `after`.
 */
export function* mixturesOf(before: string, after: string): Iterable<string> {
  const names = readdirSync(before).sort();
  for (const order of [names, names.toReversed()]) {
    for (let count = 1; count < order.length; count += 1) {
      const mixed = newFolder();
      for (const [at, name] of order.entries())
        cpSync(path.join(at < count ? before : after, name), path.join(mixed, name), { recursive: true });
      yield mixed;
    }
  }
}

export function exported(folder: string, options?: Partial<ReadOptions>): Promise<readonly WrittenRecord[]> {
  return withRestorePoint(
    new FolderDestination(folder),
    { progress: () => {}, warn: () => {}, ...options },
    async (backup) => {
      const records: WrittenRecord[] = [];
      for await (const record of exportBackup(backup)) records.push(record);
      return records;
    },
  );
}

export async function messagesIn(folder: string, options?: Partial<ReadOptions>) {
  return (await exported(folder, options)).filter((record) => record.type === 'message');
}

export function damage(folder: string, name = ''): void {
  const bytes = readFileSync(path.join(folder, name));
  bytes.writeUInt8(bytes.readUInt8(10) ^ 0x40, 10);
  writeFileSync(path.join(folder, name), bytes);
}
