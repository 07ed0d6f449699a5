/**
 * What each kind of ZeroMQ socket does here. `zeromq.ts` opens and closes them.
 *
 * zeromq.js allows one reader and one writer for each socket at a time. A message that breaks a limit is dropped and reported.
 */
import type {
  Dealer as DealerSocket,
  Publisher as PubSocket,
  Reply as ReplySocket,
  Request as RequestSocket,
  Router as RouterSocket,
  Subscriber as SubSocket,
} from 'zeromq';
import { invariant } from '../../lib/assert';
import { settledWithin } from '../../lib/machine';
import type {
  Closable,
  Dealer,
  Frames,
  PeerKey,
  Publisher,
  Replier,
  Requester,
  Router,
  RouterHandlers,
} from './transport';

// ---- Dropped messages -----------------------------------------------------------------------------------------------

/**
 * - `too-large`: more bytes than `limits.maxMessageBytes`
 * - `malformed`: the wrong number of frames for this kind of socket
 * - `backlog`: too many messages wait for the connection
 */
export type DropReason = 'too-large' | 'malformed' | 'backlog';

export interface Drop {
  /** The address of the socket. */
  readonly address: string;
  readonly direction: 'sent' | 'received';
  readonly reason: DropReason;
  readonly bytes: number;
}

export type OnDrop = (drop: Drop) => void;

/** The size of all frames together. */
export function sizeOf(frames: Frames): number {
  let bytes = 0;
  for (const frame of frames) bytes += frame.byteLength;
  return bytes;
}

/** Checks the size of each message that one socket sends or receives, and reports those that are dropped. */
export class SizeGuard {
  constructor(
    private readonly address: string,
    private readonly maxBytes: number,
    private readonly onDrop: OnDrop,
  ) {}

  /**
   * Whether a message may be sent. If it were too large, the peer would close the connection and lose the messages
   * behind it, without telling anybody.
   */
  maySend(frames: Frames): boolean {
    return this.passes(frames, 'sent');
  }

  /** Whether a received message may be passed on. */
  mayReceive(frames: Frames): boolean {
    return this.passes(frames, 'received');
  }

  drop(frames: Frames, direction: Drop['direction'], reason: DropReason): void {
    this.onDrop({ address: this.address, direction, reason, bytes: sizeOf(frames) });
  }

  private passes(frames: Frames, direction: Drop['direction']): boolean {
    if (sizeOf(frames) <= this.maxBytes) return true;
    this.drop(frames, direction, 'too-large');
    return false;
  }
}

// ---- Receiving ------------------------------------------------------------------------------------------------------

/** The maximum number of frames in a message: a routing frame, a payload, and spare ones for later versions. */
export const MAX_FRAMES = 8;

const TURN_MS = 10;

export type OnFrames = (frames: Frames) => void | Promise<void>;

/** The part of a socket that is needed to read from it. */
export interface Source {
  readonly closed: boolean;
  receive(): Promise<Frames>;
}

/**
 * Reads until the socket is closed. Queued messages are handled back to back, but the loop yields to timers and other sockets
 * after `TURN_MS` of work. If the handler returns a promise, reading pauses until it resolves.
 *
 * Errors of the handler are not caught. They are bugs, and end the process.
 */
export async function receiveAll(socket: Source, onMessage: OnFrames): Promise<void> {
  for (let workedMs = 0; !socket.closed; ) {
    const frames = await receiveOne(socket);
    const startMs = performance.now();
    const busy = frames && onMessage(frames);
    workedMs += performance.now() - startMs;
    if (busy) await busy;
    if (workedMs < TURN_MS) continue;
    workedMs = 0;
    await new Promise(setImmediate);
  }
}

/**
 * Receives the next message. Returns undefined if the socket was closed or discarded the message, as a REP socket does with
 * anything that is not a request.
 */
export async function receiveOne(socket: Source): Promise<Frames | undefined> {
  try {
    return await socket.receive();
  } catch (error) {
    if (socket.closed || (error as NodeJS.ErrnoException).code === 'EAGAIN') return undefined;
    throw error;
  }
}

