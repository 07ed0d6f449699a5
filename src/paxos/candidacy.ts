/**
 * How a candidate becomes leader: first pre-votes, then phase 1 of Paxos.
 *
 *   PreVote(ballot, committed) ─▶ PreVoteReply(granted, promised, leader, committed)
 *   Prepare(ballot, from)      ─▶ Promise(granted, ballot, page, next), page by page
 *
 * This file keeps which servers the candidate asks, what they answered, and how long it may take. election.ts keeps the role
 * itself.
 */
import { type Ballot, compareBallots, type Round, type ServerId } from './ballot';
import type { AcceptedValue, CrashVector, PromiseMessage } from './messages';
import { ROUNDS_AHEAD } from './options';
import type { Parts } from './parts';
import { Quorum } from './quorum';

/**
 * Asks whether a majority would vote for this server if it raised its ballot. Asking raises no ballot, so a server that
 * was paused or cut off finds out that there is a leader without deposing it. (Ongaro, Consensus: Bridging Theory and
 * Practice, 2014, 9.6.)
 */
export class PreVotes {
  private readonly granted = new Set<ServerId>();
  private readonly refused = new Set<ServerId>();
  /** When to ask each peer again that has not granted its vote. */
  private readonly retryAtMs = new Map<ServerId, number>();

  constructor(
    private readonly parts: Parts,
    private readonly ballot: Ballot,
  ) {
    this.granted.add(parts.me);
    for (const peer of parts.membership.peers) this.sendRequest(peer);
  }

  get won(): boolean {
    return this.granted.size >= this.parts.membership.majority;
  }

  /** So many refused that the others are not a majority. */
  get lost(): boolean {
    const { servers, majority } = this.parts.membership;
    return servers.length - this.refused.size < majority;
  }

  onGranted(from: ServerId): void {
    this.granted.add(from);
    this.refused.delete(from);
    this.retryAtMs.delete(from);
  }

  /** Asks again soon: a server that has just started refuses, and votes a moment later. */
  onRefused(from: ServerId): void {
    if (this.granted.has(from)) return;
    this.refused.add(from);
    this.retryAtMs.set(from, this.parts.nowMs + this.parts.limits.heartbeatMs);
  }

  requestAgain(peer: ServerId): void {
    if (!this.granted.has(peer)) this.sendRequest(peer);
  }

  tick(): void {
    for (const [peer, dueMs] of this.retryAtMs) if (this.parts.nowMs >= dueMs) this.sendRequest(peer);
  }

  private sendRequest(peer: ServerId): void {
    const { nowMs, limits, outbox, memory } = this.parts;
    this.retryAtMs.set(peer, nowMs + limits.requestTimeoutMs);
    outbox.sendRequest(peer, { type: 'PreVote', ballot: this.ballot, committed: memory.committed });
  }
}

/**
 * Phase 1: asks every acceptor to promise the ballot, for all rounds from the candidate's committed prefix on, and
 * collects the values that they have accepted there. For each round it adopts the value with the highest ballot.
 *
 * A promise counts once its last page has arrived, and only as long as no newer incarnation of that server is known: a
 * server that lost its memory may have forgotten the promise (recovery.ts explains why this is enough). Values from a
 * promise that does not count are adopted as well. They were proposed in their ballots, and the value of a higher
 * ballot is never a wrong choice.
 */
export class PhaseOne {
  /** For each open round, the reported value with the highest ballot. */
  readonly adopted = new Map<Round, AcceptedValue>();
  private readonly from: Round;
  private readonly promises: Quorum;
  /** For each peer that has not promised yet: the page to ask for, and when to ask again. */
  private readonly awaited = new Map<ServerId, { from: Round; retryAtMs: number }>();

  /** Promises the ballot to itself. The peers are asked once that promise is durable. */
  constructor(
    private readonly parts: Parts,
    readonly ballot: Ballot,
  ) {
    const { memory, membership } = parts;
    memory.promise(ballot);
    this.from = memory.committed;
    this.promises = new Quorum(membership);
    this.promises.add(parts.me, memory.incarnation);
    for (let round = this.from; round < memory.log.end; round += 1) {
      const held = memory.log.get(round);
      if (held) this.adopt(held);
    }
    for (const peer of membership.peers) this.sendRequest(peer, this.from);
  }

