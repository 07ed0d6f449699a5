/**
 * In the front: reads requests for hooks and the API. Each becomes a client with one line (../../front.ts). So a request outlives a worker, and
 * is carried out even if its sender hangs up.
 */
import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { MAX_CONNECTIONS } from '../../connections';
import { closeSoon, type Newcomers, type OnClient } from '../../listen';
import { type Answer, type Problem, problem, type RequestHead } from './answers';

const MAX_BODY_BYTES = 1024 * 1024;
/** All bodies together, from their first byte until the worker is done with them. Small ones get as much again. */
const ALL_BODIES_BYTES = 32 * 1024 * 1024;
const SMALL_BODY_BYTES = 16 * 1024;
/** How long a body may take to arrive. */
const BODY_MS = 30_000;
/** All answers together that their readers have not taken yet. */
const ALL_ANSWERS_BYTES = 32 * 1024 * 1024;
/** The requests that the worker is not done with. The front's other places are for people. */
const MAX_REQUESTS = MAX_CONNECTIONS / 2;
/** A connection with more requests that lack a whole answer is closed. */
const MAX_PIPELINED = 4;
const NO_BODY = Buffer.alloc(0);

const HEADERS = { 'x-content-type-options': 'nosniff', 'cache-control': 'no-store' };
const TOO_LARGE: Problem = { code: 'too-large', message: `a body has at most ${MAX_BODY_BYTES} bytes` };
const TOO_SLOW: Problem = { code: 'too-slow', message: 'the body did not arrive in time; send it again' };
const FULL: Problem = { code: 'unavailable', message: 'too many requests wait at this gateway; try again in a moment' };

export function isForApi({ url = '' }: IncomingMessage): boolean {
  return url.startsWith('/api/') || url.startsWith('/hooks/');
}

export class Requests {
  private bytes = 0;
  private passed = 0;
  /** For each connection, what to do about each unanswered request if it closes. */
  private readonly unanswered = new WeakMap<Socket, Map<ServerResponse, () => void>>();
  /** The sizes of the answers that wait for their readers, the oldest first. */
  private readonly unread = new Map<ServerResponse, number>();
  private unreadBytes = 0;
  /** The bodies that are arriving, the oldest first. Each is a function that refuses it. */
  private readonly arriving = new Set<(why: Problem) => void>();
  private readonly idPrefix = randomBytes(8).toString('hex');
  private count = 0;

  constructor(
    private readonly onClient: OnClient,
    private readonly newcomers: Newcomers,
  ) {}

  /** @param address of the sender */
  onRequest(address: string, incoming: IncomingMessage, outgoing: ServerResponse): void {
    const unanswered = this.unansweredOn(incoming.socket);
    if (unanswered.size >= MAX_PIPELINED) incoming.socket.destroy();
    if (incoming.socket.destroyed) return;
    unanswered.set(outgoing, () => refuse(TOO_SLOW));
    outgoing.on('finish', () => {
      unanswered.delete(outgoing);
      this.forget(outgoing);
    });
    let body: Buffer = NO_BODY;
    let size = 0;
    /** @returns false if it had stopped before */
    const stopReading = () => {
      clearTimeout(timer);
      return this.arriving.delete(refuse);
    };
    const refuse = (why: Problem) => {
      if (!stopReading()) return;
      this.bytes -= size;
      body = NO_BODY;
      // Closing at once would lose the answer for a sender that is still writing. The rest of its body is dropped.
      this.write(outgoing, problem(why, why === TOO_LARGE ? {} : { connection: 'close' }));
    };
    const timer = setTimeout(refuse, BODY_MS, TOO_SLOW);
    this.arriving.add(refuse);
    if (Number(incoming.headers['content-length']) > MAX_BODY_BYTES) return refuse(TOO_LARGE);
    if (incoming.headers.expect !== undefined) outgoing.writeContinue();
    incoming.on('data', (part: Buffer) => {
      // A stream would hold the body of its GET for as long as it lasts.
      if (!this.arriving.has(refuse) || incoming.method !== 'POST') return;
      body = appended(body, size, part);
      size += part.length;
      this.bytes += part.length;
      if (size > MAX_BODY_BYTES) refuse(TOO_LARGE);
      else this.makeRoom(size, refuse);
    });
    incoming.on('end', () => {
      if (this.passed >= MAX_REQUESTS) refuse(FULL);
      if (stopReading()) unanswered.set(outgoing, this.pass(address, incoming, outgoing, body.subarray(0, size)));
      body = NO_BODY;
    });
    incoming.on('error', () => refuse(TOO_SLOW));
  }

