/** The I/O that the balancer's core requests. `process.ts` carries the effects out in order. */

import { pushTo } from '../lib/multimap';
import type { Throttle } from '../lib/rate';
import type { PeerKey } from '../protocol/transport/transport';
import { type Bundle, bytesOf, type Parcel } from '../protocol/wire/bundles';
import type { Addressee, Assignment, ToClientFrame, ToServerFrame } from '../protocol/wire/frames';
import { encodeToClient } from '../protocol/wire/frames';
import type { Client } from './clients';
import type { Account, FlowControl } from './flow-control';
import { channelOf, connectionOf, type GatewayConnections, isChannel } from './gateway-connections';

export type BalancerEffect =
  | { readonly type: 'toClient'; readonly peer: PeerKey; readonly frame: ToClientFrame }
  | { readonly type: 'toServer'; readonly peer: PeerKey; readonly frame: ToServerFrame }
  /** Forward a client's opaque payload to its server. */
  | {
      readonly type: 'payloadToServer';
      readonly peer: PeerKey;
      readonly assignment: Assignment;
      readonly payload: Uint8Array;
    }
  /** Forward a server's opaque payload to these clients. */
  | { readonly type: 'payloadToClients'; readonly to: readonly Recipient[]; readonly payload: Uint8Array }
  | { readonly type: 'toConnection'; readonly peer: PeerKey; readonly bundle: Bundle }
  /** Stop reading from clients for a moment, because they sent too much that had to be dropped. */
  | { readonly type: 'pause'; readonly ms: number }
  /** Startup is complete: clients are assigned to servers from now on. */
  | { readonly type: 'opened' }
  | { readonly type: 'log'; readonly level: 'info' | 'warn'; readonly text: string };

export interface Recipient {
  readonly peer: PeerKey;
  readonly addressee: Addressee;
}

export const NO_PAYLOAD = new Uint8Array(0);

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

  /** Replies to a request unless the peer's queue is full, so that a peer cannot fill memory by repeating it without reading. */
  answer(peer: PeerKey, frame: ToClientFrame): void {
    if (!this.flow.isFull(this.flow.of(peer))) this.toClient(peer, frame);
  }

  /**
   * Sends a flow-control token, to learn how much the peer has read. The peer returns the token of a `check` at once, and the
   * token of a `pong` with its next ping.
   */
  token(peer: PeerKey, type: 'pong' | 'check'): void {
    const account = this.flow.of(peer);
    this.flow.onSent(account, 0);
    this.effects.push({ type: 'toClient', peer: account.peer, frame: { type, token: this.flow.check(account) } });
  }

  /** Sends one payload to all these clients. Then asks for a flow-control acknowledgement on each connection where one is due. */
  payload(readers: readonly (readonly [Client, Addressee])[], payload: Uint8Array): void {
    const to: Recipient[] = [];
    const onConnections = new Map<Account, Parcel['routes'][number][]>();
    for (const [{ peer, account }, addressee] of readers) {
      if (!isChannel(peer)) to.push({ peer, addressee });
      else {
        pushTo(onConnections, account, {
          channel: channelOf(peer),
          route: encodeToClient({ type: 'data', ...addressee }),
        });
      }
    }
    if (to.length > 0) this.effects.push({ type: 'payloadToClients', to, payload });
    for (const [{ peer, account }] of readers) if (!isChannel(peer)) this.count(account, payload.length);
    for (const [account, routes] of onConnections) {
      this.connections.add(account.peer, { routes, payload });
      this.count(account, bytesOf({ routes, payload }));
    }
  }

  /** Answers a gateway's heartbeat. */
  beat(connection: PeerKey): void {
    const account = this.flow.of(connection);
    if (this.flow.isFull(account)) return this.token(connection, 'check');
    this.connections.add(connection);
    this.count(account, 0);
  }

  /** Tells a gateway that the balancer has dropped its connection state, by sending a bundle with the invalid number 0. */
  refuseConnection(peer: PeerKey, connectionId: number): void {
    // If the gateway's queue looks full, only request an acknowledgement: it may have read more than it has acknowledged.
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

  /** Logs a warning if `throttle` lets it pass, with the number of warnings suppressed before it. */
  warnThrottled(throttle: Throttle, text: string, nowMs: number): void {
    const heldBack = throttle.pass(nowMs);
    if (heldBack !== undefined) this.log('warn', heldBack > 0 ? `${text} (and ${heldBack} more before)` : text);
  }

  take(): readonly BalancerEffect[] {
    const { effects } = this;
    this.effects = [];
    return effects;
  }
}
