/** Handles the hello, pings and departure of clients, and clients that stop reading. */

import {
  type BalancerLimits,
  FIRST_RETRY_MS,
  LAST_RETRY_MS,
  PROBES_PER_TICK,
  RETRIES_PER_TICK,
} from '../config/balancer-limits';
import { backoff } from '../lib/backoff';
import type { PeerKey } from '../protocol/transport/transport';
import { type ClientFrame, refuseHello } from '../protocol/wire/frames';
import type { Client, Clients } from './clients';
import type { EffectQueue } from './effects';
import type { FlowControl } from './flow-control';
import type { Placement } from './placement';
import type { Startup } from './startup';

type Hello = Extract<ClientFrame, { readonly type: 'hello' }>;
type Ping = Extract<ClientFrame, { readonly type: 'ping' }>;

export class ClientLifecycle {
  /** How many peers remain to be probed. Each tick probes a limited number, least recently probed first. */
  private probesDue = 0;
  /** When to retry each stalled client (one that stopped reading), in the order in which they stalled. */
  private readonly retryAtMs = new Map<Client, number>();

  constructor(
    private readonly cluster: string,
    private readonly limits: BalancerLimits,
    private readonly clients: Clients,
    private readonly startup: Startup,
    private readonly placement: Placement,
    private readonly flow: FlowControl,
    private readonly out: EffectQueue,
  ) {}

  /**
   * Registers a client and assigns it to a server.
   * @returns undefined if the client is refused, or must first read the data that is already queued for it
   */
  onHello(peer: PeerKey, hello: Hello, nowMs: number): Client | undefined {
    const known = this.clients.ofPeer(peer);
    const refusal = refuseHello(hello, this.cluster, known ? 0 : this.clients.size, this.limits.clients);
    if (refusal !== undefined) return void this.out.answer(peer, { type: 'refused', reason: refusal });
    const client = known ?? this.admit(peer, hello.previous, nowMs);
    // A client repeats `hello` if the reply was late. Keep it on the same server.
    if (client.server !== 0) client.preferred = client.server;
    // A client that stopped reading is served again only once it has read its queued data, even if it sends `hello`.
    if (client.stalled ? !this.flow.hasCaughtUp(client.account) : this.flow.isFull(client.account)) {
      return void this.stall(client, nowMs);
    }
    this.unstall(client);
    this.placement.assign(client);
    return client;
  }

  onPing(peer: PeerKey, client: Client | undefined, { assignment, token }: Ping): void {
    const hasRead = this.flow.onToken(client?.account ?? this.flow.of(peer), token);
    // Do not reply to a client that had stopped reading. `onRead` may assign it to a server anew, and the check below would then
    // reject this ping for carrying the old assignment number.
    const wasStalled = client?.stalled;
    if (hasRead && client) this.onRead(client);
    if (wasStalled) return;
    if (client?.assignment === assignment) this.out.token(peer, 'pong');
    else this.out.answer(peer, { type: 'unknown' });
  }

  /** Forgets a peer whose connection has closed, including its count of unread bytes, since ZeroMQ has discarded its queue. */
  onGone(peer: PeerKey): void {
    const client = this.clients.ofPeer(peer);
    if (client) this.forget(client);
    this.flow.remove(peer);
  }

  /** Removes a client and notifies its server. */
  forget(client: Client): void {
    this.placement.unassign(client, true);
    this.unstall(client);
    this.clients.remove(client);
  }

  /** Handles a client whose queue is full: ends its assignment, and queues nothing more for it until it has caught up. */
  onFull(client: Client, nowMs: number): void {
    if (client.stalled) return;
    if (client.server !== 0) client.preferred = client.server;
    client.reason = 'lagged';
    this.placement.unassign(client, true);
    this.stall(client, nowMs);
  }

  /** Schedules a probe of all peers after a client connection closed, because ZeroMQ does not report which one it was. */
  onClosed(): void {
    this.probesDue = this.flow.size;
  }

  /** Whether probes or retries of stalled clients are pending, which need frequent ticks. */
  get isBusy(): boolean {
    return this.probesDue > 0 || this.retryAtMs.size > 0;
  }

  tick(nowMs: number): void {
    for (const client of this.clients.silentSince(nowMs - this.limits.clientDeadAfterMs)) this.forget(client);
    this.probePeers();
    for (const client of this.dueRetries(nowMs)) this.tryAgain(client, nowMs);
  }

  /**
   * Checks which clients are still connected by sending them a `pong`. The send fails for a client that is gone, and a
   * live client treats the frame as an ordinary keepalive.
   */
  private probePeers(): void {
    const due = Math.min(this.probesDue, this.flow.size);
    const count = Math.min(due, PROBES_PER_TICK);
    this.probesDue = due - count;
    for (const { peer } of this.flow.oldest(count)) this.out.token(peer, 'pong');
  }

  /** The stalled clients whose retry is due, at most RETRIES_PER_TICK. */
  private dueRetries(nowMs: number): readonly Client[] {
    const due: Client[] = [];
    for (const [client, atMs] of this.retryAtMs) {
      if (due.length === RETRIES_PER_TICK) break;
      if (atMs <= nowMs) due.push(client);
    }
    return due;
  }

  /** Called when a client acknowledges data. Resets its backoff, and reassigns it if it was stalled and has caught up. */
  private onRead(client: Client): void {
    client.backoffMs = FIRST_RETRY_MS;
    if (!client.stalled || !this.flow.hasCaughtUp(client.account)) return;
    this.unstall(client);
    this.placement.assign(client);
  }

  /**
   * Retries a stalled client: gives it a new assignment if it has read almost everything. If it still does not read, sending
   * fails and `onFull` is called.
   */
  private tryAgain(client: Client, nowMs: number): void {
    this.unstall(client);
    if (this.flow.hasCaughtUp(client.account)) this.placement.assign(client);
    else this.stall(client, nowMs);
  }

  /**
   * Stops sending payloads to a client until its next retry, with exponential backoff. A client with much unread data is sent a
   * `check`, which it acknowledges once it has caught up. Every retry sends a new one, because the last may have been lost.
   */
  private stall(client: Client, nowMs: number): void {
    if (client.stalled) return;
    client.stalled = true;
    this.retryAtMs.set(client, nowMs + client.backoffMs);
    client.backoffMs = backoff(client.backoffMs, LAST_RETRY_MS);
    if (!this.flow.hasCaughtUp(client.account)) this.out.token(client.peer, 'check');
  }

  private unstall(client: Client): void {
    client.stalled = false;
    this.retryAtMs.delete(client);
  }

  private admit(peer: PeerKey, previous: number, nowMs: number): Client {
    const client = this.clients.add(this.flow.of(peer), nowMs);
    if (previous === 0) return client;
    const isSticky = this.startup.isSticky(nowMs) && client.account.homeServers.length === 0;
    client.preferred = isSticky ? previous : 0;
    client.reason = isSticky ? 'balancer-restarted' : 'moved';
    return client;
  }
}
