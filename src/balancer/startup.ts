/**
 * Decides when the balancer starts to assign clients. A new cluster waits until all servers can serve. A cluster that has served
 * before needs only a majority, after a short grace period for all servers to register, so that a restarted balancer does not
 * wait for a dead server. One serving server is taken as proof of a majority, because only the replicated log says which of the
 * configured servers vote.
 */

import type { BalancerLimits } from '../config/balancer-limits';
import type { ToClientFrame } from '../protocol/wire/frames';
import type { Servers } from './servers';

export class Startup {
  /** Whether clients are being assigned to servers. Only `maybeOpen` sets it. */
  isOpen = false;
  private stickyUntilMs = Number.POSITIVE_INFINITY;

  constructor(
    private readonly servers: Servers,
    private readonly limits: BalancerLimits,
    private graceFromMs: number,
  ) {}

  /**
   * Starts assigning clients to servers if enough servers are ready.
   * @returns whether all servers or only a majority were ready, if this call started the assigning; otherwise undefined
   */
  maybeOpen(nowMs: number): 'all' | 'majority' | undefined {
    if (this.isOpen) return undefined;
    const established = this.servers.all().filter((server) => server.beat.established);
    // Keep restarting the grace period while the cluster is new. Its servers become ready at almost the same time, and
    // the first to be ready must not get all the clients.
    if (this.servers.all().length > 0 && established.length === 0) this.graceFromMs = nowMs;
    const settled = nowMs - this.graceFromMs >= this.limits.deadAfterMs;
    const hasMajority = established.some((server) => server.beat.serving) || established.length >= this.majority();
    const all = this.servers.serving().length === this.servers.ids.length;
    if (!all && !(settled && hasMajority)) return undefined;
    this.isOpen = true;
    this.startStickyPeriod(nowMs);
    return all ? 'all' : 'majority';
  }

  /**
   * Whether a reconnecting client is assigned to the previous server that it names. True for `clientDeadAfterMs` after the
   * balancer began to serve or was paused. After that, such stickiness would only make the load uneven.
   */
  isSticky(nowMs: number): boolean {
    return nowMs < this.stickyUntilMs;
  }

  /** Starts the period in which clients return to their previous servers. Called when serving begins and after a pause. */
  startStickyPeriod(nowMs: number): void {
    if (this.isOpen) this.stickyUntilMs = nowMs + this.limits.clientDeadAfterMs;
  }

  /** The frame for clients that wait for a server: why, and how many servers are connected and needed. */
  waitStatus(): Extract<ToClientFrame, { readonly type: 'wait' }> {
    const servers = this.servers.all();
    const connected = servers.length;
    const needed = this.isOpen ? this.majority() : this.servers.ids.length;
    if (!this.isOpen) return { type: 'wait', reason: 'starting', connected, needed };
    const majority = connected >= needed && servers.some((server) => server.beat.majority);
    return { type: 'wait', reason: majority ? 'no-server' : 'no-majority', connected, needed };
  }

  private majority(): number {
    return Math.floor(this.servers.ids.length / 2) + 1;
  }
}
