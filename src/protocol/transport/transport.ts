/**
 * The sockets, as the rest of the program uses them. Sending never blocks and never throws. Received messages arrive by
 * callback. `zeromq.ts` implements this with ZeroMQ, and tests can replace it.
 *
 * The payloads that a callback gets never change. But a short one may keep the memory of others: copy it if you keep it.
 */
import type { RefusalReason } from './security';

export type Frames = readonly Uint8Array[];

/** The routing id that a ROUTER gave to a peer, as an opaque key. It is only valid in this process. */
export type PeerKey = string;

/** Whether a socket's connection is open, as ZeroMQ reports it. This is a hint, not a proof. */
export type LinkState = 'up' | 'down';

/** @param refused why the connection was refused or cannot be tried, if that is known */
export type OnLink = (state: LinkState, refused?: RefusalReason) => void;

/**
 * How a connection notices that the other end is gone: by ZMTP heartbeats, which is the default, or by TCP alone. The latter is for an owner
 * that notices silence itself, and leaves a busy peer nothing to answer.
 */
export type Liveness = 'heartbeats' | 'tcp';

export interface Closable {
  /** Closes the socket and drops what is still queued. May be called more than once. */
  close(): void;
}

export interface Publisher extends Closable {
  /** Sends to all connected subscribers. Those that are too far behind miss the message, without notice. */
  publish(payload: Uint8Array): void;
}

export interface Requester extends Closable {
  /**
   * Asks a question and waits for the answer. Questions to one peer are asked one after the other. Resolves to
   * undefined if no answer comes within `timeoutMs`, or if `limits.peerRequests` are waiting already.
   */
  sendRequest(request: Uint8Array, timeoutMs: number): Promise<Uint8Array | undefined>;
}

export interface Replier extends Closable {}

export interface Dealer extends Closable {
  /** Queues a message. It is dropped if the queue is full, so send important messages again until they are answered. */
  send(frames: Frames): void;
}

export interface Router extends Closable {
  /** Queues a message for one peer. If that peer is gone or does not read, `onUndelivered` is called. */
  send(peer: PeerKey, frames: Frames): void;
}

/** How much is accepted from one peer before it has to wait for us to read. */
export interface Intake {
  readonly messages: number;
  /** The largest frame, bytes. A larger one ends the connection. */
  readonly frameBytes: number;
}

export interface RouterHandlers {
  /** If this returns a promise, reading pauses until it resolves, so that the senders have to wait. */
  onMessage(peer: PeerKey, frames: Frames): void | Promise<void>;
  /** `gone`: the peer is not connected any more. `full`: the peer does not read, and this message was dropped. */
  onUndelivered(peer: PeerKey, frames: Frames, reason: 'gone' | 'full'): void;
  /** Some connection closed. The socket does not say which, so test the peers. */
  onDisconnect(): void;
}

/**
 * Opens sockets. The addresses are those that other processes use. A bound socket may listen on another one, if the
 * network requires that.
 */
export interface Transport {
  /** @throws TransportError if the address is in use or not allowed */
  bindPublisher(address: string): Promise<Publisher>;
  connectSubscriber(address: string, onMessage: (payload: Uint8Array) => void, onLink: OnLink): Closable;
  /** `answer` must be called exactly once for each question. Only then the next question is read. */
  bindReplier(
    address: string,
    onRequest: (request: Uint8Array, answer: (payload: Uint8Array) => void) => void,
  ): Promise<Replier>;
  connectRequester(address: string): Requester;
  /** @param intake stricter limits, for a port that is open to less trusted peers */
  bindRouter(address: string, handlers: RouterHandlers, intake?: Intake): Promise<Router>;
  /**
   * If `onMessage` returns a promise, reading pauses until it resolves. Messages that arrive in the meantime are
   * queued, up to the high-water mark.
   */
  connectDealer(
    address: string,
    onMessage: (frames: Frames) => void | Promise<void>,
    onLink: OnLink,
    liveness?: Liveness,
  ): Dealer;
  /** The public key, in Z85, that the process at this address must have; '' without encryption. */
  keyAt(address: string): string;
  /**
   * Closes all sockets. Waits at most `lingerMs` until queued messages are sent. A peer that is slow to read may still lose them:
   * its next heartbeat resets the connection. So wait for an answer to whatever has to arrive.
   */
  close(lingerMs?: number): Promise<void>;
}

/** What a client needs of the sockets. */
export type ClientTransport = Pick<Transport, 'connectDealer' | 'keyAt'>;

/** An address cannot be bound or connected to. */
export class TransportError extends Error {
  override readonly name = 'TransportError';
  constructor(
    readonly code: 'address-in-use' | 'not-permitted' | 'bad-address',
    readonly address: string,
    options?: { cause?: unknown },
  ) {
    super(`${address}: ${code}`, options);
  }
}
