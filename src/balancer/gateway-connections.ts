/**
 * Gateway connections (ADR 41). A gateway multiplexes many clients over one connection, each on a channel with its own peer key.
 * They share one heartbeat and one flow-control account, and their messages are batched into a stream of numbered bundles. If a
 * bundle is lost, the stream ends and all its clients are dropped.
 */
import type { PeerKey } from '../protocol/transport/transport';
import { type Bundle, inGroups, nextNumber, type Parcel } from '../protocol/wire/bundles';

/** The first character in the key of a client behind a gateway. It is above 0xff, so no real connection's key contains it. */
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

/** For a client behind a gateway, returns the key of the gateway's connection. Any other key is returned unchanged. */
export function connectionOf(peer: PeerKey): PeerKey {
  return isChannel(peer) ? peer.slice(CHANNEL_CHARS) : peer;
}

interface GatewayConnection {
  readonly id: number;
  /** The sequence numbers of the last bundle received and the last bundle sent. */
  received: number;
  sent: number;
  heardMs: number;
}

export class GatewayConnections {
  private readonly byConnection = new Map<PeerKey, GatewayConnection>();
  /** Outgoing messages per gateway connection, buffered until `take` makes bundles of them. */
  private readonly gathered = new Map<PeerKey, Parcel[]>();

  get hasGathered(): boolean {
    return this.gathered.size > 0;
  }

  /** Records an incoming bundle. @returns false unless it is the next in sequence of the connection's current stream */
  accepts(connection: PeerKey, { connectionId: id, number }: Bundle, nowMs: number): boolean {
    const gateway = this.byConnection.get(connection);
    if (gateway?.id !== id || number !== nextNumber(gateway.received)) return false;
    gateway.received = number;
    gateway.heardMs = nowMs;
    return true;
  }

  /** Starts tracking a gateway's sequence numbers when its first bundle arrives. @param id that bundle's `connectionId` */
  begin(connection: PeerKey, id: number, nowMs: number): void {
    this.byConnection.set(connection, { id, received: 1, sent: 0, heardMs: nowMs });
  }

  end(connection: PeerKey): void {
    this.byConnection.delete(connection);
    this.gathered.delete(connection);
  }

  /** Buffers a message for a gateway. Without `parcel`, only ensures that a bundle is sent, as a heartbeat. */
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

  /** When the longest-silent gateway last sent a bundle, which determines the next timeout; infinity if there are none. */
  get firstHeardMs(): number {
    let firstMs = Number.POSITIVE_INFINITY;
    for (const { heardMs } of this.byConnection.values()) firstMs = Math.min(firstMs, heardMs);
    return firstMs;
  }

  silentSince(beforeMs: number): readonly PeerKey[] {
    return [...this.byConnection].flatMap(([connection, { heardMs }]) => (heardMs < beforeMs ? [connection] : []));
  }

  /** Extends the gateways' timeouts by `ms`, a time during which the balancer itself was paused and could not receive. */
  ignorePause(ms: number, nowMs: number): void {
    for (const gateway of this.byConnection.values()) gateway.heardMs = Math.min(nowMs, gateway.heardMs + ms);
  }
}
