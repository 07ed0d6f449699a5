/** Tests the marker file that records a finished erasure. A starting server uses it to decide whether it must erase again. */

import type { Checkpoints } from '../../../../src/server/disk/checkpoints';
import type { DiskEventReports } from '../../../../src/server/disk/disk-event-reports';
import { Eraser } from '../../../../src/server/disk/eraser';
import type { Indexer } from '../../../../src/server/search/indexer';
import type { ServerContext, ServerEffect } from '../../../../src/server/state/context';
import { FileWork } from '../../../../src/server/state/file-work';
import type { StoredServer } from '../../../../src/store/data-folder/load';
import { executeTask } from '../../../../src/store/journal/file-tasks';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { LIMITS } from '../harness';

test.each([
  ['kept, because no deleted text is on disk', false, '7 1000\n'],
  ['removed, because files from a peer have brought deleted text back', true, undefined],
])(
  'the marker file of a finished erasure is kept only while no deleted text is on disk (%s)',
  async (_, hasUnerased, expected) => {
    const storage = memoryStorage();
    const erased = '7 1000\n';
    await storage.writeNote('erased', erased);
    const effects: ServerEffect[] = [];
    const send = (effect: ServerEffect) => effects.push(effect);
    const files = new FileWork(send, LIMITS.server, () => {});
    const chat = { unerased: { isEmpty: true } };
    const context = { files, chat, options: { limits: LIMITS } } as unknown as ServerContext;
    const checkpoints = { hasUnerased, cleanUp: () => {} } as unknown as Checkpoints;
    const snapshot = { chat: { lastErasure: { round: 7, position: 3, monotonicTime: 1000 } }, owed: [] };
    const stored = { snapshot, erased } as unknown as StoredServer;
    const eraser = new Eraser(context, checkpoints, {} as Indexer, {} as DiskEventReports, stored);

    for (let nowMs = 0; nowMs < 3; nowMs += 1) {
      eraser.tick(nowMs);
      const effect = effects[nowMs];
      if (effect?.type === 'files') files.onResult(effect.id, await executeTask(effect.task, storage));
    }

    expect(await storage.readNote('erased')).toBe(expected);
    expect(effects).toHaveLength(Number(hasUnerased));
  },
);
