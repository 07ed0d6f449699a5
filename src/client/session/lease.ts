/**
 * A program's claim to a lock (ADR 45): asks for it, waits in line, and renews it. The leader counts the time of a lease from when it
 * sees a renewal. This counts from before that renewal was first sent, and gives up a third of the time earlier.
 */
import { type Cancel, type Machine, settledWithin } from '../../lib/machine';
import type { ChatSession } from './chat-session';
import { type ClientEvent, type ErrorEvent, isOtherLog } from './events';

export const DEFAULT_LEASE_MS = 30_000;
/** Shares of the lease, from the last renewal that was confirmed: until the next one, and until the work has to stop. */
const RENEW_SHARE = 1 / 6;
const STOP_SHARE = 2 / 3;
const ID_BYTES = 12;

/** Error code: no renewal was confirmed in time. */
export const LEASE_OVER = 'lease-over';

export interface LeaseOptions {
  readonly name: string;
  /** Where it is shown; '' leaves that to the servers. */
  readonly room: string;
  readonly why: string;
  readonly leaseMs: number;
  /** Whether to wait in line if somebody else holds it. */
  readonly wait: boolean;
  /** Is called once for each holder that it waits for. */
  readonly onWait?: ((holder: { readonly nick: string; readonly why: string }) => void) | undefined;
  /** `stopMs` and `endMs` are later now. */
  readonly onRenewed?: () => void;
  /** It was held, and the work has to stop. Nothing is renewed any more. */
  readonly onLost: (why: ErrorEvent) => void;
}

export class Lease {
  /** Resolves with the fencing number when it is held, or with why it will not be. */
  readonly granted: Promise<number | ErrorEvent>;
  private state: 'asking' | 'held' | 'over' = 'asking';
  /** The id of the claim; '' if there is none to give up. */
  private claim = '';
  /** When the latest confirmed `lock` or `renew` was first sent. */
  private sinceMs = 0;
  /** Whether something has happened to the lock since it was last looked at. */
  private hasNews = false;
  private holderFence = 0;
  private wake: () => void = () => {};
  private cancelStop: Cancel = () => {};
  private settle: (outcome: number | ErrorEvent) => void = () => {};

  constructor(
    private readonly session: Pick<ChatSession, 'post' | 'query'>,
    private readonly machine: Machine,
    private readonly options: LeaseOptions,
  ) {
    this.granted = new Promise((resolve) => {
      this.settle = resolve;
    });
    void this.run();
  }

  /** When the work has to stop, on the monotonic clock. */
  get stopMs(): number {
    return this.sinceMs + STOP_SHARE * this.options.leaseMs;
  }

  /** From when on somebody else may hold the lock. */
  get endMs(): number {
    return this.sinceMs + this.options.leaseMs;
  }

  /** To be called with each event of the session. */
  onEvent(event: ClientEvent): void {
    if (event.type === 'error' && isOtherLog(event.code)) {
      // The other log may not know of this claim, and may give the lock to somebody else at any moment.
      const message = `the lock ${this.options.name} was lost, because the cluster was restored or set up anew`;
      return this.stop({ ...event, message });
    }
    // Events about the lock only save time: the lease looks at the lock with each renewal anyway.
    if (event.type !== 'presence' || (event.event !== 'locked' && event.event !== 'unlocked')) return;
    if (event.lock !== this.options.name.toLowerCase()) return;
    if (this.state === 'held' && !(event.event === 'unlocked' && event.how === 'stopping')) return;
    this.hasNews = true;
    this.wake();
  }

  /** Ends the wait, or the hold. A lock that is held stays taken until `release` or the end of the lease, as its work may still run. */
  stop(why: ErrorEvent): void {
    const { state } = this;
    this.finish();
    if (state === 'held') this.options.onLost(why);
    if (state !== 'asking') return;
    this.settle(why);
    void this.withdraw();
  }

