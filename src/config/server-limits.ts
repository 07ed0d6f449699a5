/** The limits and intervals of a server: for its clients, the balancer, the store, and peers that copy its data. */

import { FIRST_LIMITS } from '../chat/values/limits';
import type { PaxosLimits } from '../paxos/options';
import type { LimitSettings } from './limits';

const MIB = 1024 * 1024;

export function serverLimits(settings: LimitSettings, paxos: PaxosLimits, deadAfterMs: number) {
  return {
    /** The interval between heartbeats to each balancer, milliseconds. */
    beatMs: Math.min(250, deadAfterMs / 4),
    /** Requests to open a session that are processed per second. Each needs a signature verification. */
    opensPerSecond: 3000,
    /**
     * The maximum bytes queued for the journal, including the write in progress. Above it, the server assumes a stuck disk and
     * exits. Also limits chat history not yet written to segment files: at this size the server delays new posts, and at twice
     * this size it stops accepting Paxos rounds.
     */
    waitingBytes: 64 * MIB,
    /** The maximum number of reads of the store that are running or queued. More are refused. */
    readings: 256,
    /** The maximum number of concurrent reads. Each keeps a page or more in memory. */
    readingsAtOnce: 16,
    /** The maximum number of running or queued queries per session. More are refused. Regular clients never reach it. */
    queriesOfClient: 16,
    /**
     * One person's rate limit for queries, as a rate and a burst, in bytes of responses plus bytes read to produce them. Queries
     * over the limit are delayed. The burst covers the start of a client with unread messages in hundreds of rooms.
     */
    answerBytesPerSec: 16 * MIB,
    answerBytesAtOnce: 8 * MIB,
    /**
     * The budget for all queries in one tick, in the same bytes as `answerBytesPerSec`. Using it up takes some tens of
     * milliseconds. Further queries wait for the next tick.
     */
    answerBytesPerTick: 4 * MIB,
    /**
     * Bulk queries wait while their gateway has not confirmed this many bytes of bulk answers (ADR 110). The window grows by
     * `relayBytesPerMs` for each millisecond of the round trip, which is about as much as a gateway can handle.
     */
    relayWindowBytes: 128 * 1024,
    relayBytesPerMs: 48 * 1024,
    /** The fraction of its time that this server may spend reading files for peers that catch up by copying its data. */
    restoreShare: 3 / 4,
    /** The burst allowance of the `restoreShare` limit, in milliseconds. It makes up for idle time between a peer's requests. */
    restoreCreditMs: 50,
    /** While people are posting, the pause after each chunk sent to a restoring peer, milliseconds. */
    restorePauseMs: 40,
    /**
     * The pause `restorePauseMs` is skipped if more than this many events were posted since the last chunk. Otherwise the
     * peer could receive data more slowly than people post it, and would never catch up.
     */
    restorePauseEvents: 200,
    /** The size of a chunk sent to a restoring peer, halved while people are posting. Each chunk takes one round trip. */
    transferChunkBytes: MIB,
    /** A command that is not committed after this long is proposed again, milliseconds. */
    retryMs: Math.max(2000, 2 * paxos.requestTimeoutMs),
    /** Events in one page of a `read` or `history` answer. */
    pageEvents: 500,
    /** Bytes in one page; a single event may have more. */
    pageBytes: MIB / 2,
    /**
     * How often a server corrects the online status of sessions in the log to match its connections. Keep well below
     * `offlineAfterMs`, or a brief disconnect could mark a session offline.
     */
    touchMs: 10_000,
    /** How long after a client has left its session is marked offline, milliseconds. */
    unassignGraceMs: 2000,
    /**
     * Another gateway takes over the notifications once the sending gateway, or its server, is silent for this many
     * milliseconds.
     */
    senderSilenceMs: Math.max(3000, 2 * deadAfterMs),
    /**
     * When the sending gateway's server has failed with its host, the gateway has this many milliseconds to move to another
     * server. It exceeds `deadAfterMs`, for which a balancer may go on assigning clients to the failed one.
     */
    senderMoveMs: Math.max(1000, 1.4 * deadAfterMs),
    /** How long there may be no majority before clients are told, milliseconds. */
    noMajorityAfterMs: Math.max(1000, 2 * paxos.electionTimeoutMs),
    /** A server that is more rounds than this behind the cluster takes no clients. */
    servingLagRounds: 16 * paxos.windowRounds,
    /**
     * The minimum time between two erasures of deleted data from disk, in milliseconds, because each erasure rewrites
     * history files. It is doubled if only the old texts of edited messages are waiting.
     */
    erasePauseMs: 20_000,
    /** Uploads are refused if they would leave fewer free bytes than this on any server's disk. The reserve is for messages. */
    freeBytes: 256 * MIB,
    /** A snapshot and a chat history file (segment) are written each time this many bytes of log entries have been applied. */
    snapshotBytes: settings.snapshotBytes,
    /** Max rounds between snapshots. This and `snapshotBytes` must be the same on all servers, so that their files are identical. */
    snapshotRounds: 16_384,
    /** The approximate size of one part of a snapshot, in bytes. Changing it changes the data format. */
    snapshotPartBytes: 128 * 1024,
    /** The sustained rate of one session, in commands per second. */
    postsPerSecond: settings.postsPerSecond,
    /** The number of commands that one session may send in a burst. */
    postBurst: settings.postBurst,
    /** Max uncommitted commands per session. Must be at least the client's send window. */
    pendingCommands: FIRST_LIMITS.sessionWindow,
    /** Max bytes of uncommitted commands per session. Must be at least the client's send window. */
    pendingBytes: 2 * MIB,
    /** Max bytes of uncommitted commands of all sessions together. */
    pendingBytesOfAll: 32 * MIB,
    /** Max bytes of commands that one session may have waiting for its rate limit. */
    slowedBytes: MIB / 4,
    /** Max queued bytes of all rate-limited sessions. A separate budget, so that they cannot crowd out the other sessions. */
    slowedBytesOfAll: 8 * MIB,
  };
}
export type ServerLimits = Readonly<ReturnType<typeof serverLimits>>;

export type QueryLimits = Pick<
  ServerLimits,
  'queriesOfClient' | 'answerBytesPerSec' | 'answerBytesAtOnce' | 'answerBytesPerTick'
>;
export type RateLimits = Pick<ServerLimits, 'postsPerSecond' | 'postBurst'>;
/** Bounds on the queue of uncommitted commands. A batch that exceeds them is dropped, and the client resends it. */
export type PendingLimits = Pick<
  ServerLimits,
  'pendingCommands' | 'pendingBytes' | 'pendingBytesOfAll' | 'slowedBytes' | 'slowedBytesOfAll'
>;
