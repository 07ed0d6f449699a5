/**
 * The machine that a process runs on: clocks, timers and randomness. Code that needs them gets a `Machine` as an
 * argument, so that the simulator can run the same code on a virtual one, where a seed decides everything.
 */
import { randomBytes } from '#crypto';
import { type Random, seededRandom } from './prng';

export interface Clock {
  /** Milliseconds since some fixed moment. Never goes back, and says nothing about the time of day. */
  monotonicMs(): number;
  /** Milliseconds since 1970, as far as this machine knows. */
  wallMs(): number;
}

/** Stops a timer. Calling it again does nothing. */
export type Cancel = () => void;

export interface Timers {
  /** Calls `callback` once, `ms` milliseconds from now. */
  after(ms: number, callback: () => void): Cancel;
  /** Calls `callback` about every `ms` milliseconds. */
  every(ms: number, callback: () => void): Cancel;
  /** Calls `callback` at the end of this turn of the event loop, after everything that has already arrived. */
  soon(callback: () => void): void;
}

export interface Machine {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly pid: number;
  /** Cryptographically secure random bytes. */
  randomBytes(count: number): Uint8Array;
}

export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  // biome-ignore lint/nursery/noJsRestrictedProperties: this is the one place
  wallMs: () => Date.now(),
};

export const systemTimers: Timers = {
  after(ms, callback) {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
  every(ms, callback) {
    const timer = setInterval(callback, ms);
    return () => clearInterval(timer);
  },
  soon(callback) {
    setImmediate(callback);
  },
};

/** The real machine. */
export const thisMachine: Machine = {
  clock: systemClock,
  timers: systemTimers,
  randomBytes,
  get pid() {
    return process.pid;
  },
};

/** A one-shot timer that keeps the earliest of the deadlines that it is given. */
export class Timer {
  private dueMs = Number.POSITIVE_INFINITY;
  private cancel: Cancel | undefined;

  constructor(
    private readonly machine: Pick<Machine, 'clock' | 'timers'>,
    private readonly callback: () => void,
  ) {}

  /** Schedules `callback` to run in `ms` milliseconds, unless it is already scheduled to run sooner. */
  within(ms: number): void {
    if (ms === Number.POSITIVE_INFINITY) return;
    const dueMs = this.machine.clock.monotonicMs() + ms;
    if (dueMs >= this.dueMs) return;
    this.cancel?.();
    this.dueMs = dueMs;
    this.cancel = this.machine.timers.after(ms, () => this.fire());
  }

  /** Runs `callback` now, and cancels the pending timer. */
  fire(): void {
    this.clear();
    this.callback();
  }

  clear(): void {
    this.cancel?.();
    this.cancel = undefined;
    this.dueMs = Number.POSITIVE_INFINITY;
  }
}

/** A pseudo-random generator with a random seed, so that processes get different sequences. */
export function freshRandom(machine = thisMachine): Random {
  return seededRandom(machine.randomBytes(4).reduceRight((seed, byte) => 256 * seed + byte));
}

/** Resolves after `ms` milliseconds. */
export function pause({ timers }: Pick<Machine, 'timers'>, ms: number): Promise<void> {
  return new Promise((resolve) => timers.after(ms, resolve));
}

/** Waits for the promise, but at most `timeoutMs`. Rejects if the promise rejects first. */
export async function settledWithin(
  timeoutMs: number,
  promise: Promise<unknown>,
  { timers }: Pick<Machine, 'timers'> = thisMachine,
): Promise<void> {
  const timeout = Promise.withResolvers<void>();
  const cancel = timers.after(timeoutMs, timeout.resolve);
  await Promise.race([promise, timeout.promise]);
  cancel();
}
