/**
 * The gateway's own connection to the cluster, as one client of the balancer. The gateway opens a session with the gateway key, and then
 * "attaches" to its server, which asks that server to serve the channels of all the gateway's clients. One cursor records how far events
 * were relayed to them. A lost message is handled like a lost server: the gateway attaches again, and the server replays from the cursor.
 */
import {
  type BalancerConnection,
  type Balancers,
  balancerKeyOf,
  connectBalancers,
} from '../../client/session/balancers';
import type { SessionEffect } from '../../client/session/effects';
import type { ClientEvent, OutageEvent } from '../../client/session/events';
import { Retry } from '../../client/session/retry';
import { ClientSession } from '../../client/session/session';
import type { ClientLimits } from '../../config/client-limits';
import { inBatches } from '../../lib/batches';
import type { Logger } from '../../lib/log';
import { type Cancel, freshRandom, Timer } from '../../lib/machine';
import type { Signer } from '../../lib/signer';
import type { Frames } from '../../protocol/transport/transport';
import { type ClientCodec, type ClientRequest, createClientCodec } from '../../protocol/wire/client';
import { type ClientFrame, decodeToClient, encodeClient, PADDING } from '../../protocol/wire/frames';
import { SALT_BYTES } from '../../protocol/wire/proof';
import {
  bytesOfItem,
  type Cursor,
  type FromGateway,
  MARK_CHANNEL,
  type RelayMessage,
  type ToGateway,
} from '../../protocol/wire/relay';
import { type Home, Homing } from './homing';

/** The session options with which a gateway logs in as itself, and not for a user. */
export const AS_GATEWAY = { nick: '', device: 'gateway', history: 0, visit: 'reading' } as const;

/** The size of a batch of requests. It is below the balancer's maximum frame size. */
const BATCH_BYTES = 64 * 1024;
/** Clients are told of an outage only if it lasts longer than an election and a move take. */
const OUTAGE_NOTICE_MS = 2000;
const UNREACHABLE = 'this gateway cannot reach the cluster; your messages will be sent when it can';
/** After this many unanswered `attach` requests, the gateway stops asking for a replay of missed events, which may be the cause. */
const MAX_ATTACHES = 4;
/** How often a refused gateway key is tried before giving up. A new leader may not have applied the configuration with that key yet. */
const MAX_REFUSALS = 3;
const WRONG_KEY_CODES: readonly string[] = ['not-invited', 'not-allowed'];
/** A status request padded beyond one network packet, so that a link which drops large packets is detected as broken. */
const PADDED_INFO_REQUEST = [encodeClient({ type: 'info-request' }), new Uint8Array(PADDING.length)];

export interface UpstreamOptions extends Balancers {
  readonly limits: ClientLimits;
  /** Signs with the key that the servers know as `people.gatewayKey`. */
  readonly signer: Signer;
  readonly log: Logger;
  readonly home?: Home | undefined;
}

interface Listener {
  onItem(item: ToGateway): void;
  onHeartbeat(): void;
  /**
   * Called when the gateway has lost its server.
   * @param notice the encoded message that tells a client of the outage
   */
  onOutage(notice: Uint8Array): void;
}

export class Upstream {
  /** The server to which the gateway is attached; 0 for none. */
  server = 0;
  lastOutage: Pick<OutageEvent, 'reason' | 'afterMs'> = { reason: 'moved', afterMs: 0 };
  /** Resolves if the servers do not accept the gateway's key. */
  readonly keyRefused = Promise.withResolvers<void>();
  private session: ClientSession;
  private dealer: BalancerConnection;
  private readonly homing: Homing | undefined;
  readonly codec: ClientCodec;
  private readonly timer: Timer;
  private readonly outageTimer: Timer;
  private readonly attachRetry: Retry;
  private readonly stopHeartbeats: Cancel;
  private assignment = 0;
  /** The sequence number of the last payload received since the balancer assigned the current server. */
  private received = 0;
  private cursor: Cursor | undefined;
  /** The latest log position that any client may have seen. Unlike `cursor`, it is kept when the gateway gives up on a replay. */
  private seen = { position: 0, epoch: '' };
  private readonly outgoing: FromGateway[] = [];
  private attaches = 0;
  private refusals = 0;
  /** The last status of the gateway's own session. */
  private status = { state: 'connecting', reason: '' };
  private lastItemMs = 0;
  /** After requests have gone unanswered (`onStall`), `problem` reports "nothing is confirmed" until this time. */
  private stalledUntilMs = 0;
  /** Since when the gateway has been waiting for a response, to a request or to the next heartbeat. It gives the length of an outage. */
  private awaitedSinceMs = Number.POSITIVE_INFINITY;
  private isOutageReported = false;
  /** Set once the gateway is stopping. */
  private onStopped: (() => void) | undefined;

