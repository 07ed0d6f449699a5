/**
 * The socket interface that the rest of the program uses. Sending never blocks and never throws. Received messages arrive by
 * callback. `zeromq.ts` implements it with ZeroMQ, and tests can replace it.
 *
 * Received payloads are never modified. A short one may pin a larger shared buffer, so copy it before keeping it.
 */
import type { RefusalReason } from './security';

export type Frames = readonly Uint8Array[];

/** Handles a received message. If it returns a promise, reading from the socket pauses until that resolves. */
export type OnFrames = (frames: Frames) => void | Promise<void>;

/** Handles a request, and must call `respond` exactly once. The next request is read only after that. */
export type OnRequest = (request: Uint8Array, respond: (payload: Uint8Array) => void) => void;

/** The routing id that a ROUTER gave to a peer, as an opaque key. It is only valid in this process. */
export type PeerKey = string;

/** Whether a socket's connection is open, as ZeroMQ reports it. A dead peer stays `up` until its failure is detected. */
export type ConnectionState = 'up' | 'down';

/**
 * Reports a connection's state.
 * @param refused why the connection was refused or cannot be attempted, if that is known
 */
export type OnConnectionChange = (state: ConnectionState, refused?: RefusalReason) => void;

/**
 * How a connection detects a dead peer: by ZMTP heartbeats (the default), or by TCP keepalive alone. Use 'tcp' if the caller
 * detects silence itself; a busy peer then has no heartbeats to answer.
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
   * Sends a request and waits for the response. Requests to one peer are sent one at a time. Resolves to undefined if no response
   * comes within `timeoutMs`, or if the queue of requests for this peer is full.
   */
  sendRequest(request: Uint8Array, timeoutMs: number): Promise<Uint8Array | undefined>;
}

export interface Dealer extends Closable {
  /** Queues a message, or drops it if the queue is full. Callers must retry important messages until they are answered. */
  send(frames: Frames): void;
  /** Present if the other end is a gateway. A login through it must sign the gateway's URL (ADR 69). */
  gateway?(): DialledGateway | undefined;
  /** Whether the other end is a gateway of the previous release. Such a gateway silently drops the queries that it cannot decode. */
  isOldGateway?(): boolean;
}

export interface DialledGateway {
  readonly url: string;
  /** The chat's URL, as the gateway claims it. Undefined if the chat has none. */
  readonly chatUrl: string | undefined;
}

export interface Router extends Closable {
  /** Queues a message for one peer. If that peer is gone or does not read, `onUndelivered` is called. */
  send(peer: PeerKey, frames: Frames): void;
}

/** Per-peer receive limits. Once `messages` unread messages are queued, the peer has to wait (backpressure). */
export interface Intake {
  readonly messages: number;
  /** The maximum size of a frame. A larger frame closes the connection. */
  readonly frameBytes: number;
}

export interface RouterHandlers {
  /** If this returns a promise, reading pauses until it resolves, so that the senders have to wait. */
  onMessage(peer: PeerKey, frames: Frames): void | Promise<void>;
  /** `gone`: the peer is not connected any more. `full`: the peer does not read, and this message was dropped. */
  onUndelivered(peer: PeerKey, frames: Frames, reason: 'gone' | 'full'): void;
  /** Called when a connection has closed. ZeroMQ does not report which one, so the handler has to probe its peers. */
  onDisconnect(): void;
}

/**
 * Opens sockets. All addresses are the advertised ones, which other processes connect to. A bound socket may listen on a
 * different address if the network requires it.
 */
export interface Transport {
  /** @throws TransportError if the address is in use or not allowed */
  bindPublisher(address: string): Promise<Publisher>;
  connectSubscriber(
    address: string,
    onMessage: (payload: Uint8Array) => void,
    onConnectionChange: OnConnectionChange,
  ): Closable;
  bindReplier(address: string, onRequest: OnRequest): Promise<Closable>;
  connectRequester(address: string): Requester;
  /** @param intake stricter limits, for a port that is open to less trusted peers */
  bindRouter(address: string, handlers: RouterHandlers, intake?: Intake): Promise<Router>;
  /** While `onMessage` pauses reading, incoming messages are queued, up to the high-water mark. */
  connectDealer(
    address: string,
    onMessage: OnFrames,
    onConnectionChange: OnConnectionChange,
    liveness?: Liveness,
  ): Dealer;
  /** The public key, in Z85, that the process at this address must have; '' without encryption. */
  keyAt(address: string): string;
  /**
   * Closes all sockets, waiting up to `lingerMs` for queued messages to be sent. A peer that reads slowly may still
   * lose them, because its next heartbeat to the closed socket resets the connection. If a message must arrive, wait
   * for its response before closing.
   */
  close(lingerMs?: number): Promise<void>;
}

/** The part of `Transport` that a client needs. */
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
