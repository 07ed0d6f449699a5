/**
 * Congestion control for file transfers (ADR 79). The window is the number of parts in flight: enough to fill the link,
 * but few enough that chat messages hardly wait behind them.
 */

/** How long a part may wait in queues, in milliseconds. A post on the same link waits as long. */
const QUEUE_MS = 100;

export class TransferWindow {
  /**
   * The window's size in parts. It is fractional, so that on a slow link it grows by one part only after many answers.
   */
  private parts: number;
  /** The quickest answer so far, which is taken to have waited in no queue. */
  private quickestMs = Number.POSITIVE_INFINITY;
  private recentMs: readonly number[] = [];

  constructor(
    private readonly min: number,
    private readonly max: number,
  ) {
    this.parts = min;
  }

  get size(): number {
    return Math.floor(this.parts);
  }

  /**
   * Adjusts the window after a part was answered. Over one round trip, the adjustments scale the window by the ratio of the target response
   * time (the quickest so far plus `QUEUE_MS`) to the measured one. The window at most doubles in that time.
   */
  onAnswer(tookMs: number): void {
    this.quickestMs = Math.min(this.quickestMs, tookMs);
    // Answers arrive in bursts, so estimate the queueing delay from the quickest recent answer, as LEDBAT does (RFC
    // 6817).
    this.recentMs = [...this.recentMs, tookMs].slice(-this.min);
    const change = Math.min(1, (this.quickestMs + QUEUE_MS) / Math.min(...this.recentMs) - 1);
    this.parts = Math.max(this.min, Math.min(this.max, this.parts + change));
  }
}
