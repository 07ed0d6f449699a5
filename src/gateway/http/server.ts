/** The gateway's HTTP server. It accepts WebSockets, passes all other requests to one handler, and limits each connection's memory. */

import { createServer as createHttpServer, type IncomingMessage, maxHeaderSize, type ServerResponse } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { getRequestListener, type HttpBindings } from '@hono/node-server';
import { contentSecurityPolicy } from '../../protocol/wire/greeting';
import { KEEP_ALIVE_MS } from '../net/client-addresses';
import { type ListenAddress, Listener, type OnClient } from '../net/listen';
import { acceptWebSockets, asksForWebSocket, type OnWebSocket } from '../net/websockets';
import { FairBudget } from './fairness';
import { detailsOf } from './responses';

/** The Node objects and client details that a handler gets. `outgoing` always emits `close`, once it is sent or its connection ends. */
export interface Bindings extends HttpBindings {
  /** The client's address, for rate limits. */
  readonly address: string;
  /** Marks the request as authenticated. Until it is answered, its connection is not evicted for new connections. */
  admit(): void;
}

export type HttpHandler = (request: Request, bindings: Bindings) => Response | Promise<Response>;

interface Connection {
  /** The responses that are not completely sent yet. */
  readonly open: Set<ServerResponse>;
  readonly setAdmitted: (isAdmitted: boolean) => void;
  isAuthenticated: boolean;
}

/** How long a request may take to arrive. Node's five minutes are too short for a large file from a phone. */
const REQUEST_MS = 3_600_000;
/** How long the rest of a refused body is discarded before its connection is closed. */
const LINGER_MS = 10_000;
/** The maximum number of unanswered requests on one connection. A client that pipelines more is disconnected. */
const MAX_PIPELINED = 4;
/** The memory limit for response data that is buffered for slow clients, across all connections. */
const MAX_UNREAD_BYTES = 32 * 1024 * 1024;
const NO_UPGRADE =
  'a proxy does not forward WebSockets, so the web app cannot connect; configure it to pass the headers Upgrade and Connection';
const HEAD_TOO_LARGE = {
  code: 'head-too-large',
  message: `the URL and the headers exceed ${maxHeaderSize} bytes; shorten them`,
};
const TOO_SLOW = { code: 'too-slow', message: 'the request has taken too long to arrive; send it again' };
const NOT_HTTP = { code: 'bad-request', message: 'the request is not valid HTTP' };
/** Default headers of every response. A handler can override them. */
const HEADERS = Object.entries({
  'content-security-policy': contentSecurityPolicy([]),
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-cache',
});

/** Opens the gateway's web port. @throws the system's error if the port cannot be opened */
export async function listenForWeb(
  address: ListenAddress,
  onClient: OnClient,
  warn: (text: string) => void,
  handler: HttpHandler,
  onWebSocket?: OnWebSocket,
): Promise<Listener> {
  const options = {
    keepAliveTimeout: KEEP_ALIVE_MS,
    requestTimeout: REQUEST_MS,
    shouldUpgradeCallback: asksForWebSocket,
  };
  const server = address.tls ? createHttpsServer({ ...options, ...address.tls.pems }) : createHttpServer(options);
  const listener = new Listener(server, address, warn);
  const onRequest = requestListener(handler, listener);
  server.on('request', onRequest).on('checkContinue', onRequest).on('clientError', refuseUnparsed);
  acceptWebSockets(server, listener, onClient, onWebSocket);
  return listener.open();
}

