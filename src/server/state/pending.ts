/**
 * Commands that this server's clients submitted and that are not committed yet. A proposal may be lost when the leader
 * changes. So each command stays here, in the order of its session, until it is in the log, and is proposed again if
 * necessary.
 *
 *   add ─▶ [waits] ─ take ─▶ [proposed] ─ settle ─▶
 *             ▲                  │
 *             └──── again ───────┘
 *
 * Sessions take turns, one group at a time, as long as the Paxos replica has room. A session that posts too fast has to
 * wait (rate-limiter.ts).
 */

import type { PersonKey, SessionId } from '../../chat/values/ids';
import type { PendingLimits } from '../../config/server-limits';
import { backoff } from '../../lib/backoff';
import { addCount } from '../../lib/multimap';
import type { RateLimiter } from './rate-limiter';

/** The retry backoff grows to at most this multiple of the first timeout. */
const MAX_BACKOFF_FACTOR = 16;
/** A person's sessions and bots together may queue this multiple of one session's `pendingBytes`. */
const PERSON_BYTES_FACTOR = 2;

/** Consecutive commands of one session, encoded as the client sent them. */
interface PendingGroup {
  readonly firstSeq: number;
  readonly lastSeq: number;
  readonly bytes: Uint8Array;
  /** Whether the group has been charged to the rate limit. A retry after a lost proposal is free. */
  paid: boolean;
  /**
   * Whether these commands have passed the rate limiter. This is reset if the state machine postpones them because
   * their round was full: they are then written to the log a second time, so their bytes are charged again.
   */
  admitted: boolean;
  /** Whether the group arrived while its session was being rate limited. */
  readonly slowed: boolean;
}

interface PendingSession {
  /** The session's budget owner, whose rate limit it counts against; undefined if the session is exempt. */
  readonly budgetOwner: PersonKey | undefined;
  /** The session's uncommitted batches of commands, in sequence order. Their sequence numbers may overlap, but have no gaps. */
  groups: PendingGroup[];
  commands: number;
  bytes: number;
  /** How many entries at the start of `groups` have been proposed to Paxos. */
  proposed: number;
  /** When a group of this session was last committed, or its oldest group was proposed. On the monotonic clock. */
  progressAtMs: number;
  /** The number of retries since a group was last committed. */
  retries: number;
  /** When all of the session's commands were last proposed again because they had reached the log out of order. */
  overtakenAtMs: number;
}

export class Pending {
  private readonly sessions = new Map<SessionId, PendingSession>();
  /** The sessions that have groups to propose, in round-robin order. */
  private readonly turns = new Set<SessionId>();
  private readonly bytesByBudgetOwner = new Map<PersonKey, number>();
  private bytesOfAll = 0;
  /** The total bytes of groups that arrived while their session was being rate limited. */
  private slowedOfAll = 0;

  constructor(
    private readonly limits: PendingLimits,
    private readonly rateLimiter: RateLimiter,
  ) {}

  /**
   * Queues a group until it is committed.
   * @param logged the session's last sequence number in the log
   * @returns false if the group is dropped: it is a duplicate, a queue limit is reached, or an earlier group is missing, which
   * the client has to send first
   */
  add(session: SessionId, logged: number, firstSeq: number, count: number, bytes: Uint8Array): boolean {
    if (!this.accepts(session, logged, firstSeq, count, bytes.length)) return false;
    const lastSeq = firstSeq + count - 1;
    const waiting = this.sessions.get(session) ?? newSession(this.rateLimiter.budgetOwnerOf(session));
    const slowed = this.rateLimiter.isWaiting(session);
    waiting.groups.push({ firstSeq, lastSeq, bytes, paid: false, admitted: false, slowed });
    waiting.commands += count;
    waiting.bytes += bytes.length;
    this.count(waiting, bytes.length, slowed);
    this.sessions.set(session, waiting);
    this.schedule(session, waiting);
    return true;
  }

  /** Whether `add` would queue a group of this size. */
  accepts(session: SessionId, logged: number, firstSeq: number, count: number, bytes: number): boolean {
    const lastSeq = firstSeq + count - 1;
    const waiting = this.sessions.get(session) ?? newSession(this.rateLimiter.budgetOwnerOf(session));
    const newest = waiting.groups[waiting.groups.length - 1];
    const reached = Math.max(newest?.lastSeq ?? 0, logged);
    if (newest && lastSeq <= newest.lastSeq) return false;
    if (firstSeq > reached + 1) return false;
    const { pendingCommands, pendingBytes, pendingBytesOfAll, slowedBytes, slowedBytesOfAll } = this.limits;
    if (waiting.commands + count > pendingCommands) return false;
    const slowed = this.rateLimiter.isWaiting(session);
    const [sessionLimit, totalLimit] = slowed ? [slowedBytes, slowedBytesOfAll] : [pendingBytes, pendingBytesOfAll];
    const ofAll = slowed ? this.slowedOfAll : this.bytesOfAll;
    if (waiting.bytes + bytes > sessionLimit || ofAll + bytes > totalLimit) return false;
    return (
      !waiting.budgetOwner ||
      (this.bytesByBudgetOwner.get(waiting.budgetOwner) ?? 0) + bytes <= PERSON_BYTES_FACTOR * pendingBytes
    );
  }

  /** Proposes queued commands until none is ready or the Paxos replica's queue is full. */
  proposeTo(
    replica: { readonly capacityBytes: number },
    propose: (groups: readonly Uint8Array[]) => void,
    nowMs: number,
  ): void {
    for (const session of this.rateLimiter.takeDue(nowMs)) this.turns.add(session);
    while (this.turns.size > 0 && replica.capacityBytes > 0) propose(this.take(replica.capacityBytes, nowMs));
  }