// ---- PUB ------------------------------------------------------------------------------------------------------------

/** A PUB socket. It never blocks. A subscriber whose queue is full loses new messages, without affecting the others. */
export class ZeroMqPublisher implements Publisher {
  constructor(
    private readonly socket: PubSocket,
    private readonly guard: SizeGuard,
  ) {}

  publish(payload: Uint8Array): void {
    if (this.socket.closed || !this.guard.maySend([payload])) return;
    // With `sendTimeout: 0` sending is finished when the call returns, so two calls never overlap.
    void this.socket.send(payload as Buffer);
  }

  close(): void {
    this.socket.close();
  }
}

// ---- SUB ------------------------------------------------------------------------------------------------------------

/** A SUB socket that receives everything from one publisher. */
export class ZeroMqSubscriber implements Closable {
  constructor(
    private readonly socket: SubSocket,
    private readonly guard: SizeGuard,
  ) {}

  /** Calls `onMessage` with each message until the socket is closed. */
  async receiveAll(onMessage: (payload: Uint8Array) => void): Promise<void> {
    await receiveAll(this.socket, (frames) => {
      const [payload] = frames;
      if (!payload || frames.length !== 1) this.guard.drop(frames, 'received', 'malformed');
      else if (this.guard.mayReceive(frames)) onMessage(payload);
    });
  }

  close(): void {
    this.socket.close();
  }
}

// ---- REQ ------------------------------------------------------------------------------------------------------------

interface Waiting {
  readonly request: Uint8Array;
  /** The request's deadline, on the `performance.now` clock. */
  readonly deadlineMs: number;
  readonly resolve: (answer: Uint8Array | undefined) => void;
}

/**
 * A REQ socket. Sends one request at a time, in order, each with its own timeout.
 *
 * It needs three options: `relaxed`, to send a new request after a lost response; `correlate`, so that a late response is not
 * mistaken for the next one; and `immediate`, so that no requests are queued for a peer that is down.
 */
export class ZeroMqRequester implements Requester {
  private readonly waiting: Waiting[] = [];
  private isSending = false;

  constructor(
    private readonly socket: RequestSocket,
    private readonly guard: SizeGuard,
    private readonly max: number,
  ) {}

  sendRequest(request: Uint8Array, timeoutMs: number): Promise<Uint8Array | undefined> {
    if (this.socket.closed || !this.guard.maySend([request])) return Promise.resolve(undefined);
    if (this.waiting.length >= this.max) {
      this.guard.drop([request], 'sent', 'backlog');
      return Promise.resolve(undefined);
    }
    const deadlineMs = performance.now() + timeoutMs;
    return new Promise((resolve) => {
      this.waiting.push({ request, deadlineMs, resolve });
      if (!this.isSending) void this.sendAll();
    });
  }

  close(): void {
    this.socket.close();
    for (const { resolve } of this.waiting.splice(0)) resolve(undefined);
  }

  private async sendAll(): Promise<void> {
    this.isSending = true;
    for (let next = this.waiting.shift(); next; next = this.waiting.shift()) {
      next.resolve(await this.exchange(next));
    }
    this.isSending = false;
  }

  private async exchange({ request, deadlineMs }: Waiting): Promise<Uint8Array | undefined> {
    if (performance.now() >= deadlineMs) return undefined;
    try {
      this.socket.sendTimeout = leftUntil(deadlineMs);
      await this.socket.send(request as Buffer);
      return await this.answer(deadlineMs);
    } catch (error) {
      if (this.socket.closed || isTimeout(error)) return undefined;
      throw error;
    }
  }

  /** Waits for the response. Loops because `receive` fails when ZeroMQ discards a late response to an earlier request. */
  private async answer(deadlineMs: number): Promise<Uint8Array | undefined> {
    while (!this.socket.closed && performance.now() < deadlineMs) {
      this.socket.receiveTimeout = leftUntil(deadlineMs);
      try {
        const frames = await this.socket.receive();
        return this.guard.mayReceive(frames) ? frames[0] : undefined;
      } catch (error) {
        if (!isTimeout(error)) throw error;
      }
    }
    return undefined;
  }
}

