import { mkdirSync, mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { watchJournal } from '../../../../src/cli/run/watch-journal';
import { EXIT } from '../../../../src/lib/exit';

// In a jest worker, the real function would send its message to jest.
jest.mock('../../../../src/cli/common/supervise', () => ({ preventRestart: async () => {} }));

function replace(journal: string): void {
  renameSync(journal, `${journal}-old`);
  mkdirSync(journal);
  writeFileSync(path.join(journal, '1'), '');
}

test.concurrent.each<[string, boolean, number, (journal: string) => void]>([
  ['deleted', true, EXIT.disk, (journal) => rmSync(journal, { recursive: true })],
  ['emptied', true, EXIT.disk, (journal) => rmSync(path.join(journal, '1'))],
  ['replaced', false, EXIT.data, replace],
])(
  'a running server whose journal is %s (it has peers: %s) fails with status %i',
  async (_, hasPeers, status, harm) => {
    const dataDir = mkdtempSync(path.join(tmpdir(), 'synod-watch-'));
    const journal = path.join(dataDir, 'journal');
    mkdirSync(journal);
    writeFileSync(path.join(journal, '1'), '');
    utimesSync(journal, 0, 0);
    const server = { failed: new Promise<Error>(() => {}), close: async () => {} };
    const { failed } = watchJournal(server, dataDir, () => hasPeers);
    harm(journal);
    expect(await failed).toMatchObject({ status });
    rmSync(dataDir, { recursive: true });
  },
);
