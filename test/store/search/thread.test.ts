/** The index in its real thread. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { systemTimers, type Timers } from '../../../src/lib/machine';
import { indexInThread } from '../../../src/store/search/thread';

const PROGRESS = { logId: 'log', position: 7, epoch: 'first', erased: 3 };

test('an idle thread ends, and tasks that come meanwhile find the same index in the next one', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-index-'));
  const terminate = jest.spyOn(Worker.prototype, 'terminate');
  let rest: (() => void) | undefined;
  const timers: Timers = {
    ...systemTimers,
    after: (_, act) => {
      rest = act;
      return () => (rest = undefined);
    },
  };
  const index = indexInThread(folder, timers);
  await index.run({ type: 'clear', progress: PROGRESS });
  rest?.();
  expect(terminate).toHaveBeenCalledTimes(1);
  const [first, second] = [index.run({ type: 'look' }), index.run({ type: 'look' })];
  expect((await first).progress).toEqual(PROGRESS);
  expect((await second).failure).toBeUndefined();
  await index.close();
  expect(terminate).toHaveBeenCalledTimes(2);
  rmSync(folder, { recursive: true });
});
