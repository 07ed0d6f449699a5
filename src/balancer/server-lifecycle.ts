/** Handles servers that register, leave or die, and moves their clients. */

import type { BalancerLimits } from '../config/balancer-limits';
import { Throttle } from '../lib/rate';
import type { PeerKey } from '../protocol/transport/transport';
import { REFUSAL_TEXTS, type RefuseReason } from '../protocol/wire/frames';
import type { Client } from './clients';
import type { EffectQueue } from './effects';
import type { Placement } from './placement';
import type { Beat, ConnectedServer, Servers } from './servers';
import type { Startup } from './startup';

/** Why a server is gone. */
export type Departure = 'silent' | 'closed' | 'leaving' | 'differs';

export class ServerLifecycle {
  /** Whether to probe all servers again on the next tick. A probe right after a disconnect may be too early to fail. */
  private probeAgain = false;
  private readonly refusals = new Throttle(1000);

  constructor(
    private readonly limits: BalancerLimits,
    private readonly servers: Servers,
    private readonly startup: Startup,
    private readonly placement: Placement,
    private readonly out: EffectQueue,
  ) {}

  /** Handles a server's heartbeat. The first one registers the server. */
  onBeat(peer: PeerKey, beat: Beat, nowMs: number): void {
    const registration = this.servers.onBeat(peer, beat, nowMs);
    switch (registration.type) {
      case 'refused':
        this.refuse(peer, beat.server, registration.reason, nowMs);
        return;
      case 'claimed':
        this.beat(registration.holder); // Probe the id's current holder: the send fails if it is dead.
        return;
      case 'joined':
        this.onJoined(registration.server, [], nowMs);
        return;
      case 'known': {
        const claimant = this.servers.takeClaimant(beat.server, nowMs);
        if (claimant !== undefined) this.refuse(claimant, beat.server, 'duplicate-server', nowMs);
        const server = this.servers.ofPeer(peer);
        if (server) this.beat(server);
        this.review([], nowMs);
      }
    }
  }

  /** Removes a server that is dead or leaving, and moves its clients at once. Admits any process that was waiting for its id. */
  onGone(server: ConnectedServer, why: Departure, nowMs: number): void {
    const text = {
      silent: `has been silent for ${this.limits.deadAfterMs} ms`,
      closed: 'closed its connection',
      leaving: 'is leaving',
      differs: 'has a different history than the others',
    };
    this.out.log('warn', `server ${server.id} ${text[why]}`);
    this.servers.remove(server);
    const reason = ({ leaving: 'left', differs: 'differed', silent: 'lost', closed: 'lost' } as const)[why];
    const displaced = this.placement.takeClients(server.id, reason, reason === 'lost' ? nowMs - server.lastHeardMs : 0);
    if (displaced.length > 0)
      this.out.log('info', `server ${server.id} had ${displaced.length} clients: moving them to others`);
    const successor = this.servers.admitClaimant(server.id, nowMs);
    if (successor) this.onJoined(successor, displaced, nowMs);
    // If the server was the leader, the others may already have stopped serving for the election. Leaving them out would
    // send all of its clients to the one that happens to serve first.
    else this.placement.review(displaced, this.servers.latelyServing());
  }

  /**
   * Probes all servers after a server connection closed. The send fails for the one that is gone, which detects it sooner than
   * the heartbeat timeout.
   */
  onClosed(): void {
    this.probe();
    this.probeAgain = true;
  }

  get isBusy(): boolean {
    return this.probeAgain;
  }

  /** The earliest time at which a server is declared dead or has its clients moved, unless a heartbeat changes that first. */
  get dueMs(): number {
    const { deadAfterMs, drainAfterMs } = this.limits;
    const dueOf = ({ lastHeardMs, idleSinceMs = Number.POSITIVE_INFINITY }: ConnectedServer) =>
      Math.min(lastHeardMs + deadAfterMs, idleSinceMs + drainAfterMs);
    return Math.min(...this.servers.all().map(dueOf));
  }

  tick(nowMs: number): void {
    const { deadAfterMs, drainAfterMs } = this.limits;
    if (this.probeAgain) this.probe();
    this.probeAgain = false;
    for (const server of this.servers.all()) {
      if (server.lastHeardMs < nowMs - deadAfterMs) this.onGone(server, 'silent', nowMs);
    }
    if (this.servers.serving().length === 0) return; // Without a serving server, clients have nowhere to move.
    for (const server of this.servers.all()) {
      const idleMs = nowMs - (server.idleSinceMs ?? nowMs);
      if (idleMs > drainAfterMs) this.drain(server, idleMs);
    }
  }

  private onJoined(server: ConnectedServer, displaced: readonly Client[], nowMs: number): void {
    const connected = this.servers.all().length;
    const all = this.servers.ids.length;
    this.out.log('info', `server ${server.id} connected (${connected} of ${all})`);
    // Send the heartbeat before any assignment: it carries a new balancer instance ID, which makes the server drop all the
    // assignments that it has.
    this.beat(server);
    this.review(displaced, nowMs);
  }

  private review(displaced: readonly Client[], nowMs: number): void {
    const why = this.startup.maybeOpen(nowMs);
    if (why === 'all') this.out.log('info', 'all servers can serve: clients can connect now');
    if (why === 'majority') this.out.log('info', 'a majority is connected: clients can connect now');
    if (why) this.out.push({ type: 'opened' });
    this.placement.review(displaced);
  }

  private drain(server: ConnectedServer, idleMs: number): void {
    const displaced = this.placement.takeClients(server.id, 'cannot-serve', idleMs);
    if (displaced.length === 0) return;
    this.out.log('warn', `server ${server.id} cannot serve: moving its ${displaced.length} clients to others`);
    this.placement.review(displaced);
  }

  private refuse(peer: PeerKey, id: number, reason: RefuseReason, nowMs: number): void {
    this.out.toServer(peer, { type: 'refused', reason });
    const text = `refused a server that claims to be server ${id}: ${REFUSAL_TEXTS[reason]}`;
    this.out.warnThrottled(this.refusals, text, nowMs);
  }

  private probe(): void {
    for (const server of this.servers.all()) this.beat(server);
  }

  private beat(server: ConnectedServer): void {
    this.out.toServer(server.peer, { type: 'beat', instance: server.balancer, padding: server.beat.padding });
  }
}
