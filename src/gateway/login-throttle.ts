/** Rate-limits logins by devices and tokens that have not logged in at this gateway before. */
import { TokenBucket } from '../lib/rate';
import { setBounded } from './bounded-map';

/** The rate limit per address for failed logins with unknown keys. Each may be a guess of an invitation code, and writes to the log. */
const TRIES_PER_SECOND = 5;
const TRIES_BURST = 200;

export class LoginThrottle {
  private readonly knownKeys = new Map<string, boolean>();
  private readonly tries = new Map<string, TokenBucket>();

  knows(key: string): boolean {
    return this.knownKeys.has(key);
  }

  mayTry(key: string, address: string, nowMs: number): boolean {
    if (this.knows(key)) return true;
    const tries = this.tries.get(address) ?? new TokenBucket(TRIES_PER_SECOND, TRIES_BURST, nowMs);
    setBounded(this.tries, address, tries);
    return tries.take(1, nowMs);
  }

  onOutcome(key: string, address: string, isLoggedIn: boolean): void {
    // Refund a successful login: a whole team may share one address, and after a restart all their keys are unknown.
    if (isLoggedIn && !this.knownKeys.has(key)) this.tries.get(address)?.giveBack(1);
    if (isLoggedIn) setBounded(this.knownKeys, key, true);
    else this.knownKeys.delete(key);
  }
}
