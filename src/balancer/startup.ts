/**
 * Decides when the balancer starts to attach clients. A new cluster waits until all servers can serve. A cluster that
 * has served before needs only a majority, after a short time in which all servers can register. So a restarted
 * balancer does not wait for a dead server. One server that can serve shows that there is a majority: only the log knows which of the
 * configured servers vote.
 */
import type { WaitReason } from '../protocol/wire/frames';
import type { BalancerLimits } from './limits';
import type { Servers } from './servers';

/** What clients without a server are told. */
export interface Standing {
  readonly reason: WaitReason;
  readonly connected: number;
  readonly needed: number;
}

export class Startup {
  private opened = false;
  private keepsPlacesUntilMs = Number.POSITIVE_INFINITY;

  constructor(
    private readonly servers: Servers,
    private readonly limits: BalancerLimits,
    private readonly startedAtMs: number,
  ) {}

  get isOpen(): boolean {
    return this.opened;
  }

  /** Starts to attach clients if it is time. @returns the reason if it started just now */
  maybeOpen(nowMs: number): 'all' | 'majority' | undefined {
    if (this.opened) return undefined;
    const settled = nowMs - this.startedAtMs >= this.limits.deadAfterMs;
    const established = this.servers.all().filter((server) => server.established);
    const hasMajority = established.some((server) => server.serving) || established.length >= this.majority();
    const all = this.servers.serving().length === this.servers.ids.length;
    if (!all && !(settled && hasMajority)) return undefined;
    this.opened = true;
    this.onAway(nowMs);
    return all ? 'all' : 'majority';
  }

  /**
   * Whether clients get the server that they name, so that they stay where they were. This is so for `clientDeadAfterMs` after
   * the balancer began to serve or was stopped for a while. Later it would only make the load uneven.
   */
  keepsPlaces(nowMs: number): boolean {
    return nowMs < this.keepsPlacesUntilMs;
  }

  /** The balancer begins to serve, or was stopped for a while. */
  onAway(nowMs: number): void {
    if (this.opened) this.keepsPlacesUntilMs = nowMs + this.limits.clientDeadAfterMs;
  }

  /** How many servers have to be connected before clients are served. */
  needed(): number {
    return this.opened ? this.majority() : this.servers.ids.length;
  }

  standing(): Standing {
    const servers = this.servers.all();
    const [connected, needed] = [servers.length, this.needed()];
    if (!this.opened) return { reason: 'starting', connected, needed };
    const majority = connected >= needed && servers.some((server) => server.majority);
    return { reason: majority ? 'no-server' : 'no-majority', connected, needed };
  }

  private majority(): number {
    return Math.floor(this.servers.ids.length / 2) + 1;
  }
}