function requestListener(handler: HttpHandler, listener: Listener) {
  const { clientAddresses } = listener;
  const connections = new WeakMap<Socket, Connection>();
  const unread = new FairBudget<ServerResponse>(MAX_UNREAD_BYTES, ({ req }) => req.socket.destroy());
  const connectionOf = (socket: Socket) => {
    const known = connections.get(socket);
    if (known) return known;
    const connection: Connection = {
      open: new Set(),
      setAdmitted: listener.admissionOf(socket),
      isAuthenticated: false,
    };
    connections.set(socket, connection);
    // When the socket closes, Node closes only the response being sent. Close the pipelined responses behind it too.
    socket.once('close', () => {
      for (const outgoing of connection.open) if (!outgoing.socket) outgoing.destroy().emit('close');
    });
    return connection;
  };
  const dispatch = getRequestListener(
    (request, bindings) => {
      const { incoming, outgoing } = bindings as HttpBindings;
      const connection = connectionOf(incoming.socket);
      const admit = () => {
        if (!connection.open.has(outgoing)) return;
        connection.isAuthenticated = true;
        connection.setAdmitted(true);
      };
      const address = clientAddresses.addressOf(incoming.socket, incoming.headers);
      if (incoming.headers['sec-websocket-key']) clientAddresses.warnOnce('upgrade', NO_UPGRADE);
      return handler(request, { incoming, outgoing, address, admit });
    },
    {
      // Health checks of proxies send no Host header.
      hostname: 'localhost',
      errorHandler: () => new Response('The address or the Host header is not valid.\n', { status: 400 }),
      // Hono's cleanup would disconnect a client that is still sending a rejected body, before it has read the error response.
      autoCleanupIncoming: false,
    },
  );
  return async (incoming: IncomingMessage, outgoing: ServerResponse) => {
    const { socket, headers } = incoming;
    const connection = connectionOf(socket);
    if (connection.open.size >= MAX_PIPELINED) socket.destroy();
    if (socket.destroyed) return;
    if (!outgoing.shouldKeepAlive) lingerOnClose(incoming);
    connection.open.add(outgoing);
    outgoing.on('close', () => {
      connection.open.delete(outgoing);
      if (connection.open.size > 0 || !connection.isAuthenticated) return;
      connection.isAuthenticated = false;
      connection.setAdmitted(false);
    });
    for (const [name, value] of HEADERS) outgoing.setHeader(name, value);
    await dispatch(incoming, outgoing);
    if (outgoing.writableLength === 0 || !connection.open.has(outgoing)) return;
    // When unsent responses use too much memory, the client address with the most loses its responses. All unauthenticated clients
    // count as the single address '', so that their responses tend to be dropped first.
    const owner = connection.isAuthenticated ? clientAddresses.addressOf(socket, headers) : '';
    outgoing.on('close', () => unread.set(owner, outgoing, 0));
    unread.set(owner, outgoing, outgoing.writableLength);
  };
}

/** Answers a request that Node cannot parse. Node's own answer has no body, and a client that is still sending gets a TCP reset instead. */
function refuseUnparsed({ code }: NodeJS.ErrnoException, socket: Duplex & { _httpMessage?: ServerResponse }): void {
  const isTooLarge = code === 'HPE_HEADER_OVERFLOW';
  // Node reports the overflow again for each further chunk of the request, which has been answered already.
  if (isTooLarge && socket.writableEnded) return;
  const why = isTooLarge ? HEAD_TOO_LARGE : code === 'ERR_HTTP_REQUEST_TIMEOUT' ? TOO_SLOW : NOT_HTTP;
  const details = detailsOf(why);
  const body = `${JSON.stringify(details)}\n`;
  const headers = `connection: close\r\ncontent-type: application/problem+json\r\ncontent-length: ${body.length}`;
  if (socket.writable && !socket._httpMessage?.headersSent)
    socket.write(`HTTP/1.1 ${details.status} ${details.title}\r\n${headers}\r\n\r\n${body}`);
  if (isTooLarge) linger(socket);
  else socket.destroy();
}

function linger(socket: Duplex): void {
  const timer = setTimeout(() => socket.destroy(), LINGER_MS).unref();
  socket.end().once('close', () => clearTimeout(timer));
}

/**
 * Delays closing the socket while the client is still sending its body. After `Connection: close`, Node would close as soon as
 * the response is sent, and a client such as Python's urllib would see a TCP reset instead of the response.
 */
function lingerOnClose(incoming: IncomingMessage): void {
  const { socket } = incoming;
  const destroySoon = socket.destroySoon.bind(socket);
  socket.destroySoon = () => (incoming.complete ? destroySoon() : linger(socket));
}
