/** Rate-limits logins by devices and tokens that have not logged in at this gateway before. */

import { setBounded } from '../lib/bounded-map';
import { TokenBucket } from '../lib/rate';

/** The rate limit for failed logins per IP address. Each attempt writes to the log, and may be a guess at an invitation code. */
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
    // Successful logins do not count towards the limit: after a gateway restart, a whole team may log in from one address.
    if (isLoggedIn && !this.knownKeys.has(key)) this.tries.get(address)?.giveBack(1);
    if (isLoggedIn) setBounded(this.knownKeys, key, true);
    else this.knownKeys.delete(key);
  }
}
