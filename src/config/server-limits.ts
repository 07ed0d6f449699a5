/** The limits and intervals of a server: for its clients, the balancer, the store, and peers that restore. */

export interface ServerLimits extends RateLimits, PendingLimits {
  /** The interval between heartbeats to each balancer, milliseconds. */
  readonly beatMs: number;
  /** Requests to open a session that are processed per second. Each needs a signature verification. */
  readonly opensPerSecond: number;
  /**
   * Bytes that may wait for the disk, including the write in progress. Beyond that the disk counts as stuck, and the server
   * stops. The same amount may wait to be written to segments before posts are held back. At twice that amount the server accepts
   * no more rounds.
   */
  readonly waitingBytes: number;
  /** The maximum number of reads of the store that are running or queued. More are refused. */
  readonly readings: number;
  /** The maximum number of concurrent reads. Each keeps a page or more in memory. */
  readonly readingsAtOnce: number;
  /** The maximum number of running or queued queries per session. More are refused. Regular clients never reach it. */
  readonly queriesOfClient: number;
  /**
   * One person's rate limit for queries, as a rate and a burst, in bytes of responses plus bytes read to produce them. Queries
   * over the limit are delayed.
   */
  readonly answerBytesPerSec: number;
  readonly answerBytesAtOnce: number;
  /** The fraction of its time that this server may spend reading files for peers that are restoring. */
  readonly restoreShare: number;
  /** How much unused time of `restoreShare` carries over, because a peer's next request always comes a little late. Milliseconds. */
  readonly restoreCreditMs: number;
  /** While people are posting, the pause after each chunk sent to a restoring peer, milliseconds. */
  readonly restorePauseMs: number;
  /**
   * `restorePauseMs` is skipped if more than this many events were posted since the last chunk. A peer that receives data more
   * slowly than it is posted would never catch up.
   */
  readonly restorePauseEvents: number;
  /** The size of a chunk sent to a restoring peer, halved while people are posting. Each chunk takes one round trip. */
  readonly transferChunkBytes: number;
  /** A command that is not committed after this long is proposed again, milliseconds. */
  readonly retryMs: number;
  /** Events in one page of a `read` or `history` answer. */
  readonly pageEvents: number;
  /** Bytes in one page; a single event may have more. */
  readonly pageBytes: number;
  /** How often a server checks the online status of sessions in the log, milliseconds. Must be well below `offlineAfterMs`. */
  readonly touchMs: number;
  /** How long a client may be gone before its session is marked offline, milliseconds. */
  readonly unassignGraceMs: number;
  /** How long there may be no majority before clients are told, milliseconds. */
  readonly noMajorityAfterMs: number;
  /** A server that is more rounds than this behind the cluster takes no clients. */
  readonly servingLagRounds: number;
  /** The minimum time between two erasures, milliseconds. Each one takes a snapshot and rewrites segments. */
  readonly erasePauseMs: number;
  /** Uploads are refused if they would leave fewer free bytes than this on any server's disk. The reserve is for messages. */
  readonly freeBytes: number;
  /** A snapshot and a history segment are written each time this many bytes of round values have been applied. */
  readonly snapshotBytes: number;
  /** This many rounds, even empty ones, count as `snapshotBytes`. Both must be the same on all servers, to produce identical files. */
  readonly snapshotRounds: number;
}

export interface RateLimits {
  /** The sustained rate of one session, in commands per second. */
  readonly postsPerSecond: number;
  /** The number of commands that one session may send in a burst. */
  readonly postBurst: number;
}

/** Bounds on the queue of uncommitted commands. A group that exceeds them is dropped, and the client resends it. */
export interface PendingLimits {
  /** Commands per session. Must be at least the client's send window. */
  readonly pendingCommands: number;
  /** Bytes per session. Must be at least the client's send window. */
  readonly pendingBytes: number;
  /** For all sessions together. */
  readonly pendingBytesOfAll: number;
  /** Bytes per session while it is being rate limited. */
  readonly slowedBytes: number;
  /** Bytes for all rate-limited sessions together. A separate budget, so that they cannot crowd out the other sessions. */
  readonly slowedBytesOfAll: number;
}
