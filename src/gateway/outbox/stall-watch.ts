/**
 * Notices that this process was frozen while it waited for something. Another gateway has then taken over, and what this
 * one was about to send may have been sent, and acknowledged, long ago.
 */

import type { Cancel, Machine } from '../../lib/machine';

const TICK_MS = 500;
/** A tick that is this late means a freeze. The servers give a silent gateway's channels to another after three seconds. */
const STALL_MS = 3000;

export class StallWatch {
  private hasStalled = false;
  private cancel: Cancel = () => {};
  private last = { monotonicMs: 0, wallMs: 0 };

  constructor(
    private readonly machine: Pick<Machine, 'clock' | 'timers'>,
    private readonly onStall = () => {},
  ) {
    this.arm();
  }

  /** Ends the watch. @returns whether the process was frozen at any time since the watch began */
  end(): boolean {
    this.cancel();
    this.check();
    return this.hasStalled;
  }

  private arm(): void {
    const { clock, timers } = this.machine;
    this.last = { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() };
    this.cancel = timers.after(TICK_MS, () => {
      this.check();
      if (this.hasStalled) this.onStall();
      else this.arm();
    });
  }

  /** Both clocks are read, because the monotonic one stands still while a virtual machine is suspended. */
  private check(): void {
    const { clock } = this.machine;
    this.hasStalled ||=
      Math.max(clock.monotonicMs() - this.last.monotonicMs, clock.wallMs() - this.last.wallMs) > STALL_MS;
  }
}
