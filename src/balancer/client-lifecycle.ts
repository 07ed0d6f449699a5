/** Handles clients that arrive, stay, leave, or stop reading. */

import type { PeerKey } from '../protocol/transport/transport';
import { type ClientFrame, isSpoken, SPOKEN_VERSIONS } from '../protocol/wire/frames';
import type { Client, Clients } from './clients';
import type { EffectQueue } from './effects';
import type { FlowControl } from './flow-control';
import { isChannel } from './gateway-connections';
import { type BalancerLimits, FIRST_RETRY_MS, LAST_RETRY_MS, PROBES_PER_TICK, RETRIES_PER_TICK } from './limits';
import type { Placement } from './placement';
import type { Startup } from './startup';

type Hello = Extract<ClientFrame, { readonly type: 'hello' }>;
type Ping = Extract<ClientFrame, { readonly type: 'ping' }>;

export class ClientLifecycle {
  private readonly probes: PeerProbes;
  private readonly slowClients = new SlowClients();

  constructor(
    private readonly cluster: string,
    private readonly limits: BalancerLimits,
    private readonly clients: Clients,
    private readonly startup: Startup,
    private readonly placement: Placement,
    private readonly flow: FlowControl,
    private readonly out: EffectQueue,
  ) {
    this.probes = new PeerProbes(flow);
  }

  onHello(peer: PeerKey, hello: Hello, nowMs: number): void {
    const known = this.clients.ofPeer(peer);
    const refusal = this.refusalOf(hello, known);
    if (refusal !== undefined) return this.out.answer(peer, { type: 'refused', reason: refusal });
    const client = known ?? this.admit(peer, hello.previous, nowMs);
    // A client says hello again if an answer was late. It can stay with its server.
    if (client.server !== 0) client.home = client.server;
    // A client that had stopped reading is served again only once it has caught up. Saying hello does not change that.
    if (client.stalled ? !this.flow.hasCaughtUp(client.account) : this.flow.isFull(client.account)) {
      return this.stall(client, nowMs);
    }
    this.slowClients.remove(client);
    this.placement.assign(client);
  }

  onPing(peer: PeerKey, client: Client | undefined, { attachment, token }: Ping): void {
    const hasRead = this.flow.onToken(client?.account ?? this.flow.of(peer), token);
    // If the client had stopped reading, `onRead` may just have given it a new attachment. Then an answer about the old one is
    // pointless.
    const wasStalled = client?.stalled;
    if (hasRead) for (const reader of client ? [client] : this.clients.onLink(peer)) this.onRead(reader);
    if (wasStalled) return;
    if (client?.attachment === attachment) this.out.token(peer, 'pong');
    else this.out.answer(peer, { type: 'unknown' });
  }

  /** The connection is gone, and so are the messages that waited for it. */
  onGone(peer: PeerKey): void {
    const client = this.clients.ofPeer(peer);
    if (client) this.forget(client);
    this.flow.remove(peer);
  }

  /** The client is gone. Its server is told. */
  forget(client: Client): void {
    this.placement.void(client);
    this.slowClients.remove(client);
    this.clients.remove(client);
    if (isChannel(client.peer)) this.flow.onChannel(client.account, -1);
  }

  /** The client does not read. Its attachment ends, and nothing more is queued for it. */
  onFull(client: Client, nowMs: number): void {
    if (client.stalled) return;
    if (client.server !== 0) client.home = client.server;
    client.reason = 'lagged';
    this.placement.void(client);
    this.stall(client, nowMs);
  }

  /** The connection of some client closed. ZeroMQ does not say which. */
  onClosed(): void {
    this.probes.onClosed();
  }

  /** Whether there are clients to test, or to try again. */
  get isBusy(): boolean {
    return this.probes.due > 0 || this.slowClients.size > 0;
  }

  tick(nowMs: number): void {
    for (const client of this.clients.silentSince(nowMs - this.limits.clientDeadAfterMs)) this.forget(client);
    // Sending fails if the peer is gone. A client that is there takes the message for an ordinary sign of life.
    for (const peer of this.probes.take()) this.out.token(peer, 'pong');
    for (const client of this.slowClients.take(nowMs)) this.tryAgain(client, nowMs);
  }

