/** The thread of the index (thread.ts): does each task, and answers it. */
import { constants, setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { systemClock } from '../../lib/machine';
import { IndexDatabase } from './database';
import type { IndexTask } from './tasks';

/** Erasing a line writes its part again, which takes about a second at this size. Each part adds a little to each search. */
const PART_SIZE = 48 * 1024 * 1024;

const database = new IndexDatabase({ folder: workerData, partSize: PART_SIZE, nowMs: systemClock.monotonicMs });

try {
  // On Linux each thread has its own priority. Elsewhere this would slow down the whole server.
  if (process.platform === 'linux') setPriority(constants.priority.PRIORITY_BELOW_NORMAL);
} catch {
  // A sandbox may forbid it.
}

parentPort?.on('message', (task: IndexTask) => parentPort?.postMessage(database.run(task)));

// biome-ignore lint/complexity/noUselessEmptyExport: without an export, the bundler takes this file for CommonJS
export {};
