/**
 * Chooses a server for each client. A client returns to its previous server if it prefers that one, and otherwise gets the server
 * with the fewest clients. A gateway gets a server on its own host if one can serve. If no server can serve, the client waits and is
 * sent the reason. A server is notified when an assignment to it ends.
 */
import type { AssignReason } from '../protocol/wire/frames';
import type { Client, Clients } from './clients';
import type { EffectQueue } from './effects';
import type { ConnectedServer, Servers } from './servers';
import type { Startup } from './startup';

export class Placement {
  /** The status last sent to the waiting clients, so that only changes are sent. */
  private lastStatus = '';

  constructor(
    private readonly cluster: string,
    private readonly servers: Servers,
    private readonly clients: Clients,
    private readonly startup: Startup,
    private readonly out: EffectQueue,
  ) {}

  /** Assigns the client to a server, or sends it `wait` if none is available. */
  assign(client: Client, available = this.servers.serving()): void {
    this.unassign(client);
    const server = this.startup.isOpen
      ? (this.preferredOf(client) ?? this.leastOccupied(client, available))
      : undefined;
    if (server) this.assignTo(client, server);
    else this.out.toClient(client.peer, this.startup.waitStatus());
  }

  /**
   * Ends the client's assignment and notifies its server.
   * @param hasLeft true if the client left or stopped reading; false if the balancer is moving it
   */
  unassign(client: Client, hasLeft = false): void {
    const server = this.servers.get(client.server);
    const assignment = this.clients.unassign(client);
    if (server && assignment !== 0) this.out.toServer(server.peer, { type: 'gone', assignment, hasLeft });
  }

  /**
   * Ends the assignments of all clients of a server.
   * @param unservedMs how long the server has not served them
   * @returns these clients, which need another server now
   */
  takeClients(server: number, reason: AssignReason, unservedMs: number): readonly Client[] {
    const displaced = this.clients.assignedTo(server);
    for (const client of displaced) {
      this.unassign(client);
      Object.assign(client, { reason, unservedMs: Math.round(unservedMs) });
    }
    return displaced;
  }

  /**
   * Call this after any change in the servers' state. Assigns waiting clients, or sends them the new reason for waiting.
   * @param displaced clients that lost their server and have not been notified yet
   * @param available the servers to which the displaced clients may go
   */
  review(displaced: readonly Client[], available = this.servers.serving()): void {
    const waitStatus = this.startup.waitStatus();
    const serves = this.startup.isOpen && this.servers.serving().length > 0;
    const summary = serves ? 'serves' : `${waitStatus.reason} ${waitStatus.connected}/${waitStatus.needed}`;
    const waiting = summary === this.lastStatus ? displaced : this.clients.waiting();
    this.lastStatus = summary;
    const moved = new Set(displaced);
    for (const client of waiting) this.assign(client, moved.has(client) ? available : undefined);
  }

  private assignTo(client: Client, server: ConnectedServer): void {
    this.clients.assign(client, server.id);
    const { assignment, unservedMs } = client;
    const reason = client.reason === 'balancer-restarted' && server.id !== client.preferred ? 'moved' : client.reason;
    Object.assign(client, { preferred: 0, reason: 'new', unservedMs: 0 });
    this.out.toServer(server.peer, { type: 'assign', assignment });
    const { cluster } = this;
    this.out.toClient(client.peer, { type: 'assigned', assignment, server: server.id, reason, unservedMs, cluster });
  }

  private preferredOf({ preferred }: Client): ConnectedServer | undefined {
    const server = this.servers.get(preferred);
    return server?.beat.serving ? server : undefined;
  }

  private occupancy({ id, clientsElsewhere }: ConnectedServer): number {
    return this.clients.occupancy(id) + clientsElsewhere;
  }

  /** Chooses the available server with the fewest clients. The leader wins ties, because posts sent to it need not be forwarded. */
  private leastOccupied({ account }: Client, serving: readonly ConnectedServer[]): ConnectedServer | undefined {
    const atHome = serving.filter(({ id }) => account.homeServers.includes(id));
    let emptiest: ConnectedServer | undefined;
    for (const server of atHome.length > 0 ? atHome : serving) {
      const more = emptiest ? this.occupancy(server) - this.occupancy(emptiest) : -1;
      if (more < 0 || (more === 0 && server.beat.leads)) emptiest = server;
    }
    return emptiest;
  }
}
