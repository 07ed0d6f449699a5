/** The worker thread of the search index (see thread.ts). It runs each task and posts the result. */

import { constants, setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { attempt } from '../../lib/attempt';
import { systemClock } from '../../lib/machine';
import { IndexDatabase } from './database';
import { type IndexTask, PART_SIZE } from './tasks';

/** Declared here because Node's type definitions do not include the WebAssembly global. */
declare const WebAssembly: { Memory: { prototype: { readonly buffer: ArrayBuffer; grow(pages: number): number } } };

/** The size of SQLite's memory once it has grown. Neither Node nor the library reports it, so this thread watches it grow. */
let sqliteBytes = 0;
const { grow } = WebAssembly.Memory.prototype;
WebAssembly.Memory.prototype.grow = function (pages) {
  const before = grow.call(this, pages);
  sqliteBytes = this.buffer.byteLength;
  return before;
};

const database = new IndexDatabase({ folder: workerData, partSize: PART_SIZE, nowMs: systemClock.monotonicMs });

// Lower this thread's priority. Only Linux has per-thread priorities; elsewhere the call would slow down the whole
// server. Errors are ignored, because a sandbox may forbid the call.
if (process.platform === 'linux') attempt(() => setPriority(constants.priority.PRIORITY_BELOW_NORMAL));

parentPort?.on('message', (task: IndexTask) => {
  const result = database.run(task);
  parentPort?.postMessage({ result, sqliteBytes });
});

// biome-ignore lint/complexity/noUselessEmptyExport: without an export, the bundler takes this file for CommonJS
export {};
