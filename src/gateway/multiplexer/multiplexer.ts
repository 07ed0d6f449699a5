/**
 * Serves all clients of a gateway over its one connection to the cluster (ADR 41). To these clients the multiplexer looks like a
 * balancer, except that their assignments stay valid when the gateway moves to another server.
 */
import type { BalancerConnection, OnFrames, SharedConnection } from '../../client/session/balancers';
import type { BalancerLimits } from '../../config/balancer-limits';
import { warnEvery } from '../../lib/log';
import { Timer } from '../../lib/machine';
import type { Frames, OnConnectionChange } from '../../protocol/transport/transport';
import { type ClientRequest, refuseSize } from '../../protocol/wire/client';
import { decodeClient, refuseHello } from '../../protocol/wire/frames';
import type { Bad } from '../../protocol/wire/msgpack';
import type { ToGateway } from '../../protocol/wire/relay';
import { Channel } from './channel';
import { Upstream, type UpstreamOptions } from './upstream';

/** After an outage or a failover, clients are notified this many at a time, because each may then resubscribe and fetch missed events. */
const NOTICES_AT_ONCE = 50;
const NOTICE_INTERVAL_MS = 25;
/** After a failover, up to this many clients are notified at once if they had a request in flight, which may have been lost. */
const URGENT_NOTICES = 1000;
/** A request counts as possibly lost if it was sent at most this long before an outage began. */
const IN_FLIGHT_MS = 500;

export class Multiplexer implements SharedConnection {
  readonly upstream: Upstream;
  private readonly byNumber = new Map<number, Channel>();
  private lastNumber = 0;
  /** The closed channels that the server has not confirmed yet. */
  private readonly closing = new Set<number>();
  private awaitingMoveNotice = new Set<Channel>();
  private awaitingOutageNotice = new Set<Channel>();
  private readonly noticeTimer: Timer;
  private readonly warn: (text: string) => void;
  private nextAttach = Promise.withResolvers<void>();
  private readonly queues = { waitingBytes: 0 };
  /** The encoded message that reports the present outage; undefined if clients know of none. */
  private outageNotice: Uint8Array | undefined;

  constructor(
    private readonly options: UpstreamOptions,
    private readonly limits: BalancerLimits,
  ) {
    this.warn = warnEvery(1000, options.log, options.machine.clock);
    this.noticeTimer = new Timer(options.machine, () => this.notify(NOTICES_AT_ONCE));
    this.upstream = new Upstream(options, {
      onItem: (item) => this.onItem(item),
      onHeartbeat: () => {
        for (const channel of this.closing) this.upstream.send({ type: 'gone', channel });
      },
      onOutage: (notice) => {
        this.outageNotice = notice;
        this.awaitingOutageNotice = new Set(this.byNumber.values());
        this.noticeTimer.fire();
      },
    });
  }

  get recovery(): Promise<void> | undefined {
    return this.upstream.server === 0 ? this.nextAttach.promise : undefined;
  }

  open(onFrames: OnFrames, onConnectionChange: OnConnectionChange): BalancerConnection {
    const { timers, clock } = this.options.machine;
    const channel = new Channel(onFrames, this.limits, this.queues, clock.monotonicMs());
    let isOpen = true;
    timers.soon(() => isOpen && onConnectionChange('up'));
    return {
      send: (frames) => isOpen && this.onClient(channel, frames),
      onStall: () => this.upstream.onStall(),
      onTooLarge: () => this.logTooLarge(channel),
      close: () => {
        isOpen = false;
        this.unassign(channel);
      },
    };
  }

  private onClient(channel: Channel, [route, payload]: Frames): void {
    const { cluster, machine } = this.options;
    const frame = route && decodeClient(route);
    if (!frame || !payload || !channel.admits(payload.length, machine.clock.monotonicMs())) return;
    if (frame.type === 'data' && this.byNumber.get(frame.assignment) === channel) this.relay(channel, payload);
    if (frame.type !== 'hello') return;
    this.unassign(channel);
    const reason = refuseHello(frame, cluster, this.byNumber.size, this.limits.clients);
    if (reason) return channel.send({ type: 'refused', reason });
    this.assign(channel, payload);
  }

  /** Forwards a client's request. Refuses an oversized one here, because the balancer would close the connection that all clients share. */
  private relay(channel: Channel, payload: Uint8Array): void {
    const { codec } = this.upstream;
    const refusal = refuseSize(payload);
    if (refusal) {
      const request = codec.decodeRequest(payload);
      this.logTooLarge(channel);
      return channel.deliver(
        codec.encodeMessage({ type: 'error', id: 'id' in request ? request.id : 0, seq: 0, ...refusal }),
      );
    }
    // Drop the queries of a client that is not reading. Their responses would delay all other clients, only to be dropped here.
    // The client repeats them once it reads again.
    if (channel.isOverflowing && isQuery(codec.decodeRequest(payload))) return;
    this.upstream.send({ type: 'data', channel: channel.number, payload });
  }

