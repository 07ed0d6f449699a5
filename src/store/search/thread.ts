/** Runs the search index in a worker thread, so that indexing never delays a post. */

import path from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { systemTimers, type Timers } from '../../lib/machine';
import { type IndexResult, NO_PROGRESS, type SearchIndex } from './tasks';

const WORKER = path.join(__dirname, `worker${path.extname(__filename)}`);
/** When Synod runs from source, the worker has to register the TypeScript compiler itself, as bin.js does. */
const FROM_SOURCE = `require(${JSON.stringify(WORKER.endsWith('.ts') && require.resolve('ts-node'))})
  .register({ swc: true, project: ${JSON.stringify(path.join(__dirname, '../../../tsconfig.json'))} });
require(${JSON.stringify(WORKER)});`;
const LIMITS = { maxOldGenerationSizeMb: 512 };
/** An idle thread ends after this time, which frees 13 MB. The next task then waits about 0.2 s for a new one. */
const IDLE_MS = 30_000;
/** A thread that has served a search may be idle this long, so that the next search need not wait for a new one. */
const SEARCHED_IDLE_MS = 24 * 3_600_000;
/** SQLite's memory starts at about 18 MB, most of it untouched. A thread in which it exceeds this size ends after `IDLE_MS`. */
const MAX_KEPT_BYTES = 24 * 1024 * 1024;
/**
 * Once the thread has indexed this many bytes, it exits as soon as the index is up to date. Ending the thread is the
 * only way to free the memory that SQLite (WebAssembly) has grown to.
 */
const GROWN_BYTES = 8 * 1024 * 1024;

interface Thread extends SearchIndex {
  /** How long the thread may now be idle before it is ended, in milliseconds. */
  idleMs(): number;
}

/**
 * Starts the worker thread on demand: for the first task, and again after an idle timeout or a failure.
 * @param folder undefined for an in-memory index, whose thread is never stopped for being idle
 */
export function indexInThread(folder: string | undefined, timers: Timers = systemTimers): SearchIndex {
  let thread: Thread | undefined;
  /** Resolves when the previous thread has exited. Two threads must not have the index file open at once. */
  let ended = Promise.resolve();
  let tasks = 0;
  let addedBytes = 0;
  let cancelRest = () => {};
  const end = () => {
    cancelRest();
    if (thread) ended = thread.close();
    thread = undefined;
    addedBytes = 0;
    return ended;
  };
  return {
    run: async (task) => {
      cancelRest();
      tasks += 1;
      await ended;
      thread ??= startThread(folder, () => (thread = undefined));
      const result = await thread.run(task);
      tasks -= 1;
      if (task.type === 'add') addedBytes += task.blocks.length;
      const isGrown = addedBytes > GROWN_BYTES && task.type === 'add' && !task.hasMore;
      if (tasks === 0 && thread && folder !== undefined) cancelRest = timers.after(isGrown ? 0 : thread.idleMs(), end);
      return result;
    },
    close: () => ended.then(end),
  };
}

function startThread(folder: string | undefined, onExit: () => void): Thread {
  // Disable V8's optimizing WebAssembly compiler: optimizing SQLite takes 45 MB that are never released.
  setFlagsFromString('--liftoff-only');
  // Keep the new thread's young heap small. `resourceLimits` is not enough, because the server's own V8 flag overrides it.
  setFlagsFromString('--max-semi-space-size=1');
  const isSource = WORKER.endsWith('.ts');
  const waiting: ((result: IndexResult) => void)[] = [];
  let failure = 'the search thread has exited';
  let hasSearched = false;
  let isSmall = true;
  const worker = new Worker(isSource ? FROM_SOURCE : WORKER, {
    eval: isSource,
    workerData: folder,
    resourceLimits: LIMITS,
  })
    .on('message', ({ result, sqliteBytes }: { result: IndexResult; sqliteBytes: number }) => {
      hasSearched ||= result.found !== undefined;
      isSmall = sqliteBytes <= MAX_KEPT_BYTES;
      waiting.shift()?.(result);
    })
    .on('error', (error: Error) => {
      failure = error.message;
    })
    .on('exit', () => {
      onExit();
      for (const resolve of waiting.splice(0)) resolve({ progress: NO_PROGRESS, isChecked: true, failure });
    });
  return {
    run: (task) =>
      new Promise((resolve) => {
        waiting.push(resolve);
        worker.postMessage(task);
      }),
    idleMs: () => (hasSearched && isSmall ? SEARCHED_IDLE_MS : IDLE_MS),
    // Terminating is safe: as after a crash, the next thread rolls back any uncommitted transaction.
    close: async () => void (await worker.terminate()),
  };
}
