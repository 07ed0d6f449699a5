/**
 * Sending and receiving on ZeroMQ sockets, with bounded sizes and queues. `zeromq.ts` opens and closes the sockets.
 *
 * zeromq.js allows one reader and one writer for each socket at a time. A message that breaks a limit is dropped and reported.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type * as zeromq from 'zeromq';
import { invariant } from '../../lib/assert';
import { settledWithin } from '../../lib/machine';
import type { TransportLimits } from './limits';
import type { Dealer, Frames, OnFrames, OnRequest, Requester, Router, RouterHandlers } from './transport';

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
function sizeOf(frames: Frames): number {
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

  /** Whether a received message is within the limits for its size and its number of frames. */
  mayReceive(frames: Frames, maxFrames = MAX_FRAMES): boolean {
    if (frames.length <= maxFrames) return this.passes(frames, 'received');
    this.drop(frames, 'received', 'malformed');
    return false;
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

/** The part of a socket that is needed to read from it. */
interface Source {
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
  for (let workedMs = 0; !socket.closed;) {
    const frames = await receiveOne(socket);
    // A handler may reply, and sending on a closed socket throws.
    if (socket.closed) return;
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
async function receiveOne(socket: Source): Promise<Frames | undefined> {
  try {
    return await socket.receive();
  } catch (error) {
    // After 512 messages in a row, zeromq.js postpones a receive, and fails it with ENOTSOCK if the socket is closed meanwhile.
    if (socket.closed || wouldBlock(error)) return undefined;
    throw error;
  }
}

/** Whether a send or receive failed only because it could not complete within the socket's timeout. */
function wouldBlock(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EAGAIN';
}

// ---- REQ ------------------------------------------------------------------------------------------------------------

/**
 * A REQ socket. Sends one request at a time, in order, each with its own timeout.
 *
 * It needs three options: `relaxed`, to send a new request after a lost response; `correlate`, so that a late response is not
 * mistaken for the next one; and `immediate`, so that no requests are queued for a peer that is down.
 */
export class ZeroMqRequester implements Requester {
  /** The number of unfinished requests: one in flight, and those that wait for it. */
  private pending = 0;
  private turn: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly socket: zeromq.Request,
    private readonly guard: SizeGuard,
    private readonly max: number,
  ) {}

  sendRequest(request: Uint8Array, timeoutMs: number): Promise<Uint8Array | undefined> {
    if (this.socket.closed || !this.guard.maySend([request])) return Promise.resolve(undefined);
    if (this.pending > this.max) {
      this.guard.drop([request], 'sent', 'backlog');
      return Promise.resolve(undefined);
    }
    const deadlineMs = performance.now() + timeoutMs;
    this.pending += 1;
    const answer = this.turn.then(() => this.exchange(request, deadlineMs));
    this.turn = answer.then(() => (this.pending -= 1));
    return answer;
  }

  close(): void {
    this.socket.close();
  }

  private async exchange(request: Uint8Array, deadlineMs: number): Promise<Uint8Array | undefined> {
    if (this.socket.closed || performance.now() >= deadlineMs) return undefined;
    try {
      this.socket.sendTimeout = leftUntil(deadlineMs);
      await this.socket.send(request as Buffer);
      return await this.answer(deadlineMs);
    } catch (error) {
      if (this.socket.closed || wouldBlock(error)) return undefined;
      throw error;
    }
  }

  /** Waits for the response. Loops because `receive` fails when ZeroMQ discards a late response to an earlier request. */
  private async answer(deadlineMs: number): Promise<Uint8Array | undefined> {
    while (!this.socket.closed && performance.now() < deadlineMs) {
      this.socket.receiveTimeout = leftUntil(deadlineMs);
      const frames = await receiveOne(this.socket);
      if (frames) return this.guard.mayReceive(frames) ? frames[0] : undefined;
    }
    return undefined;
  }
}

/** The time left, in whole milliseconds. With a timeout of 0, a socket tries once without waiting. */
export function leftUntil(deadlineMs: number): number {
  return Math.max(0, Math.ceil(deadlineMs - performance.now()));
}

// ---- REP ------------------------------------------------------------------------------------------------------------

/** The empty response, sent if the real response is too large or the request was dropped. */
const EMPTY_RESPONSE = new Uint8Array(0);

/** Serves a REP socket until it is closed. Reads one request at a time, and responds to each exactly once. */
export async function serveRequests(socket: zeromq.Reply, guard: SizeGuard, onRequest: OnRequest): Promise<void> {
  while (!socket.closed) {
    const frames = await receiveOne(socket);
    if (!frames) continue;
    const response = guard.mayReceive(frames, 1)
      ? await responseTo(frames[0] as Uint8Array, onRequest)
      : EMPTY_RESPONSE;
    if (socket.closed) return;
    // The send completes synchronously. If the peer is gone, the response is dropped.
    void socket.send((guard.maySend([response]) ? response : EMPTY_RESPONSE) as Buffer);
  }
}

function responseTo(request: Uint8Array, onRequest: OnRequest): Promise<Uint8Array> {
  return new Promise((resolve) => {
    let answered = false;
    onRequest(request, (payload) => {
      invariant(!answered, 'a request must not be answered twice');
      answered = true;
      resolve(payload);
    });
  });
}

// ---- ROUTER ---------------------------------------------------------------------------------------------------------

/**
 * Serves a ROUTER socket until it is closed. Sending never waits (`sendTimeout: 0`), and reports a peer that is gone or does not
 * read (`mandatory`).
 */
export function serveRouter(socket: zeromq.Router, guard: SizeGuard, handlers: RouterHandlers): Router {
  void receiveAll(socket, ([routingId, ...frames]) => {
    const peer = (routingId as Buffer).toString('latin1');
    return guard.mayReceive(frames) ? handlers.onMessage(peer, frames) : undefined;
  });
  return {
    send(peer, frames) {
      if (socket.closed || !guard.maySend(frames)) return;
      // The send completes synchronously, so two calls never overlap. Only an error is reported asynchronously.
      socket.send([Buffer.from(peer, 'latin1'), ...(frames as Buffer[])]).catch((error: NodeJS.ErrnoException) => {
        if (socket.closed) return;
        if (error.code === 'EHOSTUNREACH') handlers.onUndelivered(peer, frames, 'gone');
        else if (error.code === 'EAGAIN') handlers.onUndelivered(peer, frames, 'full');
        else throw error;
      });
    },
    close: () => socket.close(),
  };
}

// ---- DEALER ---------------------------------------------------------------------------------------------------------

/** The delay before retrying a send while the connection is full. */
const RETRY_MS = 2;
/** After this many failed sends in a row, retry less often to save CPU: a cause such as a bad host name can last for days. */
const QUICK_TRIES = 200;
const LATE_RETRY_MS = 100;

/** The part of a socket that an outbox needs. `send` settles at once, and fails with EAGAIN if the connection is full. */
interface Sink {
  send(frames: Buffer[]): Promise<void>;
  close(): void;
}

export type OutboxLimits = Pick<TransportLimits, 'outboxMessages' | 'outboxBytes'>;

/**
 * The send queue of a DEALER socket. While the connection is full, messages wait here in order and sending is retried. Messages
 * beyond the queue's limits are dropped.
 *
 * The socket itself never blocks (`sendTimeout: 0`), because zeromq.js may miss incoming messages while it waits to write.
 */
export class Outbox implements Dealer {
  /**
   * The queued messages. A `Set` is used because it keeps their order and, unlike a long array, removes its first item
   * in constant time.
   */
  private readonly waiting = new Set<{ readonly frames: Frames; readonly bytes: number }>();
  private bytes = 0;
  private sending: Promise<void> | undefined;
  private closed = false;

  constructor(
    private readonly sink: Sink,
    private readonly limits: OutboxLimits,
    private readonly guard: SizeGuard,
  ) {}

  send(frames: Frames): void {
    if (this.closed || !this.guard.maySend(frames)) return;
    const bytes = sizeOf(frames);
    const messages = this.waiting.size;
    if (messages >= this.limits.outboxMessages || (messages > 0 && this.bytes + bytes > this.limits.outboxBytes)) {
      this.guard.drop(frames, 'sent', 'backlog');
      return;
    }
    this.waiting.add({ frames, bytes });
    this.bytes += bytes;
    this.sending ??= this.sendAll();
  }

  /** Resolves when ZeroMQ has taken all messages, or after `timeoutMs`. */
  async flushed(timeoutMs: number): Promise<void> {
    if (this.sending) await settledWithin(timeoutMs, this.sending);
  }

  /** Closes the socket, and drops all waiting messages. */
  close(): void {
    this.closed = true;
    this.waiting.clear();
    this.sink.close();
  }

  private async sendAll(): Promise<void> {
    // The iteration includes the messages that are added meanwhile.
    for (const message of this.waiting) {
      for (let tries = 1; this.waiting.has(message); tries += 1) {
        try {
          await this.sink.send(message.frames as Buffer[]);
          this.waiting.delete(message);
          this.bytes -= message.bytes;
        } catch (error) {
          if (this.closed) return;
          if (!wouldBlock(error)) throw error;
          await sleep(tries < QUICK_TRIES ? RETRY_MS : LATE_RETRY_MS);
        }
      }
    }
    this.sending = undefined;
  }
}
