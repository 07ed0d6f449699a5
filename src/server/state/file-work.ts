/**
 * Runs multi-step work on the store's files. Such work is a generator that yields file tasks
 * (store/journal/file-tasks.ts). Each task is emitted as an effect, and `onResult` resumes the generator with the
 * task's result.
 *
 * Work that needs a damaged file waits until a peer has sent the file again, and then restarts from the beginning. If no peer has
 * the file, the work gets the error.
 */

import type { ServerLimits } from '../../config/server-limits';
import { measureSteps } from '../../lib/steps';
import type { FileTask, Work } from '../../store/journal/file-tasks';
import { isDamagedFile, type StorageError } from '../../store/journal/storage';
import type { ServerEffect } from './context';

/** Restarts work that waits for a file. */
type Restart = () => void;

/** The cost of a piece of work: the bytes that it read, and the computation steps that it took (lib/steps.ts). */
export type Spent = [bytes: number, steps: number];

interface Held {
  readonly restart: Restart;
  /** Whether this is the server's background work, rather than a read for a client. */
  readonly isBackground: boolean;
}

interface Running {
  readonly next: (result: unknown) => void;
  readonly fail: (error: StorageError) => void;
  /** Suspends the work until a damaged file is repaired. Undefined if the work handles damage itself. */
  readonly wait: ((file: string) => void) | undefined;
}

export class FileWork {
  private readonly running = new Map<number, Running>();
  /** The work that is blocked on each damaged file, by file name. */
  private readonly held = new Map<string, readonly Held[]>();
  /** Damaged files that no peer can supply. */
  private readonly lost = new Set<string>();
  private readonly queue: Restart[] = [];
  private readings = 0;
  /** The number of reads that are running, queued, or blocked on a damaged file. */
  private unfinished = 0;
  private lastTask = 0;

  /** @param onDamaged called with the name of each damaged file that work has run into, to start its repair */
  constructor(
    private readonly send: (effect: ServerEffect) => void,
    private readonly limits: Pick<ServerLimits, 'readings' | 'readingsAtOnce'>,
    readonly onDamaged: (file: string) => void,
  ) {}

  /**
   * Runs a read for a client. Only a few reads run concurrently, because each keeps a page or more in memory.
   * @param begin creates the work; called again after a damaged file, when the chat state and history may have been replaced
   * @param then called with the result and the cost of the read, possibly before this method returns
   * @param refuse called instead of `then` if the read needs a damaged file that no peer can supply
   * @returns false if too many reads are waiting; this one is then dropped, and the caller has to retry
   */
  read<Result>(
    begin: () => Work<Result>,
    then: (result: Result, ...spent: Spent) => void,
    refuse: (...spent: Spent) => void,
  ): boolean {
    const { readings, readingsAtOnce } = this.limits;
    if (this.unfinished >= readings) return false;
    this.unfinished += 1;
    const finish = (act: () => void) => {
      this.unfinished -= 1;
      act();
    };
    const start = () => {
      this.readings += 1;
      const end = (act: () => void) => {
        this.readings -= 1;
        act();
        this.queue.shift()?.();
      };
      this.drive(
        begin(),
        (result, ...spent) => end(() => finish(() => then(result, ...spent))),
        (...spent) => end(() => finish(() => refuse(...spent))),
        (file) => end(() => this.hold(file, { restart: enter, isBackground: false })),
      );
    };
    const enter = () => {
      if (this.readings < readingsAtOnce) start();
      else this.queue.push(start);
    };
    enter();
    return true;
  }

  /**
   * Starts background file work at once, bypassing the queue of client reads. `then` gets undefined if the work needs a
   * damaged file that no peer can supply.
   */
  run<Result>(begin: () => Work<Result>, then: (result: Result | undefined) => void): void {
    const wait = (file: string) => this.hold(file, { restart: () => this.run(begin, then), isBackground: true });
    this.drive(begin(), then, () => then(undefined), wait);
  }

