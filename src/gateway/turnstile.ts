/** Lets a crowd in or out a few at a time. Otherwise the lines of those who are in would wait behind all its work, at the gateway and at the servers. */
import type { Timers } from '../lib/machine';

const AT_ONCE = 128;
/** Newcomers get at least one of so many turns. */
const NEW_EVERY = 4;
/** Work that takes longer waits for something else, and leaves its place to the next. Milliseconds. */
const TURN_MS = 1000;

export class Turnstile {
  private running = 0;
  private turns = 0;
  /** Those who go come first, as they may be back already and want their nicks. Then those who are in get most of the turns. */
  private readonly waiting = { out: new Set<() => void>(), in: new Set<() => void>(), new: new Set<() => void>() };

  constructor(private readonly timers: Timers) {}

  get isCrowded(): boolean {
    return this.running >= AT_ONCE / 2;
  }

  /** Does the work when its turn has come; at once, if there is room. */
  async pass<Result>(who: keyof Turnstile['waiting'], work: () => Promise<Result>): Promise<Result> {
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