  /** Gives the lock up. Resolves when that is confirmed, or when it no longer matters. */
  release(): Promise<void> {
    this.finish();
    return settledWithin(this.options.leaseMs, this.withdraw(), this.machine);
  }

  private finish(): void {
    this.state = 'over';
    this.cancelStop();
    this.wake();
  }

  private get isOver(): boolean {
    return this.state === 'over';
  }

  private async run(): Promise<void> {
    while (this.state === 'asking') {
      void this.withdraw();
      this.claim = Array.from(this.machine.randomBytes(ID_BYTES), (byte) => byte.toString(36)).join('');
      const { name, room, why: text, leaseMs, wait } = this.options;
      const refusal = await this.confirm({ type: 'lock', name, claim: this.claim, room, text, leaseMs, wait });
      if (refusal) return this.stop(refusal);
      await this.waitInQueue();
    }
    while (this.state === 'held') {
      await this.untilDue();
      const refusal = await this.renew();
      if (refusal?.code === 'no-claim') this.stop({ ...refusal, message: `the lock ${this.options.name} was lost` });
      else if (refusal) this.stop(refusal);
    }
  }

  /** Returns when the lock is held, or the claim has ended. */
  private async waitInQueue(): Promise<void> {
    while (!this.isOver) {
      this.hasNews = false;
      const rows = await this.session.query('locks', this.options.name);
      const [holder] = rows ?? [];
      const own = rows?.find(({ claim }) => claim === this.claim);
      if (this.isOver || (rows && !own)) return;
      // Not with a lease that is nearly used up: that is renewed first.
      if (own?.holds && this.leftUntilRenewalMs > -RENEW_SHARE * this.options.leaseMs) return this.hold(own.fence);
      if (holder && holder !== own && holder.fence !== this.holderFence) {
        this.holderFence = holder.fence;
        this.options.onWait?.({ nick: holder.nick, why: holder.text });
      }
      const isDue = await this.untilDue();
      if (isDue && (await this.renew())) return;
    }
  }

  private hold(fence: number): void {
    this.state = 'held';
    this.watchTime();
    this.settle(fence);
  }

  private watchTime(): void {
    const message = `the lease of ${this.options.name} was not renewed in time`;
    this.cancelStop();
    this.cancelStop = this.machine.timers.after(this.stopMs - this.nowMs, () =>
      this.stop({ type: 'error', code: LEASE_OVER, message }),
    );
  }

  private async renew(): Promise<ErrorEvent | undefined> {
    if (this.isOver) return undefined;
    const refusal = await this.confirm({ type: 'renew', name: this.options.name, claim: this.claim });
    if (refusal || this.state !== 'held') return refusal;
    this.watchTime();
    this.options.onRenewed?.();
    return undefined;
  }

  private async confirm(command: Parameters<ChatSession['post']>[0]): Promise<ErrorEvent | undefined> {
    const sentMs = this.nowMs;
    const outcome = await this.session.post(command);
    if (outcome.type === 'error') return outcome;
    if (!this.isOver) this.sinceMs = sentMs;
    return undefined;
  }

  private async withdraw(): Promise<void> {
    const { claim } = this;
    this.claim = '';
    if (claim !== '') await this.session.post({ type: 'unlock', name: this.options.name, claim, nick: '' });
  }

  /** Waits until the next renewal is due, or something happens. @returns whether it is due */
  private async untilDue(): Promise<boolean> {
    if (!this.hasNews && !this.isOver) {
      const news = new Promise<void>((resolve) => {
        this.wake = resolve;
      });
      await settledWithin(Math.max(0, this.leftUntilRenewalMs), news, this.machine);
    }
    const isDue = !this.hasNews || this.leftUntilRenewalMs <= 0;
    this.hasNews = false;
    return isDue;
  }

  private get leftUntilRenewalMs(): number {
    return this.sinceMs + RENEW_SHARE * this.options.leaseMs - this.nowMs;
  }

  private get nowMs(): number {
    return this.machine.clock.monotonicMs();
  }
}
