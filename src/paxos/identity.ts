/**
 * Detects whether a server has lost state. A server that forgot promises or votes, because its disk is empty or an older copy,
 * must not vote as if it had made none. Each loss of state therefore begins a new incarnation of the server, and all servers keep
 * the highest known incarnation of each other in a crash vector. (Michael, Ports, Sharma, Szekeres: Recovering Shared Objects
 * Without Stable Storage, DISC 2017.)
 *
 *   Recover(0) ─▶ RecoverReply(known, voteSummary) what has the peer recorded about this server?
 *
 *   found on disk    peers report        then it is       and votes once
 *   incarnation i    nothing newer       voter, i         now
 *   incarnation i    something newer     outdated, k+1    f+1 voters have sent it their state (recovery.ts)
 *   i, with gaps     nothing newer       voter, i         catch-up has fetched the committed rounds that the disk lost
 *   nothing          k is the highest    recovering, k+1  f+1 voters have sent it their state
 *   nothing          no record of it     new, 1           all peers have recorded its incarnation
 *
 * "Something newer" is a later incarnation, or a promise or vote of the same incarnation that is not on this server's disk. A
 * voter repeats the check on every new connection, because its whole machine may have been rolled back to a backup while it ran.
 * ADR 15 says which old copies this detects, and why the others do no harm.
 *
 * A new incarnation needs a higher number than every incarnation that ever voted. Before an incarnation votes, f+1
 * voters have recorded its number. So any f+1 voters together know the highest such number, and so do all peers
 * together. A number that fewer servers have recorded may safely be reused: that incarnation never voted, and a
 * process ignores the replies meant for an earlier process (`requester` in messages.ts).
 */
import { type Ballot, compareBallots, type ServerId } from './ballot';
import type { ReplicaContext } from './context';
import type { RequestId } from './effects';
import type { Recover, RecoverReply, VoterStanding } from './messages';
import { Recovery, RecoveryRequests, replyTo } from './recovery';

/** One peer's reply to the question of what it has recorded about this server. */
interface PeerReport {
  /** The peer's own voting status and incarnation number. */
  readonly standing: VoterStanding;
  readonly incarnation: number;
  /** The highest incarnation of this server that the peer had heard of; 0: none. */
  readonly known: number;
  readonly promised: Ballot;
}

export class Identity {
  private requests: RecoveryRequests;
  private readonly answers = new Map<ServerId, PeerReport>();
  /** How this server lost its state: an old disk (`outdated`) or an empty one (`recovering`). Set while it queries its peers. */
  private becoming: 'outdated' | 'recovering' | undefined;
  /** Set while this server has a new incarnation number, but still needs its peers' replies before it may vote. */
  private recovery: Recovery | undefined;
  private startedMs = 0;

  constructor(
    private readonly context: ReplicaContext,
    /** How many rounds this server is known to be behind. */
    private readonly behind: () => number,
    private readonly onVoter: () => void,
  ) {
    this.requests = new RecoveryRequests(context, 0);
  }

  start(): void {
    const { memory, membership, nowMs } = this.context;
    this.startedMs = nowMs;
    if (membership.peers.length === 0 && memory.standing !== 'recovering' && !memory.hasGaps) this.becomeVoter();
    else if (memory.incarnation === 0 || this.isSuperseded) this.beginAnew();
    else if (memory.standing === 'starting') this.requests.requestAll();
    else this.recovery = new Recovery(this.context, this.behind);
  }

  tick(): void {
    if (this.mayVote) return;
    // Check again whether this server may vote: catch-up may have committed the rounds that recovery was waiting for.
    this.conclude();
    if (!this.mayVote) this.openRequests.tick();
  }

  /** Replies to a peer's Recover request, once everything that the reply reveals is durable. */
  onRecover(from: ServerId, message: Recover, requestId: RequestId): void {
    this.context.outbox.afterDurable({
      type: 'reply',
      to: from,
      requestId,
      message: replyTo(this.context, from, message),
    });
    this.onReachable(from);
  }

  /** Rechecks this server's state on a new connection to a peer, which may have records of it that are newer than the disk. */
  onConnectionUp(peer: ServerId): void {
    if (this.mayVote) this.requests.sendRequest(peer);
    else this.onReachable(peer);
  }

  /** Handles a RecoverReply. The caller must first merge `reply.vector`, which shows which servers have lost state. */
  onReply(from: ServerId, reply: RecoverReply): void {
    if (!this.openRequests.isAnswer(from, reply)) return this.context.ignore('late answer');
    if (this.hasForgotten(reply)) return this.beginAnew();
    if (this.mayVote) return;
    const incarnation = reply.vector[this.context.membership.position(from)] ?? 0;
    if (incarnation < this.context.incarnationOf(from)) return this.context.ignore('stale incarnation');
    this.openRequests.close(from);
    if (this.recovery) this.recovery.onReply(from, reply);
    else
      this.answers.set(from, { standing: reply.standing, incarnation, known: reply.known, promised: reply.promised });
    this.conclude();
    this.recovery?.haltIfUnrecoverable();
  }

