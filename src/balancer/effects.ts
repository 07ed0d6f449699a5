/** What the balancer's core wants done. `process.ts` carries it out, in order. */

import { pushTo } from '../lib/multimap';
import type { PeerKey } from '../protocol/transport/transport';
import { type Bundle, bytesOf, type Parcel } from '../protocol/wire/bundles';
import type { Addressee, Assignment, ToClientFrame, ToServerFrame } from '../protocol/wire/frames';
import { encodeToClient } from '../protocol/wire/frames';
import type { Client } from './clients';
import type { Account, FlowControl } from './flow-control';
import { channelOf, connectionOf, isChannel, type GatewayConnections } from './gateway-connections';

export type BalancerEffect =
  | { readonly type: 'toClient'; readonly peer: PeerKey; readonly frame: ToClientFrame }
  | { readonly type: 'toServer'; readonly peer: PeerKey; readonly frame: ToServerFrame }
  /** A client's message for its server, unread. */
  | {
      readonly type: 'payloadToServer';
      readonly peer: PeerKey;
      readonly assignment: Assignment;
      readonly payload: Uint8Array;
    }
  /** A server's message for these clients, unread. */
  | { readonly type: 'payloadToClients'; readonly to: readonly Recipient[]; readonly payload: Uint8Array }
  | { readonly type: 'toConnection'; readonly peer: PeerKey; readonly bundle: Bundle }
  /** Stop reading from clients for a moment, because they sent too much that had to be dropped. */
  | { readonly type: 'rest'; readonly ms: number }
  /** Clients are given servers from now on. */
  | { readonly type: 'opened' }
  | { readonly type: 'log'; readonly level: 'info' | 'warn'; readonly text: string };

export interface Recipient {
  readonly peer: PeerKey;
  readonly addressee: Addressee;
}

const NO_PAYLOAD = new Uint8Array(0);

export class EffectQueue {
  private effects: BalancerEffect[] = [];

  constructor(
    private readonly flow: FlowControl,
    private readonly connections: GatewayConnections,
  ) {}

  push(effect: BalancerEffect): void {
    this.effects.push(effect);
  }

  toClient(peer: PeerKey, frame: ToClientFrame): void {
    this.flow.onSent(this.flow.of(peer), 0);
    if (!isChannel(peer)) return this.push({ type: 'toClient', peer, frame });
    const routes = [{ channel: channelOf(peer), route: encodeToClient(frame) }];
    this.connections.add(connectionOf(peer), { routes, payload: NO_PAYLOAD });
  }

  /** Answers a request that anybody may repeat at will. A peer that does not read gets no answers. */
  answer(peer: PeerKey, frame: ToClientFrame): void {
    if (!this.flow.isFull(this.flow.of(peer))) this.toClient(peer, frame);
  }

  /**
   * Sends a sign of life with a token, to learn what the peer has read. The peer returns the token of a `check` at once, and
   * the token of a `pong` with its next ping.
   */
  token(peer: PeerKey, type: 'pong' | 'check'): void {
    const account = this.flow.of(peer);
    this.flow.onSent(account, 0);
    this.effects.push({ type: 'toClient', peer: account.peer, frame: { type, token: this.flow.check(account) } });
  }

  /** Sends the same message to all of these clients. Asks those that got much whether they have read it. */
  payload(readers: readonly (readonly [Client, Addressee])[], payload: Uint8Array): void {
    const to: Recipient[] = [];
    const onConnections = new Map<Account, Parcel['routes'][number][]>();
    for (const [{ peer, account }, addressee] of readers) {
      if (!isChannel(peer)) to.push({ peer, addressee });
      else {
        pushTo(onConnections, account, { channel: channelOf(peer), route: encodeToClient({ type: 'data', ...addressee }) });
      }
    }
    if (to.length > 0) this.effects.push({ type: 'payloadToClients', to, payload });
    for (const [{ peer, account }] of readers) if (!isChannel(peer)) this.count(account, payload.length);
    for (const [account, routes] of onConnections) {
      this.connections.add(account.peer, { routes, payload });
      this.count(account, bytesOf({ routes, payload }));
    }
  }

  /** Answers the heartbeat of a link. */
  beat(connection: PeerKey): void {
    const account = this.flow.of(connection);
    if (this.flow.isFull(account)) return this.token(connection, 'check');
    this.connections.add(connection);
    this.count(account, 0);
  }

  /** Tells a gateway that this link has ended: with a bundle that is out of turn. */
  refuseConnection(peer: PeerKey, connectionId: number): void {
    // It may have read more than its tokens show.
    if (this.flow.isFull(this.flow.of(peer))) return this.token(peer, 'check');
    this.effects.push({ type: 'toConnection', peer, bundle: { connectionId, number: 0, parcels: [] } });
    this.count(this.flow.of(peer), 0);
  }

  private count(account: Account, payloadBytes: number): void {
    if (this.flow.onSent(account, payloadBytes)) this.token(account.peer, 'check');
  }

  toServer(peer: PeerKey, frame: ToServerFrame): void {
    this.effects.push({ type: 'toServer', peer, frame });
  }

  log(level: 'info' | 'warn', text: string): void {
    this.effects.push({ type: 'log', level, text });
  }

  take(): readonly BalancerEffect[] {
    const { effects } = this;
    this.effects = [];
    return effects;
  }
}
