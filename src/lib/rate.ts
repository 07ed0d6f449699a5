/** Rate limiters. The caller passes the time, from any monotonic clock. */

/** Allows `perSecond` tokens in the long run, and `burst` tokens at once after a quiet time. It starts full. */
export class TokenBucket {
  /** The balance in thousandths of a token, so that each millisecond's refill is an integer and has no rounding error. */
  private tokens: number;
  private filledMs: number;

  constructor(
    private readonly perSecond: number,
    private readonly burst: number,
    nowMs: number,
  ) {
    this.tokens = burst * 1000;
    this.filledMs = nowMs;
  }

  /**
   * Takes `count` tokens if available. A count above `burst` needs a full bucket, and leaves it with a negative balance.
   * @returns whether the tokens were taken
   */
  take(count: number, nowMs: number): boolean {
    this.fill(nowMs);
    if (this.tokens < Math.min(count, this.burst) * 1000) return false;
    this.tokens -= count * 1000;
    return true;
  }

  /** Takes `count` tokens even if the bucket goes into debt. The debt is capped at `burst` tokens. */
  owe(count: number, nowMs: number): void {
    this.fill(nowMs);
    this.tokens = Math.min(this.tokens, Math.max(this.tokens - count * 1000, -this.burst * 1000));
  }

  giveBack(count: number): void {
    this.tokens = Math.min(this.burst * 1000, this.tokens + count * 1000);
  }

  /** Milliseconds until `count` tokens can be taken; 0: now. */
  waitMs(count: number, nowMs: number): number {
    this.fill(nowMs);
    return Math.max(0, Math.ceil((Math.min(count, this.burst) * 1000 - this.tokens) / this.perSecond));
  }

  /** Whether the bucket is full. The caller can then evict it, because a new bucket behaves the same. */
  isFull(nowMs: number): boolean {
    this.fill(nowMs);
    return this.tokens >= this.burst * 1000;
  }

  private fill(nowMs: number): void {
    this.tokens = Math.min(this.burst * 1000, this.tokens + (nowMs - this.filledMs) * this.perSecond);
    this.filledMs = nowMs;
  }
}

/** Lets one event through in each interval and counts the others. Keeps a flood of bad input from flooding the log. */
export class Throttle {
  private openAtMs = Number.NEGATIVE_INFINITY;
  private heldBack = 0;

  constructor(private readonly intervalMs: number) {}

  /** @returns how many events were suppressed since the last one that passed; undefined if this one is suppressed too */
  pass(nowMs: number): number | undefined {
    if (nowMs < this.openAtMs) {
      this.heldBack += 1;
      return undefined;
    }
    const heldBack = this.heldBack;
    this.openAtMs = nowMs + this.intervalMs;
    this.heldBack = 0;
    return heldBack;
  }
}