  /** The client returned a token, so it has read something. */
  private onRead(client: Client): void {
    this.slowClients.onRead(client);
    if (!client.stalled || !this.flow.hasCaughtUp(client.account)) return;
    this.slowClients.remove(client);
    this.placement.assign(client);
  }

  /**
   * Gives the client a new attachment if it has read almost everything. If it still does not read, sending fails and `onFull`
   * is called.
   */
  private tryAgain(client: Client, nowMs: number): void {
    if (this.flow.hasCaughtUp(client.account)) this.placement.assign(client);
    else this.stall(client, nowMs);
  }

  /**
   * Sends the client no payloads until it is tried again. If it has much to read, a `check` asks it to say when it is done.
   * Each attempt sends one, because it may be lost.
   */
  private stall(client: Client, nowMs: number): void {
    if (client.stalled) return;
    this.slowClients.add(client, nowMs);
    const { peer, account } = client;
    // One is enough for all clients of a link.
    const isRequested = isChannel(peer) && account.checked === account.sent;
    if (!isRequested && !this.flow.hasCaughtUp(account)) this.out.token(peer, 'check');
  }

  private refusalOf(hello: Hello, known: Client | undefined): string | undefined {
    if (!isSpoken(hello.version)) {
      return `this cluster speaks protocol version ${SPOKEN_VERSIONS}, not ${hello.version}`;
    }
    if (hello.cluster !== '' && hello.cluster !== this.cluster) {
      return `this is cluster ${this.cluster}, not ${hello.cluster}`;
    }
    const { size } = this.clients;
    return !known && size >= this.limits.clients ? `the cluster is full: ${size} clients` : undefined;
  }

  private admit(peer: PeerKey, previous: number, nowMs: number): Client {
    const client = this.clients.add(this.flow.of(peer), nowMs, peer);
    if (isChannel(peer)) this.flow.onChannel(client.account, 1);
    if (previous === 0) return client;
    const keepsPlace = this.startup.keepsPlaces(nowMs);
    client.home = keepsPlace ? previous : 0;
    client.reason = keepsPlace ? 'balancer-restarted' : 'moved';
    return client;
  }
}

/**
 * Finds out who is gone. When a client's connection closes, ZeroMQ does not say whose. So each known peer is sent one
 * message, and sending fails for those that are gone. Each tick sends a limited number, starting with the peers that
 * were tested longest ago.
 */
class PeerProbes {
  /** How many peers are still to be tested. */
  due = 0;

  constructor(private readonly flow: FlowControl) {}

  /** A connection closed. It may be anyone's. */
  onClosed(): void {
    this.due = this.flow.size;
  }

  /** The peers to test now. */
  take(): readonly PeerKey[] {
    const count = Math.min(this.due, this.flow.size, PROBES_PER_TICK);
    this.due = Math.min(this.due, this.flow.size) - count;
    if (count === 0) return [];
    return this.flow.oldest(count).map(({ peer }) => peer);
  }
}

/**
 * The clients that do not read. Nothing is queued for them. Each is tried again after a pause, which doubles until the
 * client shows that it has read. Each tick tries a limited number.
 */
class SlowClients {
  /** When each is tried again, milliseconds. Whoever was tried longest ago comes first. */
  private readonly dueMs = new Map<Client, number>();

  get size(): number {
    return this.dueMs.size;
  }

  /** The client cannot be written to, or has too much to read. */
  add(client: Client, nowMs: number): void {
    client.stalled = true;
    this.dueMs.set(client, nowMs + client.pauseMs);
    client.pauseMs = Math.min(2 * client.pauseMs, LAST_RETRY_MS);
  }

  /** The client is being tried again, or is gone. */
  remove(client: Client): void {
    client.stalled = false;
    this.dueMs.delete(client);
  }

  /** The client has read something. */
  onRead(client: Client): void {
    client.pauseMs = FIRST_RETRY_MS;
  }

  /** The clients to try now. */
  take(nowMs: number): readonly Client[] {
    const due: Client[] = [];
    for (const [client, dueMs] of this.dueMs) {
      if (due.length === RETRIES_PER_TICK) break;
      if (dueMs <= nowMs) due.push(client);
    }
    for (const client of due) this.remove(client);
    return due;
  }
}