  /** Returns about `maxBytes` of queued commands to propose, taking one batch from each session in turn. */
  take(maxBytes: number, nowMs: number): readonly Uint8Array[] {
    const taken: Uint8Array[] = [];
    let bytes = 0;
    for (const session of this.turns) {
      if (bytes >= maxBytes) break;
      this.turns.delete(session);
      const waiting = this.sessions.get(session);
      const group = waiting?.groups[waiting.proposed];
      if (!waiting || !group) continue;
      if (!group.admitted && !this.admit(session, group, nowMs)) continue;
      if (waiting.proposed === 0) waiting.progressAtMs = nowMs;
      waiting.proposed += 1;
      taken.push(group.bytes);
      bytes += group.bytes.length;
      // Move the session to the back of the queue. This loop will reach it again.
      if (waiting.proposed < waiting.groups.length) this.turns.add(session);
    }
    return taken;
  }

  /** Drops the session's groups up to `lastSeq`, which are now committed. */
  settle(session: SessionId, lastSeq: number, nowMs: number): void {
    const waiting = this.sessions.get(session);
    if (!waiting) return;
    let settled = 0;
    for (const group of waiting.groups) {
      if (group.lastSeq > lastSeq) break;
      waiting.commands -= group.lastSeq - group.firstSeq + 1;
      waiting.bytes -= group.bytes.length;
      this.count(waiting, -group.bytes.length, group.slowed);
      settled += 1;
    }
    if (settled === 0) return;
    waiting.groups.splice(0, settled);
    waiting.proposed = Math.max(0, waiting.proposed - settled);
    waiting.progressAtMs = nowMs;
    waiting.retries = 0;
    if (waiting.groups.length === 0) this.forget(session);
  }

  /** Drops the groups of a session that has ended or moved to another server. */
  forget(session: SessionId): void {
    const waiting = this.sessions.get(session);
    if (!waiting) return;
    for (const { bytes, slowed } of waiting.groups) this.count(waiting, -bytes.length, slowed);
    this.sessions.delete(session);
    this.turns.delete(session);
  }

  /** Drops the groups of all sessions. Their clients will reconnect and resend them. */
  clear(): void {
    for (const session of this.sessions.keys()) this.forget(session);
    this.turns.clear();
  }

  /**
   * Proposes all of a session's pending commands again, because they reached the log out of order. One missing command
   * causes this call once for each later group of commands in flight, so nothing is done if they were already proposed
   * again after `beforeMs`.
   */
  overtaken(session: SessionId, expectedSeq: number, beforeMs: number, nowMs: number): void {
    const waiting = this.sessions.get(session);
    const oldest = waiting?.groups[0];
    if (!waiting || !oldest) return;
    // The command that the log expects next is not in this queue. Drop the queue; the client resends that command and
    // all later ones.
    if (oldest.firstSeq > expectedSeq) return this.forget(session);
    if (waiting.overtakenAtMs > beforeMs) return;
    waiting.overtakenAtMs = nowMs;
    this.requeue(session, waiting);
  }

  /** Proposes a session's commands again, after the state machine postponed some because their round had reached its work limit. */
  defer(session: SessionId): void {
    const waiting = this.sessions.get(session);
    if (!waiting) return;
    for (const group of waiting.groups) group.admitted = false;
    this.requeue(session, waiting);
  }

  /** Marks all groups to be proposed again, because a leader change may have lost them. */
  requeueAll(): void {
    for (const [session, waiting] of this.sessions) this.requeue(session, waiting);
  }

  /**
   * Marks a session's groups to be proposed again if it has made no progress for `afterMs`. The timeout doubles with each retry,
   * because more proposals would only make a slow cluster slower.
   */
  requeueOverdue(afterMs: number, nowMs: number): void {
    for (const [session, waiting] of this.sessions) {
      const timeoutMs = backoffMs(afterMs, waiting.retries);
      if (waiting.proposed === 0 || nowMs - waiting.progressAtMs < timeoutMs) continue;
      waiting.retries += 1;
      this.requeue(session, waiting);
    }
  }

  private requeue(session: SessionId, waiting: PendingSession): void {
    waiting.proposed = 0;
    this.schedule(session, waiting);
  }

  private admit(session: SessionId, group: PendingGroup, nowMs: number): boolean {
    const count = group.paid ? 0 : group.lastSeq - group.firstSeq + 1;
    if (!this.rateLimiter.admits(session, count, group.bytes.length, nowMs)) return false;
    group.paid = group.admitted = true;
    return true;
  }

  private count({ budgetOwner }: PendingSession, bytes: number, slowed: boolean): void {
    if (slowed) this.slowedOfAll += bytes;
    else this.bytesOfAll += bytes;
    if (budgetOwner) addCount(this.bytesByBudgetOwner, budgetOwner, bytes);
  }

  /** Gives the session a turn to propose, unless its next commands are waiting for the rate limiter. */
  private schedule(session: SessionId, { groups, proposed }: PendingSession): void {
    if (groups[proposed]?.admitted || !this.rateLimiter.isWaiting(session)) this.turns.add(session);
  }
}

/** How long a proposal may stay uncommitted after this many retries. */
export function backoffMs(firstMs: number, retries: number): number {
  return firstMs * backoff(1, MAX_BACKOFF_FACTOR, retries);
}

function newSession(budgetOwner: PersonKey | undefined): PendingSession {
  const never = Number.NEGATIVE_INFINITY;
  return {
    budgetOwner,
    groups: [],
    commands: 0,
    bytes: 0,
    proposed: 0,
    progressAtMs: never,
    retries: 0,
    overtakenAtMs: never,
  };
}
