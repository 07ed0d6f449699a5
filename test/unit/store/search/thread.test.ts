/** Tests the search index in its real worker thread. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { systemTimers, type Timers } from '../../../../src/lib/machine';
import { indexInThread } from '../../../../src/store/search/thread';

const PROGRESS = { logId: 'log', position: 7, epoch: 'first', erased: 3 };

test("the search index's worker thread exits when it is idle or has indexed a lot, and the next worker serves the same index", async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-index-'));
  const terminate = jest.spyOn(Worker.prototype, 'terminate');
  let rest: (() => void) | undefined;
  const delaysMs: number[] = [];
  const timers: Timers = {
    ...systemTimers,
    after: (ms, act) => {
      delaysMs.push(ms);
      rest = act;
      return () => (rest = undefined);
    },
  };
  const index = indexInThread(folder, timers);
  await index.run({ type: 'clear', progress: PROGRESS });
  // The blocks only need a size, not valid content: the index skips them, because `after` is not the log position that it has reached.
  const add = (bytes: number, hasMore: boolean) =>
    index.run({ type: 'add', blocks: new Uint8Array(bytes), after: 0, hasMore, position: 1, epoch: '', erasures: [] });
  await add(9_000_000, true);
  await add(1, false);
  expect(delaysMs).toEqual([30_000, 30_000, 0]);
  rest?.();
  expect(terminate).toHaveBeenCalledTimes(1);
  const first = index.run({ type: 'look' });
  const second = index.run({ type: 'look' });
  expect((await first).progress).toEqual(PROGRESS);
  expect((await second).failure).toBeUndefined();
  await add(1, false);
  expect(delaysMs.at(-1)).toBe(30_000);
  await index.close();
  expect(terminate).toHaveBeenCalledTimes(2);
  rmSync(folder, { recursive: true });
});
