/** Opens and closes the ports of a gateway, and bounds their connections. */

import { once } from 'node:events';
import { type AddressInfo, Server, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Server as TlsServer } from 'node:tls';
import { ClientAddresses, peerOf } from './client-addresses';
import { type ClientSocket, MAX_CONNECTIONS, type SocketHandlers } from './connections';
import type { GatewayTls } from './tls';

/** Where to listen. Port 0: any free one. */
export interface ListenAddress {
  readonly host: string;
  readonly port: number;
  readonly tls?: GatewayTls | undefined;
  /** The addresses and CIDR ranges of trusted proxies. */
  readonly proxies?: readonly string[] | undefined;
}

/** Creates the handlers for a new client's socket. */
export type OnClient = (socket: ClientSocket) => SocketHandlers;

/** The maximum number of connections that have not logged in. Beyond it, each new connection evicts an older one (see `evict`). */
export const MAX_UNAUTHENTICATED = 6144;
/** This many of the oldest unauthenticated connections are not evicted before `LOGIN_GRACE_MS`. */
const PROTECTED_OLDEST = 2048;
/** A connection that has not logged in after this time is assumed to be idle, and is evicted first. */
const LOGIN_GRACE_MS = 30_000;
/** The longest time that a newly accepted connection waits for others, so that their logins can be processed as one batch. */
const GATHER_MS = 100;
/** How long a closing socket may take to flush. */
const FLUSH_MS = 2000;

interface Unauthenticated {
  readonly peer: string;
  readonly socket: Socket;
  readonly sinceMs: number;
}

export class Listener {
  readonly clientAddresses: ClientAddresses;
  /** The bound port, set by `open`. */
  port = 0;
  private readonly sockets = new Set<Socket>();
  /** The connections that have not logged in, oldest first, keyed by their addresses and port (`peerOf`). */
  private readonly unauthenticated = new Map<string, Unauthenticated>();
  /** Accepted connections that `startTogether` has not passed on yet. */
  private readonly arrived: Socket[] = [];
  private readonly closed: Promise<void>;

  constructor(
    private readonly server: Server,
    private readonly address: ListenAddress,
    private readonly warn: (text: string) => void,
  ) {
    this.clientAddresses = new ClientAddresses(address.proxies ?? [], warn);
    this.closed = new Promise((resolve) => server.once('close', resolve));
    server.maxConnections = MAX_CONNECTIONS;
    // Call the server's `connection` listeners ourselves, so that it reads a socket only after any PROXY header is consumed.
    const serverListeners = server.listeners('connection');
    const start = (socket: Socket) =>
      this.clientAddresses.admit(socket, address.tls !== undefined, () => {
        for (const listener of serverListeners) listener.call(server, socket);
      });
    server.removeAllListeners('connection').on('connection', (socket: Socket) => {
      this.track(socket.setNoDelay().setKeepAlive(true));
      if (this.arrived.push(socket) === 1) void this.startTogether(start);
    });
  }

  /** Starts listening on the port. @throws the system's error if the port cannot be opened */
  async open(): Promise<this> {
    const { server, address } = this;
    // Without a host Node listens on both families, or on IPv4 alone where there is no IPv6.
    await once(
      server.listen(address.port, address.host === '::' ? undefined : address.host, MAX_UNAUTHENTICATED),
      'listening',
    );
    this.port = (server.address() as AddressInfo).port;
    server.on('error', (error) => this.warn(`port ${this.port} could not accept a connection: ${error.message}`));
    address.tls?.onRenewed((pems) => (server as TlsServer).setSecureContext(pems));
    return this;
  }

  /** Returns a function that marks the connection as authenticated or not. Only unauthenticated connections can be evicted. */
  admissionOf(socket: Socket): ClientSocket['setAdmitted'] {
    const peer = peerOf(socket);
    return (isAdmitted) => {
      if (isAdmitted || socket.destroyed) this.unauthenticated.delete(peer);
      else if (!this.unauthenticated.has(peer))
        this.unauthenticated.set(peer, { peer, socket, sinceMs: performance.now() });
      if (this.unauthenticated.size > MAX_UNAUTHENTICATED) this.evict();
    };
  }

  /**
   * Closes one unauthenticated connection to make room: the oldest if it has exceeded `LOGIN_GRACE_MS`, or else the first after the
   * `PROTECTED_OLDEST`. Closing the newest would let idle connections lock others out. Always closing the oldest would livelock in a mass
   * reconnect, because each evicted client returns and evicts the one whose login is closest to finishing.
   */
  private evict(): void {
    const byAge = [...this.unauthenticated.values()];
    const isOldestIdle = performance.now() - (byAge[0] as Unauthenticated).sinceMs > LOGIN_GRACE_MS;
    const { peer, socket } = byAge[isOldestIdle ? 0 : PROTECTED_OLDEST] as Unauthenticated;
    this.unauthenticated.delete(peer);
    socket.destroy();
  }

  /** Releases the port, so that a restarted gateway can bind it. Existing connections stay open. */
  stopAccepting(): void {
    // Not `server.close`, which for HTTP also destroys connections that seem idle but may have a request on its way.
    if (this.server.listening) Server.prototype.close.call(this.server);
  }

  /** Stops accepting, and closes all connections after flushing their output. */
  close(): Promise<void> {
    this.stopAccepting();
    for (const socket of this.sockets) closeSoon(socket);
    return this.closed;
  }

  /**
   * Accepts all pending connections before serving any, so that simultaneous logins share consensus rounds and socket writes.
   * Node accepts one connection per event loop turn, so serving each immediately would process the logins one by one.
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

/** Closes a socket after flushing its output, or after `FLUSH_MS` at the latest. */
export function closeSoon(socket: Socket): void {
  socket.destroySoon();
  const timer = setTimeout(() => socket.destroy(), FLUSH_MS);
  socket.once('close', () => clearTimeout(timer));
}
