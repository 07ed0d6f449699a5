/** Opens and closes the ports of a gateway, and bounds their connections. */

import { once } from 'node:events';
import { type AddressInfo, Server, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Server as TlsServer } from 'node:tls';
import { type ClientSocket, MAX_CONNECTIONS, type SocketHandlers } from './connections';
import { peerOf, Senders } from './senders';
import type { GatewayTls } from './tls';

/** Where to listen. Port 0: any free one. */
export interface ListenAddress {
  readonly host: string;
  readonly port: number;
  readonly tls?: GatewayTls | undefined;
  /** The addresses and ranges of proxies that are believed. */
  readonly proxies?: readonly string[] | undefined;
}

/** Makes what handles a new client. */
export type OnClient = (socket: ClientSocket) => SocketHandlers;

/** The most connections that have not logged in. */
const MAX_NEWCOMERS = 4096;
/** The longest that a new connection waits for others. */
const GATHER_MS = 100;
/** How long a closing socket may take to flush. */
const FLUSH_MS = 2000;

export class Listener {
  readonly senders: Senders;
  /** The port that is open. */
  port = 0;
  private readonly sockets = new Set<Socket>();
  /** The connections that have not logged in, by `peerOf`. If there are too many, the oldest is closed, so that silent ones keep nobody out. */
  private readonly newcomers = new Map<string, Socket>();
  /** Accepted connections that `startTogether` has not passed on yet. */
  private readonly arrived: Socket[] = [];
  private readonly closed: Promise<void>;

  constructor(
    private readonly server: Server,
    private readonly place: ListenAddress,
    private readonly warn: (text: string) => void,
  ) {
    this.senders = new Senders(place.proxies ?? [], warn);
    this.closed = new Promise((resolve) => server.once('close', resolve));
    server.maxConnections = MAX_CONNECTIONS;
    // The server itself must not read before a PROXY header is taken off.
    const own = server.listeners('connection');
    const start = (socket: Socket) =>
      this.senders.admit(socket, place.tls !== undefined, () => {
        for (const listener of own) listener.call(server, socket);
      });
    server.removeAllListeners('connection').on('connection', (socket: Socket) => {
      this.track(socket.setNoDelay().setKeepAlive(true));
      if (this.arrived.push(socket) === 1) void this.startTogether(start);
    });
  }

  /** @throws the system's error if the port cannot be opened */
  async open(): Promise<this> {
    const { server, place } = this;
    // Without a host Node listens on both families, or on IPv4 alone where there is no IPv6.
    await once(server.listen(place.port, place.host === '::' ? undefined : place.host, MAX_NEWCOMERS), 'listening');
    this.port = (server.address() as AddressInfo).port;
    server.on('error', (error) => this.warn(`a connection failed: ${error.message}`));
    place.tls?.onRenewed((pems) => (server as TlsServer).setSecureContext(pems));
    return this;
  }

  /** @returns the function that takes a connection off the list of newcomers, or puts it back */
  admissionOf(socket: Socket): ClientSocket['setAdmitted'] {
    const peer = peerOf(socket);
    return (isAdmitted) => {
      if (isAdmitted || socket.destroyed) this.newcomers.delete(peer);
      else if (!this.newcomers.has(peer)) this.newcomers.set(peer, socket);
      if (this.newcomers.size <= MAX_NEWCOMERS) return;
      const [oldestPeer, oldest] = this.newcomers.entries().next().value as [string, Socket];
      this.newcomers.delete(oldestPeer);
      oldest.destroy();
    };
  }

  /** Frees the port for the next gateway. Present connections stay open. */
  stopAccepting(): void {
    // Not `server.close`, which for HTTP also destroys connections that seem idle but may have a request on its way.
    if (this.server.listening) Server.prototype.close.call(this.server);
  }

  /** Also closes all connections, after what was written to them is sent. */
  close(): Promise<void> {
    this.stopAccepting();
    for (const socket of this.sockets) closeSoon(socket);
    return this.closed;
  }

  /**
   * Node accepts one connection in each turn of its event loop. If each began its work at once, the turns would get long, and a crowd
   * would log in one by one, with a round of the log and a write to each neighbour for every step. So all that wait are accepted first.
   */
  private async startTogether(start: (socket: Socket) => void): Promise<void> {
    const endMs = performance.now() + GATHER_MS;
    // The first immediate still runs in the current turn of the event loop, before Node can accept another connection.
    await nextTurn();
    for (let seen = 0; seen < this.arrived.length && performance.now() < endMs; await nextTurn())
      seen = this.arrived.length;
    for (const socket of this.arrived.splice(0)) if (!socket.destroyed) start(socket);
  }

  private track(socket: Socket): void {
    const setAdmitted = this.admissionOf(socket);
    setAdmitted(false);
    this.sockets.add(socket);
    // Without a listener, a TCP reset during `startTogether` would end the process. The `close` event does the cleanup.
    socket.on('error', () => {});
    socket.once('close', () => {
      setAdmitted(true);
      this.sockets.delete(socket);
    });
  }
}

/** Closes after everything is sent, or soon in any case. */
export function closeSoon(socket: Socket): void {
  socket.destroySoon();
  const timer = setTimeout(() => socket.destroy(), FLUSH_MS);
  socket.once('close', () => clearTimeout(timer));
}
