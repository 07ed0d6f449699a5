/**
 * The servers that the balancer knows: which are connected, alive, and able to serve. Only configured servers are
 * accepted, and only one process for each id.
 */

import { CLAIM_SETTLES_MS } from '../config/balancer-limits';
import type { PeerKey } from '../protocol/transport/transport';
import { isSupportedVersion, type RefuseReason, type ServerFrame } from '../protocol/wire/frames';

export type Beat = Extract<ServerFrame, { readonly type: 'beat' }>;

export interface ConnectedServer {
  readonly id: number;
  /**
   * The balancer instance ID shown to this server, new for each registration. A server drops its client assignments when the ID
   * changes, so one that was wrongly declared dead does not keep clients that have moved.
   */
  readonly balancer: string;
  peer: PeerKey;
  /** The server's peer key before it reconnected. Messages that still arrive under that key are stale. */
  formerPeer: PeerKey | undefined;
  lastHeardMs: number;
  /** The server's latest heartbeat, which has its state. */
  beat: Beat;
  /** How many clients the server has through other balancers. */
  clientsElsewhere: number;
  /** Since when the server has been unable to serve; undefined while it can. */
  idleSinceMs: number | undefined;
  /** Since when the server has been able to serve without a break. A pause of this balancer counts as a break. */
  servingSinceMs: number;
}

/**
 * A process that tries to register with the id of a server that may still be alive. It is refused if that server sends another
 * heartbeat, and admitted if that server turns out to be dead.
 */
interface Claimant {
  readonly peer: PeerKey;
  readonly beat: Beat;
  readonly sinceMs: number;
}

export type Registration =
  | { readonly type: 'known' }
  /** The server was not connected before. */
  | { readonly type: 'joined'; readonly server: ConnectedServer }
  | { readonly type: 'refused'; readonly reason: RefuseReason }
  /** Another process is registered with this id. It may be dead, so the caller should probe it. */
  | { readonly type: 'claimed'; readonly holder: ConnectedServer };

export class Servers {
  private readonly connected = new Map<number, ConnectedServer>();
  private readonly byPeer = new Map<PeerKey, ConnectedServer>();
  private readonly claims = new Map<number, Claimant>();
  private registrations = 0;

  constructor(
    private readonly cluster: string,
    /** The configured ids, ascending. */
    public ids: readonly number[],
    /** 16 random hexadecimal digits, new for each balancer process. */
    private readonly instance: string,
  ) {}

  /** Replaces the configured ids. @returns the connected servers that are not among them */
  setIds(ids: readonly number[]): readonly ConnectedServer[] {
    const removed = this.all().filter(({ id }) => !ids.includes(id));
    for (const { id } of removed) this.claims.delete(id);
    this.ids = [...ids].sort((a, b) => a - b);
    return removed;
  }

  /** Handles a server's heartbeat. The first one registers the server. */
  onBeat(peer: PeerKey, beat: Beat, nowMs: number): Registration {
    if (!isSupportedVersion(beat.version)) return { type: 'refused', reason: 'other-version' };
    if (beat.cluster !== this.cluster) return { type: 'refused', reason: 'other-cluster' };
    if (!this.ids.includes(beat.server)) return { type: 'refused', reason: 'unknown-server' };
    const holder = this.connected.get(beat.server);
    if (!holder) return { type: 'joined', server: this.admit(peer, beat, nowMs) };
    if (holder.beat.instance !== beat.instance) {
      const before = this.claims.get(beat.server);
      const sinceMs = before?.beat.instance === beat.instance ? before.sinceMs : nowMs;
      this.claims.set(beat.server, { peer, beat, sinceMs });
      return { type: 'claimed', holder };
    }
    if (peer === holder.formerPeer) return { type: 'known' };
    if (holder.peer !== peer) this.move(holder, peer);
    if (!holder.beat.serving) holder.servingSinceMs = nowMs;
    holder.beat = beat;
    holder.lastHeardMs = nowMs;
    holder.idleSinceMs = beat.serving ? undefined : (holder.idleSinceMs ?? nowMs);
    return { type: 'known' };
  }

  /**
   * Call this when a heartbeat shows that server `id` is alive. If a second process is waiting to register with the
   * same ID, it is removed and returned, so that the caller can refuse it. A heartbeat within `CLAIM_SETTLES_MS` of
   * the second process's request is not proof, because the server may have sent it just before it died.
   */
  takeClaimant(id: number, nowMs: number): PeerKey | undefined {
    const claim = this.claims.get(id);
    if (!claim || nowMs - claim.sinceMs < CLAIM_SETTLES_MS) return undefined;
    this.claims.delete(id);
    return claim.peer;
  }

  /** Unregisters a server that is dead or has left. */
  remove(server: ConnectedServer): void {
    this.connected.delete(server.id);
    this.byPeer.delete(server.peer);
  }

  /** Registers the process that was waiting for a server id that is now free. @returns the new server, if there was one */
  admitClaimant(id: number, nowMs: number): ConnectedServer | undefined {
    const claim = this.claims.get(id);
    this.claims.delete(id);
    return claim && this.admit(claim.peer, claim.beat, nowMs);
  }

  ofPeer(peer: PeerKey): ConnectedServer | undefined {
    return this.byPeer.get(peer);
  }

  get(id: number): ConnectedServer | undefined {
    return this.connected.get(id);
  }

  /** The connected servers, in order of their ids. */
  all(): readonly ConnectedServer[] {
    return this.ids.map((id) => this.connected.get(id)).filter((server) => server !== undefined);
  }

  serving(): readonly ConnectedServer[] {
    return this.all().filter((server) => server.beat.serving);
  }

  /** The servers that can serve, or that could until their latest heartbeat. */
  latelyServing(): readonly ConnectedServer[] {
    return this.all().filter(
      ({ beat, servingSinceMs, idleSinceMs = 0 }) => beat.serving || servingSinceMs < idleSinceMs,
    );
  }

  /** Extends the servers' timeouts by `ms`, a time during which the balancer itself was paused and could not receive. */
  ignorePause(ms: number, nowMs: number): void {
    for (const server of this.connected.values()) {
      server.lastHeardMs = Math.min(nowMs, server.lastHeardMs + ms);
      server.servingSinceMs = nowMs;
      if (server.idleSinceMs !== undefined) server.idleSinceMs = Math.min(nowMs, server.idleSinceMs + ms);
    }
  }

  private admit(peer: PeerKey, beat: Beat, nowMs: number): ConnectedServer {
    this.registrations += 1;
    const balancer = this.instance.slice(0, 8) + this.registrations.toString(16).padStart(8, '0');
    const server = {
      id: beat.server,
      beat,
      balancer,
      peer,
      formerPeer: undefined,
      lastHeardMs: nowMs,
      clientsElsewhere: 0,
      idleSinceMs: beat.serving ? undefined : nowMs,
      servingSinceMs: nowMs,
    };
    this.connected.set(server.id, server);
    this.byPeer.set(peer, server);
    return server;
  }

  private move(server: ConnectedServer, peer: PeerKey): void {
    this.byPeer.delete(server.peer);
    server.formerPeer = server.peer;
    server.peer = peer;
    this.byPeer.set(peer, server);
  }
}