/** The time left, in whole milliseconds. With a timeout of 0, a socket tries once without waiting. */
function leftUntil(deadlineMs: number): number {
  return Math.max(0, Math.ceil(deadlineMs - performance.now()));
}

function isTimeout(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EAGAIN';
}

// ---- REP ------------------------------------------------------------------------------------------------------------

/** The empty response, sent if the real response is too large or the request was dropped. */
const NO_ANSWER = new Uint8Array(0);

export type OnRequest = (request: Uint8Array, answer: (payload: Uint8Array) => void) => void;

/** A REP socket. It reads one request at a time and responds exactly once. */
export class ZeroMqReplier implements Replier {
  constructor(
    private readonly socket: ReplySocket,
    private readonly guard: SizeGuard,
  ) {}

  /** Passes each request to the handler until the socket is closed. */
  async answerAll(onRequest: OnRequest): Promise<void> {
    while (!this.socket.closed) {
      const frames = await receiveOne(this.socket);
      if (!frames) continue;
      const answer = await this.answerTo(frames, onRequest);
      if (this.socket.closed) return;
      // The send completes synchronously. If the peer is gone, the response is dropped.
      void this.socket.send((this.guard.maySend([answer]) ? answer : NO_ANSWER) as Buffer);
    }
  }

  close(): void {
    this.socket.close();
  }

  private async answerTo(frames: readonly Uint8Array[], onRequest: OnRequest): Promise<Uint8Array> {
    const [request] = frames;
    if (!request || frames.length !== 1) {
      this.guard.drop(frames, 'received', 'malformed');
      return NO_ANSWER;
    }
    if (!this.guard.mayReceive(frames)) return NO_ANSWER;
    return new Promise((resolve) => {
      let answered = false;
      onRequest(request, (payload) => {
        invariant(!answered, 'a request is answered once');
        answered = true;
        resolve(payload);
      });
    });
  }
}

// ---- ROUTER ---------------------------------------------------------------------------------------------------------

/**
 * A ROUTER socket. It reports if a peer is gone or does not read (option `mandatory`), and never waits (`sendTimeout:
 * 0`).
 */
export class ZeroMqRouter implements Router {
  constructor(
    private readonly socket: RouterSocket,
    private readonly guard: SizeGuard,
    private readonly handlers: RouterHandlers,
  ) {}

  send(peer: PeerKey, frames: Frames): void {
    if (this.socket.closed || !this.guard.maySend(frames)) return;
    // The send completes synchronously, so two calls never overlap. Only an error is reported asynchronously.
    this.socket
      .send([Buffer.from(peer, 'latin1'), ...(frames as Buffer[])])
      .catch((error: NodeJS.ErrnoException) => this.onRefused(peer, frames, error));
  }

  /** Passes on each message until the socket is closed. */
  async receiveAll(): Promise<void> {
    await receiveAll(this.socket, (routed) => {
      const [peer, ...frames] = routed;
      if (peer && frames.length <= MAX_FRAMES) {
        return this.guard.mayReceive(frames) ? this.handlers.onMessage(keyOf(peer), frames) : undefined;
      }
      this.guard.drop(frames, 'received', 'malformed');
    });
  }

  close(): void {
    this.socket.close();
  }

  private onRefused(peer: PeerKey, frames: Frames, error: NodeJS.ErrnoException): void {
    if (this.socket.closed) return;
    if (error.code === 'EHOSTUNREACH') this.handlers.onUndelivered(peer, frames, 'gone');
    else if (error.code === 'EAGAIN') this.handlers.onUndelivered(peer, frames, 'full');
    else throw error;
  }
}

/** Makes a string of a routing id, with one character for each byte. */
function keyOf(routingId: Uint8Array): PeerKey {
  return (routingId as Buffer).toString('latin1');
}

// ---- DEALER ---------------------------------------------------------------------------------------------------------

