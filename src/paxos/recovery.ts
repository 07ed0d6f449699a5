/**
 * Recovery of a server that lost some or all of its state. It fetches its peers' promises and accepted values, and votes again
 * once enough peers have reported all of theirs. identity.ts says when this is needed, and what an incarnation is.
 *
 *   Recover(i) ─▶ RecoverReply(page, next)     the peer records incarnation i, and reports its promise and accepted values
 *
 * Why f+1 voters are enough. Say that the earlier incarnation of this server took part in a quorum, of promises or of votes. f
 * other servers took part as well, and f+1 servers reply here, so one of them, P, did both.
 * - P promised or voted before it replied: its reply contains that promise or vote, and this server adopts it.
 * - P replied first: it had already recorded the new incarnation. The crash vector in its promise or vote shows that, and the
 *   server that counts the quorum discards the earlier incarnation's part in it.
 * The same holds if P loses its own state, because replies from an earlier incarnation are discarded as well.
 *
 * P reports nothing about rounds that it has truncated, though it may have voted in them. They are chosen, so this server must
 * first commit them all, by catch-up or from a snapshot. Then it can report their chosen values to any candidate.
 *
 * If all servers were restored from backups taken at different times, there may never be f+1 voters. In that case an outdated
 * server votes once all other servers have reported everything, since no further information exists.
 */
import { type Ballot, compareBallots, NO_BALLOT, type Round, type ServerId } from './ballot';
import type { ReplicaContext } from './context';
import type { Page } from './log';
import type { AcceptedValue, Recover, RecoverReply, VoterStanding } from './messages';
import { ROUNDS_AHEAD } from './options';

/** What one peer has reported so far during this server's recovery. Discarded if that peer loses its own state. */
interface Report {
  readonly standing: VoterStanding;
  readonly incarnation: number;
  /** Whether the peer has recorded this server's new incarnation number, and so will disregard votes from earlier ones. */
  readonly noted: boolean;
  /** Whether the peer has reported its promise and all its accepted values, and its voting status has not changed since. */
  readonly complete: boolean;
  /** The peer reported nothing about rounds below this one, because it has truncated them. */
  readonly first: Round;
}

export class Recovery {
  readonly requests: RecoveryRequests;
  private readonly reports = new Map<ServerId, Report>();
  /** The highest ballot that a peer has promised. */
  private promised: Ballot = NO_BALLOT;
  /** For each round, the value with the highest ballot that a peer has accepted. */
  private readonly accepted = new Map<Round, AcceptedValue>();
  /** The peers that have replied since the last check in `haltIfUnrecoverable`. */
  private readonly heard = new Set<ServerId>();
  /**
   * The result of the last check in `haltIfUnrecoverable`: the peers that had lost their state, as JSON. It is '' if
   * enough servers had kept their state for recovery to succeed.
   */
  private lostAtLastCheck = '';
  private halted = false;

  constructor(
    private readonly context: ReplicaContext,
    /** How many rounds this server is known to be behind. */
    private readonly behind: () => number,
  ) {
    this.requests = new RecoveryRequests(context, context.memory.incarnation);
    this.requests.requestAll();
  }

  onReply(from: ServerId, reply: RecoverReply): void {
    const { memory, membership, limits } = this.context;
    const end = memory.committed + ROUNDS_AHEAD;
    const tooFar = reply.next >= end || reply.accepted.some(({ round }) => round >= end);
    const isLast = reply.next < 0 && !tooFar;
    const before = this.reports.get(from);
    const isComplete = isLast || (before?.complete === true && before.standing === reply.standing);
    this.reports.set(from, {
      standing: reply.standing,
      incarnation: reply.vector[membership.position(from)] ?? 0,
      noted: (reply.vector[membership.position(this.context.me)] ?? 0) >= memory.incarnation,
      complete: remembersAll(reply.standing) && isComplete,
      first: Math.max(before?.first ?? 0, reply.first > reply.from ? reply.first : 0),
    });
    this.heard.add(from);
    if (tooFar) return this.context.ignore('too far ahead');
    this.collect(reply);
    // If this server is far behind, delay the next page: catch-up gets the same rounds more cheaply, from one peer instead of
    // all.
    if (!isLast) this.requests.turnPage(from, reply.next, this.behind() <= limits.pageRounds);
  }