  constructor(
    private readonly options: UpstreamOptions,
    private readonly listener: Listener,
  ) {
    const { cluster, machine, limits } = options;
    this.codec = createClientCodec(cluster);
    this.timer = new Timer(machine, () => this.perform(this.session.tick(this.nowMs)));
    this.outageTimer = new Timer(machine, () => this.reportOutage());
    this.outageTimer.within(OUTAGE_NOTICE_MS);
    this.attachRetry = new Retry(limits.resendMs, limits.resendMaxMs, freshRandom(machine));
    this.stopHeartbeats = machine.timers.every(limits.pingMs, () => this.heartbeat());
    this.session = this.newSession();
    this.homing = options.home && new Homing(options.home, options, () => this.returnHome());
    this.dealer = this.connect();
    this.perform(this.session.start(this.nowMs));
  }

  get hasMajority(): boolean {
    return this.status.state !== 'no-majority';
  }

  /** Why the cluster does not answer through this gateway; '' if it does. */
  get problem(): string {
    if (this.server === 0 && this.status.state === 'connecting') return 'no balancer';
    if (this.server === 0 || !this.hasMajority) return 'no server';
    return this.nowMs < this.stalledUntilMs ? 'nothing is confirmed' : '';
  }

  /** Queues an item for the next batch to the server. During an outage it is dropped: clients repeat their requests after the failover. */
  send(item: FromGateway): void {
    if (this.server === 0 || this.outgoing.push(item) > 1) return;
    this.options.machine.timers.soon(() => {
      const batches = inBatches(this.outgoing.splice(0), BATCH_BYTES, bytesOfItem);
      if (this.server !== 0) for (const items of batches) this.request({ type: 'relay', items });
    });
  }

  /** Called when one client gets no responses. That client may be at fault, so the gateway fails over only if all its clients get none. */
  onStall(): void {
    const { pingMs, stallMs, resendMaxMs } = this.options.limits;
    if (this.server === 0 || this.nowMs - this.lastItemMs < stallMs - pingMs) return;
    this.stalledUntilMs = this.nowMs + resendMaxMs;
    this.dealer.onStall?.();
  }

  /** Closes the gateway's session, which removes its anonymous users, and disconnects. If the cluster is down, the session expires. */
  async stop(): Promise<void> {
    const stopped = Promise.withResolvers<void>();
    this.homing?.stopProbing();
    this.onStopped = stopped.resolve;
    if (this.cursor && !this.isOutageReported) {
      this.perform(this.session.close(this.nowMs));
      await stopped.promise;
    }
    this.stopHeartbeats();
    this.timer.clear();
    this.outageTimer.clear();
    this.dealer.close();
  }

  private get nowMs(): number {
    return this.options.machine.clock.monotonicMs();
  }

  private connect(): BalancerConnection {
    return connectBalancers(
      this.homing?.route ?? this.options,
      (frames) => void this.onFrames(frames),
      (state, refused) => this.perform(this.session.onSocket(state, this.nowMs, refused)),
    );
  }

  /** Reconnects to this host's balancer. Feeding the session an `unknown` frame makes it request a new server, as after a failover. */
  private returnHome(): void {
    this.options.log.info('returning to the balancer and the server of this host');
    this.dealer.close();
    this.dealer = this.connect();
    const { session, nowMs } = this;
    // Without a server, the session may be waiting for the answer to a `hello` that was lost with the old connection.
    if (session.server === 0) this.perform(session.onSocket('down', nowMs));
    else this.perform(session.onFrame({ type: 'unknown' }, undefined, nowMs));
  }

  private newSession(): ClientSession {
    const { cluster, limits, signer, machine } = this.options;
    const newSalt = () => machine.randomBytes(SALT_BYTES);
    const balancerKey = () => balancerKeyOf(this.options);
    const random = freshRandom(machine);
    return new ClientSession({ cluster, limits, signer, newSalt, balancerKey, random, ...AS_GATEWAY });
  }

  private heartbeat(): void {
    if (this.session.ended) {
      this.session = this.newSession();
      return this.perform(this.session.start(this.nowMs));
    }
    if (this.attachRetry.due(this.nowMs)) this.attach();
    if (this.server === 0) return;
    this.dealer.send(PADDED_INFO_REQUEST);
    this.request({ type: 'relay', items: [] });
    this.listener.onHeartbeat();
    if (!this.onStopped) this.homing?.onServed(this.dealer.endpoint, this.server);
  }

  private attach(): void {
    this.attaches += 1;
    if (this.attaches > MAX_ATTACHES) this.cursor = undefined;
    this.dealer.send(PADDED_INFO_REQUEST);
    this.request({ type: 'attach', cursor: this.cursor, ...this.seen });
  }

  private detach(): void {
    if (this.server !== 0) this.outageTimer.within(OUTAGE_NOTICE_MS);
    this.server = 0;
    this.attachRetry.disarm();
  }

