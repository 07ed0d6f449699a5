/** Opens and closes the ports of a gateway, and bounds their connections. */
import { type AddressInfo, Server, type Socket } from 'node:net';
import type { Server as TlsServer } from 'node:tls';
import { type ClientSocket, MAX_CONNECTIONS, type SocketHandlers } from './connections';
import { peerOf, type Senders } from './senders';
import type { GatewayTls } from './tls';

/** Where to listen. Port 0: any free one. */
export interface Place {
  readonly host: string;
  readonly port: number;
  readonly tls?: GatewayTls | undefined;
  /** The addresses and ranges of proxies that are believed. */
  readonly proxies?: readonly string[] | undefined;
}

export interface Listener {
  readonly port: number;
  /** Frees the port for the next gateway. Present connections stay open. */
  stopAccepting(): void;
  /** Also closes all connections, after what was written to them is sent. */
  close(): Promise<void>;
}

/** Makes what handles a new client. */
export type OnClient = (socket: ClientSocket) => SocketHandlers;

/** The most connections that have not logged in. */
const MAX_NEWCOMERS = 4096;
/** How long a closing socket may take to flush. */
const FLUSH_MS = 2000;

/** Connections that have not logged in. If there are too many, the oldest one is closed: so silent ones keep nobody out. */
export class Newcomers {
  /** By `peerOf`. */
  private readonly sockets = new Map<string, Socket>();

  add(socket: Socket): void {
    const setAdmitted = this.setterFor(socket);
    setAdmitted(false);
    socket.once('close', () => setAdmitted(true));
  }

  private makeRoom(): void {
    for (const [peer, oldest] of this.sockets) {
      if (this.sockets.size <= MAX_NEWCOMERS) break;
      this.sockets.delete(peer);
      oldest.destroy();
    }
  }

  /** @returns what takes the connection off the list, or puts it back */
  setterFor(socket: Socket): ClientSocket['setAdmitted'] {
    const peer = peerOf(socket);
    return (isAdmitted) => {
      if (isAdmitted || socket.destroyed) this.sockets.delete(peer);
      else if (!this.sockets.has(peer)) this.sockets.set(peer, socket);
      this.makeRoom();
    };
  }
}

/** @throws the system's error if the port cannot be opened */
export async function listen(
  server: Server,
  { host, port, tls }: Place,
  warn: (text: string) => void,
  newcomers: Newcomers,
  senders: Senders,
): Promise<Listener> {
  server.maxConnections = MAX_CONNECTIONS;
  const sockets = new Set<Socket>();
  // The server itself must not read before a PROXY header is taken off.
  const own = server.listeners('connection');
  server.removeAllListeners('connection').on('connection', (socket: Socket) => {
    socket.setNoDelay().setKeepAlive(true);
    newcomers.add(socket);
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    senders.admit(socket, tls !== undefined, () => {
      for (const listener of own) listener.call(server, socket);
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    // Without a host Node listens on both families, or on IPv4 alone where there is no IPv6.
    server.listen(port, host === '::' ? undefined : host, MAX_NEWCOMERS, () => {
      server.off('error', reject);
      resolve();
    });
  });
  server.on('error', (error) => warn(`a connection failed: ${error.message}`));
  // A failed handshake is the client's problem.
  server.on('tlsClientError', () => {});
  tls?.onRenewed((pems) => (server as TlsServer).setSecureContext(pems));
  const closed = new Promise<void>((resolve) => server.once('close', resolve));
  // Not `server.close`, which for HTTP also destroys connections that seem idle but may have a request on its way.
  const stopAccepting = () => void (server.listening && Server.prototype.close.call(server));
  return {
    port: (server.address() as AddressInfo).port,
    stopAccepting,
    close: () => {
      stopAccepting();
      for (const socket of sockets) closeSoon(socket);
      return closed;
    },
  };
}

/** Closes after everything is sent, or soon in any case. */
export function closeSoon(socket: Socket): void {
  socket.destroySoon();
  const timer = setTimeout(() => socket.destroy(), FLUSH_MS);
  socket.once('close', () => clearTimeout(timer));
}
