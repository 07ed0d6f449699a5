/**
 * The balancer's logic, without sockets or a clock. It assigns each client to the server with the fewest clients, moves clients
 * away from dead servers, and forwards messages without reading them. It is stateless: after a restart, servers and clients
 * register again.
 *
 * This file receives all events and forwards messages. `client-lifecycle.ts` and `server-lifecycle.ts` handle arrivals and
 * departures. `placement.ts` chooses each client's server, and `startup.ts` decides when assignment may begin.
 */

import {
  type BalancerLimits,
  DROPPED_BYTES,
  DROPS_BEFORE_PAUSE,
  LONGEST_SLEEP_MS,
  MAX_PAUSE_MS,
  PAUSE_MS,
  TICK_MS,
} from '../config/balancer-limits';
import { unreachable } from '../lib/assert';
import { Throttle } from '../lib/rate';
import type { PeerKey } from '../protocol/transport/transport';
import type {
  Addressee,
  Addresses,
  Assignment,
  BalancerInfo,
  ClientFrame,
  ServerFrame,
  ToClientFrame,
  Token,
} from '../protocol/wire/frames';
import { ClientLifecycle } from './client-lifecycle';
import { type Client, Clients } from './clients';
import { type BalancerEffect, EffectQueue } from './effects';
import { type Account, FlowControl } from './flow-control';
import { Placement } from './placement';
import { ServerLifecycle } from './server-lifecycle';
import { type Beat, type ConnectedServer, Servers } from './servers';
import { Startup } from './startup';

export interface BalancerOptions {
  readonly cluster: string;
  /** The ids of the configured servers, ascending. */
  readonly serverIds: readonly number[];
  /** Whether the cluster has other balancers. */
  readonly hasSiblings: boolean;
  /** The cluster's addresses, which are sent to clients that ask for them. */
  readonly addresses: Addresses;
  /** 16 random hexadecimal digits, new for each process. */
  readonly instance: string;
  readonly pid: number;
  readonly limits: BalancerLimits;
  /** Returns an unguessable flow-control token, never 0. */
  readonly newToken: () => Token;
}

export interface BalancerFigures extends BalancerInfo {
  /** The number of clients that are waiting for a server. */
  readonly waiting: number;
  /** The number of frames dropped by the per-client rate limit since the start. */
  readonly throttled: number;
}

export class Balancer {
  private readonly flow: FlowControl;
  private readonly out: EffectQueue;
  private readonly servers: Servers;
  private readonly clients: Clients;
  private readonly startup: Startup;
  private readonly serverLifecycle: ServerLifecycle;
  private readonly clientLifecycle: ClientLifecycle;
  private readonly badFrames = new Throttle(1000);
  private readonly tooFast = new Throttle(1000);
  /** Client frames dropped since the last pause in reading (see DROPS_BEFORE_PAUSE). */
  private dropped = 0;
  private throttled = 0;
  /** When the balancer last handled an event. A long gap means that this process was paused. */
  private awakeMs: number;
  /** The time from the last tick until the earliest client or server timeout can expire. */
  private sleepMs = TICK_MS;

  constructor(
    private readonly options: BalancerOptions,
    private readonly startedAtMs: number,
  ) {
    const { cluster, serverIds, instance, limits } = options;
    this.flow = new FlowControl(limits, options.newToken);
    this.out = new EffectQueue(this.flow);
    const { out, flow } = this;
    this.servers = new Servers(cluster, serverIds, instance);
    this.clients = new Clients(Number.parseInt(instance.slice(8), 16));
    this.startup = new Startup(this.servers, limits, startedAtMs);
    const placement = new Placement(cluster, this.servers, this.clients, this.startup, out);
    this.serverLifecycle = new ServerLifecycle(limits, this.servers, this.startup, placement, out);
    this.clientLifecycle = new ClientLifecycle(cluster, limits, this.clients, this.startup, placement, flow, out);
    this.awakeMs = startedAtMs;
  }

