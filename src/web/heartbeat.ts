/**
 * Detects a dead connection to the gateway, which browsers may not report for minutes. The gateway pings idle connections rarely,
 * because frequent pings for thousands of browsers would keep it busy. So the web app sends its own ping when the user is active.
 */
import type { Cancel, Timers } from '../lib/machine';

/** How long a request may go without any sign of life before the gateway is pinged, milliseconds. */
const PROBE_AFTER_MS = 1000;
/** The initial timeout for a connection attempt or a ping. */
const FIRST_TIMEOUT_MS = 4000;
/** The upper limit for the connection and ping timeout, which grows each time it expires. */
const MAX_TIMEOUT_MS = 20_000;

export class Heartbeat {
  /** The current timeout. It grows each time it expires, because a long message takes a while on a slow network. */
  private timeoutMs = FIRST_TIMEOUT_MS;
  private isExpecting = false;
  private cancel: Cancel = () => {};

  constructor(
    private readonly timers: Pick<Timers, 'after'>,
    private readonly ping: () => void,
    private readonly onDead: () => void,
  ) {}

  /** Starts the timeout within which the gateway must send something, as after a connection attempt or a ping. */
  expectAnswer(): void {
    this.after(this.timeoutMs, true, () => {
      this.timeoutMs = Math.min(this.timeoutMs + FIRST_TIMEOUT_MS, MAX_TIMEOUT_MS);
      this.onDead();
    });
  }

  /** Call for each received message. @param idleMs the idle time after which the gateway itself sends a ping */
  onReceived(idleMs: number): void {
    this.after(idleMs + 2 * PROBE_AFTER_MS, false, () => this.probe());
  }

  /** Call when the user sends something or returns to the window. Sends a ping if nothing is received within `PROBE_AFTER_MS`. */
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
