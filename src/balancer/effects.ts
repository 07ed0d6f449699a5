/** The I/O that the balancer's core requests. `process.ts` carries the effects out in order. */

import type { Throttle } from '../lib/rate';
import type { PeerKey } from '../protocol/transport/transport';
import type { Addressee, ToClientFrame, ToServerFrame } from '../protocol/wire/frames';
import type { Client } from './clients';
import type { FlowControl } from './flow-control';

export type BalancerEffect =
  | { readonly type: 'toClient'; readonly peer: PeerKey; readonly frame: ToClientFrame }
  /** A `data` frame comes with a client's opaque payload. */
  | { readonly type: 'toServer'; readonly peer: PeerKey; readonly frame: ToServerFrame; readonly payload?: Uint8Array }
  /** Forward a server's opaque payload to these clients. */
  | { readonly type: 'payloadToClients'; readonly to: readonly Recipient[]; readonly payload: Uint8Array }
  /** Stop reading from clients for a moment, because they sent too much that had to be dropped. */
  | { readonly type: 'pause'; readonly ms: number }
  /** Startup is complete: clients are assigned to servers from now on. */
  | { readonly type: 'opened' }
  | { readonly type: 'log'; readonly level: 'info' | 'warn'; readonly text: string };

export interface Recipient {
  readonly peer: PeerKey;
  readonly addressee: Addressee;
}

export class EffectQueue {
  private effects: BalancerEffect[] = [];

  constructor(private readonly flow: FlowControl) {}

  push(effect: BalancerEffect): void {
    this.effects.push(effect);
  }

  toClient(peer: PeerKey, frame: ToClientFrame): void {
    this.flow.onSent(this.flow.of(peer), 0);
    this.push({ type: 'toClient', peer, frame });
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
    this.effects.push({ type: 'toClient', peer, frame: { type, token: this.flow.check(account) } });
  }

  /** Sends one payload to all these clients. Then asks for a flow-control acknowledgement on each connection where one is due. */
  payload(readers: readonly (readonly [Client, Addressee])[], payload: Uint8Array): void {
    const to = readers.map(([{ peer }, addressee]) => ({ peer, addressee }));
    if (to.length > 0) this.effects.push({ type: 'payloadToClients', to, payload });
    for (const [{ peer, account }] of readers) if (this.flow.onSent(account, payload.length)) this.token(peer, 'check');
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