/** A DEALER socket with one connection. */
export class ZeroMqDealer implements Dealer {
  private readonly outbox: Outbox;

  constructor(
    private readonly socket: DealerSocket,
    private readonly guard: SizeGuard,
    limits: OutboxLimits,
  ) {
    this.outbox = new Outbox({ send: (frames) => socket.send(frames as Buffer[]) }, limits, guard);
  }

  send(frames: Frames): void {
    this.outbox.push(frames);
  }

  /** Calls `onMessage` with each message until the socket is closed. */
  async receiveAll(onMessage: OnFrames): Promise<void> {
    await receiveAll(this.socket, (frames) => {
      if (frames.length <= MAX_FRAMES) return this.guard.mayReceive(frames) ? onMessage(frames) : undefined;
      this.guard.drop(frames, 'received', 'malformed');
    });
  }

  /** Resolves when ZeroMQ has taken all messages, or after `timeoutMs`. */
  flushed(timeoutMs: number): Promise<void> {
    return this.outbox.flushed(timeoutMs);
  }

  close(): void {
    this.outbox.close();
    this.socket.close();
  }
}

/** The delay before retrying a send while the connection is full. */
const RETRY_MS = 2;
/** After this many failed sends in a row, retries slow down, because the host name may stay unresolved for days. */
const QUICK_TRIES = 200;
const LATE_RETRY_MS = 100;
/** Sent messages are removed from the outbox's array in batches of this size. */
const COMPACT_AFTER = 1024;

/**
 * The part of a socket that an outbox needs. `send` settles at once, and fails with EAGAIN if the connection is full.
 */
export interface Sink {
  send(frames: Frames): Promise<void>;
}

export interface OutboxLimits {
  readonly outboxMessages: number;
  readonly outboxBytes: number;
}

/**
 * The send queue of a DEALER socket. While the connection is full, messages wait here in order and sending is retried. Messages
 * beyond the queue's limits are dropped.
 *
 * The socket itself never blocks (`sendTimeout: 0`), because zeromq.js may miss incoming messages while it waits to write.
 */
export class Outbox {
  private waiting: Frames[] = [];
  private next = 0;
  private bytes = 0;
  private leaving: Promise<void> | undefined;
  private closed = false;

  constructor(
    private readonly sink: Sink,
    private readonly limits: OutboxLimits,
    private readonly guard: SizeGuard,
  ) {}

  push(frames: Frames): void {
    if (this.closed || !this.guard.maySend(frames)) return;
    const bytes = sizeOf(frames);
    const messages = this.waiting.length - this.next;
    if (messages >= this.limits.outboxMessages || (messages > 0 && this.bytes + bytes > this.limits.outboxBytes)) {
      this.guard.drop(frames, 'sent', 'backlog');
      return;
    }
    this.waiting.push(frames);
    this.bytes += bytes;
    this.leaving ??= this.sendAll();
  }

  /** Resolves when ZeroMQ has taken all messages, or after `timeoutMs`. */
  async flushed(timeoutMs: number): Promise<void> {
    if (this.leaving) await settledWithin(timeoutMs, this.leaving);
  }

  /** Drops all waiting messages. */
  close(): void {
    this.closed = true;
    this.reset();
  }

  private async sendAll(): Promise<void> {
    let tries = 0;
    for (let frames = this.waiting[this.next]; frames; frames = this.waiting[this.next]) {
      try {
        await this.sink.send(frames);
        tries = 0;
        if (!this.closed) this.advance(frames);
      } catch (error) {
        if (this.closed) return;
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
        tries += 1;
        await pause(tries < QUICK_TRIES ? RETRY_MS : LATE_RETRY_MS);
      }
    }
    this.reset();
    this.leaving = undefined;
  }

  private advance(left: Frames): void {
    this.next += 1;
    this.bytes -= sizeOf(left);
    if (this.next < COMPACT_AFTER) return;
    this.waiting = this.waiting.slice(this.next);
    this.next = 0;
  }

  private reset(): void {
    this.waiting = [];
    this.next = 0;
    this.bytes = 0;
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
