/** Measures for how long a server has been waiting for a round without committing any. */
import type { Round } from './ballot';
import type { ReplicaContext } from './context';
import { STALL_TIMEOUTS } from './options';

export class Stall {
  private waiting: { readonly committed: Round; readonly sinceMs: number } | undefined;

  constructor(private readonly context: ReplicaContext) {}

  /**
   * Call this on each tick.
   * @param isWaiting whether this server expects to commit a round soon
   */
  update(isWaiting: boolean): void {
    const { memory, nowMs } = this.context;
    if (!isWaiting) this.waiting = undefined;
    else if (this.waiting?.committed !== memory.committed)
      this.waiting = { committed: memory.committed, sinceMs: nowMs };
  }

  get isTooLong(): boolean {
    const { memory, nowMs, limits } = this.context;
    if (this.waiting?.committed !== memory.committed) return false;
    return nowMs - this.waiting.sinceMs >= STALL_TIMEOUTS * limits.electionTimeoutMs;
  }
}