  /** Node tells only the first answer in line that its connection has closed. */
  private unansweredOn(socket: Socket): Map<ServerResponse, () => void> {
    const known = this.unanswered.get(socket);
    if (known) return known;
    const unanswered = new Map<ServerResponse, () => void>();
    this.unanswered.set(socket, unanswered);
    socket.once('close', () => {
      for (const [outgoing, onClosed] of unanswered) {
        onClosed();
        this.forget(outgoing);
      }
    });
    return unanswered;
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

  /** @returns tells the worker that the sender has left */
  private pass(address: string, incoming: IncomingMessage, outgoing: ServerResponse, body: Buffer): () => void {
    const { method = '', url = '', headers, socket } = incoming;
    const size = body.length;
    this.count += 1;
    this.passed += 1;
    const head: RequestHead = {
      id: `${this.idPrefix} ${this.count}`,
      method,
      url,
      authorization: headers.authorization ?? '',
      contentType: headers['content-type'] ?? '',
      idempotencyKey: headers['idempotency-key']?.toString(),
      lastEventId: headers['last-event-id']?.toString() ?? '',
    };
    let [isStream, mayBeDone] = [false, false];
    const handlers = this.onClient({
      address,
      protocol: 'http',
      farewell: (message) => JSON.stringify(problem({ code: mayBeDone ? 'unconfirmed' : 'unavailable', message })),
      send: (lines, onWritten) => {
        const [first = ''] = lines;
        // The parts of a stream never begin like that.
        const answer: Answer | undefined = first.startsWith('{') ? JSON.parse(first) : undefined;
        if (answer && outgoing.headersSent) return;
        if (answer) this.write(outgoing, answer);
        // The work may go on, and the next worker has to know that nobody waits for it.
        if (answer?.status === 503 && mayBeDone) handlers.onClose(false);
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
        this.passed -= 1;
      },
    });
    mayBeDone = method === 'POST';
    handlers.onLine(Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`, 'latin1'), body]));
    return () => handlers.onClose(false);
  }

  /** Readers that take nothing lose their place to those who do. */
  private write(outgoing: ServerResponse, { status, headers, body }: Answer): void {
    const end = body === undefined ? { connection: 'close' } : { 'content-length': Buffer.byteLength(body) };
    outgoing.writeHead(status, { ...HEADERS, ...headers, ...end });
    if (body === undefined || outgoing.end(body).writableFinished || outgoing.req.socket.destroyed) return;
    this.unread.set(outgoing, body.length);
    this.unreadBytes += body.length;
    for (const oldest of this.unread.keys()) {
      if (this.unreadBytes <= ALL_ANSWERS_BYTES) return;
      this.forget(oldest);
      oldest.req.socket.destroy();
    }
  }

  private forget(outgoing: ServerResponse): void {
    this.unreadBytes -= this.unread.get(outgoing) ?? 0;
    this.unread.delete(outgoing);
  }
}

/** A body is kept in one piece: many small ones would take far more memory than their bytes. @param size how much of `body` is used */
function appended(body: Buffer, size: number, part: Buffer): Buffer {
  if (size === 0) return part;
  const needed = size + part.length;
  const roomy = needed <= body.length ? body : Buffer.concat([body], 2 * needed);
  part.copy(roomy, size);
  return roomy;
}
