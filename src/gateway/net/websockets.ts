/** Carries protocol lines over WebSockets, one line per WebSocket message. */
import type { IncomingMessage, Server } from 'node:http';
import { type WebSocket, WebSocketServer } from 'ws';
import { isLoopback } from './client-addresses';
import { IRC_LINE_BYTES } from './connections';
import { closeSoon, type Listener, type OnClient } from './listen';

/** The WebSocket subprotocols. A client that requests none is treated as an IRC client that uses text frames. */
const WEB_APP = 'synod';
const BINARY_IRC = 'binary.ircv3.net';
const SUBPROTOCOLS = [WEB_APP, BINARY_IRC, 'text.ircv3.net'];
/** The maximum size of a WebSocket message. A client that sends a larger one is disconnected. */
const MAX_MESSAGE_BYTES = 96 * 1024;
/** The interval of WebSocket pings. Proxies close a connection that is silent for a minute. */
const PING_MS = 25_000;
/** Pings are not answered while this much output is unsent. Otherwise a client that never reads could fill the memory with pongs. */
const MAX_UNSENT_BYTES = 64 * 1024;
const LOCAL_ORIGIN = /^https?:\/\/(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/;

/**
 * Whether a request asks for a WebSocket. Other `Upgrade` headers are ignored, because Java's HTTP client offers HTTP/2 with
 * every request.
 */
export function asksForWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket';
}

export type { WebSocket };

/**
 * Offers a new WebSocket to a service that has its own protocol, such as Slack's Socket Mode.
 * @param admit marks the connection as authenticated
 * @returns whether the service took the socket
 */
export type OnWebSocket = (socket: WebSocket, path: string, address: string, admit: () => void) => boolean;

/** Any origin may connect: clients are not identified by cookie, so another website cannot act as a member. */
export function acceptWebSockets(server: Server, listener: Listener, onClient: OnClient, offer?: OnWebSocket): void {
  const sockets = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    autoPong: false,
    allowSynchronousEvents: false,
    maxPayload: MAX_MESSAGE_BYTES,
    handleProtocols: (offered) => [...offered].find((name) => SUBPROTOCOLS.includes(name)) ?? false,
  });
  server.on('upgrade', (request, tcp, head) =>
    sockets.handleUpgrade(request, tcp, head, (socket) => {
      const address = listener.clientAddresses.addressOf(request.socket, request.headers);
      const admit = () => listener.admissionOf(request.socket)(true);
      socket.on('error', ({ code }: NodeJS.ErrnoException) => {
        if (code !== 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH') return;
        const text = `closed the WebSocket of ${address}: it sent a message of more than ${MAX_MESSAGE_BYTES / 1024} KiB`;
        listener.clientAddresses.warnOnce('too large', `${text}. Further ones are not logged`);
      });
      socket.on('ping', (data) => socket.bufferedAmount < MAX_UNSENT_BYTES && socket.pong(data));
      if (!offer?.(socket, request.url ?? '', address, admit)) serve(socket, request, listener, onClient);
    }),
  );
}

function serve(
  socket: WebSocket,
  { socket: tcp, headers, url = '' }: IncomingMessage,
  listener: Listener,
  onClient: OnClient,
) {
  const protocol = socket.protocol === WEB_APP ? 'web' : 'irc';
  const options = { binary: socket.protocol === BINARY_IRC };
  const address = listener.clientAddresses.addressOf(tcp, headers);
  const handlers = onClient({
    address,
    protocol,
    // Require a login from pages of other origins. Otherwise any website open on this host could join a loopback-only chat anonymously.
    needsLogin: isLoopback(address) && headers.origin !== undefined && !LOCAL_ORIGIN.test(headers.origin),
    first: /\?first=([a-z-]+)$/.exec(url)?.[1],
    send: (lines, onWritten) => {
      const onLast = (error?: Error) => error || tcp.destroyed || onWritten?.();
      tcp.cork();
      for (const [at, line] of lines.entries())
        socket.send(line, options, at === lines.length - 1 ? onLast : undefined);
      tcp.uncork();
    },
    setAdmitted: listener.admissionOf(tcp),
    pause: () => socket.pause(),
    resume: () => socket.resume(),
    close: () => {
      socket.close(1000);
      closeSoon(tcp);
    },
  });
  socket.on('message', (data: Buffer, isBinary) => {
    const text = data.toString('latin1', 0, protocol === 'irc' ? IRC_LINE_BYTES : undefined);
    if (isBinary && protocol === 'web') return handlers.onLine(text);
    // WebSocket messages need no line ending, but some clients send one anyway.
    const [line] = text.split(/\r?\n|\r$/, 1);
    if (line) handlers.onLine(line);
  });
  const pinging = setInterval(() => socket.bufferedAmount === 0 && socket.ping(), PING_MS);
  socket.on('close', (code) => {
    clearInterval(pinging);
    handlers.onClose(code === 1000 || code === 1001);
  });
}