  /**
   * Called when a server's incarnation number has increased, meaning that it lost its state. Discards that server's
   * earlier replies. If it is this server, a new incarnation is started: its disk is an older copy, or its data folder
   * was put back after a different folder had been used in its place.
   */
  onIncarnations(): void {
    if (this.isSuperseded && !this.becoming) return this.beginAnew();
    if (this.recovery) return this.recovery.onIncarnations();
    if (this.mayVote) return;
    for (const [peer, { incarnation }] of this.answers) {
      if (incarnation >= this.context.incarnationOf(peer)) continue;
      this.answers.delete(peer);
      this.requests.requestAnew(peer);
    }
  }

  private get mayVote(): boolean {
    return this.context.memory.standing === 'voter';
  }

  private get openRequests(): RecoveryRequests {
    return this.recovery?.requests ?? this.requests;
  }

  /** Whether a peer has reported a higher incarnation number for this server than the one on disk, so the disk is an old copy. */
  private get isSuperseded(): boolean {
    return this.context.incarnationOf(this.context.me) > this.context.memory.incarnation;
  }

  /**
   * Whether a peer has recorded a promise or vote by this server, in its current incarnation, that is missing from its
   * disk. Check this even if the disk says that the server is not a voter yet: the disk may be an old copy, and the
   * server may have voted after the copy was made.
   */
  private hasForgotten({ known, voteSummary }: RecoverReply): boolean {
    const { memory } = this.context;
    return !this.becoming && known === memory.incarnation && !memory.remembers(voteSummary);
  }

  /** Called when a peer turns out to be reachable. Sends it a request soon if its reply is still needed. */
  private onReachable(peer: ServerId): void {
    if (this.recovery) this.recovery.onReachable(peer);
    else if (!this.mayVote && !this.answers.has(peer)) this.requests.requestSoon(peer);
  }

  private conclude(): void {
    // Do not vote while committed rounds are missing from the disk. A candidate would conclude that this server never
    // voted in such a round, and could choose another value for it.
    if (this.context.memory.hasGaps) return;
    if (this.recovery) {
      if (!this.recovery.isComplete) return;
      this.recovery.takeOver();
      return this.becomeVoter();
    }
    const { memory, membership, me } = this.context;
    const answers = [...this.answers.values()];
    const all = answers.length === membership.peers.length;
    if (!this.becoming) {
      if (!all && !this.hasWaited(answers)) return;
      // Adopt the peers' highest promise, in case this disk is a recent backup that lacks a promise which no peer has recorded.
      for (const { promised } of answers) if (compareBallots(promised, memory.promised) > 0) memory.promise(promised);
      return this.becomeVoter();
    }
    const voters = answers.filter(({ standing }) => standing === 'voter');
    // A `recovering` server may have voted before, so it must not start as `new` even if no peer has a record of it.
    const min = memory.standing === 'recovering' ? memory.firstIncarnation : 0;
    const known = Math.max(min, this.context.incarnationOf(me), ...answers.map((answer) => answer.known));
    if (known > 0 && (all || voters.length >= membership.majority)) this.startAs(this.becoming, known + 1);
    else if (known === 0 && all) this.startAs('new', 1);
  }

  /**
   * Whether to stop waiting for the peers that have not replied. That requires the timeout to have passed, and a
   * majority made up of this server and of peers that replied and have not lost their disks.
   */
  private hasWaited(answers: readonly PeerReport[]): boolean {
    const { membership, nowMs, limits } = this.context;
    const remembering = answers.filter(({ standing, incarnation }) => standing !== 'recovering' && incarnation > 0);
    return remembering.length + 1 >= membership.majority && nowMs - this.startedMs >= limits.requestTimeoutMs;
  }

  /** Stops voting after a loss of state. Asks the peers for this server's last incarnation number, to choose a higher one. */
  private beginAnew(): void {
    const { memory } = this.context;
    const { standing, incarnation } = memory;
    this.becoming = standing === 'new' || standing === 'recovering' ? 'recovering' : 'outdated';
    if (standing === 'voter') memory.become('starting', incarnation);
    this.recovery = undefined;
    this.answers.clear();
    this.requests = new RecoveryRequests(this.context, 0);
    this.requests.requestAll();
  }

  private startAs(standing: VoterStanding, incarnation: number): void {
    this.becoming = undefined;
    this.answers.clear();
    this.context.memory.become(standing, incarnation);
    this.recovery = new Recovery(this.context, this.behind);
  }

  private becomeVoter(): void {
    const { memory } = this.context;
    this.becoming = undefined;
    this.recovery = undefined;
    this.answers.clear();
    memory.become('voter', Math.max(memory.incarnation, 1));
    this.onVoter();
  }
}
