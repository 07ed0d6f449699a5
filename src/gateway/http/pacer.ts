/**
 * Shares the CPU time for parsing and converting requests fairly among budget owners (ADR 94). The cost of a byte varies a hundredfold
 * with its content, so the work is timed instead of estimated. Each owner has a "booked until" time, which each job moves forward by a
 * multiple of its own duration. The owner's next job waits while that time is too far in the future. Work is delayed, never refused.
 */
import { setBounded } from '../../lib/bounded-map';
import { type Clock, type Machine, pause } from '../../lib/machine';
import { FairQueue } from './fairness';

/** Each millisecond of work reserves this many milliseconds, so one budget owner gets at most a quarter of the thread's time. */
const BOOKING_FACTOR = 4;
/** How far an owner's reserved time may reach into the future before their next job waits. Ordinary traffic stays below this. */
const FREE_MS = 200;
/** The longest wait. Without a cap, a job during which the process was suspended would block its owner for a very long time. */
const MAX_WAIT_MS = 3000;
/** A long conversion yields to other requests after running for this long. */
const TURN_MS = 10;
const MAX_OWNERS = 10_000;

/** A long conversion, written as a generator that yields wherever it may be interrupted. */
export type Steps<Result> = Generator<void, Result, void>;

export class Pacer {
  private readonly budgets = new Map<string, { readonly turns: FairQueue; bookedUntilMs: number }>();

  constructor(private readonly machine: Pick<Machine, 'clock' | 'timers'>) {}

  /**
   * Runs a job when its budget owner may work again. The owner's senders (tokens) take turns, so that a flood at one webhook does not
   * starve the others.
   * @param work must not wait for I/O or timers, because all the time until it resolves is charged to the owner
   */
  run<Result>(owner: string, sender: string, work: () => Result | Promise<Result>): Promise<Result> {
    const { clock } = this.machine;
    const budget = this.budgets.get(owner) ?? { turns: new FairQueue(1), bookedUntilMs: 0 };
    setBounded(this.budgets, owner, budget, MAX_OWNERS);
    const [result] = budget.turns.add('', sender, async () => {
      const waitMs = budget.bookedUntilMs - FREE_MS - clock.monotonicMs();
      if (waitMs > 0) await pause(this.machine, waitMs);
      const beganMs = clock.monotonicMs();
      try {
        const value = work();
        // Do not `await` a synchronous result: other ready callbacks would run first, and their time would be charged to this owner.
        return value instanceof Promise ? await value : value;
      } finally {
        const endedMs = clock.monotonicMs();
        const bookedUntilMs = Math.max(budget.bookedUntilMs, beganMs) + BOOKING_FACTOR * (endedMs - beganMs);
        budget.bookedUntilMs = Math.min(bookedUntilMs, endedMs + FREE_MS + MAX_WAIT_MS);
      }
    });
    return result;
  }
}

/** Runs the steps of a conversion until it is finished or has used `TURN_MS`. */
export function advance<Result>(steps: Steps<Result>, clock: Clock): IteratorResult<void, Result> {
  const untilMs = clock.monotonicMs() + TURN_MS;
  let step = steps.next();
  while (!step.done && clock.monotonicMs() < untilMs) step = steps.next();
  return step;
}
