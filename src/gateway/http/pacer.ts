/**
 * Shares the gateway's thread among those whose requests it parses and converts (ADR 94). The cost of a byte varies a hundredfold
 * with its content, so the work is timed, and its budget owner then waits in proportion. Work is delayed, and never refused.
 */
import { setBounded } from '../../lib/bounded-map';
import { type Clock, type Machine, pause } from '../../lib/machine';
import { FairQueue } from './fairness';

/** Each millisecond of work books this many milliseconds, so one budget owner gets a quarter of the thread. */
const BOOKING_FACTOR = 4;
/** How far bookings may reach into the future before the next work waits. Ordinary requests never get there. */
const FREE_MS = 200;
/** The longest wait, because the process may have been stopped in the middle of the work. */
const MAX_WAIT_MS = 3000;
/** A long conversion lets others go first after this time. */
const TURN_MS = 10;
const MAX_OWNERS = 10_000;

/** A long conversion. It yields wherever it may be interrupted. */
export type Steps<Result> = Generator<void, Result, void>;

export class Pacer {
  private readonly budgets = new Map<string, { readonly turns: FairQueue; bookedUntilMs: number }>();

  constructor(private readonly machine: Pick<Machine, 'clock' | 'timers'>) {}

  /**
   * Runs work in its turn. The senders of one budget owner alternate, so that a flood at one webhook does not starve the others.
   * @param work may be asynchronous only if it waits for nothing but its own computation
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
        // An `await` after synchronous work would also time whatever else is ready to run.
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

/** Takes steps until the conversion ends or its turn is over. */
export function advance<Result>(steps: Steps<Result>, clock: Clock): IteratorResult<void, Result> {
  const untilMs = clock.monotonicMs() + TURN_MS;
  let step = steps.next();
  while (!step.done && clock.monotonicMs() < untilMs) step = steps.next();
  return step;
}