  private reportOutage(): void {
    this.isOutageReported = true;
    if (this.onStopped) return this.onStopped();
    const cause = this.status.state === 'online' ? 'no server has accepted this gateway yet' : this.status.reason;
    this.options.log.warn(`this gateway cannot serve its clients now: ${cause}`);
    const reason = ['waiting', 'no-majority'].includes(this.status.state) ? this.status.reason : UNREACHABLE;
    this.listener.onOutage(this.codec.encodeMessage({ type: 'state', majority: false, reason }));
  }

  private onFrames([route, payload]: Frames): void {
    const frame = route && decodeToClient(route);
    if (!frame || !payload) return;
    if (frame.type === 'assigned' && frame.assignment !== this.assignment) {
      this.assignment = frame.assignment;
      this.received = 0;
    }
    if (frame.type !== 'data') return this.perform(this.session.onFrame(frame, undefined, this.nowMs));
    const ahead = (frame.number - this.received) | 0;
    if (frame.assignment !== this.assignment || ahead <= 0) return;
    const message = this.codec.decodeMessage(payload);
    // A payload was lost or is corrupt. A simulated `unknown` frame makes the session ask for a new assignment.
    if (ahead > 1 || 'bad' in message)
      return this.perform(this.session.onFrame({ type: 'unknown' }, undefined, this.nowMs));
    this.received = frame.number;
    this.perform(this.session.onFrame(frame, message, this.nowMs));
    if (message.type === 'relay') this.onRelay(message);
  }

  private onRelay({ items, cursor, epoch, more }: RelayMessage): void {
    if (this.server === 0 && !this.attachRetry.armed) return;
    this.seen = { position: cursor.position, epoch };
    const { nowMs } = this;
    this.awaitedSinceMs = nowMs + this.options.limits.pingMs;
    for (const item of items) {
      if (item.type === 'refund' && item.channel === MARK_CHANNEL) {
        this.send({ type: 'confirm', bytes: item.bytes });
        continue;
      }
      this.lastItemMs = nowMs;
      this.stalledUntilMs = 0;
      if (item.type === 'attached') this.onAttached();
      // While stopping, pass nothing on: anonymous users' clients would learn that their sessions have ended, and open new ones.
      if (!this.onStopped) this.listener.onItem(item);
    }
    if (!more && this.server !== 0) this.cursor = cursor;
  }

  private onAttached(): void {
    this.server = this.session.server;
    if (this.cursor || this.isOutageReported) this.options.log.info(`clients are now served by server ${this.server}`);
    this.attaches = this.refusals = 0;
    this.isOutageReported = false;
    this.attachRetry.disarm();
    this.outageTimer.clear();
  }

  private perform(effects: readonly SessionEffect[]): void {
    if (this.session.server === 0 || this.session.ended) this.detach();
    for (const effect of effects) {
      if (effect.type === 'stall') this.dealer.onStall?.();
      if (effect.type !== 'send') continue;
      // The session is being opened anew, so the server has dropped the channels.
      if (effect.request?.type === 'greet') this.detach();
      this.sendFrame(effect.frame, effect.request);
    }
    // Handle the events only after sending all frames, because a handler may send `attach`, which must follow the session's `read` request.
    // It also ensures that the length of an outage is measured before the outage is reported.
    for (const effect of effects) if (effect.type === 'event') this.onEvent(effect.event);
    if (!this.session.ended) this.timer.within(this.session.tickMs);
  }

  private onEvent(event: ClientEvent): void {
    switch (event.type) {
      case 'welcome':
        this.attachRetry.arm(this.nowMs);
        return this.attach();
      case 'status':
        this.status = event;
        return;
      case 'outage':
        this.lastOutage = {
          reason: event.reason === 'too-slow' ? 'moved' : event.reason,
          afterMs: Math.max(event.afterMs, Math.round(this.nowMs - this.awaitedSinceMs)),
        };
        return;
      case 'ended':
        return this.onStopped?.();
      case 'error':
        if (event.code === 'refused') this.status = { state: 'waiting', reason: event.message };
        if (!WRONG_KEY_CODES.includes(event.code)) return;
        this.refusals += 1;
        if (this.refusals === MAX_REFUSALS) this.keyRefused.resolve();
        return this.perform(this.session.giveUp(this.nowMs));
    }
  }

  private request(request: ClientRequest): void {
    this.awaitedSinceMs = Math.min(this.awaitedSinceMs, this.nowMs);
    this.sendFrame({ type: 'data', assignment: this.assignment }, request);
  }

  private sendFrame(frame: ClientFrame, request: ClientRequest | undefined): void {
    this.dealer.send([encodeClient(frame), request ? this.codec.encodeRequest(request) : new Uint8Array(0)]);
  }
}
