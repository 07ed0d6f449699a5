/** Limits concurrent logins, joins and logouts, so that a mass reconnect does not delay messages at the gateway and the servers. */
import type { Timers } from '../../lib/machine';

const MAX_RUNNING = 128;
/** When both new and logged-in clients are waiting, one in this many free slots goes to a new client. */
const NEW_EVERY = 4;
/** A task that runs longer than this is assumed to be blocked on something else, and gives up its slot. */
const MAX_SLOT_MS = 1000;

export class ConcurrencyLimiter {
  private running = 0;
  /** The number of tasks in progress. Unlike `running`, it includes those that lost their slot after `MAX_SLOT_MS`. */
  private unfinished = 0;
  private turns = 0;
  /** Queues by priority: logouts (`out`), logged-in clients (`in`), `new` clients. Logouts go first because they free nicks. */
  private readonly waiting = { out: new Set<() => void>(), in: new Set<() => void>(), new: new Set<() => void>() };

  constructor(private readonly timers: Timers) {}

  get isCrowded(): boolean {
    return this.unfinished >= MAX_RUNNING / 2;
  }

  /** Runs `work` as soon as a slot is free. */
  async pass<Result>(queue: keyof ConcurrencyLimiter['waiting'], work: () => Promise<Result>): Promise<Result> {
    if (this.running < MAX_RUNNING) this.running += 1;
    else await new Promise<void>((resolve) => this.waiting[queue].add(resolve));
    let isReleased = false;
    const release = () => {
      if (!isReleased) this.releaseSlot();
      isReleased = true;
    };
    const cancel = this.timers.after(MAX_SLOT_MS, release);
    this.unfinished += 1;
    try {
      return await work();
    } finally {
      this.unfinished -= 1;
      cancel();
      release();
    }
  }

  private releaseSlot(): void {
    const { out, in: loggedIn, new: newClients } = this.waiting;
    this.turns += 1;
    const isTurnOfNew = loggedIn.size === 0 || (newClients.size > 0 && this.turns % NEW_EVERY === 0);
    const queue = out.size > 0 ? out : isTurnOfNew ? newClients : loggedIn;
    const [next] = queue;
    if (!next) this.running -= 1;
    else if (queue.delete(next)) next();
  }
}