  /** Handles a message from a client. `frame` is undefined if it could not be decoded. */
  onClient(
    peer: PeerKey,
    frame: ClientFrame | undefined,
    payload: Uint8Array,
    nowMs: number,
  ): readonly BalancerEffect[] {
    this.ignoreOwnPause(nowMs);
    this.onFrame(peer, frame, payload, nowMs);
    return this.out.take();
  }

  private onFrame(peer: PeerKey, frame: ClientFrame | undefined, payload: Uint8Array, nowMs: number): void {
    const client = this.clients.ofPeer(peer);
    if (client) client.lastHeardMs = nowMs;
    const account = this.flow.of(peer);
    // A gateway applies the rate limit to each of its own clients.
    const pace = client?.account.isGateway ? 'ok' : this.flow.rateOf(account, nowMs).onFrame(payload.length, nowMs);
    if (pace !== 'ok') return this.onTooFast(peer, payload.length, pace, nowMs);
    switch (frame?.type) {
      case 'hello': {
        const placed = this.clientLifecycle.onHello(peer, frame, nowMs);
        if (placed && payload.length > 0) this.passToServer(placed, placed.assignment, payload);
        break;
      }
      case 'data':
        if (client) this.passToServer(client, frame.assignment, payload);
        else this.out.answer(peer, { type: 'unknown' });
        break;
      case 'ping':
        this.clientLifecycle.onPing(peer, client, frame);
        if (this.mayBeCutOff(nowMs)) this.out.answer(peer, { type: 'info', info: this.info(nowMs) });
        break;
      case 'bye':
        if (client) this.clientLifecycle.forget(client);
        break;
      case 'info-request':
        this.answerPoll(account, { type: 'info', info: this.info(nowMs) });
        break;
      case 'prefer':
        account.homeServers = frame.servers;
        this.answerPoll(account, { type: 'preferred', servingMs: this.servingMs(frame.servers, nowMs) });
        break;
      case 'addresses-request':
        this.out.answer(peer, { type: 'addresses', addresses: this.options.addresses });
        break;
      default:
        this.out.warnThrottled(this.badFrames, 'dropped an undecodable frame from a client', nowMs);
    }
  }

  /**
   * Answers a request for the balancer's status or addresses. A peer that only makes such requests sends no pings, so
   * it is also asked to acknowledge what it has read. Otherwise its count of unread bytes would grow forever.
   */
  private answerPoll(account: Account, frame: ToClientFrame): void {
    this.out.answer(account.peer, frame);
    if (this.flow.isCheckDue(account)) this.out.token(account.peer, 'check');
  }

  /** The longest time for which one of these servers has been able to serve without a break. An empty list means all servers. */
  private servingMs(ids: readonly number[], nowMs: number): number {
    if (!this.startup.isOpen) return 0;
    const wanted = this.servers.serving().filter(({ id }) => ids.length === 0 || ids.includes(id));
    return Math.floor(Math.max(0, ...wanted.map(({ servingSinceMs }) => nowMs - servingSinceMs)));
  }

  /** Handles a message from a server. `frame` is undefined if it could not be decoded. */
  onServer(
    peer: PeerKey,
    frame: ServerFrame | undefined,
    payload: Uint8Array,
    nowMs: number,
  ): readonly BalancerEffect[] {
    this.ignoreOwnPause(nowMs);
    const server = this.servers.ofPeer(peer);
    if (!frame) this.out.warnThrottled(this.badFrames, 'dropped an undecodable frame from a server', nowMs);
    else if (frame.type === 'beat') this.onBeat(peer, frame, nowMs);
    // All other frames are ignored until the server has registered, which it does with its next heartbeat.
    else if (server) this.onServerFrame(server, frame, payload, nowMs);
    return this.out.take();
  }

