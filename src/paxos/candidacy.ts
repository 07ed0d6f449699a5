/**
 * How a candidate becomes leader: first pre-votes, then phase 1 of Paxos.
 *
 *   PreVote(ballot, committed) ─▶ PreVoteReply(granted, promised, leader, committed)
 *   Prepare(ballot, from)      ─▶ Promise(granted, ballot, page, next), page by page
 *
 * This file tracks the candidate's requests, the replies and its time limit. election.ts owns the role itself.
 */
import { backoff } from '../lib/backoff';
import { type Ballot, compareBallots, type Round, type ServerId } from './ballot';
import type { ReplicaContext } from './context';
import type { AcceptedValue, CrashVector, PromiseMessage } from './messages';
import { ROUNDS_AHEAD } from './options';
import { Quorum } from './quorum';

/**
 * The pre-vote phase asks whether a majority would vote for this server if it raised its ballot. Asking raises no
 * ballot, so a server that was paused or isolated learns that there is a leader without deposing it. (Ongaro,
 * Consensus: Bridging Theory and Practice, 2014, 9.6.)
 */
export class PreVotes {
  private readonly granted = new Set<ServerId>();
  private readonly refused = new Set<ServerId>();
  /** When to retry the request, for each peer that has not granted its pre-vote. */
  private readonly retryAtMs = new Map<ServerId, number>();

  constructor(
    private readonly context: ReplicaContext,
    private readonly ballot: Ballot,
  ) {
    this.granted.add(context.me);
    for (const peer of context.membership.peers) this.sendRequest(peer);
  }

  get won(): boolean {
    return this.granted.size >= this.context.membership.majority;
  }

  /** Whether so many peers refused that a majority is no longer possible. */
  get lost(): boolean {
    const { servers, majority } = this.context.membership;
    return servers.length - this.refused.size < majority;
  }

  onGranted(from: ServerId): void {
    this.granted.add(from);
    this.refused.delete(from);
    this.retryAtMs.delete(from);
  }

  /** Records a refusal and schedules an early retry, because a peer that has just started refuses but can vote a moment later. */
  onRefused(from: ServerId): void {
    if (this.granted.has(from)) return;
    this.refused.add(from);
    this.retryAtMs.set(from, this.context.nowMs + this.context.limits.heartbeatMs);
  }

  requestAgain(peer: ServerId): void {
    if (!this.granted.has(peer)) this.sendRequest(peer);
  }

  tick(): void {
    for (const [peer, dueMs] of this.retryAtMs) if (this.context.nowMs >= dueMs) this.sendRequest(peer);
  }

  private sendRequest(peer: ServerId): void {
    const { nowMs, limits, outbox, memory } = this.context;
    this.retryAtMs.set(peer, nowMs + limits.requestTimeoutMs);
    outbox.sendRequest(peer, { type: 'PreVote', ballot: this.ballot, committed: memory.committed });
  }
}

/**
 * Phase 1: asks every acceptor to promise the ballot, for all rounds from the candidate's committed prefix on, and
 * collects the values that they have accepted there. For each round it adopts the value with the highest ballot.
 *
 * A promise counts once its last page has arrived, and only as long as no newer incarnation of that server is known: a
 * server that lost its state may have forgotten the promise (recovery.ts explains why this is enough). Values from a
 * promise that does not count are adopted as well. That is safe, because each was really proposed in its ballot, and
 * Paxos always allows adopting the value of a higher ballot.
 */
export class PhaseOne {
  /** For each uncommitted round, the value with the highest ballot that any acceptor reported. */
  readonly adopted = new Map<Round, AcceptedValue>();
  private readonly from: Round;
  private readonly promises: Quorum;
  /** For each peer that has not promised yet: the first round of the page to request, and when to retry. */
  private readonly awaited = new Map<ServerId, { from: Round; retryAtMs: number }>();

  /** The candidate first promises the ballot itself. Prepare is sent to the peers once that promise is durable. */
  constructor(
    private readonly context: ReplicaContext,
    readonly ballot: Ballot,
  ) {
    const { memory, membership } = context;
    memory.promise(ballot);
    this.from = memory.committed;
    this.promises = new Quorum(membership);
    this.promises.add(context.me, memory.incarnation);
    for (let round = this.from; round < memory.log.end; round += 1) {
      const held = memory.log.get(round);
      if (held) this.adopt(held);
    }
    for (const peer of membership.peers) this.sendRequest(peer, this.from);
  }

