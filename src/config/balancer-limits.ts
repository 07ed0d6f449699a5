/** The balancer's timeouts, and its limits on the number of clients, their queues and their rates. */
export function balancerLimits(clients: number, electionTimeoutMs: number) {
  return {
    /** A server that was silent for this long counts as dead. */
    deadAfterMs: Math.round(2.5 * electionTimeoutMs),
    /** A client that was silent for this long counts as gone. */
    clientDeadAfterMs: 10_000,
    /** If a server cannot serve for this long, its clients are moved, provided that another server can serve. */
    drainAfterMs: Math.max(2000, 4 * electionTimeoutMs),
    /** The maximum number of concurrent clients. Further ones are refused. */
    clients,
    /**
     * The maximum of unread bytes queued for one client; a single message may exceed it. A client over the limit must catch up from
     * the history. This also limits fast readers to this many bytes per round trip.
     */
    clientQueueBytes: 4 * 1024 * 1024,
    /**
     * The maximum of unread bytes queued for all clients together. Above it, clients with more than their share must catch up from
     * the history. The total stays within twice this limit.
     */
    allQueuesBytes: 128 * 1024 * 1024,
    /**
     * A client must acknowledge what it has read after every this many bytes. A lagging client gets live messages again once it has
     * no more than this unread.
     */
    checkBytes: 256 * 1024,
    /** The rate limit on one client's frames; `framesAtOnce` is the burst size. Excess frames are dropped. */
    framesPerSec: 2000,
    framesAtOnce: 4000,
    /** For the rate limit, a frame counts as one extra frame for every `frameBytes` bytes of its payload. */
    frameBytes: 4096,
  };
}
export type BalancerLimits = Readonly<ReturnType<typeof balancerLimits>>;

/** ZeroMQ's memory overhead per message besides the payload, in bytes. It counts against a client's queue limit. */
export const MESSAGE_BYTES = 256;
/**
 * After this many dropped frames the balancer pauses reading from clients for `PAUSE_MS`. A large frame counts several
 * times, and causes a pause of up to `MAX_PAUSE_MS`. Dropping a frame is not free, because it has to be received and
 * decrypted first. The pauses limit that work, and other clients hardly notice them.
 */
export const DROPS_BEFORE_PAUSE = 16;
/** Towards `DROPS_BEFORE_PAUSE`, a dropped frame counts as one extra frame for every `DROPPED_BYTES` bytes of its payload. */
export const DROPPED_BYTES = 2048;
export const PAUSE_MS = 2;
export const MAX_PAUSE_MS = 8;
/** A gateway may have up to this many times `clientQueueBytes` unread, since it carries many clients. */
export const GATEWAY_QUEUES = 8;

/** Max outstanding flow-control tokens, which a client echoes to confirm what it read. At the limit, the last one is reused. */
export const MAX_CHECKS = 64;

/** The tick interval while probes or retries are pending. Otherwise the balancer sleeps for up to LONGEST_SLEEP_MS. */
export const TICK_MS = 100;
export const LONGEST_SLEEP_MS = 1000;
/** How many clients get a probe message per tick after a disconnect. A failed send reveals which client is gone. */
export const PROBES_PER_TICK = 1000;
/** How many stalled clients (those that stopped reading) are retried per tick. */
export const RETRIES_PER_TICK = 100;
/** The initial backoff before a client that stopped reading is retried. It doubles up to LAST_RETRY_MS. */
export const FIRST_RETRY_MS = 100;
export const LAST_RETRY_MS = 6400;
/**
 * When a new process connects with the ID of a registered server, the balancer must find out whether the old process is
 * still alive. For this long, it ignores the old process's heartbeats, which may have been sent just before it died. If
 * the old process is dead, a send to it fails within this time.
 */
export const CLAIM_SETTLES_MS = 100;
