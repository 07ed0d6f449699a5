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

import type { PersonKey, SessionId } from '../../chat/ids';
import { addCount } from '../../lib/multimap';
import type { RateLimiter } from './rate-limiter';
import { type Payer, TREE_RATE_FACTOR } from './tree-rate';

/** The pause before the next attempt doubles at most this often. */
const MAX_DOUBLINGS = 4;
/** All sessions of a person and their bots together may have as many bytes here as so many sessions. */
const SESSIONS_OF_ONE = 2;

/** Consecutive commands of one session, encoded as the client sent them. */
interface PendingGroup {
  readonly firstSeq: number;
  readonly lastSeq: number;
  readonly bytes: Uint8Array;
  /** Whether the rate limiter has counted it. Proposing it again is free. */
  paid: boolean;
  /** Whether it may be proposed without asking the rate limiter. A deferred group waits while its person is in debt. */
  admitted: boolean;
  /** Whether it arrived while its session had to wait. */
  readonly slowed: boolean;
}

interface PendingSession {
  /** undefined: it is not limited. */
  readonly payer: Payer | undefined;
  /** In order, without gaps between them. They may overlap. */
  groups: PendingGroup[];
  commands: number;
  bytes: number;
  /** How many groups are proposed. These are always the first ones. */
  proposed: number;
  /** When the log last got something of this session, or its oldest group was proposed. On the monotonic clock. */
  progressAtMs: number;
  /** How often it was proposed again since then. */
  retries: number;
  /** When everything was last proposed again because later commands had overtaken earlier ones. */
  overtakenAtMs: number;
}

/** How much may wait here. If there is more, it is refused, and the client sends it again. */
export interface PendingLimits {
  /** For one session. At least the client's window. */
  readonly pendingCommands: number;
  /** For one session. At least the client's window. */
  readonly pendingBytes: number;
  /** For all sessions together. */
  readonly pendingBytesOfAll: number;
  /** For one session that posts too fast … */
  readonly slowedBytes: number;
  /** … and for all of these together. They have their own limit, so that they take no room from the others. */
  readonly slowedBytesOfAll: number;
}

export class Pending {
  private readonly sessions = new Map<SessionId, PendingSession>();
  /** The sessions that have something to propose, in the order of their turns. */
  private readonly turns = new Set<SessionId>();
  private readonly bytesByPayer = new Map<PersonKey, number>();
  private readonly bytesByTree = new Map<PersonKey, number>();
  private bytesOfAll = 0;
  /** The bytes of groups that arrived while their session had to wait. */
  private slowedOfAll = 0;

  constructor(
    private readonly limits: PendingLimits,
    private readonly rateLimiter: RateLimiter,
  ) {}

  /**
   * Keeps a group until it is committed.
   * @param logged the session's last sequence number in the log
   * @returns false if the group is not kept: it is already here, too much is waiting, or an earlier one is missing,
   * which the client has to send first
   */
  add(session: SessionId, logged: number, firstSeq: number, count: number, bytes: Uint8Array): boolean {
    const lastSeq = firstSeq + count - 1;
    const waiting = this.sessions.get(session) ?? newSession(this.rateLimiter.payerOf(session));
    const newest = waiting.groups[waiting.groups.length - 1];
    const reached = Math.max(newest?.lastSeq ?? 0, logged);
    if (newest && lastSeq <= newest.lastSeq) return false;
    if (firstSeq > reached + 1) return false;
    const { pendingCommands, pendingBytes, pendingBytesOfAll, slowedBytes, slowedBytesOfAll } = this.limits;
    if (waiting.commands + count > pendingCommands) return false;
    const slowed = this.rateLimiter.isWaiting(session);
    const [mine, all] = slowed ? [slowedBytes, slowedBytesOfAll] : [pendingBytes, pendingBytesOfAll];
    const ofAll = slowed ? this.slowedOfAll : this.bytesOfAll;
    if (waiting.bytes + bytes.length > mine || ofAll + bytes.length > all) return false;
    if (waiting.payer && !this.fits(waiting.payer, bytes.length)) return false;
    waiting.groups.push({ firstSeq, lastSeq, bytes, paid: false, admitted: false, slowed });
    waiting.commands += count;
    waiting.bytes += bytes.length;
    this.count(waiting, bytes.length, slowed);
    this.sessions.set(session, waiting);
    this.giveTurn(session, waiting);
    return true;
  }

  /** Proposes as much as the replica has room for. */
  proposeTo(
    replica: { readonly roomBytes: number },
    propose: (groups: readonly Uint8Array[]) => void,
    nowMs: number,
  ): void {
    for (const session of this.rateLimiter.takeDue(nowMs)) this.turns.add(session);
    while (this.turns.size > 0 && replica.roomBytes > 0) propose(this.take(replica.roomBytes, nowMs));
  }

