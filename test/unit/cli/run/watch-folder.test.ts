import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { watchFolder } from '../../../../src/cli/run/watch-folder';
import { EXIT } from '../../../../src/lib/exit';

// In a jest worker, the real function would send its message to jest.
jest.mock('../../../../src/cli/common/supervise', () => ({ preventRestart: async () => {} }));

function create(folder: string): void {
  mkdirSync(folder);
  writeFileSync(path.join(folder, 'lock'), '');
}

function replace(folder: string): void {
  renameSync(folder, `${folder}-old`);
  create(folder);
}

test.concurrent.each<[string, boolean, number, (folder: string) => void]>([
  ['deleted', true, EXIT.disk, (folder) => rmSync(folder, { recursive: true })],
  ['emptied', true, EXIT.disk, (folder) => rmSync(path.join(folder, 'lock'))],
  ['replaced', false, EXIT.data, replace],
])(
  'a running server exits with an error if its data folder is lost (folder: %s, server has peers: %s, exit status: %i)',
  async (_, hasPeers, status, harm) => {
    const top = mkdtempSync(path.join(tmpdir(), 'synod-watch-'));
    const dataDir = path.join(top, 'data');
    create(dataDir);
    const server = { failed: new Promise<Error>(() => {}), close: async () => {} };
    const { failed } = watchFolder(server, dataDir, () => hasPeers);
    harm(dataDir);
    expect(await failed).toMatchObject({ status });
    rmSync(top, { recursive: true });
  },
);

test.each([
  [true, expect.objectContaining({ status: EXIT.data })],
  [false, new Error('a write failed')],
])(
  'a failed write is reported as a lost data folder only if the folder is gone (gone: %s)',
  async (isGone, expected) => {
    const dataDir = mkdtempSync(path.join(tmpdir(), 'synod-watch-'));
    writeFileSync(path.join(dataDir, 'lock'), '');
    // The write fails between two periodic checks of the folder.
    const write = sleep(50).then(() => {
      if (isGone) rmSync(dataDir, { recursive: true });
      return new Error('a write failed');
    });
    expect(await watchFolder({ failed: write, close: async () => {} }, dataDir, () => false).failed).toEqual(expected);
    rmSync(dataDir, { recursive: true, force: true });
  },
);
