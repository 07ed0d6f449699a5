/** Carries lines over WebSockets, one in each message. */
import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';
import { type WebSocket, WebSocketServer } from 'ws';
import type { ClientSocket } from './connections';
import { closeSoon, type Newcomers, type OnClient } from './listen';
import type { Senders } from './senders';

/** What a kind of client needs of its WebSocket. */
export interface WebSocketProtocol extends Pick<ClientSocket, 'protocol' | 'farewell'> {
  readonly subprotocols: readonly string[];
  /** The subprotocol that has binary messages. */
  readonly binary?: string;
  /** A longer line is dropped, and reported as undefined. */
  readonly lineBytes?: number;
}

/** A longer message closes a WebSocket. */
const MAX_MESSAGE_BYTES = 96 * 1024;
/** Proxies close a connection that is silent for a minute. */
const PING_MS = 25_000;

const CR = 0x0d;
const LF = 0x0a;

/**
 * Pages of any site may connect: no cookie or address identifies a client, so they get no more than a stranger does.
 * @param protocolOf says what the client of a request speaks
 */
export function acceptWebSockets(
  server: Server,
  protocolOf: (request: IncomingMessage) => WebSocketProtocol,
  onClient: OnClient,
  newcomers: Newcomers,
  senders: Senders,
): void {
  const sockets = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    allowSynchronousEvents: false,
    maxPayload: MAX_MESSAGE_BYTES,
    handleProtocols: (offered, request) =>
      [...offered].find((name) => protocolOf(request).subprotocols.includes(name)) ?? false,
  });
  server.on('upgrade', (request, tcp, head) => {
    const address = senders.addressOf(request.socket, request.headers);
    sockets.handleUpgrade(request, tcp, head, (socket) =>
      serve(socket, request.socket, address, protocolOf(request), onClient, newcomers),
    );
  });
}

function serve(
  socket: WebSocket,
  tcp: Socket,
  address: string,
  { protocol, farewell, binary, lineBytes = MAX_MESSAGE_BYTES }: WebSocketProtocol,
  onClient: OnClient,
  newcomers: Newcomers,
): void {
  const options = { binary: socket.protocol === binary };
  const handlers = onClient({
    address,
    protocol,
    farewell,
    send: (lines, onWritten) => {
      const onLast = (error?: Error) => error || tcp.destroyed || onWritten?.();
      tcp.cork();
      for (const [at, line] of lines.entries())
        socket.send(line, options, at === lines.length - 1 ? onLast : undefined);
      tcp.uncork();
    },
    setAdmitted: newcomers.setterFor(tcp),
    pause: () => socket.pause(),
    resume: () => socket.resume(),
    close: () => {
      socket.close(1000);
      closeSoon(tcp);
    },
  });
  socket.on('message', (data: Buffer) => {
    // Some clients end the line all the same.
    const end = data.indexOf(LF) < 0 ? data.length : data.indexOf(LF);
    const line = data.subarray(0, data[end - 1] === CR ? end - 1 : end);
    if (line.length > 0) handlers.onLine(line.length > lineBytes ? undefined : line);
  });
  socket.on('error', () => {});
  const pinging = setInterval(() => socket.bufferedAmount === 0 && socket.ping(), PING_MS);
  socket.on('close', (code) => {
    clearInterval(pinging);
    handlers.onClose(code === 1000 || code === 1001);
  });
}
