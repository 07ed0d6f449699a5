/**
 * HTTP connections that write continuously, each with one request in flight. They use bare sockets, because Node's HTTP client would use
 * more CPU than the system being measured.
 */
import { connect } from 'node:net';
import { measureSustained } from '../lib/sustained';
import type { Figures, WorkloadSettings } from '../lib/workload';

export interface Endpoint {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  /** Returns the JSON body of a write, in ASCII. Writes are numbered from 1. */
  bodyOf(write: number): string;
  /** Called with the response body of each successful write. */
  onConfirmed?(write: number, answer: string): void;
}

const READ_BYTES = 16 * 1024;
const END_OF_HEAD = '\r\n\r\n';

/**
 * Sends writes continuously and measures them. Resolves when every write has its response.
 * @throws Error if a response has a status other than 200, or if a connection closes
 */
export async function write(
  endpoint: Endpoint,
  serverCpuMs: () => number,
  settings: WorkloadSettings,
): Promise<Figures> {
  const writers = new Writers(endpoint);
  const ended = Promise.all(Array.from({ length: settings.clients }, () => writers.add()));
  const measured = measureSustained(
    {
      reset: () => {
        writers.latenciesMs = [];
      },
      latenciesMs: () => writers.latenciesMs,
      deliveries: () => 0,
      serverCpuMs,
    },
    settings,
  ).finally(() => writers.stop());
  const [{ deliveriesPerSec: _, ...figures }] = await Promise.all([measured, ended]);
  return figures;
}

class Writers {
  latenciesMs: number[] = [];
  private writes = 0;
  private isStopped = false;
  /** The start of each request, up to the value of Content-Length. */
  private readonly head: string;
  private readonly buffer = Buffer.alloc(READ_BYTES);

  constructor(private readonly endpoint: Endpoint) {
    const { url, headers } = endpoint;
    const all = Object.entries({
      Host: url.host,
      'Content-Type': 'application/json',
      ...headers,
      'Content-Length': '',
    });
    this.head = [`POST ${url.pathname} HTTP/1.1`, ...all.map(([name, value]) => `${name}: ${value}`)].join('\r\n');
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Opens a connection. Resolves when its last write is confirmed. */
  add(): Promise<void> {
    const { endpoint, buffer } = this;
    return new Promise((resolve, reject) => {
      let write = 0;
      let sentAt = 0;
      let received = '';
      const send = () => {
        write = ++this.writes;
        const body = endpoint.bodyOf(write);
        sentAt = performance.now();
        socket.write(`${this.head}${body.length}${END_OF_HEAD}${body}`, 'latin1');
      };
      const onBytes = (bytes: number) => {
        received += buffer.toString('latin1', 0, bytes);
        const answer = bodyOf(received);
        if (answer instanceof Error) socket.destroy(answer);
        if (typeof answer !== 'string') return true;
        received = '';
        this.latenciesMs.push(performance.now() - sentAt);
        endpoint.onConfirmed?.(write, answer);
        if (this.isStopped) socket.end(resolve);
        else send();
        return true;
      };
      const { hostname: host, port } = endpoint.url;
      const socket = connect({ host, port: Number(port), noDelay: true, onread: { buffer, callback: onBytes } }, send);
      socket.on('error', reject).on('close', () => reject(new Error(`${endpoint.url.host} has closed a connection`)));
    });
  }
}

/** Extracts the body of an HTTP response. @returns an Error if the request failed, or undefined if the response is still incomplete */
function bodyOf(response: string): string | Error | undefined {
  const headEnd = response.indexOf(END_OF_HEAD);
  if (headEnd < 0) return undefined;
  const [, length] = /^content-length: (\d+)\r$/im.exec(response) ?? [];
  if (!response.startsWith('HTTP/1.1 200 ') || !length)
    return new Error(`an answer is not 200 with a length: ${JSON.stringify(response)}`);
  const body = response.slice(headEnd + END_OF_HEAD.length);
  return body.length < Number(length) ? undefined : body;
}
