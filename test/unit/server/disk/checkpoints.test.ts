/** Tests when a checkpoint removes unused files. checkpoints.long.test.ts tests checkpoints on complete servers. */

import { Checkpoints } from '../../../../src/server/disk/checkpoints';
import type { ServerContext } from '../../../../src/server/state/context';
import { History } from '../../../../src/store/history/history';
import { finish, type Work } from '../../../../src/store/journal/file-tasks';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { LIMITS } from '../harness';
import { played, roundsOf } from '../rounds';

test.each([
  [
    'kept while the server has lost committed rounds, because the segment may be the only copy of their messages',
    true,
    false,
    1,
  ],
  ["kept while the server fetches a peer's snapshot, which may refer to the segment", false, true, 1],
  ['deleted if the server has lost no rounds and is not fetching a snapshot', false, false, 0],
])(
  'after writing a snapshot, a server deletes an unreferenced history file unless it may still need the file (%s)',
  async (_, hasGaps, isFetching, left) => {
    const storage = memoryStorage();
    await storage.keep('history', 16, [Buffer.from('later messages')]);
    let written = Promise.resolve();
    const run = (work: () => Work<void>) => {
      written = finish(work(), storage);
    };
    const context = {
      chat: played(roundsOf(3)).chat,
      history: new History([], 0),
      options: { limits: LIMITS },
      files: { run },
      view: () => ({ hasGaps }),
    };
    const checkpoints = new Checkpoints(context as unknown as ServerContext, undefined, () => isFetching);
    checkpoints.onApplied(2, 0, 0, undefined, true);
    await written;
    expect(await storage.names('snapshots')).toHaveLength(1);
    expect(await storage.names('history')).toHaveLength(left);
  },
);
