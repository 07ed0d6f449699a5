/**
 * Work on files that never change, as data: a generator that yields the calls of the storage that it needs, and is given the
 * results. So the code that reads and writes the history needs no disk, and whoever runs it decides when, and how much at once.
 *
 * If a file is damaged and nobody can replace it, the work gets the `StorageError` in place of the result.
 */
import { isDamagedFile, type Storage } from './storage';

type FileCall =
  | 'names'
  | 'read'
  | 'readLast'
  | 'readRange'
  | 'hasItsHash'
  | 'keep'
  | 'receive'
  | 'complete'
  | 'removeOthers'
  | 'erase';

/** A call of a function of the storage. */
export type FileTask = {
  [Name in FileCall]: { readonly call: Name; readonly args: Parameters<Storage[Name]> };
}[FileCall];

export type Work<Result> = Generator<FileTask, Result, unknown>;

/** Calls a function of the storage, and gives what it resolves to. */
export function* call<Name extends FileCall>(
  name: Name,
  ...args: Parameters<Storage[Name]>
): Work<Awaited<ReturnType<Storage[Name]>>> {
  return (yield { call: name, args } as FileTask) as Awaited<ReturnType<Storage[Name]>>;
}

/** The result of a part of some work; undefined if it needs a file that is damaged. */
export function* unlessDamaged<Result>(part: Work<Result>): Work<Result | undefined> {
  try {
    return yield* part;
  } catch (error) {
    if (isDamagedFile(error)) return undefined;
    throw error;
  }
}

/** Does one task. @throws StorageError */
export function carryOut(task: FileTask, storage: Storage): Promise<unknown> {
  return (storage[task.call] as (...args: unknown[]) => Promise<unknown>).apply(storage, task.args);
}

/** Does all of it, where nobody else waits. @throws StorageError */
export async function finish<Result>(work: Work<Result>, storage: Storage): Promise<Result> {
  let step = work.next();
  while (!step.done) {
    const go = await carryOut(step.value, storage).then(
      (result) => () => work.next(result),
      (error) => () => work.throw(error),
    );
    step = go();
  }
  return step.value;
}