  /** Handles a failed send: the peer has disconnected (`gone`), or its queue is full because it does not read (`full`). */
  onUndelivered(
    side: 'client' | 'server',
    peer: PeerKey,
    reason: 'gone' | 'full',
    nowMs: number,
  ): readonly BalancerEffect[] {
    if (side === 'server') {
      // Ignore `full`: a server that does not read soon misses its heartbeats too, and clients retry unanswered requests.
      const server = this.servers.ofPeer(peer);
      if (server && reason === 'gone') this.serverLifecycle.onGone(server, 'closed', nowMs);
    } else if (reason === 'gone') {
      this.clientLifecycle.onGone(peer);
    } else {
      const client = this.clients.ofPeer(peer);
      if (client) this.clientLifecycle.onFull(client, nowMs);
    }
    return this.out.take();
  }

  /** Handles a closed connection. ZeroMQ does not report which peer it was, so all peers on that side are probed. */
  onDisconnect(side: 'client' | 'server'): readonly BalancerEffect[] {
    if (side === 'server') this.serverLifecycle.onClosed();
    else this.clientLifecycle.onClosed();
    return this.out.take();
  }

  /** Sets the servers that may register. A connected server that is not in the list loses its clients at once. */
  setServers(ids: readonly number[], nowMs: number): readonly BalancerEffect[] {
    for (const server of this.servers.setIds(ids)) this.serverLifecycle.onGone(server, 'leaving', nowMs);
    return this.out.take();
  }

  /** The delay from the last tick to the next one. Any call may shorten it, so read it again after each. */
  get tickMs(): number {
    return this.serverLifecycle.isBusy || this.clientLifecycle.isBusy ? TICK_MS : this.sleepMs;
  }

  /** Call this about every `tickMs`. */
  tick(nowMs: number): readonly BalancerEffect[] {
    this.ignoreOwnPause(nowMs);
    this.serverLifecycle.tick(nowMs);
    this.clientLifecycle.tick(nowMs);
    const { deadAfterMs, clientDeadAfterMs } = this.options.limits;
    const goneMs = this.clients.firstHeardMs + clientDeadAfterMs;
    const dueInMs = Math.ceil(Math.min(goneMs, this.serverLifecycle.dueMs) - nowMs);
    // Cap the sleep: `ignoreOwnPause` would mistake a longer one for a pause of this process.
    this.sleepMs = Math.max(TICK_MS, Math.min(dueInMs, 0.4 * deadAfterMs, LONGEST_SLEEP_MS));
    return this.out.take();
  }

  figures(nowMs: number): BalancerFigures {
    return { ...this.info(nowMs), waiting: this.clients.waiting().length, throttled: this.throttled };
  }

  /** The number of clients plus peers that only poll this balancer's status, capped at the client limit. */
  get peerCount(): number {
    return Math.min(this.flow.size, this.options.limits.clients);
  }

  private onBeat(peer: PeerKey, beat: Beat, nowMs: number): void {
    const elsewhere = Math.max(0, beat.clients - this.clients.occupancy(beat.server));
    this.serverLifecycle.onBeat(peer, beat, nowMs);
    const server = this.servers.ofPeer(peer);
    // Record how many clients reach this server through other balancers. If this is the only balancer, a server that
    // reports more clients than are assigned here merely has an outdated count.
    if (server && this.options.hasSiblings) server.clientsElsewhere = elsewhere;
  }

  /**
   * Whether this balancer may be partitioned from the majority: all servers that it reaches have been unable to serve for longer
   * than an election takes. Clients then stay assigned, so they can still read, and are sent the balancer's status so that they
   * can try another balancer.
   */
  private mayBeCutOff(nowMs: number): boolean {
    const { hasSiblings, limits } = this.options;
    return (
      hasSiblings && this.servers.all().every(({ idleSinceMs = nowMs }) => nowMs - idleSinceMs > limits.deadAfterMs)
    );
  }