  /** Called when a peer turns out to be reachable. Sends it a request soon, unless its report is already complete. */
  onReachable(peer: ServerId): void {
    const report = this.reports.get(peer);
    const isDone = report?.noted && (report.complete || this.context.memory.standing === 'new');
    if (!isDone) this.requests.requestSoon(peer);
  }

  /** Discards the reports of peers that have lost their state since, and requests them again from the start. */
  onIncarnations(): void {
    for (const [peer, { incarnation }] of this.reports) {
      if (incarnation >= this.context.incarnationOf(peer)) continue;
      this.reports.delete(peer);
      this.requests.requestAnew(peer);
    }
  }

  /** Whether enough peers have reported all their promises and votes for this server to vote safely again. */
  get isComplete(): boolean {
    const { memory, membership } = this.context;
    const reports = [...this.reports.values()];
    const all = membership.peers.length;
    if (memory.standing === 'new') return reports.length === all && reports.every(({ noted }) => noted);
    const whole = reports.filter(({ noted, complete, first }) => noted && complete && first <= memory.committed);
    const voters = whole.filter(({ standing }) => standing === 'voter');
    return voters.length >= membership.majority || (memory.standing === 'outdated' && whole.length === all);
  }

  /**
   * Adopts the highest promise and the accepted values that the peers reported. The caller must mark this server as a
   * voter in the same disk write.
   */
  takeOver(): void {
    const { memory } = this.context;
    if (compareBallots(this.promised, memory.promised) > 0) memory.promise(this.promised);
    for (const value of [...this.accepted.values()].sort((a, b) => a.round - b.round)) {
      const held = memory.log.get(value.round);
      const isNew = !held || compareBallots(value.ballot, held.ballot) > 0;
      if (value.round >= memory.committed && isNew) memory.hold(value);
    }
  }

  /**
   * Halts this server if it can never vote again. That is the case if a majority of the servers, including this one,
   * have lost state, and at least one of them has lost all of it. The peers reply at different moments, and one that
   * was recovering may be a voter by now. So the server halts only if two consecutive sets of replies from all peers
   * show the same result.
   */
  haltIfUnrecoverable(): void {
    const { membership, memory } = this.context;
    const { peers, majority } = membership;
    if (this.heard.size < peers.length || this.reports.size < peers.length) return;
    this.heard.clear();
    const lost = [...this.reports].filter(([, { standing }]) => standing === 'recovering' || standing === 'outdated');
    const standings = [memory.standing, ...lost.map(([, { standing }]) => standing)];
    const isUnrecoverable =
      memory.standing !== 'new' && peers.length - lost.length < majority && standings.includes('recovering');
    const asOf = isUnrecoverable ? JSON.stringify(lost.map(([peer, { incarnation }]) => [peer, incarnation])) : '';
    if (isUnrecoverable && asOf === this.lostAtLastCheck && !this.halted) this.halt(lost.map(([peer]) => peer));
    this.lostAtLastCheck = asOf;
  }

  private collect(reply: RecoverReply): void {
    if (!remembersAll(reply.standing)) return;
    if (compareBallots(reply.promised, this.promised) > 0) this.promised = reply.promised;
    for (const value of reply.accepted) {
      const existing = this.accepted.get(value.round);
      if (!existing || compareBallots(value.ballot, existing.ballot) > 0) this.accepted.set(value.round, value);
    }
  }

  private halt(others: readonly ServerId[]): void {
    const { me, membership, outbox } = this.context;
    const lost = [me, ...others].sort((a, b) => a - b).join(', ');
    this.halted = true;
    const who = `servers ${lost} of ${membership.servers.length}`;
    outbox.emit({
      type: 'halt',
      reason: `${who} lost their stored state, and maybe committed values with it: restore the cluster from a surviving server or a backup`,
    });
  }
}

/** Tracks the `Recover` requests of one incarnation: which page is requested from each peer, and when to retry. */
export class RecoveryRequests {
  private readonly requested = new Map<ServerId, { from: Round; sentMs: number; isOpen: boolean }>();

  /** @param incarnation 0 to request only what the peers have recorded about this server */
  constructor(
    private readonly context: ReplicaContext,
    private readonly incarnation: number,
  ) {}

