/** Tests the Go program that checks the histories of `npm run chaos` with the linearizability checker Porcupine. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  historyOf,
  lockHistoryOf,
  longHistory,
  NOT_LINEARIZABLE,
  RIGHT,
  RIGHT_LOCKS,
  WRONG_LOCKS,
} from '../faults/chaos/examples';
import { type History, toJsonLines, violationsOf } from '../faults/chaos/history';
import { buildGo } from '../faults/chaos/tools';

const folder = mkdtempSync(path.join(tmpdir(), 'synod-porcupine-'));
const removeFolder = () => rmSync(folder, { recursive: true });
const lack = buildGo('porcupine', folder);
if (lack) {
  process.stderr.write(`skipped, as ${lack}: Porcupine\n`);
  removeFolder();
}

function statusOf(history: readonly object[], what = 'posts'): number | null {
  return spawnSync(path.join(folder, 'porcupine'), [what], { input: toJsonLines(history) }).status;
}

(lack ? describe.skip : describe)('the Porcupine linearizability checker', () => {
  afterAll(removeFolder);

  test.each(RIGHT)('Porcupine accepts a chat history with %s', (_, steps, kept) =>
    expect(statusOf(historyOf(steps, kept))).toBe(0),
  );

  test.each(NOT_LINEARIZABLE)(
    'Porcupine rejects a history with the fault "%s": the steps %s (a1: post, a1!: ack) and the log %s',
    (_, steps, kept) => {
      expect(statusOf(historyOf(steps, kept))).toBe(1);
    },
  );

  test.each(RIGHT_LOCKS)('Porcupine accepts a correct lock history with %s', (_, steps) =>
    expect(statusOf(lockHistoryOf(steps), 'locks')).toBe(0),
  );

  test.each(WRONG_LOCKS)('Porcupine rejects a lock history with %s', (_, steps) =>
    expect(statusOf(lockHistoryOf(steps), 'locks')).toBe(1),
  );

  test.each(['posts', 'locks'])('the Porcupine checker refuses an empty history of %s', (what) =>
    expect(statusOf([], what)).toBe(2),
  );

  test("Porcupine and our own checker both accept an hour's history, and reject it with two messages swapped", () => {
    const verdicts = (history: History) => [statusOf(history), violationsOf(history).length];
    expect(verdicts(longHistory())).toEqual([0, 0]);
    expect(verdicts(longHistory(57_999))).toEqual([1, 1]);
  });
});
