/**
 * A program's lease on a lock (ADR 45): requests the lock, queues for it, and renews it. The client must stop work before the
 * leader expires the lease. It therefore measures the lease from when it first sent a renewal, which is before the leader
 * received it, and uses only two thirds of the duration.
 */
import { type Cancel, type Machine, settledWithin } from '../../lib/machine';
import type { ChatSession } from './chat-session';
import { type ClientEvent, type ErrorEvent, isOtherLog } from './events';

export const DEFAULT_LEASE_MS = 30_000;
/** A lease is renewed once this fraction of its duration has passed since the last confirmed renewal was sent. */
const RENEW_SHARE = 1 / 6;
/** Work under the lock must stop once this fraction of the lease has passed without a renewal. The rest is a safety margin. */
const STOP_SHARE = 2 / 3;
const ID_BYTES = 12;

/** Error code: no renewal was confirmed in time. */
export const LEASE_OVER = 'lease-over';

export interface LeaseOptions {
  readonly name: string;
  /** The room in which the lock is shown; '' lets the servers choose. */
  readonly room: string;
  readonly why: string;
  readonly leaseMs: number;
  /** Whether to queue for the lock if somebody else holds it. */
  readonly wait: boolean;
  /** Called while waiting for the lock: once for the current holder, and again whenever the holder changes. */
  readonly onWait?: ((holder: { readonly nick: string; readonly why: string }) => void) | undefined;
  /** Called after each renewal, which extends `stopMs` and `endMs`. */
  readonly onRenewed?: () => void;
  /** Called when a held lock is lost: the work must stop, and the lease is no longer renewed. */
  readonly onLost: (why: ErrorEvent) => void;
}

export class Lease {
  private readonly outcome = Promise.withResolvers<number | ErrorEvent>();
  /** Resolves with the fencing token once the lock is held, or with the error that prevents it. */
  readonly granted = this.outcome.promise;
  private state: 'requesting' | 'held' | 'over' = 'requesting';
  /** The ID of this client's request for the lock (its claim); '' if there is none to withdraw. */
  private claim = '';
  /** When the latest confirmed `lock` or `renew` was first sent. */
  private sinceMs = 0;
  /** Whether an event about the lock has arrived since the lock was last queried. */
  private hasUpdate = false;
  private holderFence = 0;
  private wakeUp = Promise.withResolvers<void>();
  private cancelStop: Cancel = () => {};

  constructor(
    private readonly session: Pick<ChatSession, 'post' | 'query'>,
    private readonly machine: Machine,
    private readonly options: LeaseOptions,
  ) {
    void this.run();
  }

  /** When the work that the lock protects has to stop, on the monotonic clock. */
  get stopMs(): number {
    return this.sinceMs + STOP_SHARE * this.options.leaseMs;
  }

  /** The earliest time at which somebody else may hold the lock, on the monotonic clock. */
  get endMs(): number {
    return this.sinceMs + this.options.leaseMs;
  }

  /** Watches for changes of the lock. Must be called with each event of the session. */
  onEvent(event: ClientEvent): void {
    if (event.type === 'error' && isOtherLog(event.code)) {
      // A restored or recreated cluster may have no record of our lock, and could grant it to somebody else at any moment.
      const message = `the lock ${this.options.name} was lost, because the cluster was restored or recreated`;
      return this.stop({ ...event, message });
    }
    // Lock events are only an optimization: the lease checks the lock at each renewal anyway.
    if (event.type !== 'room-event' || (event.event !== 'locked' && event.event !== 'unlocked')) return;
    if (event.lock !== this.options.name.toLowerCase()) return;
    if (this.state === 'held' && !(event.event === 'unlocked' && event.how === 'stopping')) return;
    this.hasUpdate = true;
    this.wakeUp.resolve();
  }

  /** Stops waiting or renewing. A held lock stays taken until `release` or expiry, because the work may still be running. */
  stop(why: ErrorEvent): void {
    const { state } = this;
    this.finish();
    if (state === 'held') this.options.onLost(why);
    if (state !== 'requesting') return;
    this.outcome.resolve(why);
    void this.withdraw();
  }

  /** Releases the lock. Resolves when the release is confirmed, or after one lease period at the latest. */
  release(): Promise<void> {
    this.finish();
    return settledWithin(this.options.leaseMs, this.withdraw(), this.machine);
  }

  private finish(): void {
    this.state = 'over';
    this.cancelStop();
    this.wakeUp.resolve();
  }

  private get isOver(): boolean {
    return this.state === 'over';
  }

  private async run(): Promise<void> {
    while (this.state === 'requesting') {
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

  /** Returns when the lock is held, or when this client's request for it has been withdrawn or lost. */
  private async waitInQueue(): Promise<void> {
    while (!this.isOver) {
      this.hasUpdate = false;
      const rows = await this.session.query('locks', { name: this.options.name });
      const [holder] = rows ?? [];
      const ownClaim = rows?.find(({ claim }) => claim === this.claim);
      if (this.isOver || (rows && !ownClaim)) return;
      // If the lock is ours but its renewal is long overdue, renew before reporting it as held, since it may expire soon.
      if (ownClaim?.holds && this.leftUntilRenewalMs > -RENEW_SHARE * this.options.leaseMs)
        return this.hold(ownClaim.fence);
      if (holder && holder !== ownClaim && holder.fence !== this.holderFence) {
        this.holderFence = holder.fence;
        this.options.onWait?.({ nick: holder.nick, why: holder.text });
      }
      const isDue = await this.untilDue();
      if (isDue && (await this.renew())) return;
    }
  }

  private hold(fence: number): void {
    this.state = 'held';
    this.scheduleStop();
    this.outcome.resolve(fence);
  }

  private scheduleStop(): void {
    const message = `the lease of the lock ${this.options.name} was not renewed in time`;
    this.cancelStop();
    this.cancelStop = this.machine.timers.after(this.stopMs - this.nowMs, () =>
      this.stop({ type: 'error', code: LEASE_OVER, message }),
    );
  }

  private async renew(): Promise<ErrorEvent | undefined> {
    if (this.isOver) return undefined;
    const refusal = await this.confirm({ type: 'renew', name: this.options.name, claim: this.claim });
    if (refusal || this.state !== 'held') return refusal;
    this.scheduleStop();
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

  /** Waits until the next renewal is due or a lock event arrives. @returns whether the renewal is due */
  private async untilDue(): Promise<boolean> {
    if (!this.hasUpdate && !this.isOver) {
      this.wakeUp = Promise.withResolvers<void>();
      await settledWithin(Math.max(0, this.leftUntilRenewalMs), this.wakeUp.promise, this.machine);
    }
    const isDue = !this.hasUpdate || this.leftUntilRenewalMs <= 0;
    this.hasUpdate = false;
    return isDue;
  }

  private get leftUntilRenewalMs(): number {
    return this.sinceMs + RENEW_SHARE * this.options.leaseMs - this.nowMs;
  }

  private get nowMs(): number {
    return this.machine.clock.monotonicMs();
  }
}
