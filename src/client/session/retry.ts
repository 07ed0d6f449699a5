/** A retry timer with exponential backoff, and jitter so that clients do not all retry at the same moment. */
import { backoff } from '../../lib/backoff';
import type { Random } from '../../lib/prng';

export class Retry {
  private dueMs = Number.POSITIVE_INFINITY;
  private pauseMs: number;

  /** The first delay is `firstMs`. Each further delay is twice as long as the one before, up to `maxMs`. */
  constructor(
    private readonly firstMs: number,
    private readonly maxMs: number,
    private readonly random: Random,
  ) {
    this.pauseMs = firstMs;
  }

  get armed(): boolean {
    return this.dueMs !== Number.POSITIVE_INFINITY;
  }

  /** Starts the timer and resets the backoff. Called when a request is sent or an answer arrives. */
  arm(nowMs: number): void {
    this.pauseMs = this.firstMs;
    this.dueMs = nowMs + this.jittered();
  }

  disarm(): void {
    this.dueMs = Number.POSITIVE_INFINITY;
  }

  /** Whether a retry is due. Returns true once per delay, and schedules the next one. */
  due(nowMs: number): boolean {
    if (nowMs < this.dueMs) return false;
    this.pauseMs = backoff(this.pauseMs, this.maxMs);
    this.dueMs = nowMs + this.jittered();
    return true;
  }

  private jittered(): number {
    return this.pauseMs * (1 + this.random.next() / 4);
  }
}
