/** Rate-limits logins by devices and tokens that have not logged in at this gateway before. */

import { setBounded } from '../../lib/bounded-map';
import { addTo, removeFrom } from '../../lib/multimap';
import { TokenBucket } from '../../lib/rate';

/** The rate limit for failed logins per IP address. Each attempt writes to the log, and may be a guess at an invitation code. */
const TRIES_PER_SECOND = 5;
const TRIES_BURST = 200;

export class LoginThrottle {
  private readonly knownKeys = new Map<string, boolean>();
  private readonly tries = new Map<string, TokenBucket>();
  private readonly queues = new Map<string, Set<() => void>>();

  knows(key: string): boolean {
    return this.knownKeys.has(key);
  }

  mayTry(key: string, address: string, nowMs: number): boolean {
    if (this.knows(key)) return true;
    const tries = this.tries.get(address) ?? new TokenBucket(TRIES_PER_SECOND, TRIES_BURST, nowMs);
    setBounded(this.tries, address, tries);
    return tries.take(1, nowMs);
  }

  /** Queues a throttled login. `retry` is called when a successful login frees an attempt. @returns a function that leaves the queue */
  enqueue(address: string, retry: () => void): () => void {
    addTo(this.queues, address, retry);
    return () => removeFrom(this.queues, address, retry);
  }

  /**
   * Records whether a login has succeeded.
   * @param tries how often this login has counted against the limit
   */
  onOutcome(key: string, address: string, isLoggedIn: boolean, tries = 1): void {
    if (!isLoggedIn) return void this.knownKeys.delete(key);
    const wasCharged = !this.knows(key);
    setBounded(this.knownKeys, key, true);
    if (!wasCharged) return;
    // Successful logins do not count towards the limit: after a gateway restart, a whole team may log in from one address.
    this.tries.get(address)?.giveBack(tries);
    const [retry] = this.queues.get(address) ?? [];
    retry?.();
  }
}
