/** The port for browsers: WebSockets, hooks and the API go to the front, files to the worker, and the rest is the page. */

import { createServer as createHttpServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type Listener, listen, Newcomers, type OnClient, type Place } from '../listen';
import { readTls } from '../tls';
import { acceptWebSockets, type WebSocketProtocol } from '../websockets';
import { isForApi, Requests } from './api/requests';
import { isForWorker, passToWorker } from './file-server';
import { pageFiles } from './page-files';
import { createRoutes, listenerFor } from './routes';

/** Any site may try, because the page proves who it is with a key that other sites cannot use. */
const PAGE: WebSocketProtocol = { protocol: 'page', subprotocols: ['synod'], mayConnect: () => true };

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
  const server = place.tls ? createHttpsServer(readTls(place.tls)) : createHttpServer();
  const own = listenerFor(createRoutes(pageFiles, warn));
  const newcomers = new Newcomers();
  const requests = new Requests(onClient, newcomers);
  const onRequest: RequestListener = (incoming, outgoing) => {
    if (isForWorker(incoming)) passToWorker(filePort(), incoming, outgoing);
    else if (isForApi(incoming)) requests.onRequest(incoming, outgoing);
    else void own(incoming, outgoing);
  };
  server.on('request', onRequest).on('checkContinue', onRequest);
  const protocolOf = ({ headers }: IncomingMessage) =>
    PAGE.subprotocols.includes(headers['sec-websocket-protocol'] ?? '') ? PAGE : others;
  acceptWebSockets(server, protocolOf, onClient, newcomers);
  return listen(server, place, warn, newcomers);
}
