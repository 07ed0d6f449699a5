/** The worker thread of the search index (see thread.ts). It runs each task and posts the result. */

import { constants, setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { attempt } from '../../lib/attempt';
import { systemClock } from '../../lib/machine';
import { IndexDatabase } from './database';
import { type IndexTask, PART_SIZE } from './tasks';

const database = new IndexDatabase({ folder: workerData, partSize: PART_SIZE, nowMs: systemClock.monotonicMs });

// Lower this thread's priority. Only Linux has per-thread priorities; elsewhere the call would slow down the whole
// server. Errors are ignored, because a sandbox may forbid the call.
if (process.platform === 'linux') attempt(() => setPriority(constants.priority.PRIORITY_BELOW_NORMAL));

parentPort?.on('message', (task: IndexTask) => {
  const result = database.run(task);
  // These two figures are per thread. Apart from array buffers, nearly all of its external memory is WebAssembly's.
  const { external, arrayBuffers } = process.memoryUsage();
  parentPort?.postMessage({ result, sqliteBytes: external - arrayBuffers });
});

// biome-ignore lint/complexity/noUselessEmptyExport: without an export, the bundler takes this file for CommonJS
export {};
