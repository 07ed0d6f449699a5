/**
 * Only the worker of a gateway reaches the cluster. So it serves the files, at a port of this machine, and the front passes requests for
 * them on. That port needs no guard: each request has a secret of its own.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import type { Hono } from 'hono';
import type { Listener } from '../listen';
import { createRoutes, listenerFor } from './routes';

/** Tells the worker where a request comes from. */
export const SENDER_HEADER = 'synod-sender';
const HOST = '127.0.0.1';
/** A transfer that stands still for this long is ended, milliseconds. */
const IDLE_MS = 120_000;

/** In the worker. */
export async function serveFiles(routes: Hono, warn: (text: string) => void): Promise<Listener> {
  const listener = listenerFor(createRoutes(routes, warn));
  const server = createServer({ requestTimeout: 0 }, listener).on('checkContinue', listener).setTimeout(IDLE_MS);
  await once(server.listen(0, HOST), 'listening');
  const close = async () => void server.close().closeAllConnections();
  return { port: (server.address() as AddressInfo).port, close, stopAccepting: () => {} };
}

export function isForWorker({ url = '' }: IncomingMessage): boolean {
  return /^\/(?:(?:files|upload)\/[!-~]*|api\/upload(?:\?[!-~]*)?)$/.test(url);
}

/**
 * In the front. A body is passed on only when the worker asks for it, so that a refusal is not lost with a connection that breaks.
 * @param port of the worker; undefined: there is none at the moment
 * @param address of the sender
 */
export function passToWorker(
  port: number | undefined,
  address: string,
  incoming: IncomingMessage,
  outgoing: ServerResponse,
): void {
  const fail = () => {
    if (outgoing.headersSent) return;
    incoming.resume();
    outgoing.writeHead(503, { 'content-type': 'text/plain', 'retry-after': '1' });
    outgoing.end('This gateway is starting again; try again in a moment.\n');
  };
  if (port === undefined) return fail();
  const { method, url: path } = incoming;
  const { expect, ...all } = incoming.headers;
  const { connection, upgrade, 'transfer-encoding': chunked, ...headers }: OutgoingHttpHeaders = all;
  headers[SENDER_HEADER] = address;
  if (method === 'POST') headers.expect = '100-continue';
  else delete headers['content-length'];
  const passed = request({ host: HOST, port, method, path, headers, agent: false }, (answer) => {
    const { connection, 'keep-alive': keepAlive, ...own } = answer.headers;
    // The rest of a file that is refused is dropped, so that its sender gets to read why.
    incoming.unpipe(passed).resume();
    pipeline(answer, outgoing.writeHead(answer.statusCode ?? 502, own), () => {});
  });
  passed.on('error', fail);
  passed.on('continue', () => {
    if (expect) outgoing.writeContinue();
    incoming.pipe(passed);
  });
  outgoing.on('close', () => passed.destroy());
  if (method !== 'POST') passed.end();
}
