/**
 * Who am I? A server that starts finds out whether it still knows everything that it has said. If it forgot promises or votes,
 * it must not vote as if it had made none, whether its disk is empty or an older copy. So each loss of memory begins a new
 * incarnation of the server, and all servers keep the highest known incarnation of each other in a crash vector. (Michael,
 * Ports, Sharma, Szekeres: Recovering Shared Objects Without Stable Storage, DISC 2017.)
 *
 *   Recover(0) ─▶ RecoverReply(known, spoken)     what do you know of me?
 *
 *   found on disk    peers say           then it is       and votes once
 *   incarnation i    nothing more        voter, i         now
 *   incarnation i    more                outdated, k+1    f+1 voters have told it everything (recovery.ts)
 *   nothing          k is the highest    recovering, k+1  f+1 voters have told it everything
 *   nothing          never heard of it   new, 1           all peers have noted it
 *
 * A peer knows more if it has heard of a later incarnation, or if this server told it, in the same incarnation, of a promise or
 * vote that is not on the disk. A voter asks again whenever a connection is made anew, because its whole machine may have been
 * put back to a backup while it ran. ADR 15 says which old copies this reveals, and why the others do no harm.
 *
 * A new incarnation needs a higher number than every incarnation that ever voted. Before an incarnation votes, f+1 voters have
 * noted its number. So any f+1 voters together know the highest one, and so do all peers together. A number that fewer servers
 * know may be used again: it never voted, and answers to it do not outlive the process that asked.
 */
import { type Ballot, compareBallots, type ServerId } from './ballot';
import type { RequestId } from './effects';
import type { Recover, RecoverReply, Standing } from './messages';
import type { Parts } from './parts';
import { Recovery, RecoveryRequests, replyTo } from './recovery';

/** What one peer knows of this server. */
interface PeerReport {
  /** The standing and the incarnation of the peer itself. */
  readonly standing: Standing;
  readonly incarnation: number;
  /** The highest incarnation of this server that the peer had heard of; 0: none. */
  readonly known: number;
  readonly promised: Ballot;
}

export class Identity {
  private requests: RecoveryRequests;
  private readonly answers = new Map<ServerId, PeerReport>();
  /** Set while this server asks for the number of its next incarnation: the standing that it will have in it. */
  private becoming: 'outdated' | 'recovering' | undefined;
  /** Set while this server has an incarnation, but may not vote in it yet. */
  private recovery: Recovery | undefined;
  private startedMs = 0;

  constructor(
    private readonly parts: Parts,
    /** How many rounds this server is known to be behind. */
    private readonly behind: () => number,
    private readonly onVoter: () => void,
  ) {
    this.requests = new RecoveryRequests(parts, 0);
  }

  start(): void {
    const { memory, membership, nowMs } = this.parts;
    this.startedMs = nowMs;
    if (membership.peers.length === 0 && memory.standing !== 'recovering') this.becomeVoter();
    else if (memory.incarnation === 0 || this.isOver) this.beginAnew();
    else if (memory.standing === 'starting') this.requests.requestAll();
    else this.recovery = new Recovery(this.parts, this.behind);
  }

  tick(): void {
    if (this.mayVote) return;
    // Rounds that were missing may be committed by now.
    this.conclude();
    if (!this.mayVote) this.openRequests.tick();
  }

  /** Another server asks. What it is told here must be durable first. */
  onRecover(from: ServerId, message: Recover, requestId: RequestId): void {
    this.parts.outbox.afterDurable({ type: 'reply', to: from, requestId, message: replyTo(this.parts, from, message) });
    this.onSign(from);
  }

  /** The connection to a peer is new. The peer may know more about this server than the disk does. */
  onLinkUp(peer: ServerId): void {
    if (this.mayVote) this.requests.sendRequest(peer);
    else this.onSign(peer);
  }

  /** An answer. The caller has already merged its crash vector. */
  onReply(from: ServerId, reply: RecoverReply): void {
    if (!this.openRequests.isAnswer(from, reply)) return this.parts.ignore('late answer');
    if (this.hasForgotten(reply)) return this.beginAnew();
    if (this.mayVote) return;
    const incarnation = reply.vector[this.parts.membership.position(from)] ?? 0;
    if (incarnation < this.parts.incarnationOf(from)) return this.parts.ignore('stale incarnation');
    this.openRequests.close(from);
    if (this.recovery) this.recovery.onReply(from, reply);
    else
      this.answers.set(from, { standing: reply.standing, incarnation, known: reply.known, promised: reply.promised });
    this.conclude();
    this.recovery?.checkHope();
  }

