/** The clients that the balancer knows, and the server that each is attached to. */

import { addTo, removeFrom } from '../lib/multimap';
import type { PeerKey } from '../protocol/transport/transport';
import type { Assignment, AssignReason } from '../protocol/wire/frames';
import type { Account } from './flow-control';
import { isChannel } from './gateway-connections';
import { FIRST_RETRY_MS } from './limits';

export interface Client {
  readonly peer: PeerKey;
  readonly account: Account;
  /** 0 while it waits for a server. */
  assignment: Assignment;
  /** The id of its server; 0 if it has none. */
  server: number;
  /** The server to attach it to again if that server can serve; 0 for any. */
  home: number;
  /** The reason to give the client for its next attachment. */
  reason: AssignReason;
  /** For how many milliseconds its last server had not been serving when the client was taken from it. */
  unservedMs: number;
  lastHeardMs: number;
  /** It does not read. Nothing is sent to it until it is tried again. */
  stalled: boolean;
  /** The pause before it is tried again, milliseconds. */
  pauseMs: number;
}

const MAX_ASSIGNMENT = 0xffff_ffff;

export class Clients {
  private readonly byPeer = new Map<PeerKey, Client>();
  private readonly byAssignment = new Map<Assignment, Client>();
  /** Those with a connection of their own. The others are here as long as their link is. */
  private readonly connected = new Set<Client>();
  private readonly byConnection = new Map<PeerKey, Set<Client>>();
  private readonly byServer = new Map<number, Set<Client>>();

  /**
   * @param lastAssignment attachments are numbered from the next number on. Each balancer process needs another start: a server
   * may still send to attachments of the previous process, and no client of this one may get these messages.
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

  /** The number of clients attached to a server. */
  occupancy(server: number): number {
    return this.byServer.get(server)?.size ?? 0;
  }

  assignedTo(server: number): readonly Client[] {
    return [...(this.byServer.get(server) ?? [])];
  }

  onConnection(connection: PeerKey): readonly Client[] {
    return [...(this.byConnection.get(connection) ?? [])];
  }

  waiting(): readonly Client[] {
    return [...this.byPeer.values()].filter((client) => client.assignment === 0 && !client.stalled);
  }

  /** When the client that has been silent for longest was last heard. */
  get firstHeardMs(): number {
    let firstMs = Number.POSITIVE_INFINITY;
    for (const { lastHeardMs } of this.connected) firstMs = Math.min(firstMs, lastHeardMs);
    return firstMs;
  }

  silentSince(beforeMs: number): readonly Client[] {
    const silent: Client[] = [];
    for (const client of this.connected) if (client.lastHeardMs < beforeMs) silent.push(client);
    return silent;
  }

  /** The balancer itself was not listening for `ms`. That does not count as silence. */
  ignorePause(ms: number, nowMs: number): void {
    for (const client of this.connected) client.lastHeardMs = Math.min(nowMs, client.lastHeardMs + ms);
  }

  add(account: Account, nowMs: number, peer = account.peer): Client {
    const client: Client = {
      peer,
      account,
      assignment: 0,
      server: 0,
      home: 0,
      reason: 'new',
      unservedMs: 0,
      lastHeardMs: nowMs,
      stalled: false,
      pauseMs: FIRST_RETRY_MS,
    };
    this.byPeer.set(peer, client);
    if (isChannel(peer)) addTo(this.byConnection, account.peer, client);
    else this.connected.add(client);
    return client;
  }

  /** Attaches the client to a server, under a number that was not used before. */
  assign(client: Client, server: number): void {
    this.unassign(client);
    this.lastAssignment = (this.lastAssignment % MAX_ASSIGNMENT) + 1;
    client.assignment = this.lastAssignment;
    client.server = server;
    this.byAssignment.set(client.assignment, client);
    const others = this.byServer.get(server);
    if (others) others.add(client);
    else this.byServer.set(server, new Set([client]));
  }

  /** Ends the client's attachment. @returns its number; 0 if there was none */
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
    this.connected.delete(client);
    removeFrom(this.byConnection, client.account.peer, client);
  }
}
