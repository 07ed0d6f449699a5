/**
 * A virtual process, whose clocks, timers and random numbers come from the simulator. Once it is killed, none of its
 * callbacks run. While it is paused, they wait.
 */
import type { Clock, Machine, Timers } from '../../../src/lib/machine';
import { type Random, randomInt } from '../../../src/lib/prng';
import type { Scheduler } from './scheduler';

/** The wall-clock time at which a run starts. */
export const EPOCH_MS = 1_700_000_000_000;

/** A machine that runs successive processes. Its clock error survives their restarts. */
export class Host {
  /** The offset of the host's wall clock from the true time. */
  wallShiftMs = 0;
  private speed = 1;
  /** The time at which the clock last changed its speed, and what it showed then. */
  private sinceMs = 0;
  private shownMs = 0;

  constructor(readonly name: string) {}

  /** The speed of the host's clock, where 1 is the true speed. */
  get rate(): number {
    return this.speed;
  }

  /** Changes the clock's speed without a jump, as a monotonic clock never goes back. */
  runAt(rate: number, nowMs: number): void {
    this.shownMs = this.elapsedMs(nowMs);
    this.sinceMs = nowMs;
    this.speed = rate;
  }

  /** Resets the host's wall clock to the true time and speed. */
  setRight(nowMs: number): void {
    this.runAt(1, nowMs);
    this.wallShiftMs = nowMs - this.shownMs;
  }

  /** The time since the run began, by this host's clock. */
  elapsedMs(nowMs: number): number {
    return this.shownMs + (nowMs - this.sinceMs) * this.speed;
  }
}

export class VirtualProcess implements Machine {
  readonly pid: number;
  readonly clock: Clock;
  readonly timers: Timers;
  isAlive = true;
  private resumesAtMs = 0;
  /** The callbacks that became due during a pause. They keep their order if the pause is extended. */
  private readonly waiting: (() => void)[] = [];
  private readonly onKilled: (() => void)[] = [];

  constructor(
    readonly host: Host,
    private readonly scheduler: Scheduler,
    private readonly random: Random,
    /** A wrapper through which every callback of this process is run, so that the cluster can check its invariants afterwards. */
    private readonly watch: (process: VirtualProcess, act: () => void) => void,
  ) {
    this.pid = randomInt(random, 1, 32_768);
    const startedAtMs = host.elapsedMs(scheduler.nowMs);
    this.clock = {
      monotonicMs: () => host.elapsedMs(scheduler.nowMs) - startedAtMs + this.pid,
      wallMs: () => EPOCH_MS + scheduler.skippedMs + Math.floor(host.elapsedMs(scheduler.nowMs) + host.wallShiftMs),
    };
    this.timers = {
      after: (ms, act) => this.timer(ms, act, false),
      every: (ms, act) => this.timer(ms, act, true),
      soon: (act) => scheduler.after(0, this.guard(act)),
    };
  }

  get isPaused(): boolean {
    return this.scheduler.nowMs < this.resumesAtMs;
  }

  randomBytes(count: number): Uint8Array {
    return Uint8Array.from({ length: count }, () => randomInt(this.random, 0, 256));
  }

  /** Pauses the process. Callbacks that become due meanwhile run when it resumes. */
  pause(ms: number): void {
    this.resumesAtMs = Math.max(this.resumesAtMs, this.scheduler.nowMs + ms);
  }

  kill(): void {
    if (!this.isAlive) return;
    this.isAlive = false;
    for (const act of this.onKilled) act();
  }

  /** Registers a function that is called once when the process is killed. */
  whenKilled(act: () => void): void {
    this.onKilled.push(act);
  }

  /** Wraps a callback so that it is dropped if the process is dead, and deferred while it is paused. */
  guard(act: () => void): () => void {
    return () => {
      this.waiting.push(act);
      this.runNext();
    };
  }

  private readonly runNext = (): void => {
    if (!this.isAlive) this.waiting.length = 0;
    else if (this.isPaused) this.scheduler.at(this.resumesAtMs, this.runNext);
    else this.watch(this, this.waiting.shift() as () => void);
  };

  private timer(ms: number, act: () => void, repeats: boolean): () => void {
    let isOver = false;
    const fire = this.guard(() => {
      if (isOver) return;
      if (repeats) this.scheduler.after(ms / this.host.rate, fire);
      act();
    });
    this.scheduler.after(ms / this.host.rate, fire);
    return () => {
      isOver = true;
    };
  }
}
