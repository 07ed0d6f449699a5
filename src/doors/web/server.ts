/** The port for browsers: HTTP requests go to the routes, and WebSockets to the front. */
import { createServer as createHttpServer, type IncomingMessage } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { getRequestListener } from '@hono/node-server';
import { type Listener, listen, Newcomers, type OnClient, type Place } from '../listen';
import { readTls } from '../tls';
import { acceptWebSockets, type WebSocketProtocol } from '../websockets';
import { badRequest, createRoutes } from './routes';

/** Any site may try, because the page proves who it is with a key that other sites cannot use. */
const PAGE: WebSocketProtocol = { protocol: 'page', subprotocols: ['synod'], mayConnect: () => true };

/**
 * @param others what WebSockets speak that are not the page's
 * @throws the system's error if the port cannot be opened
 */
export async function listenForWeb(
  place: Place,
  onClient: OnClient,
  warn: (text: string) => void,
  others: WebSocketProtocol,
): Promise<Listener> {
  const server = place.tls ? createHttpsServer(readTls(place.tls)) : createHttpServer();
  // The name stands in for a missing Host header: health checks of proxies send none.
  server.on(
    'request',
    getRequestListener(createRoutes(warn).fetch, { hostname: 'localhost', errorHandler: badRequest }),
  );
  const protocolOf = ({ headers }: IncomingMessage) =>
    PAGE.subprotocols.includes(headers['sec-websocket-protocol'] ?? '') ? PAGE : others;
  const newcomers = new Newcomers();
  acceptWebSockets(server, protocolOf, onClient, newcomers);
  return listen(server, place, warn, newcomers);
}
