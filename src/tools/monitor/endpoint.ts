/** `/metrics`, `/healthz` and `/readyz` over HTTP. Only a process with `--metrics` loads this file, and with it prom-client. */
import { createHash, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, type Server } from 'node:http';
import { isIPv4 } from 'node:net';
import { type Metric as Collector, collectDefaultMetrics, type OpenMetricsContentType, Registry } from 'prom-client';
import { EXIT, ExitError } from '../../lib/exit';
import type { Metric, Watched } from './metrics';

/** The connection limit. A new connection evicts the oldest, so idle ones cannot use up descriptors or block health probes. */
const MAX_CONNECTIONS = 64;
const ADDRESS = /^(?:(\[[\da-f:.]+\]|[\w.-]+):)?([1-9]\d{0,4})$/i;
/** prom-client's default gauges whose names end in `_total`, which OpenMetrics reserves for counters. They are removed. */
const MISNAMED = ['handles', 'requests', 'resources'].map((what) => `nodejs_active_${what}_total`);

interface HttpReply {
  readonly status: number;
  readonly text: string;
  readonly headers?: OutgoingHttpHeaders;
}

/**
 * @param address `PORT` for the loopback interface, or `HOST:PORT`
 * @param token the bearer token that `/metrics` requires. `/healthz` and `/readyz` need none, because they reveal
 * little and health probes often cannot send one
 * @throws ExitError
 */
export async function openEndpoint(address: string, token: string | undefined, watched: Watched): Promise<Server> {
  const hostAndPort = parseAddress(address, token);
  const nodeRegistry = nodeMetrics();
  const server = createServer(async (request, response) => {
    const { status, text, headers } = await answerTo(request, token, watched, nodeRegistry).catch((error: Error) =>
      line(500, error.message),
    );
    response.writeHead(status, { 'content-type': 'text/plain', 'cache-control': 'no-store', ...headers }).end(text);
  });
  limitConnections(server);
  await once(server.listen(hostAndPort), 'listening').catch((cause: NodeJS.ErrnoException) => {
    const why = `cannot listen there (${cause.code}); choose a free port, and an address of this host`;
    throw new ExitError(EXIT.system, `--metrics ${address}: ${why}`, { cause });
  });
  // Ignore later errors, such as a failed accept, because they must not end the process.
  return server.on('error', () => {});
}

function parseAddress(address: string, token: string | undefined): { host: string; port: number } {
  const [, host = '127.0.0.1', port] = ADDRESS.exec(address) ?? [];
  const refusal = (why: string) => new ExitError(EXIT.usage, `--metrics ${address}: ${why}`);
  if (port === undefined || Number(port) > 65_535) throw refusal('write it like 9741, 10.0.0.1:9741 or [::]:9741');
  if (token === undefined && !isLoopback(host))
    throw refusal('other hosts could read the metrics; add --metrics-token-file, or give only a port');
  return { host: host.replace(/[[\]]/g, ''), port: Number(port) };
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '[::1]' || (isIPv4(host) && host.startsWith('127.'));
}

function limitConnections(server: Server): void {
  const open = new Set<IncomingMessage['socket']>();
  server.on('connection', (socket) => {
    open.add(socket.once('close', () => open.delete(socket)));
    const [oldest] = open;
    if (oldest && open.size > MAX_CONNECTIONS) open.delete(oldest.destroy());
  });
}

async function answerTo(request: IncomingMessage, token: string | undefined, watched: Watched, nodeRegistry: Registry) {
  if (request.method !== 'GET' && request.method !== 'HEAD') return line(405, 'use GET', { allow: 'GET, HEAD' });
  const path = request.url?.split('?')[0];
  if (path === '/metrics') return refusalOf(request, token) ?? exposition(nodeRegistry, await watched.metrics());
  if (path !== '/healthz' && path !== '/readyz')
    return line(404, 'not found; the paths are /metrics, /healthz and /readyz');
  const { isReady, state } = watched.health();
  return line(path === '/healthz' || isReady ? 200 : 503, state);
}

function refusalOf({ headers }: IncomingMessage, token: string | undefined): HttpReply | undefined {
  if (token === undefined) {
    // Check the Host header against DNS rebinding: a website can point its own name at 127.0.0.1.
    if (isLoopback(headers.host?.replace(/:\d+$/, '') ?? 'localhost')) return undefined;
    return line(403, 'use localhost as the host name, or start this process with --metrics-token-file');
  }
  const hash = (text = '') => createHash('sha256').update(text).digest();
  const given = /^bearer +(\S+)$/i.exec(headers.authorization ?? '')?.[1];
  if (timingSafeEqual(hash(given), hash(token))) return undefined;
  return line(401, 'send the header Authorization: Bearer TOKEN', { 'www-authenticate': 'Bearer' });
}

function line(status: number, text: string, headers: OutgoingHttpHeaders = {}): HttpReply {
  return { status, text: `${text}\n`, headers };
}

/** Processor time, memory, open files, garbage collections, and how long the event loop was held up. */
function nodeMetrics(): Registry {
  const register = new Registry<OpenMetricsContentType>();
  // Serve only this format: after one scrape in OpenMetrics, prom-client omits `_total` from its counters in the older format too.
  register.setContentType(Registry.OPENMETRICS_CONTENT_TYPE);
  collectDefaultMetrics({ register });
  for (const name of MISNAMED) register.removeSingleMetric(name);
  return register as unknown as Registry;
}

async function exposition(nodeRegistry: Registry, metrics: readonly Metric[]): Promise<HttpReply> {
  const all = Registry.merge([nodeRegistry]);
  // Register stubs that have only `get`, since prom-client's own histograms cannot be filled from existing bucket counts.
  for (const metric of metrics) all.registerMetric({ name: metric.name, get: () => metric } as unknown as Collector);
  return { status: 200, text: await all.metrics(), headers: { 'content-type': all.contentType } };
}