  get won(): boolean {
    return this.promises.reached;
  }

  /** Handles one page of a promise. The caller must first merge `promise.vector`, which shows which servers have lost state. */
  onPromise(from: ServerId, promise: PromiseMessage): void {
    const awaited = this.awaited.get(from);
    if (awaited?.from !== promise.from) return this.context.ignore('late answer');
    const position = this.context.membership.position(from);
    const incarnation = promise.vector[position] ?? 0;
    if (incarnation === 0 || incarnation < this.context.incarnationOf(from))
      return this.context.ignore('stale incarnation');
    const tooFar = promise.accepted.some(({ round }) => round >= this.context.memory.committed + ROUNDS_AHEAD);
    if (tooFar) return this.context.ignore('too far ahead');
    this.context.memory.noteVoteSummary(position, promise.ballot, 0);
    for (const value of promise.accepted) this.adopt(value);
    if (promise.next > promise.from) return this.sendRequest(from, promise.next);
    this.awaited.delete(from);
    this.promises.add(from, incarnation);
  }

  /** Retries Prepare soon. A peer that refuses without naming a higher ballot may still be starting, and able to vote shortly. */
  onRefused(from: ServerId): void {
    const awaited = this.awaited.get(from);
    if (awaited) awaited.retryAtMs = this.context.nowMs + this.context.limits.heartbeatMs;
  }

  /** Discards the promises of servers that lost their state, and restarts every incomplete promise from its first page. */
  onIncarnations(vector: CrashVector): void {
    this.promises.discardStale(vector);
    for (const peer of this.context.membership.peers) {
      if (this.promises.has(peer)) continue;
      const retryAtMs = this.awaited.get(peer)?.retryAtMs ?? Number.NEGATIVE_INFINITY;
      this.awaited.set(peer, { from: this.from, retryAtMs });
    }
  }

  tick(): void {
    for (const [peer, { from, retryAtMs }] of this.awaited)
      if (this.context.nowMs >= retryAtMs) this.sendRequest(peer, from);
  }

  private sendRequest(peer: ServerId, from: Round): void {
    const { nowMs, limits, outbox, memory } = this.context;
    this.awaited.set(peer, { from, retryAtMs: nowMs + limits.requestTimeoutMs });
    const message = { type: 'Prepare', ballot: this.ballot, from, incarnation: memory.incarnation } as const;
    outbox.afterDurable({ type: 'request', to: peer, message });
  }

  private adopt(value: AcceptedValue): void {
    if (value.round < this.from) return;
    const existing = this.adopted.get(value.round);
    if (!existing || compareBallots(value.ballot, existing.ballot) > 0) this.adopted.set(value.round, value);
  }
}

/** The upper bound on a candidate's time limit, in election timeouts. */
const MAX_TIMEOUTS = 64;

/**
 * The adaptive time limit for a candidate, whether this server or another. It is derived from earlier elections, because a
 * promise is sent only once it is durable and disks may be slow. With a fixed limit that is too short, every candidate would give
 * up and no leader would ever be elected.
 */
export class CandidateTime {
  /** The current time limit, in election timeouts. */
  timeouts = 1;
  private sinceMs: number | undefined;

  /** Starts timing an election when a candidate raises its ballot, unless one is being timed already. */
  start(nowMs: number): void {
    this.sinceMs ??= nowMs;
  }

  /** Doubles the time limit after an election that timed out. */
  onTimeout(): void {
    if (this.sinceMs === undefined) return;
    this.sinceMs = undefined;
    this.timeouts = backoff(this.timeouts, MAX_TIMEOUTS);
  }

  /** Sets the time limit to the duration of the election that just succeeded, but at least one election timeout. */
  onElected(nowMs: number, electionTimeoutMs: number): void {
    if (this.sinceMs === undefined) return;
    this.timeouts = Math.max(1, (nowMs - this.sinceMs) / electionTimeoutMs);
    this.sinceMs = undefined;
  }

  /** Whether no election is in progress, or the current election has exceeded its time limit. */
  isOver(nowMs: number, electionTimeoutMs: number): boolean {
    return this.sinceMs === undefined || nowMs - this.sinceMs >= this.timeouts * electionTimeoutMs;
  }
}