  /** Takes about this many bytes of groups to propose, one group of each session in turn. */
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
      // The session goes to the end of the line, and this loop reaches it again.
      if (waiting.proposed < waiting.groups.length) this.turns.add(session);
    }
    return taken;
  }

  /** The log has everything of this session up to `lastSeq`. */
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

  /** The session is served elsewhere, or has ended. */
  forget(session: SessionId): void {
    const waiting = this.sessions.get(session);
    if (!waiting) return;
    for (const { bytes, slowed } of waiting.groups) this.count(waiting, -bytes.length, slowed);
    this.sessions.delete(session);
    this.turns.delete(session);
  }

  /** All sessions are served elsewhere. */
  clear(): void {
    this.sessions.clear();
    this.turns.clear();
    this.bytesByPayer.clear();
    this.bytesByTree.clear();
    this.bytesOfAll = 0;
    this.slowedOfAll = 0;
  }

  /**
   * Later groups of a session overtook earlier ones, so all have to be proposed again. Each group on its way reports
   * this, but once is enough.
   */
  overtaken(session: SessionId, expectedSeq: number, beforeMs: number, nowMs: number): void {
    const waiting = this.sessions.get(session);
    const oldest = waiting?.groups[0];
    if (!waiting || !oldest) return;
    // The command that the log expects is not here. The client will send it again, with all that follow.
    if (oldest.firstSeq > expectedSeq) return this.forget(session);
    if (waiting.overtakenAtMs > beforeMs) return;
    waiting.overtakenAtMs = nowMs;
    this.again(session, waiting);
  }

  /** A round had no room for some commands of this session. They are proposed again, with all that follow. */
  defer(session: SessionId): void {
    const waiting = this.sessions.get(session);
    const oldest = waiting?.groups[0];
    if (!waiting || !oldest) return;
    oldest.admitted = false;
    this.again(session, waiting);
  }

  /** All proposals may be lost. Marks them to be proposed again. */
  allAgain(): void {
    for (const [session, waiting] of this.sessions) this.again(session, waiting);
  }

  /**
   * Marks what had no result for `afterMs` to be proposed again. The time doubles with each attempt: if everything is
   * just slow, more proposals make it slower.
   */
  overdueAgain(afterMs: number, nowMs: number): void {
    for (const [session, waiting] of this.sessions) {
      const patienceMs = afterMs * 2 ** Math.min(waiting.retries, MAX_DOUBLINGS);
      if (waiting.proposed === 0 || nowMs - waiting.progressAtMs < patienceMs) continue;
      waiting.retries += 1;
      this.again(session, waiting);
    }
  }

  /** Call this from time to time. It frees memory. */
  tidy(nowMs: number): void {
    this.rateLimiter.tidy(nowMs);
  }

  private again(session: SessionId, waiting: PendingSession): void {
    waiting.proposed = 0;
    this.giveTurn(session, waiting);
  }

  private admit(session: SessionId, group: PendingGroup, nowMs: number): boolean {
    const [count, bytes] = group.paid ? [0, 0] : [group.lastSeq - group.firstSeq + 1, group.bytes.length];
    if (!this.rateLimiter.admits(session, count, bytes, nowMs)) return false;
    group.paid = group.admitted = true;
    return true;
  }

  /** However much the others of their invitation tree have here, a person may have one group. */
  private fits({ key, root = '' }: Payer, bytes: number): boolean {
    const max = SESSIONS_OF_ONE * this.limits.pendingBytes;
    const [own, ofTree] = [this.bytesByPayer.get(key) ?? 0, this.bytesByTree.get(root) ?? 0];
    return own + bytes <= max && (own === 0 || ofTree + bytes <= TREE_RATE_FACTOR * max);
  }

  private count({ payer }: PendingSession, bytes: number, slowed: boolean): void {
    if (slowed) this.slowedOfAll += bytes;
    else this.bytesOfAll += bytes;
    if (payer) addCount(this.bytesByPayer, payer.key, bytes);
    if (payer?.root) addCount(this.bytesByTree, payer.root, bytes);
  }

  /** Gives the session a turn, unless its next group is new and it has to wait. */
  private giveTurn(session: SessionId, { groups, proposed }: PendingSession): void {
    if (groups[proposed]?.admitted || !this.rateLimiter.isWaiting(session)) this.turns.add(session);
  }
}

function newSession(payer: Payer | undefined): PendingSession {
  const never = Number.NEGATIVE_INFINITY;
  return {
    payer,
    groups: [],
    commands: 0,
    bytes: 0,
    proposed: 0,
    progressAtMs: never,
    retries: 0,
    overtakenAtMs: never,
  };
}
