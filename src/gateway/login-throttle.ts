/** Slows down devices and tokens that have not been in before. */
import { TokenBucket } from '../lib/rate';
import { remember } from './remember';

/** How often keys that the gateway does not know may try in vain from one address. Each try is a guess of a code, and an entry in the log. */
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
    remember(this.tries, address, tries);
    return tries.take(1, nowMs);
  }

  onOutcome(key: string, address: string, isIn: boolean): void {
    // A whole team may have one address, and a gateway that has just started knows nobody.
    if (isIn && !this.isKnown.has(key)) this.tries.get(address)?.giveBack(1);
    if (isIn) remember(this.isKnown, key, true);
    else this.isKnown.delete(key);
  }
}
