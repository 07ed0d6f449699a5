/** The balancer's registry of clients, and the server to which each is assigned. */

import { FIRST_RETRY_MS } from '../config/balancer-limits';
import { addTo } from '../lib/multimap';
import type { PeerKey } from '../protocol/transport/transport';
import type { Assignment, AssignReason } from '../protocol/wire/frames';
import type { Account } from './flow-control';

export interface Client {
  readonly peer: PeerKey;
  readonly account: Account;
  /** The number of the client's current assignment to a server; 0 while it waits for one. */
  assignment: Assignment;
  /** The id of the client's server; 0 if it has none. */
  server: number;
  /** The preferred server for the client's next assignment, used if that server can serve; 0 for no preference. */
  preferred: number;
  /** The reason to report to the client with its next assignment. */
  reason: AssignReason;
  /** How long the client's last server had been unable to serve when the client was moved off it. */
  unservedMs: number;
  lastHeardMs: number;
  /** Whether the client has stopped reading. Nothing is forwarded to it until the balancer tries it again after a backoff. */
  stalled: boolean;
  /** The backoff before the next retry if the client stalls. */
  backoffMs: number;
}

const MAX_ASSIGNMENT = 0xffff_ffff;

export class Clients {
  private readonly byPeer = new Map<PeerKey, Client>();
  private readonly byAssignment = new Map<Assignment, Client>();
  /** The number of users' connections behind each gateway, as last reported by the gateway's server. */
  private readonly hosted = new Map<Client, number>();
  private readonly byServer = new Map<number, Set<Client>>();

  /**
   * @param lastAssignment assignments are numbered from the next number on. Each balancer process needs a different start,
   * because a server may still send to assignments of the previous process, and those messages must not reach the wrong client.
   */
  constructor(private lastAssignment: Assignment) {}

  get size(): number {
    return this.byPeer.size;
  }

  ofPeer(peer: PeerKey): Client | undefined {
    return this.byPeer.get(peer);
  }

  ofAssignment(assignment: Assignment): Client | undefined {
    return this.byAssignment.get(assignment);
  }

  /** The number of clients assigned to a server, including those behind gateways. */
  occupancy(server: number): number {
    let count = this.byServer.get(server)?.size ?? 0;
    for (const [gateway, clients] of this.hosted) if (gateway.server === server) count += clients;
    return count;
  }

  /** The number of all clients, including those behind gateways. */
  get total(): number {
    return [...this.hosted.values()].reduce((sum, clients) => sum + clients, this.size);
  }

  setHosted(gateway: Client, clients: number): void {
    gateway.account.isGateway = true;
    this.hosted.set(gateway, clients);
  }

  assignedTo(server: number): readonly Client[] {
    return [...(this.byServer.get(server) ?? [])];
  }

  waiting(): readonly Client[] {
    return [...this.byPeer.values()].filter((client) => client.assignment === 0 && !client.stalled);
  }

  /** The oldest `lastHeardMs` of all clients, which determines the next timeout; infinity if there are none. */
  get firstHeardMs(): number {
    let firstMs = Number.POSITIVE_INFINITY;
    for (const { lastHeardMs } of this.byPeer.values()) firstMs = Math.min(firstMs, lastHeardMs);
    return firstMs;
  }

  silentSince(beforeMs: number): readonly Client[] {
    return [...this.byPeer.values()].filter(({ lastHeardMs }) => lastHeardMs < beforeMs);
  }

  /** Extends the clients' timeouts by `ms`, a time during which the balancer itself was paused and could not receive. */
  ignorePause(ms: number, nowMs: number): void {
    for (const client of this.byPeer.values()) client.lastHeardMs = Math.min(nowMs, client.lastHeardMs + ms);
  }

  add(account: Account, nowMs: number): Client {
    const client: Client = {
      peer: account.peer,
      account,
      assignment: 0,
      server: 0,
      preferred: 0,
      reason: 'new',
      unservedMs: 0,
      lastHeardMs: nowMs,
      stalled: false,
      backoffMs: FIRST_RETRY_MS,
    };
    this.byPeer.set(client.peer, client);
    return client;
  }

  /** Assigns the client to a server, under a new assignment number. */
  assign(client: Client, server: number): void {
    this.unassign(client);
    this.lastAssignment = (this.lastAssignment % MAX_ASSIGNMENT) + 1;
    client.assignment = this.lastAssignment;
    client.server = server;
    this.byAssignment.set(client.assignment, client);
    addTo(this.byServer, server, client);
  }

  /** Ends the client's assignment. @returns the assignment's number; 0 if there was none */
  unassign(client: Client): Assignment {
    const { assignment, server } = client;
    if (assignment === 0) return 0;
    this.byAssignment.delete(assignment);
    this.byServer.get(server)?.delete(client);
    client.assignment = 0;
    client.server = 0;
    return assignment;
  }

  remove(client: Client): void {
    this.unassign(client);
    this.byPeer.delete(client.peer);
    this.hosted.delete(client);
  }
}
