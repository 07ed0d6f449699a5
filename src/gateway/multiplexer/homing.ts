/**
 * Decides when a gateway returns "home", to the balancer and the servers of its own host (ADR 77), after a failover has moved it to
 * another host. It returns once home has been healthy for a probation period. The period doubles whenever the gateway has to leave
 * again soon, so that a flapping host does not keep interrupting the gateway's clients.
 */

import type { Balancers } from '../../client/session/balancers';
import { backoff } from '../../lib/backoff';
import type { ConnectionState, Dealer, Frames } from '../../protocol/transport/transport';
import { decodeToClient, encodeClient, NO_PAYLOAD } from '../../protocol/wire/frames';

const FIRST_PROBATION_MS = 3000;
/** The longest probation period. If the gateway stays home for this long, the period is reset to `FIRST_PROBATION_MS`. */
const MAX_PROBATION_MS = 600_000;

/** What runs on a gateway's own host. */
export interface Home {
  /** The balancer's address for clients. */
  readonly endpoint: string;
  /** The IDs of the servers on this host. If it is empty, any server counts as home. */
  readonly servers: readonly number[];
}

export class Homing {
  /** A second connection, to the home balancer, that polls its health. It exists only while the gateway is away from home. */
  private probe: Dealer | undefined;
  private isProbeUp = false;
  private leftMs = 0;
  private returnedMs = Number.NEGATIVE_INFINITY;
  /** How long home must be healthy before the gateway returns. */
  private probationMs = FIRST_PROBATION_MS;
  private readonly preference: Frames;

  constructor(
    private readonly home: Home,
    private readonly balancers: Balancers,
    private readonly onReturn: () => void,
  ) {
    this.preference = [encodeClient({ type: 'prefer', servers: home.servers }), NO_PAYLOAD];
  }

  /** The options for a connection that starts at home, and fails over to all balancers. */
  get route(): Balancers {
    const { endpoint } = this.home;
    const { endpoints, addressBook = { all: () => endpoints } } = this.balancers;
    const preambleFor = (dialled: string) => (dialled === endpoint ? this.preference : undefined);
    return { ...this.balancers, endpoints: [endpoint], addressBook, preambleFor };
  }

  /** Call this about once a second while the gateway has a server. */
  onServed(endpoint: string | undefined, server: number): void {
    const { home } = this;
    const isHome = endpoint === home.endpoint && (home.servers.length === 0 || home.servers.includes(server));
    if (isHome) this.stopProbing();
    else if (!this.probe) this.onLeft();
    else if (this.isProbeUp) this.probe.send(this.preference);
  }

  stopProbing(): void {
    this.probe?.close();
    this.probe = undefined;
    this.isProbeUp = false;
  }

  private onLeft(): void {
    this.leftMs = this.nowMs;
    const hasLasted = this.leftMs - this.returnedMs >= MAX_PROBATION_MS;
    this.probationMs = hasLasted ? FIRST_PROBATION_MS : backoff(this.probationMs, MAX_PROBATION_MS);
    const onConnectionChange = (state: ConnectionState) => {
      this.isProbeUp = state === 'up';
    };
    const onFrames = (frames: Frames) => this.onFrames(frames);
    this.probe = this.balancers.transport.connectDealer(this.home.endpoint, onFrames, onConnectionChange, 'tcp');
  }

  private onFrames([route]: Frames): void {
    const frame = route && decodeToClient(route);
    if (frame?.type === 'check')
      this.probe?.send([encodeClient({ type: 'ping', assignment: 0, token: frame.token }), NO_PAYLOAD]);
    if (frame?.type !== 'preferred' || !this.probe) return;
    // Count only the healthy time since the gateway left, because it may have left for a fault that heartbeats do not show.
    if (Math.min(frame.servingMs, this.nowMs - this.leftMs) < this.probationMs) return;
    this.returnedMs = this.nowMs;
    this.stopProbing();
    this.onReturn();
  }

  private get nowMs(): number {
    return this.balancers.machine.clock.monotonicMs();
  }
}
