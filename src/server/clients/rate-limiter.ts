/**
 * Limits how fast commands are proposed: a number per second, and a burst after a pause. Commands beyond that are not lost.
 * They wait in `pending.ts`. Some people are not limited.
 *
 * Each session has a rate, and all sessions of a person and their bots share a larger one. That one also pays for long commands, and
 * afterwards for the fan-out of commands (chat/work.ts). The same cost counts against the person's invitation tree (tree-rate.ts).
 */

import type { PersonKey, SessionId } from '../../chat/ids';
import { COMMAND_BYTES } from '../../chat/work';
import { TokenBucket } from '../../lib/rate';
import { type Payer, TreeRate } from './tree-rate';

export interface RateLimits {
  /** Commands of one session proposed per second, on average … */
  readonly postsPerSecond: number;
  /** … and at once, after a pause. */
  readonly postBurst: number;
}

/** A person may do as much as so many sessions. */
export const SESSIONS_AT_FULL_RATE = 4;

interface Account {
  readonly bucket: TokenBucket;
  /** When the last of the person's waiting sessions is due. The next one lines up behind it. */
  lastDueMs: number;
}

export class RateLimiter {
  /** The sessions and people that posted recently. */
  private readonly buckets = new Map<SessionId, TokenBucket>();
  private readonly accounts = new Map<PersonKey, Account>();
  /** The sessions that have to wait, and until when. */
  private readonly waiting = new Map<SessionId, number>();
  private nextDueMs = Number.POSITIVE_INFINITY;
  private readonly trees: TreeRate;

  constructor(
    private readonly limits: RateLimits,
    /** Who pays for a session; undefined: it is not limited. */
    readonly payerOf: (session: SessionId) => Payer | undefined,
    /** Called when a session has to wait. */
    private readonly onSlowed: (session: SessionId) => void,
  ) {
    this.trees = new TreeRate(SESSIONS_AT_FULL_RATE * limits.postsPerSecond, SESSIONS_AT_FULL_RATE * limits.postBurst);
  }

  /** Whether this many commands of the session, with so many bytes, may be proposed now. If not, the session has to wait. */
  admits(session: SessionId, count: number, bytes: number, nowMs: number): boolean {
    const payer = this.payerOf(session);
    if (payer === undefined) return true;
    const [own, account] = [this.bucketOf(session, nowMs), this.accountOf(payer.key, nowMs)];
    const cost = Math.max(count, bytes / COMMAND_BYTES);
    const ownMs = own.waitMs(count, nowMs);
    const sharedMs = Math.max(account.bucket.waitMs(cost, nowMs), this.trees.waitMs(payer, nowMs));
    if (ownMs === 0 && sharedMs === 0) {
      this.trees.charge(payer, cost, nowMs);
      return own.take(count, nowMs) && account.bucket.take(cost, nowMs);
    }
    let dueMs = nowMs + ownMs;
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

  /** A person pays for work that is done already. */
  charge(payer: Payer, bytes: number, nowMs: number): void {
    this.accountOf(payer.key, nowMs).bucket.owe(bytes / COMMAND_BYTES, nowMs);
    this.trees.charge(payer, bytes / COMMAND_BYTES, nowMs);
  }

  isWaiting(session: SessionId): boolean {
    return this.waiting.has(session);
  }

  /** Returns the sessions that have waited long enough, and lets them go on. */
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

  /** Forgets sessions and people that have been quiet for a while. */
  tidy(nowMs: number): void {
    for (const [session, bucket] of this.buckets) if (bucket.isFull(nowMs)) this.buckets.delete(session);
    for (const [person, { bucket }] of this.accounts) if (bucket.isFull(nowMs)) this.accounts.delete(person);
    this.trees.tidy(nowMs);
  }

  private bucketOf(session: SessionId, nowMs: number): TokenBucket {
    let bucket = this.buckets.get(session);
    if (!bucket) {
      bucket = new TokenBucket(this.limits.postsPerSecond, this.limits.postBurst, nowMs);
      this.buckets.set(session, bucket);
    }
    return bucket;
  }

  private accountOf(person: PersonKey, nowMs: number): Account {
    let account = this.accounts.get(person);
    if (!account) {
      const { postsPerSecond, postBurst } = this.limits;
      const bucket = new TokenBucket(SESSIONS_AT_FULL_RATE * postsPerSecond, SESSIONS_AT_FULL_RATE * postBurst, nowMs);
      account = { bucket, lastDueMs: Number.NEGATIVE_INFINITY };
      this.accounts.set(person, account);
    }
    return account;
  }
}
