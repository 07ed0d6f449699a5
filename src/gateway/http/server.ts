/** The port for browsers: WebSockets, hooks and the API go to the front, files to the worker, and the rest is the page. */

import { createServer as createHttpServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type Listener, listen, Newcomers, type OnClient, type Place } from '../listen';
import { KEEP_ALIVE_MS, Senders } from '../senders';
import { acceptWebSockets, type WebSocketProtocol } from '../websockets';
import { isForApi, Requests } from './api/requests';
import { isForWorker, passToWorker } from './file-server';
import { pageFiles } from './page-files';
import { createRoutes, listenerFor } from './routes';

/** Any site may try, because the page proves who it is with a key that other sites cannot use. */
const PAGE: WebSocketProtocol = { protocol: 'page', subprotocols: ['synod'], mayConnect: () => true };
/** How long a request may take to arrive. Node's five minutes are too few for a large file from a phone. */
const REQUEST_MS = 3_600_000;
const NO_UPGRADE =
  'a proxy does not pass WebSockets on, so the page cannot connect; let it send the headers Upgrade and Connection';

/**
 * @param others what WebSockets speak that are not the page's
 * @param filePort where the worker serves files
 * @throws the system's error if the port cannot be opened
 */
export async function listenForWeb(
  place: Place,
  onClient: OnClient,
  warn: (text: string) => void,
  others: WebSocketProtocol,
  filePort: () => number | undefined,
): Promise<Listener> {
  const timeouts = { keepAliveTimeout: KEEP_ALIVE_MS, requestTimeout: REQUEST_MS };
  const server = place.tls ? createHttpsServer({ ...timeouts, ...place.tls.pems }) : createHttpServer(timeouts);
  const own = listenerFor(createRoutes(pageFiles, warn));
  const newcomers = new Newcomers();
  const senders = new Senders(place.proxies ?? [], warn);
  const requests = new Requests(onClient, newcomers);
  const onRequest: RequestListener = (incoming, outgoing) => {
    const address = senders.addressOf(incoming.socket, incoming.headers);
    if (incoming.headers['sec-websocket-key']) senders.warnOnce('upgrade', NO_UPGRADE);
    if (isForWorker(incoming)) passToWorker(filePort(), address, incoming, outgoing);
    else if (isForApi(incoming)) requests.onRequest(address, incoming, outgoing);
    else void own(incoming, outgoing);
  };
  server.on('request', onRequest).on('checkContinue', onRequest);
  const protocolOf = ({ headers }: IncomingMessage) =>
    PAGE.subprotocols.includes(headers['sec-websocket-protocol'] ?? '') ? PAGE : others;
  acceptWebSockets(server, protocolOf, onClient, newcomers, senders);
  return listen(server, place, warn, newcomers, senders);
}