  get won(): boolean {
    return this.promises.reached;
  }

  /** One page of a granted promise. The caller has already merged its crash vector. */
  onPromise(from: ServerId, promise: PromiseMessage): void {
    const awaited = this.awaited.get(from);
    if (awaited?.from !== promise.from) return this.parts.ignore('late answer');
    const position = this.parts.membership.position(from);
    const incarnation = promise.vector[position] ?? 0;
    if (incarnation === 0 || incarnation < this.parts.incarnationOf(from))
      return this.parts.ignore('stale incarnation');
    const tooFar = promise.accepted.some(({ round }) => round >= this.parts.memory.committed + ROUNDS_AHEAD);
    if (tooFar) return this.parts.ignore('too far ahead');
    this.parts.memory.noteSpoken(position, promise.ballot, 0);
    for (const value of promise.accepted) this.adopt(value);
    if (promise.next > promise.from) return this.sendRequest(from, promise.next);
    this.awaited.delete(from);
    this.promises.add(from, incarnation);
  }

  /** Refused, but not for a higher ballot. Asks again soon: a server that has just started votes a moment later. */
  onRefused(from: ServerId): void {
    const awaited = this.awaited.get(from);
    if (awaited) awaited.retryAtMs = this.parts.nowMs + this.parts.limits.heartbeatMs;
  }

  /**
   * Some servers lost their memory. Their promises no longer count, and they are asked again from the first page on.
   */
  onIncarnations(vector: CrashVector): void {
    this.promises.discardStale(vector);
    for (const peer of this.parts.membership.peers) {
      if (this.promises.has(peer)) continue;
      const retryAtMs = this.awaited.get(peer)?.retryAtMs ?? Number.NEGATIVE_INFINITY;
      this.awaited.set(peer, { from: this.from, retryAtMs });
    }
  }

  tick(): void {
    for (const [peer, { from, retryAtMs }] of this.awaited) if (this.parts.nowMs >= retryAtMs) this.sendRequest(peer, from);
  }

  private sendRequest(peer: ServerId, from: Round): void {
    const { nowMs, limits, outbox } = this.parts;
    this.awaited.set(peer, { from, retryAtMs: nowMs + limits.requestTimeoutMs });
    const message = { type: 'Prepare', ballot: this.ballot, from } as const;
    outbox.afterDurable({ type: 'request', to: peer, message });
  }

  private adopt(value: AcceptedValue): void {
    if (value.round < this.from) return;
    const sofar = this.adopted.get(value.round);
    if (!sofar || compareBallots(value.ballot, sofar.ballot) > 0) this.adopted.set(value.round, value);
  }
}

/** The most time that a candidate gets, in election timeouts. */
const MOST_TIMEOUTS = 64;

/**
 * How long a candidate may take, this server or another one. It follows from earlier elections, because a promise is
 * sent only once it is durable and disks may be slow. If every candidate gave up too early, no leader would ever be
 * elected.
 */
export class CandidateTime {
  /** In election timeouts. */
  timeouts = 1;
  private sinceMs: number | undefined;

  /** A candidate has raised its ballot. */
  start(nowMs: number): void {
    this.sinceMs ??= nowMs;
  }

  /** Nobody was elected in time. The next candidate gets twice as long. */
  onTimeout(): void {
    if (this.sinceMs === undefined) return;
    this.sinceMs = undefined;
    this.timeouts = Math.min(2 * this.timeouts, MOST_TIMEOUTS);
  }

  /** There is a leader. The next candidate gets as long as this election took. */
  onElected(nowMs: number, electionTimeoutMs: number): void {
    if (this.sinceMs === undefined) return;
    this.timeouts = Math.max(1, (nowMs - this.sinceMs) / electionTimeoutMs);
    this.sinceMs = undefined;
  }

  /** Whether no candidate is trying, or the present one has used up its time. */
  isOver(nowMs: number, electionTimeoutMs: number): boolean {
    return this.sinceMs === undefined || nowMs - this.sinceMs >= this.timeouts * electionTimeoutMs;
  }
}
