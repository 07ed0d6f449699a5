/**
 * Rate limits the proposal of commands with token buckets. Commands over the limit are not dropped: they wait in `pending.ts`.
 * Some people are exempt.
 *
 * Each session has a bucket, and a person's sessions and bots share a larger one. The shared bucket is also charged
 * for the size of long commands and, once they are applied, for delivering them to their recipients
 * (chat/rules/work-budget.ts).
 */

import { COMMAND_BYTES } from '../../chat/rules/work-budget';
import type { PersonKey, SessionId } from '../../chat/values/ids';
import type { RateLimits } from '../../config/server-limits';
import { getOrInsert } from '../../lib/multimap';
import { TokenBucket } from '../../lib/rate';

/** A person's rate limit is this multiple of one session's. */
export const SESSIONS_AT_FULL_RATE = 4;

interface Account {
  readonly bucket: TokenBucket;
  /** When the last of the person's throttled sessions may resume. The next throttled session is scheduled after it. */
  lastDueMs: number;
}

export class RateLimiter {
  /** The token buckets of the sessions and people that posted recently. */
  private readonly buckets = new Map<SessionId, TokenBucket>();
  private readonly accounts = new Map<PersonKey, Account>();
  /** The throttled sessions, and when each may resume. */
  private readonly waiting = new Map<SessionId, number>();
  private nextDueMs = Number.POSITIVE_INFINITY;

  constructor(
    private readonly limits: RateLimits,
    /** Returns whose rate limit a session is charged to; undefined if it is exempt. */
    readonly budgetOwnerOf: (session: SessionId) => PersonKey | undefined,
    /** Called when a session is throttled. */
    private readonly onSlowed: (session: SessionId) => void,
  ) {}

  /** Charges for `count` commands of `bytes` in total and returns true, or throttles the session and returns false. */
  admits(session: SessionId, count: number, bytes: number, nowMs: number): boolean {
    const budgetOwner = this.budgetOwnerOf(session);
    if (budgetOwner === undefined) return true;
    const bucket = this.bucketOf(session, nowMs);
    const account = this.accountOf(budgetOwner, nowMs);
    const cost = Math.max(count, bytes / COMMAND_BYTES);
    const sessionMs = bucket.waitMs(count, nowMs);
    const sharedMs = account.bucket.waitMs(cost, nowMs);
    if (sessionMs === 0 && sharedMs === 0) return bucket.take(count, nowMs) && account.bucket.take(cost, nowMs);
    let dueMs = nowMs + sessionMs;
    if (sharedMs > 0) {
      const turnMs = (1000 * Math.max(1, cost)) / (SESSIONS_AT_FULL_RATE * this.limits.postsPerSecond);
      account.lastDueMs = Math.max(nowMs + sharedMs, account.lastDueMs + turnMs);
      dueMs = Math.max(dueMs, account.lastDueMs);
    }
    this.waiting.set(session, dueMs);
    this.nextDueMs = Math.min(this.nextDueMs, dueMs);
    this.onSlowed(session);
    return false;
  }

  /** Charges a person for work that is already done. Their bucket may go into debt. */
  charge(budgetOwner: PersonKey, bytes: number, nowMs: number): void {
    this.accountOf(budgetOwner, nowMs).bucket.owe(bytes / COMMAND_BYTES, nowMs);
  }

  isWaiting(session: SessionId): boolean {
    return this.waiting.has(session);
  }

  /** Returns the throttled sessions whose wait is over, and unthrottles them. */
  takeDue(nowMs: number): readonly SessionId[] {
    if (nowMs < this.nextDueMs) return [];
    const due: SessionId[] = [];
    this.nextDueMs = Number.POSITIVE_INFINITY;
    for (const [session, dueMs] of this.waiting) {
      if (dueMs <= nowMs) due.push(session);
      else this.nextDueMs = Math.min(this.nextDueMs, dueMs);
    }
    for (const session of due) this.waiting.delete(session);
    return due;
  }

  /** Evicts the buckets of idle sessions and people. */
  cleanUp(nowMs: number): void {
    for (const [session, bucket] of this.buckets) if (bucket.isFull(nowMs)) this.buckets.delete(session);
    for (const [person, { bucket }] of this.accounts) if (bucket.isFull(nowMs)) this.accounts.delete(person);
  }

  private bucketOf(session: SessionId, nowMs: number): TokenBucket {
    const { postsPerSecond, postBurst } = this.limits;
    return getOrInsert(this.buckets, session, () => new TokenBucket(postsPerSecond, postBurst, nowMs));
  }

  private accountOf(person: PersonKey, nowMs: number): Account {
    const { postsPerSecond, postBurst } = this.limits;
    return getOrInsert(this.accounts, person, () => ({
      bucket: new TokenBucket(SESSIONS_AT_FULL_RATE * postsPerSecond, SESSIONS_AT_FULL_RATE * postBurst, nowMs),
      lastDueMs: Number.NEGATIVE_INFINITY,
    }));
  }
}
