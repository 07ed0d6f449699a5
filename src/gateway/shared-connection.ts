/**
 * The single connection from a gateway to a balancer (ADR 41). It multiplexes one channel per client, with one heartbeat for all.
 * If a bundle of frames is lost, the connection is reset and every client sends `hello` again.
 */
import {
  type BalancerConnection,
  type Balancers,
  connectBalancers,
  type SharedConnection,
} from '../client/session/balancers';
import type { ClientLimits } from '../config/client-limits';
import type { Cancel } from '../lib/machine';
import type { RefusalReason } from '../protocol/transport/security';
import type { Frames, OnConnectionChange } from '../protocol/transport/transport';
import { decodeBundle, encodeBundle, inGroups, nextNumber, type Parcel } from '../protocol/wire/bundles';
import { decodeToClient, encodeClient, PADDING } from '../protocol/wire/frames';

const EMPTY = new Uint8Array(0);
/** The target size of a batch of client messages sent to the balancer. It is below the balancer's maximum frame size. */
const BUNDLE_BYTES = 64 * 1024;
/** The most bytes queued for one client that is not reading. Older data is dropped, and the client fetches it again later. */
const WAITING_BYTES = 1024 * 1024;
/** The most bytes queued for all clients that are not reading, taken together. */
const ALL_WAITING_BYTES = 64 * 1024 * 1024;
/** A slow client's queue keeps this many of the balancer's latest control messages, even when it is over its memory limit. */
const MIN_WAITING = 4;
/** The memory that a waiting message takes besides its payload. */
const MESSAGE_BYTES = 512;

/** The status request is larger than a packet, so that a link which drops large packets does not pass for a working one. */
const PADDED_INFO_REQUEST = [encodeClient({ type: 'info-request' }), new Uint8Array(PADDING.length)];

type OnFrames = Parameters<SharedConnection['open']>[0];

interface Channel {
  readonly onFrames: OnFrames;
  readonly onConnectionChange: OnConnectionChange;
  /** The frames queued while the client is not reading; undefined while it is reading. */
  waiting: Frames[] | undefined;
  bytes: number;
  hasSent: boolean;
}

export class GatewayConnection implements SharedConnection {
  private readonly channels = new Map<number, Channel>();
  private lastChannel = 0;
  private dealer: BalancerConnection | undefined;
  private stopHeartbeats: Cancel = () => {};
  private isConnected = false;
  /** The state of the connection to the balancer, as last reported to the clients that share it. */
  private state: Parameters<OnConnectionChange> = ['down'];
  private id = 0;
  /** The sequence number of the last bundle (batch of client messages) sent to the balancer. */
  private sent = 0;
  private received = 0;
  private outgoing: Parcel[] = [];
  /** Heartbeats since the balancer last sent anything. Elapsed time would cause a false timeout if this process were paused. */
  private silentBeats = 0;
  private waitingBytes = 0;
  /** Whether the balancer last reported that it has a server. */
  private hasServer = false;
  /** Heartbeats since any client got a payload from its server. */
  private idleBeats = 0;
  /** For how many more heartbeats a client's stall counts, unless a payload arrives. */
  private stallBeats = 0;

  constructor(private readonly balancers: Balancers & { readonly limits: ClientLimits }) {}

  open(onFrames: OnFrames, onConnectionChange: OnConnectionChange): BalancerConnection {
    this.connect();
    this.lastChannel = nextNumber(this.lastChannel);
    const [number, { state }] = [this.lastChannel, this];
    const channel: Channel = { onFrames, onConnectionChange, waiting: undefined, bytes: 0, hasSent: false };
    const isOpen = () => this.channels.has(number);
    this.channels.set(number, channel);
    this.balancers.machine.timers.soon(() => isOpen() && state === this.state && onConnectionChange(...state));
    return {
      send: ([route = EMPTY, payload = EMPTY]) => {
        channel.hasSent = true;
        if (isOpen()) this.send(number, route, payload);
      },
      onStall: () => this.onStall(),
      close: () => {
        if (!this.channels.delete(number)) return;
        this.dropWaiting(channel);
        if (channel.hasSent) this.send(number, EMPTY, EMPTY);
      },
    };
  }

  close(): void {
    this.stopHeartbeats();
    this.dealer?.close();
  }

  /** Why the cluster does not answer through this connection; '' if it does. */
  get problem(): string {
    if (!this.isUp) return 'no balancer';
    if (!this.hasServer) return 'no server';
    return this.stallBeats > 0 ? 'nothing is confirmed' : '';
  }

  private get isUp(): boolean {
    return this.state[0] === 'up';
  }

  /** One client's stall may be its own fault, and must not move the others. So it counts only if nobody gets anything. */
  private onStall(): void {
    const { pingMs, stallMs, resendMaxMs } = this.balancers.limits;
    if ((this.idleBeats + 1) * pingMs < stallMs) return;
    this.stallBeats = resendMaxMs / pingMs;
    this.dealer?.onStall?.();
  }

  /** Connects to a balancer. Idempotent, and also called by `open`. */
  connect(): void {
    if (this.dealer) return;
    const { machine, limits } = this.balancers;
    this.stopHeartbeats = machine.timers.every(limits.pingMs, () => this.heartbeat());
    this.dealer = connectBalancers(
      this.balancers,
      (frames) => void this.onFrames(frames),
      (state, refused) => this.onSocket(state === 'up', refused),
    );
  }

