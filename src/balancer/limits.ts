/** The limits of the balancer. */
export interface BalancerLimits {
  /** A server that was silent for this long counts as dead. */
  readonly deadAfterMs: number;
  /** A client that was silent for this long counts as gone. */
  readonly clientDeadAfterMs: number;
  /** A server that cannot serve for this long loses its clients, if another server can. Milliseconds. */
  readonly drainAfterMs: number;
  /** The most clients at the same time. More are refused. */
  readonly clients: number;
  /**
   * The most bytes that a client may have to read; a single message may exceed this. A client with more has to catch up
   * from the history. This also limits fast readers, to this many bytes in each round trip.
   */
  readonly clientQueueBytes: number;
  /**
   * The same for all clients together. Beyond it, clients with more than their share have to catch up from the history.
   * At most twice as much can be waiting.
   */
  readonly allQueuesBytes: number;
  /**
   * After this many bytes a client is asked to show that it has read them. A client that catches up is live again when
   * it has no more than this to read.
   */
  readonly checkBytes: number;
  /** Frames read from one client, per second and at once. More are dropped. */
  readonly framesPerSec: number;
  readonly framesAtOnce: number;
  /** A large frame counts several times: once more for every `frameBytes` bytes of its payload. */
  readonly frameBytes: number;
}

/**
 * The memory that ZeroMQ needs for a message besides its payload, bytes. That is for three parts and a routing frame.
 */
export const MESSAGE_BYTES = 256;
/**
 * After this many dropped frames the balancer pauses reading from clients for `REST_MS`. A large frame counts several
 * times, and causes a pause of up to `LONGEST_REST_MS`. Dropping a frame is not free, because it has to be received and
 * decrypted first. The pauses limit that work, and others hardly notice them.
 */
export const DROPS_BEFORE_REST = 16;
/** A large dropped frame counts several times: once more for every `DROPPED_BYTES` bytes of its payload. */
export const DROPPED_BYTES = 2048;
export const REST_MS = 2;
export const LONGEST_REST_MS = 8;
/** The link of a gateway may have as much to read as this many clients. */
export const CONNECTION_QUEUES = 8;

/** The most tokens that a client may leave unanswered. After that it gets the last one again. */
export const MAX_CHECKS = 64;

/** The time between two ticks while there is work for them, and the longest one otherwise. Milliseconds. */
export const TICK_MS = 100;
export const LONGEST_SLEEP_MS = 1000;
/** How many clients each tick tests after some connection closed. */
export const PROBES_PER_TICK = 1000;
/** How many clients that do not read are tried again in each tick. */
export const RETRIES_PER_TICK = 100;
/** The pause before a client that does not read is tried again. It doubles from the first to the last value. */
export const FIRST_RETRY_MS = 100;
export const LAST_RETRY_MS = 6400;
/**
 * A beat shows that a server is alive only this long after another process claimed its id, milliseconds. Before that, the beat
 * may be an old one. If the server is gone, a message to it fails within this time.
 */
export const CLAIM_SETTLES_MS = 100;