  /** Like `run`, but does not wait for the repair of a damaged file. If the work hits such a file, `then` gets undefined. */
  runOnce<Result>(work: Work<Result>, then: (result: Result | undefined) => void): void {
    const giveUp = (file: string) => {
      this.onDamaged(file);
      then(undefined);
    };
    this.drive(work, then, () => then(undefined), giveUp);
  }

  /** Like `runOnce`, but for work that reads a file known to be damaged. Read errors are thrown into the work, and start no repair. */
  salvage<Result>(work: Work<Result>, then: (result: Result | undefined) => void): void {
    this.drive(work, then, () => then(undefined), undefined);
  }

  /** Whether any background work is blocked on a damaged file. */
  get isBackgroundBlocked(): boolean {
    return [...this.held.values()].flat().some(({ isBackground }) => isBackground);
  }

  /** Resumes the work that emitted the `files` effect `id`, with the task's result. */
  onResult(id: number, result: unknown): void {
    this.take(id)?.next(result);
  }

  /** Handles a task that hit a missing or damaged file. Its work waits for the repair, or fails if no peer has the file. */
  onDamagedFile(id: number, error: StorageError): void {
    const { file = '' } = error;
    const running = this.take(id);
    if (this.lost.has(file) || !running?.wait) running?.fail(error);
    else running.wait(file);
  }

  /** Call this when a damaged file has been replaced or is no longer needed. Restarts the work that was waiting for it. */
  onRepaired(file: string): void {
    this.lost.delete(file);
    this.restart(file);
  }

  /** Marks a file as unrecoverable and restarts the blocked work, which then gets the error. */
  onLost(file: string): void {
    this.lost.add(file);
    this.restart(file);
  }

  isLost(file: string): boolean {
    return this.lost.has(file);
  }

  /** Restarts the background work that is blocked on a damaged file. It may make more progress before it blocks again. */
  restartBackground(): void {
    for (const [file, all] of [...this.held]) {
      const background = all.filter(({ isBackground }) => isBackground);
      this.held.set(
        file,
        all.filter(({ isBackground }) => !isBackground),
      );
      for (const { restart } of background) restart();
    }
  }

  private restart(file: string): void {
    const held = this.held.get(file) ?? [];
    this.held.delete(file);
    for (const { restart } of held) restart();
  }

  private drive<Result>(
    work: Work<Result>,
    then: (result: Result, ...spent: Spent) => void,
    refuse: (...spent: Spent) => void,
    wait: Running['wait'],
  ): void {
    let bytes = 0;
    let steps = 0;
    const step = (resume: () => IteratorResult<FileTask, Result>): void => {
      let yielded: IteratorResult<FileTask, Result>;
      try {
        const [result, taken] = measureSteps(resume);
        yielded = result;
        steps += taken;
      } catch (error) {
        if (isDamagedFile(error)) return refuse(bytes, steps);
        throw error;
      }
      if (yielded.done) return then(yielded.value, bytes, steps);
      const next = (result: unknown) => {
        bytes += sizeOf(result);
        step(() => work.next(result));
      };
      this.lastTask += 1;
      this.running.set(this.lastTask, { next, fail: (error) => step(() => work.throw(error)), wait });
      this.send({ type: 'files', id: this.lastTask, task: yielded.value });
    };
    step(() => work.next());
  }

  private take(id: number): Running | undefined {
    const running = this.running.get(id);
    this.running.delete(id);
    return running;
  }

  private hold(file: string, held: Held): void {
    this.held.set(file, [...(this.held.get(file) ?? []), held]);
    this.onDamaged(file);
  }
}

/** The bytes that a task read. */
function sizeOf(result: unknown): number {
  if (result instanceof Uint8Array) return result.length;
  return Array.isArray(result) ? result.reduce((sum: number, part) => sum + sizeOf(part), 0) : 0;
}