  private onSocket(isConnected: boolean, refused?: RefusalReason): void {
    this.isConnected = isConnected;
    if (isConnected) this.reset();
    else if (this.isUp || refused) this.setState('down', refused);
  }

  private reset(): void {
    if (this.isUp) this.setState('down');
    this.id = nextNumber(this.id);
    this.sent = this.received = this.silentBeats = 0;
    this.outgoing = [];
    this.sendBundle([]);
    this.hasServer = false;
    this.dealer?.send(PADDED_INFO_REQUEST);
    this.setState('up');
  }

  private setState(...state: Parameters<OnConnectionChange>): void {
    this.state = state;
    for (const channel of [...this.channels.values()]) {
      this.dropWaiting(channel);
      channel.onConnectionChange(...state);
    }
  }

  private heartbeat(): void {
    if (!this.isConnected) return;
    const { pingMs, silenceMs } = this.balancers.limits;
    if (this.isUp && (this.silentBeats + 1) * pingMs >= silenceMs) this.setState('down');
    this.silentBeats += 1;
    this.idleBeats += 1;
    this.stallBeats = Math.max(0, this.stallBeats - 1);
    this.sendBundle([]);
    // If the balancer has no usable server, its answer makes the gateway fail over to another one.
    this.dealer?.send(PADDED_INFO_REQUEST);
  }

  private send(channel: number, route: Uint8Array, payload: Uint8Array): void {
    if (!this.isUp) return;
    if (this.outgoing.push({ routes: [{ channel, route }], payload }) === 1)
      this.balancers.machine.timers.soon(() => this.flush());
  }

  private flush(): void {
    if (this.outgoing.length === 0) return;
    for (const parcels of inGroups(this.outgoing.splice(0), BUNDLE_BYTES)) this.sendBundle(parcels);
  }

  private sendBundle(parcels: readonly Parcel[]): void {
    this.sent = nextNumber(this.sent);
    this.dealer?.send(encodeBundle({ connectionId: this.id, number: this.sent, parcels }));
  }

  /** Passes frames from the balancer to the clients they are for. Never waits, so a slow client cannot block the others. */
  private onFrames(frames: Frames): void {
    this.silentBeats = 0;
    const bundle = decodeBundle(frames);
    const frame = !bundle && frames[0] ? decodeToClient(frames[0]) : undefined;
    if (frame?.type === 'check')
      this.dealer?.send([encodeClient({ type: 'ping', assignment: 0, token: frame.token }), EMPTY]);
    if (frame?.type === 'info') this.hasServer = frame.info.phase === 'serving';
    if (bundle?.connectionId !== this.id || !this.isConnected) return;
    if (!this.isUp || bundle.number !== nextNumber(this.received)) return this.reset();
    this.received = bundle.number;
    for (const { routes, payload } of bundle.parcels) {
      if (payload.length > 0) this.idleBeats = this.stallBeats = 0;
      let copy: Uint8Array | undefined;
      for (const { channel: number, route } of routes) {
        const channel = this.channels.get(number);
        if (channel?.waiting) {
          // Copy the payload, because a slice would keep the whole received buffer, with other clients' messages, in memory.
          copy ??= Buffer.from(payload);
          this.enqueue(channel, channel.waiting, [Buffer.from(route), copy]);
        } else {
          const busy = channel?.onFrames([route, payload]);
          if (channel && busy) void this.drainAfter(channel, busy);
        }
      }
    }
  }

  /** Queues frames for a slow client, dropping the oldest payloads over the limit. The client detects the gap by sequence number. */
  private enqueue(channel: Channel, waiting: Frames[], frames: Frames): void {
    waiting.push(frames);
    this.count(channel, frames, 1);
    while (channel.bytes > (this.waitingBytes > ALL_WAITING_BYTES ? 0 : WAITING_BYTES)) {
      const [first, last] = [waiting.findIndex(hasPayload), waiting.findLastIndex(hasPayload)];
      if (first === last && waiting.length <= MIN_WAITING) return;
      const oldest = first < last ? first : waiting.findIndex((one) => !hasPayload(one));
      this.count(channel, waiting.splice(oldest, 1)[0] as Frames, -1);
    }
  }

  private count(channel: Channel, [, payload = EMPTY]: Frames, sign: 1 | -1): void {
    channel.bytes += sign * (payload.length + MESSAGE_BYTES);
    this.waitingBytes += sign * (payload.length + MESSAGE_BYTES);
  }

  private dropWaiting(channel: Channel): void {
    for (const frames of channel.waiting?.splice(0) ?? []) this.count(channel, frames, -1);
  }

  private async drainAfter(channel: Channel, busy: Promise<void>): Promise<void> {
    const waiting: Frames[] = [];
    channel.waiting = waiting;
    await busy;
    for (let frames = waiting.shift(); frames; frames = waiting.shift()) {
      this.count(channel, frames, -1);
      await channel.onFrames(frames);
    }
    channel.waiting = undefined;
  }
}

function hasPayload([, payload = EMPTY]: Frames): boolean {
  return payload.length > 0;
}
