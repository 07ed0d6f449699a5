/**
 * The links of gateways (ADR 41). Each channel of a link is a client with a key of its own. But all of them share one heartbeat and one
 * flow account, and what they get is gathered into bundles. Nothing gets lost on a link, or it ends with all its clients.
 */
import type { PeerKey } from '../protocol/transport/transport';
import { type Bundle, inGroups, nextNumber, type Parcel } from '../protocol/wire/bundles';

/** The keys of connections have no such character. */
const MARK = 0x100;
const CHANNEL_CHARS = 3;
const BUNDLE_BYTES = 256 * 1024;

export function channelKey(connection: PeerKey, channel: number): PeerKey {
  return String.fromCharCode(MARK, channel >>> 16, channel & 0xffff) + connection;
}

export function isChannel(peer: PeerKey): boolean {
  return peer.charCodeAt(0) === MARK;
}

export function channelOf(peer: PeerKey): number {
  return 0x10000 * peer.charCodeAt(1) + peer.charCodeAt(2);
}

/** The connection that a channel is on, or the connection itself. */
export function connectionOf(peer: PeerKey): PeerKey {
  return isChannel(peer) ? peer.slice(CHANNEL_CHARS) : peer;
}

interface GatewayConnection {
  readonly id: number;
  /** The numbers of the last bundles. */
  received: number;
  sent: number;
  heardMs: number;
}

export class GatewayConnections {
  private readonly byConnection = new Map<PeerKey, GatewayConnection>();
  /** What is to be sent. */
  private readonly gathered = new Map<PeerKey, Parcel[]>();

  get hasGathered(): boolean {
    return this.gathered.size > 0;
  }

  /** @returns whether the bundle is the next one of the connection's link */
  accepts(connection: PeerKey, { connectionId: id, number }: Bundle, nowMs: number): boolean {
    const gateway = this.byConnection.get(connection);
    if (gateway?.id !== id || number !== nextNumber(gateway.received)) return false;
    gateway.received = number;
    gateway.heardMs = nowMs;
    return true;
  }

  /** @param id of a link whose first bundle has come */
  begin(connection: PeerKey, id: number, nowMs: number): void {
    this.byConnection.set(connection, { id, received: 1, sent: 0, heardMs: nowMs });
  }

  end(connection: PeerKey): void {
    this.byConnection.delete(connection);
    this.gathered.delete(connection);
  }

  /** @param parcel undefined: only a heartbeat */
  add(connection: PeerKey, parcel?: Parcel): void {
    const parcels = this.gathered.get(connection) ?? [];
    if (parcel) parcels.push(parcel);
    this.gathered.set(connection, parcels);
  }

  take(): readonly { readonly peer: PeerKey; readonly bundle: Bundle }[] {
    const bundles = [...this.gathered].flatMap(([peer, all]) => {
      const gateway = this.byConnection.get(peer);
      if (!gateway) return [];
      return inGroups(all, BUNDLE_BYTES).map((parcels) => {
        gateway.sent = nextNumber(gateway.sent);
        return { peer, bundle: { connectionId: gateway.id, number: gateway.sent, parcels } };
      });
    });
    this.gathered.clear();
    return bundles;
  }

  /** When the link that has been silent for longest was last heard. */
  get firstHeardMs(): number {
    let firstMs = Number.POSITIVE_INFINITY;
    for (const { heardMs } of this.byConnection.values()) firstMs = Math.min(firstMs, heardMs);
    return firstMs;
  }

  silentSince(beforeMs: number): readonly PeerKey[] {
    return [...this.byConnection].flatMap(([connection, { heardMs }]) => (heardMs < beforeMs ? [connection] : []));
  }

  /** The balancer itself was not listening for `ms`. That does not count as silence. */
  ignorePause(ms: number, nowMs: number): void {
    for (const gateway of this.byConnection.values()) gateway.heardMs = Math.min(nowMs, gateway.heardMs + ms);
  }
}
