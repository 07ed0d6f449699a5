/**
 * Notices that the connection to the gateway is dead, which browsers may not report for minutes. The gateway pings an idle connection
 * seldom, because thousands of browsers that pinged every second would keep it busy. So the web app asks by itself whenever it matters.
 */
import type { Cancel, Timers } from '../lib/machine';

/** How long a request may go without any sign of life before the gateway is pinged, milliseconds. */
const PROBE_AFTER_MS = 1000;
/** How long a connection attempt, or the answer to a ping, may take at first, and at most. Milliseconds. */
const FIRST_TIMEOUT_MS = 4000;
const MAX_TIMEOUT_MS = 20_000;

export class Heartbeat {
  /** It grows with each timeout: on a slow network a long message takes a while. */
  private timeoutMs = FIRST_TIMEOUT_MS;
  private isExpecting = false;
  private cancel: Cancel = () => {};

  constructor(
    private readonly timers: Pick<Timers, 'after'>,
    private readonly ping: () => void,
    private readonly onDead: () => void,
  ) {}

  /** The gateway has to send something soon, as after a connection attempt or a ping. */
  expectAnswer(): void {
    this.after(this.timeoutMs, true, () => {
      this.timeoutMs = Math.min(this.timeoutMs + FIRST_TIMEOUT_MS, MAX_TIMEOUT_MS);
      this.onDead();
    });
  }

  /** @param idleMs after how much silence the gateway sends a ping of its own */
  onReceived(idleMs: number): void {
    this.after(idleMs + 2 * PROBE_AFTER_MS, false, () => this.probe());
  }

  /** The person waits for the gateway: they have sent something, or have come back to the window. */
  onActivity(): void {
    if (!this.isExpecting) this.after(PROBE_AFTER_MS, true, () => this.probe());
  }

  stop(): void {
    this.cancel();
  }

  private probe(): void {
    this.ping();
    this.expectAnswer();
  }

  private after(ms: number, isExpecting: boolean, act: () => void): void {
    this.cancel();
    this.isExpecting = isExpecting;
    this.cancel = this.timers.after(ms, act);
  }
}
