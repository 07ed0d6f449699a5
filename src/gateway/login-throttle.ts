/** Rate-limits logins by devices and tokens that have not logged in at this gateway before. */
import { TokenBucket } from '../lib/rate';
import { setBounded } from './bounded-map';

/** The rate limit per address for failed logins with unknown keys. Each may be a guess of an invitation code, and writes to the log. */
const TRIES_PER_SECOND = 5;
const TRIES_AT_ONCE = 200;

export class LoginThrottle {
  private readonly isKnown = new Map<string, boolean>();
  private readonly tries = new Map<string, TokenBucket>();

  knows(key: string): boolean {
    return this.isKnown.has(key);
  }

  mayTry(key: string, address: string, nowMs: number): boolean {
    if (this.knows(key)) return true;
    const tries = this.tries.get(address) ?? new TokenBucket(TRIES_PER_SECOND, TRIES_AT_ONCE, nowMs);
    setBounded(this.tries, address, tries);
    return tries.take(1, nowMs);
  }

  onOutcome(key: string, address: string, isIn: boolean): void {
    // Refund a successful login: a whole team may share one address, and after a restart all their keys are unknown.
    if (isIn && !this.isKnown.has(key)) this.tries.get(address)?.giveBack(1);
    if (isIn) setBounded(this.isKnown, key, true);
    else this.isKnown.delete(key);
  }
}
