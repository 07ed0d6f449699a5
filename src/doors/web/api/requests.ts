/**
 * In the front: reads requests for hooks and the API. Each becomes a client with one line (../../front.ts). So a request outlives a worker, and
 * is carried out even if its sender hangs up.
 */
import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { addressOf } from '../../addresses';
import { closeSoon, type Newcomers, type OnClient } from '../../listen';
import { type Answer, type Problem, problem, type RequestHead } from './answers';

const MAX_BODY_BYTES = 1024 * 1024;
/** All bodies together, from their first byte until the worker is done with them. Small ones get as much again. */
const ALL_BODIES_BYTES = 32 * 1024 * 1024;
const SMALL_BODY_BYTES = 16 * 1024;
/** How long a body may take to arrive. */
const BODY_MS = 30_000;

const HEADERS = { 'x-content-type-options': 'nosniff', 'cache-control': 'no-store' };
const TOO_LARGE: Problem = { code: 'too-large', message: `a body has at most ${MAX_BODY_BYTES} bytes` };
const TOO_SLOW: Problem = { code: 'too-slow', message: 'the body did not arrive in time; send it again' };
const FULL: Problem = { code: 'unavailable', message: 'too many requests wait at this door; try again in a moment' };

export function isForApi({ url = '' }: IncomingMessage): boolean {
  return url.startsWith('/api/') || url.startsWith('/hooks/');
}

export class Requests {
  private bytes = 0;
  /** The bodies that are arriving, the oldest first. Each is a function that refuses it. */
  private readonly arriving = new Set<(why: Problem) => void>();
  private readonly idPrefix = randomBytes(8).toString('hex');
  private count = 0;

  constructor(
    private readonly onClient: OnClient,
    private readonly newcomers: Newcomers,
  ) {}

  onRequest(incoming: IncomingMessage, outgoing: ServerResponse): void {
    let parts: Buffer[] = [];
    let size = 0;
    /** @returns false if it had stopped before */
    const stopReading = () => {
      clearTimeout(timer);
      return this.arriving.delete(refuse);
    };
    const refuse = (why: Problem) => {
      if (!stopReading()) return;
      this.bytes -= size;
      parts = [];
      // Closing at once would lose the answer for a sender that is still writing. The rest of its body is dropped.
      write(outgoing, problem(why, why === TOO_LARGE ? {} : { connection: 'close' }));
    };
    const timer = setTimeout(refuse, BODY_MS, TOO_SLOW);
    this.arriving.add(refuse);
    if (Number(incoming.headers['content-length']) > MAX_BODY_BYTES) return refuse(TOO_LARGE);
    if (incoming.headers.expect !== undefined) outgoing.writeContinue();
    incoming.on('data', (part: Buffer) => {
      if (!this.arriving.has(refuse)) return;
      parts.push(part);
      size += part.length;
      this.bytes += part.length;
      if (size > MAX_BODY_BYTES) refuse(TOO_LARGE);
      else this.makeRoom(size, refuse);
    });
    incoming.on('end', () => stopReading() && this.pass(incoming, outgoing, parts.splice(0), size));
    incoming.on('error', () => refuse(TOO_SLOW));
  }

  /** Senders that never finish lose their place to those who do. */
  private makeRoom(size: number, own: (why: Problem) => void): void {
    const mostBytes = ALL_BODIES_BYTES * (size > SMALL_BODY_BYTES ? 1 : 2);
    for (const refuse of this.arriving) {
      if (this.bytes <= mostBytes) return;
      refuse(refuse === own ? FULL : TOO_SLOW);
      if (refuse === own) return;
    }
  }

  private pass(incoming: IncomingMessage, outgoing: ServerResponse, body: readonly Buffer[], size: number): void {
    const { method = '', url = '', headers, socket } = incoming;
    this.count += 1;
    const head: RequestHead = {
      id: `${this.idPrefix} ${this.count}`,
      method,
      url,
      authorization: headers.authorization ?? '',
      contentType: headers['content-type'] ?? '',
      idempotencyKey: headers['idempotency-key']?.toString(),
      lastEventId: headers['last-event-id']?.toString() ?? '',
    };
    let isStream = false;
    const handlers = this.onClient({
      address: addressOf(socket),
      protocol: 'http',
      farewell: (message) => JSON.stringify(problem({ code: 'unavailable', message })),
      send: (lines, onWritten) => {
        const [first = ''] = lines;
        // The parts of a stream never begin like that.
        const answer: Answer | undefined = first.startsWith('{') ? JSON.parse(first) : undefined;
        if (answer && outgoing.headersSent) return;
        if (answer) write(outgoing, answer);
        if (answer?.body !== undefined) return;
        if (!isStream) this.newcomers.setterFor(socket)(true);
        isStream = true;
        outgoing.write(lines.slice(answer ? 1 : 0).join(''), (error) => error || onWritten?.());
      },
      pause: () => {},
      resume: () => {},
      setAdmitted: () => {},
      close: () => {
        if (!isStream) return;
        outgoing.end();
        closeSoon(socket);
      },
      onDone: () => {
        this.bytes -= size;
      },
    });
    outgoing.on('close', () => outgoing.writableFinished || handlers.onClose(false));
    handlers.onLine(Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`, 'latin1'), ...body]));
  }
}

function write(outgoing: ServerResponse, { status, headers, body }: Answer): void {
  const end = body === undefined ? { connection: 'close' } : { 'content-length': Buffer.byteLength(body) };
  outgoing.writeHead(status, { ...HEADERS, ...headers, ...end });
  if (body !== undefined) outgoing.end(body);
}
