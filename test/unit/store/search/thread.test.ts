/** Tests the search index in its real worker thread. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { DAY_MS } from '../../../../src/chat/values/limits';
import { ANYTHING } from '../../../../src/chat/values/search-query';
import { systemTimers, type Timers } from '../../../../src/lib/machine';
import type { SearchIndex } from '../../../../src/store/search/tasks';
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

describe('an idle worker thread', () => {
  const FIND = { ...ANYTHING, type: 'find', text: 'tulip', rooms: ['lobby'], author: 0, before: 9, limit: 20 } as const;
  let folder: string;
  let index: SearchIndex;
  let idleMs: number;

  beforeEach(() => {
    folder = mkdtempSync(path.join(tmpdir(), 'synod-index-'));
    const after = (ms: number) => {
      idleMs = ms;
      return () => {};
    };
    index = indexInThread(folder, { ...systemTimers, after });
  });

  afterEach(async () => {
    await index.close();
    rmSync(folder, { recursive: true });
  });

  test('is kept for a day once it has served a search, also if other tasks follow', async () => {
    await index.run({ type: 'look' });
    expect(idleMs).toBe(30_000);
    await index.run(FIND);
    expect(idleMs).toBe(DAY_MS);
    await index.run({ type: 'look' });
    expect(idleMs).toBe(DAY_MS);
  });

  test("ends after half a minute if a search has made SQLite's memory grow", async () => {
    await index.run(FIND);
    // SQLite gets the names of all searched rooms as one text.
    const { failure } = await index.run({ ...FIND, rooms: ['x'.repeat(16_000_000)] });
    expect([failure, idleMs]).toEqual([undefined, 30_000]);
  });
});
