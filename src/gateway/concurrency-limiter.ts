/** Limits concurrent logins, joins and logouts, so that a mass reconnect does not delay messages at the gateway and the servers. */
import type { Timers } from '../lib/machine';

const AT_ONCE = 128;
/** New clients get one in this many turns while logged-in clients are also waiting. */
const NEW_EVERY = 4;
/** A task that runs longer than this is assumed to be blocked on something else, and gives up its slot. */
const TURN_MS = 1000;

export class ConcurrencyLimiter {
  private running = 0;
  private turns = 0;
  /** Queues by priority. Logouts go first, as the user may have reconnected and need the nick. Logged-in clients get most other turns. */
  private readonly waiting = { out: new Set<() => void>(), in: new Set<() => void>(), new: new Set<() => void>() };

  constructor(private readonly timers: Timers) {}

  get isCrowded(): boolean {
    return this.running >= AT_ONCE / 2;
  }

  /** Runs `work` as soon as a slot is free. */
  async pass<Result>(who: keyof ConcurrencyLimiter['waiting'], work: () => Promise<Result>): Promise<Result> {
    if (this.running < AT_ONCE) this.running += 1;
    else await new Promise<void>((resolve) => this.waiting[who].add(resolve));
    let hasLeft = false;
    const leave = () => {
      if (!hasLeft) this.handOn();
      hasLeft = true;
    };
    const cancel = this.timers.after(TURN_MS, leave);
    try {
      return await work();
    } finally {
      cancel();
      leave();
    }
  }

  private handOn(): void {
    const { out, in: known, new: strangers } = this.waiting;
    this.turns += 1;
    const isNewcomers = known.size === 0 || (strangers.size > 0 && this.turns % NEW_EVERY === 0);
    const queue = out.size > 0 ? out : isNewcomers ? strangers : known;
    const [next] = queue;
    if (!next) this.running -= 1;
    else if (queue.delete(next)) next();
  }
}