  private info(nowMs: number): BalancerInfo {
    const waits = this.servers.serving().length === 0;
    return {
      cluster: this.options.cluster,
      pid: this.options.pid,
      phase: !this.startup.isOpen ? 'starting' : waits ? 'waiting' : 'serving',
      clients: this.clients.total,
      uptimeMs: Math.floor(nowMs - this.startedAtMs),
      connected: this.servers.all().map(({ id }) => id),
    };
  }

  /** Extends all peers' timeouts if this process was paused, so that the pause does not make them look dead. */
  private ignoreOwnPause(nowMs: number): void {
    const pausedMs = nowMs - this.awakeMs;
    this.awakeMs = nowMs;
    if (pausedMs < this.options.limits.deadAfterMs / 2) return;
    this.servers.ignorePause(pausedMs, nowMs);
    this.clients.ignorePause(pausedMs, nowMs);
    this.startup.startStickyPeriod(nowMs);
  }

  private passToServer(client: Client, assignment: Assignment, payload: Uint8Array): void {
    const server = this.servers.get(client.server);
    // Drop a message sent under an outdated assignment. The client resends it once it learns the current one.
    if (!server || client.assignment !== assignment) return;
    this.out.push({ type: 'toServer', peer: server.peer, frame: { type: 'data', assignment }, payload });
  }

  private passToClients(
    server: ConnectedServer,
    addressees: readonly Addressee[],
    payload: Uint8Array,
    nowMs: number,
  ): void {
    const readers: [Client, Addressee][] = [];
    for (const addressee of addressees) {
      const { assignment } = addressee;
      const client = this.clients.ofAssignment(assignment);
      if (client?.server !== server.id) {
        // The assignment has ended. Notify the server again, since the first notice may have been lost.
        this.out.toServer(server.peer, { type: 'gone', assignment, hasLeft: false });
      } else if (this.flow.isFull(client.account)) {
        this.clientLifecycle.onFull(client, nowMs);
      } else {
        readers.push([client, addressee]);
      }
    }
    this.out.payload(readers, payload);
  }

  private onServerFrame(
    server: ConnectedServer,
    frame: Exclude<ServerFrame, Beat>,
    payload: Uint8Array,
    nowMs: number,
  ) {
    if (frame.type === 'data') return this.passToClients(server, frame.to, payload, nowMs);
    if (frame.type === 'leaving')
      return this.serverLifecycle.onGone(server, frame.differs ? 'differs' : 'leaving', nowMs);
    const client = this.clients.ofAssignment(frame.assignment);
    if (client?.server !== server.id) return;
    if (frame.type === 'refund') this.flow.rateOf(client.account, nowMs).refund(frame.bytes);
    else if (frame.type === 'gateway') this.clients.setHosted(client, frame.clients);
    else if (frame.type === 'unassign') this.onUnassign(client);
    else unreachable(frame);
  }

  /** Handles a server ending a client's assignment. The client must send `hello` again. */
  private onUnassign(client: Client): void {
    this.clients.unassign(client);
    this.clientLifecycle.forget(client);
    this.out.toClient(client.peer, { type: 'unknown' });
  }

  /** Drops a frame that exceeds the rate limit, and pauses reading after many drops. With `tell`, also notifies the sender. */
  private onTooFast(peer: PeerKey, payloadBytes: number, pace: 'tell' | 'drop', nowMs: number): void {
    const { framesPerSec } = this.options.limits;
    this.throttled += 1;
    this.dropped += 1 + Math.floor(payloadBytes / DROPPED_BYTES);
    const pauses = Math.floor(this.dropped / DROPS_BEFORE_PAUSE);
    this.dropped %= DROPS_BEFORE_PAUSE;
    if (pauses > 0) this.out.push({ type: 'pause', ms: Math.min(pauses * PAUSE_MS, MAX_PAUSE_MS) });
    if (pace === 'tell') this.out.answer(peer, { type: 'throttled', framesPerSec });
    const heldBack = this.tooFast.pass(nowMs);
    if (heldBack === undefined) return;
    this.out.log('warn', `dropped ${heldBack + 1} frames from clients that send more than ${framesPerSec} a second`);
  }
}