  private logTooLarge({ owner = 'a client that has not signed in' }: Channel): void {
    this.warn(`refused a request of ${owner}, because it or its response is too large`);
  }

  private deliver(channel: Channel, payload: Uint8Array): void {
    const message = channel.owner === undefined && this.upstream.codec.decodeMessage(payload);
    if (message && 'type' in message && message.type === 'welcome') channel.owner = message.nick || 'this gateway';
    channel.deliver(payload);
  }

  /**
   * Gives a channel its number, and sends the client the `assigned` frame.
   * @param first the request that came with `hello`. It is relayed before `assigned` is sent, because an in-process client reacts
   * synchronously, and its next request would overtake this one
   */
  private assign(channel: Channel, first: Uint8Array): void {
    const { cluster } = this.options;
    const { server } = this.upstream;
    this.lastNumber += 1;
    channel.number = this.lastNumber;
    channel.sent = 0;
    this.byNumber.set(channel.number, channel);
    if (first.length > 0) this.relay(channel, first);
    channel.send({ type: 'assigned', assignment: channel.number, server, reason: 'new', unservedMs: 0, cluster });
    if (this.outageNotice) channel.deliver(this.outageNotice);
  }

  private unassign(channel: Channel): void {
    if (channel.number !== 0) this.reportGone(channel.number);
    this.awaitingMoveNotice.delete(channel);
    channel.dropWaiting();
    this.forget(channel);
  }

  private forget(channel: Channel): void {
    this.byNumber.delete(channel.number);
    this.awaitingOutageNotice.delete(channel);
    channel.number = 0;
    channel.hasGap = false;
  }

  /** Tells the server that a channel is closed. During an outage this does nothing: `onAttached` reports it to the next server. */
  private reportGone(channel: number): void {
    if (this.upstream.server === 0 || this.closing.has(channel)) return;
    this.closing.add(channel);
    this.upstream.send({ type: 'gone', channel });
  }

  private onItem(item: ToGateway): void {
    switch (item.type) {
      case 'data':
        for (const number of item.channels) {
          const channel = this.byNumber.get(number);
          if (channel) this.deliver(channel, item.payload);
          else this.reportGone(number);
        }
        return;
      case 'unassign': {
        const channel = this.byNumber.get(item.channel);
        this.closing.delete(item.channel);
        if (channel) this.forget(channel);
        return channel?.send({ type: 'unknown' });
      }
      case 'refund':
        return this.byNumber.get(item.channel)?.rate.refund(item.bytes);
      case 'attached':
        return this.onAttached(new Set(item.channels), item.isReplayed);
    }
  }

  private onAttached(resumed: ReadonlySet<number>, isReplayed: boolean): void {
    this.outageNotice = undefined;
    this.awaitingOutageNotice.clear();
    const channels = [...this.awaitingMoveNotice, ...this.byNumber.values()];
    this.awaitingMoveNotice = new Set(channels.sort((a, b) => b.lastRequestMs - a.lastRequestMs));
    for (const channel of channels) {
      if (resumed.has(channel.number)) channel.hasGap ||= !isReplayed;
      else this.forget(channel);
    }
    for (const number of resumed) if (!this.byNumber.has(number)) this.reportGone(number);
    const sinceMs = this.options.machine.clock.monotonicMs() - this.upstream.lastOutage.afterMs - IN_FLIGHT_MS;
    this.notify(Math.min(channels.filter(({ lastRequestMs }) => lastRequestMs >= sinceMs).length, URGENT_NOTICES));
    this.nextAttach.resolve();
    this.nextAttach = Promise.withResolvers<void>();
  }

  private notify(count: number): void {
    const { server, lastOutage, hasMajority, codec } = this.upstream;
    const waiting = server === 0 ? this.awaitingOutageNotice : this.awaitingMoveNotice;
    // Delay the failover notice (`moved`) while the new server has no majority, because clients would conclude that the cluster works.
    let left = server === 0 || hasMajority ? count : 0;
    for (const channel of waiting) {
      if (left === 0) return this.noticeTimer.within(NOTICE_INTERVAL_MS);
      left -= 1;
      waiting.delete(channel);
      if (this.outageNotice) channel.deliver(this.outageNotice);
      else if (channel.number === 0) channel.send({ type: 'unknown' });
      else {
        // Send an empty payload, because the client notices missed events only by a gap in the sequence numbers of payloads.
        if (channel.hasGap) channel.deliver(codec.encodeMessage({ type: 'alive' }));
        channel.send({ type: 'moved', server, ...lastOutage });
      }
    }
  }
}

function isQuery(request: ClientRequest | Bad): boolean {
  return 'id' in request || ('type' in request && request.type === 'read');
}
