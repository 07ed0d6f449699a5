/** The limits and intervals of a server: for its clients, the balancer, the store, and peers that restore. */

import type { PendingLimits } from './clients/pending';
import type { RateLimits } from './clients/rate-limiter';

export interface ServerLimits extends RateLimits, PendingLimits {
  /** Time between two signs of life to the balancer, milliseconds. */
  readonly beatMs: number;
  /** Session openings checked in a second. Each has a signature to verify. */
  readonly opensPerSecond: number;
  /**
   * Bytes that may wait for the disk, including what it is writing. With more than that the disk counts as stuck, and
   * the server stops. As much again may wait to become volumes; then posts wait. With twice as much, the server takes no
   * more rounds.
   */
  readonly waitingBytes: number;
  /** Readings of the store that run or wait. More are refused. */
  readonly readings: number;
  /** Readings that run at the same time. Each keeps a page or more in memory. */
  readonly readingsAtOnce: number;
  /** Questions of one session that run or wait. More are refused. Clients never have this many. */
  readonly queriesOfClient: number;
  /**
   * Bytes that one person may get in answers, including what is read for them: per second, and at once. Then their
   * questions wait.
   */
  readonly answerBytesPerSec: number;
  readonly answerBytesAtOnce: number;
  /** The share of its time that this server may spend reading for peers that restore … */
  readonly restoreShare: number;
  /** … Time that it did not use counts for later, up to this much, because peers ask a little late. Milliseconds. */
  readonly restoreCreditMs: number;
  /** While people post, the pause after each piece that a peer gets, milliseconds … */
  readonly restorePauseMs: number;
  /**
   * … unless this many events were posted since the last piece. A peer that gets less than what is posted would never
   * finish.
   */
  readonly restorePauseEvents: number;
  /** Bytes of a file that a peer gets at once, half of it while people post. Each piece takes a round trip. */
  readonly pieceBytes: number;
  /** A command that is not committed after this long is proposed again, milliseconds. */
  readonly retryMs: number;
  /** Events in one page of a `read` or `history` answer. */
  readonly pageEvents: number;
  /** Bytes in one page; a single event may have more. */
  readonly pageBytes: number;
  /** How often a server looks whether the log is right about who is here, milliseconds. Much shorter than `offlineAfterMs`. */
  readonly touchMs: number;
  /** How long a client may be gone before its session is marked offline, milliseconds. */
  readonly detachGraceMs: number;
  /** How long there may be no majority before clients are told, milliseconds. */
  readonly noMajorityAfterMs: number;
  /** A server that is more rounds than this behind the cluster takes no clients. */
  readonly servingLagRounds: number;
  /** The least time between two erasures, milliseconds. Each takes a snapshot, and writes volumes again. */
  readonly erasePauseMs: number;
  /** No file is taken that would leave less than this on the disk of a server, bytes. The rest is for talk. */
  readonly freeBytes: number;
  /** A snapshot is taken, and a volume of history written, each time that this many bytes of values were applied … */
  readonly snapshotBytes: number;
  /** … where this many rounds count as much as those bytes. All servers need the same numbers, to write the same files. */
  readonly snapshotRounds: number;
}