  /**
   * Some servers lost their memory, so their answers no longer count. This server may be one of them: its disk is an
   * older copy, or its folder was moved away and came back after another one had taken its place.
   */
  onIncarnations(): void {
    if (this.isOver && !this.becoming) return this.beginAnew();
    if (this.recovery) return this.recovery.onIncarnations();
    if (this.mayVote) return;
    for (const [peer, { incarnation }] of this.answers) {
      if (incarnation >= this.parts.incarnationOf(peer)) continue;
      this.answers.delete(peer);
      this.requests.requestAnew(peer);
    }
  }

  private get mayVote(): boolean {
    return this.parts.memory.standing === 'voter';
  }

  private get openRequests(): RecoveryRequests {
    return this.recovery?.requests ?? this.requests;
  }

  /** Whether a later incarnation of this server is known. */
  private get isOver(): boolean {
    return this.parts.incarnationOf(this.parts.me) > this.parts.memory.incarnation;
  }

  /**
   * Whether this server, in its present incarnation, told a peer of something that is not on the disk. That counts before it may
   * vote as well: the disk may be a copy from that time, and the server may have voted since.
   */
  private hasForgotten({ known, spoken }: RecoverReply): boolean {
    const { memory } = this.parts;
    return !this.becoming && known === memory.incarnation && !memory.remembers(spoken);
  }

  /** A peer is there, and may not have answered yet. */
  private onSign(peer: ServerId): void {
    if (this.recovery) this.recovery.onSign(peer);
    else if (!this.mayVote && !this.answers.has(peer)) this.requests.requestSoon(peer);
  }

  private conclude(): void {
    if (this.recovery) {
      if (!this.recovery.isComplete) return;
      this.recovery.takeOver();
      return this.becomeVoter();
    }
    const { memory, membership, me } = this.parts;
    const answers = [...this.answers.values()];
    const all = answers.length === membership.peers.length;
    if (!this.becoming) {
      if (!all && !this.hasWaited(answers)) return;
      // Only to be safe: the disk may be a copy so recent that no peer has noticed.
      for (const { promised } of answers) if (compareBallots(promised, memory.promised) > 0) memory.promise(promised);
      return this.becomeVoter();
    }
    const voters = answers.filter(({ standing }) => standing === 'voter');
    // Whoever knows that it lost its memory is not new, even if all who answer have lost theirs.
    const least = memory.standing === 'recovering' ? memory.firstIncarnation : 0;
    const known = Math.max(least, this.parts.incarnationOf(me), ...answers.map((answer) => answer.known));
    if (known > 0 && (all || voters.length >= membership.majority)) this.startAs(this.becoming, known + 1);
    else if (known === 0 && all) this.startAs('new', 1);
  }

  /** Whether this server and others that remember something are a majority, and the rest has had its time to answer. */
  private hasWaited(answers: readonly PeerReport[]): boolean {
    const { membership, nowMs, limits } = this.parts;
    const remembering = answers.filter(({ standing, incarnation }) => standing !== 'recovering' && incarnation > 0);
    return remembering.length + 1 >= membership.majority && nowMs - this.startedMs >= limits.requestTimeoutMs;
  }

  /** This server forgot something. It stops voting, and asks which incarnations it has had. */
  private beginAnew(): void {
    const { memory } = this.parts;
    const { standing, incarnation } = memory;
    this.becoming = standing === 'new' || standing === 'recovering' ? 'recovering' : 'outdated';
    if (standing === 'voter') memory.become('starting', incarnation);
    this.recovery = undefined;
    this.answers.clear();
    this.requests = new RecoveryRequests(this.parts, 0);
    this.requests.requestAll();
  }

  private startAs(standing: Standing, incarnation: number): void {
    this.becoming = undefined;
    this.answers.clear();
    this.parts.memory.become(standing, incarnation);
    this.recovery = new Recovery(this.parts, this.behind);
  }

  private becomeVoter(): void {
    const { memory } = this.parts;
    this.becoming = undefined;
    this.recovery = undefined;
    this.answers.clear();
    memory.become('voter', Math.max(memory.incarnation, 1));
    this.onVoter();
  }
}
