import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { init } from '../../src/cli/install/init';
import { NO_BALLOT } from '../../src/paxos/ballot';
import { openStorage } from '../../src/store/journal/server-storage';

const BIN = path.join(__dirname, '../../src/bin.js');
const ROUNDS = 3000;
const out = mkdtempSync(path.join(os.tmpdir(), 'synod-reader-'));

beforeAll(async () => {
  await init({ servers: 1, basePort: 40_000, out });
  const storage = await openStorage(path.join(out, 'server-1'), { cluster: 'synod-1', server: 1, members: [1] });
  const accepted = Array.from({ length: ROUNDS }, (_, round) => ({ round, ballot: NO_BALLOT, value: Buffer.of() }));
  const state = { promised: NO_BALLOT, committed: 0, incarnation: 0, vector: [0], voteSummary: [] };
  await storage.load();
  await storage.write([{ state: { ...state, standing: 'new' }, accepted }]);
  await storage.close();
});
afterAll(() => rmSync(out, { recursive: true }));

/** Pipes more output than a pipe can buffer to a reader that pauses after the first line. Rejects unless the command exits with 0. */
async function afterPause(reader: string): Promise<string> {
  const line = `"${process.execPath}" "${BIN}" log --config "${out}" --id 1 --json | (read first; sleep 0.5; ${reader})`;
  return (await promisify(execFile)('bash', ['-o', 'pipefail', '-c', line])).stdout;
}

test("a pipe reader that pauses gets all lines of a command's long output", async () => {
  expect(Number(await afterPause('wc -l'))).toBe(ROUNDS - 1);
});

test('a command that is blocked on a full pipe exits with 0 when the reader closes it', async () => {
  expect(await afterPause('true')).toBe('');
});

test('a command that fails keeps its exit status when the reader of its output has closed the pipe', async () => {
  const line = `"${process.execPath}" "${BIN}" status --config "${out}" | true`;
  await expect(promisify(execFile)('bash', ['-o', 'pipefail', '-c', line])).rejects.toMatchObject({ code: 69 });
});
