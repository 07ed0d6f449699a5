/**
 * I/O on immutable files, expressed as data. A `Work` is a generator that yields the storage calls it needs and is resumed with
 * their results. The history code thus needs no disk, and the caller controls scheduling and concurrency.
 *
 * If a file is damaged and no peer can replace it, the `StorageError` is thrown into the generator.
 */
import { isDamagedFile, type Storage } from './storage';

type FileCall =
  | 'names'
  | 'read'
  | 'readLast'
  | 'readRange'
  | 'hasItsHash'
  | 'hasItsChecksum'
  | 'keep'
  | 'receive'
  | 'complete'
  | 'removeOthers'
  | 'erase'
  | 'scrub'
  | 'scrubJournal'
  | 'writeNote';

/** A call of a `Storage` method, as data. */
export type FileTask = {
  [Name in FileCall]: { readonly call: Name; readonly args: Parameters<Storage[Name]> };
}[FileCall];

export type Work<Result> = Generator<FileTask, Result, unknown>;

/** Yields one `Storage` call from within a `Work`, and returns its result. */
export function* call<Name extends FileCall>(
  name: Name,
  ...args: Parameters<Storage[Name]>
): Work<Awaited<ReturnType<Storage[Name]>>> {
  return (yield { call: name, args } as FileTask) as Awaited<ReturnType<Storage[Name]>>;
}

/** Runs `part` and returns its result, or undefined if it needs a damaged file. */
export function* unlessDamaged<Result>(part: Work<Result>): Work<Result | undefined> {
  try {
    return yield* part;
  } catch (error) {
    if (isDamagedFile(error)) return undefined;
    throw error;
  }
}

/** Executes one task on the storage. @throws StorageError */
export function executeTask(task: FileTask, storage: Storage): Promise<unknown> {
  return (storage[task.call] as (...args: unknown[]) => Promise<unknown>).apply(storage, task.args);
}

/** Runs a generator to completion, executing each storage call that it yields. @throws StorageError */
export async function finish<Result>(work: Work<Result>, storage: Storage): Promise<Result> {
  let step = work.next();
  while (!step.done) {
    const go = await executeTask(step.value, storage).then(
      (result) => () => work.next(result),
      (error) => () => work.throw(error),
    );
    step = go();
  }
  return step.value;
}