  requestAll(): void {
    for (const peer of this.context.membership.peers) this.sendRequest(peer);
  }

  /**
   * Asks a peer for its accepted values in the rounds that this server has not committed. The request is sent only once
   * this server's incarnation number is on disk.
   */
  sendRequest(to: ServerId): void {
    const { memory, outbox, nowMs } = this.context;
    const requested = this.requested.get(to);
    // A retry requests the same page, so that a late reply to the first attempt (from a slow disk) still matches.
    const isSame = requested?.isOpen && memory.committed < requested.from + ROUNDS_AHEAD;
    const from = isSame ? requested.from : Math.max(requested?.from ?? 0, memory.committed);
    this.requested.set(to, { from, sentMs: nowMs, isOpen: true });
    const message: Recover = { type: 'Recover', incarnation: this.incarnation, from };
    outbox.afterDurable({ type: 'request', to, message });
  }

  /** Sends a request unless one was sent within a heartbeat interval. Two recovering servers would otherwise ping-pong requests. */
  requestSoon(peer: ServerId): void {
    if (this.sinceRequestMs(peer) >= this.context.limits.heartbeatMs) this.sendRequest(peer);
  }

  /** Restarts the requests to a peer from the first page. */
  requestAnew(peer: ServerId): void {
    this.requested.delete(peer);
    this.sendRequest(peer);
  }

  /**
   * Moves on to the next page of a peer's accepted values, which starts at round `next`.
   * @param isNow true to request the page at once; false to leave the request to the next retry
   */
  turnPage(peer: ServerId, next: Round, isNow: boolean): void {
    this.requested.set(peer, { from: next, sentMs: this.context.nowMs, isOpen: false });
    if (isNow) this.sendRequest(peer);
  }

  /** Retries the requests that have timed out. */
  tick(): void {
    for (const peer of this.context.membership.peers) {
      if (this.sinceRequestMs(peer) >= this.context.limits.requestTimeoutMs) this.sendRequest(peer);
    }
  }

  isAnswer(from: ServerId, reply: RecoverReply): boolean {
    return reply.incarnation === this.incarnation && reply.from === this.requested.get(from)?.from;
  }

  /** Marks the request to this peer as answered. */
  close(peer: ServerId): void {
    const requested = this.requested.get(peer);
    if (requested) requested.isOpen = false;
  }

  private sinceRequestMs(peer: ServerId): number {
    return this.context.nowMs - (this.requested.get(peer)?.sentMs ?? Number.NEGATIVE_INFINITY);
  }
}

/**
 * Builds the reply to a Recover request, and records the requester's new incarnation number. A page of accepted values is
 * included only if this server is a `voter` or `outdated`; in any other state its log cannot be relied on.
 */
export function replyTo(context: ReplicaContext, from: ServerId, { incarnation, from: start }: Recover): RecoverReply {
  const { memory, membership } = context;
  const known = context.incarnationOf(from);
  // A server without an incarnation number must not record the requester's: it could lose the record without any peer noticing.
  if (incarnation > 0 && memory.incarnation > 0) memory.noteIncarnation(membership.position(from), incarnation);
  const includesValues = incarnation > 0 && remembersAll(memory.standing);
  return {
    type: 'RecoverReply',
    incarnation,
    known,
    voteSummary: memory.voteSummaryOf(membership.position(from)),
    standing: memory.standing,
    promised: memory.promised,
    from: start,
    ...(includesValues ? pageFrom(context, start) : { accepted: [], next: -1 }),
    first: memory.log.first,
    committed: memory.committed,
    vector: memory.vector,
  };
}

/**
 * Returns the page of accepted values that a recovering peer requested. If the log is truncated beyond `start`, the
 * page is empty and only says where the log begins. The peer has to catch up first, and may not need the values until
 * much later.
 */
function pageFrom({ memory, limits }: ReplicaContext, start: Round): Page {
  const { first } = memory.log;
  return start < first ? { accepted: [], next: first } : memory.log.page(start, limits);
}

/** Whether a recovering peer may rely on this server's promises and votes. An old disk copy (`outdated`) is still usable. */
function remembersAll(standing: VoterStanding): boolean {
  return standing === 'voter' || standing === 'outdated';
}
