/**
 * Who leads. Follows a leader, notices when it is gone, stands for election, and stops leading when no majority answers. Owns
 * the role and its timer; knows nothing about values.
 *
 *   follower ── no heartbeat ──▶ candidate: pre-votes ── majority ──▶ candidate: phase 1 ── majority ──▶ leader
 *       ▲                              │ refused                            │ too slow                  │ no majority
 *       └──────────────────────────────┴────────────────────────────────────┴───────────────────────────┘
 *
 * A leader or candidate that promises a higher ballot, or is overloaded, becomes a follower.
 *
 * Always holds: a ballot is raised only after a majority said that it has no leader either. One rule here matters for safety: a
 * leader or candidate that has promised a higher ballot steps down. Everything else only affects how soon there is a leader.
 */
import { type Ballot, compareBallots, floorOf, NO_BALLOT, type ServerId, sameBallot } from './ballot';
import { CandidateTime, PhaseOne, PreVotes } from './candidacy';
import type { RequestId, Role, RoleReason } from './effects';
import { Heartbeats } from './heartbeats';
import type { Alive, Heartbeat, PreVote, PreVoteReply, PromiseMessage } from './messages';
import { RETRY_SHARE } from './options';
import type { Parts } from './parts';
import type { Proposer } from './proposer';

export class Election {
  role: Role = 'follower';
  /** The ballot that this server stands for or leads in; NO_BALLOT for a follower. */
  ballot: Ballot = NO_BALLOT;
  /**
   * The ballot of the leader that takes this server's commands, its own if it leads; NO_BALLOT if there is none. During
   * pre-votes this is still the ballot of the silent leader, because other servers may still hear it.
   */
  leader: Ballot = NO_BALLOT;
  /** A candidate collects pre-votes first, then promises. */
  private preVotes: PreVotes | undefined;
  phaseOne: PhaseOne | undefined;

  private readonly heartbeats: Heartbeats;
  private readonly candidateTime = new CandidateTime();
  /** The highest counter seen in any ballot. */
  private highestCounter = 0;
  private leaderHeardMs = Number.NEGATIVE_INFINITY;
  /** When a follower stands for election, or a candidate gives up; and why it does so. */
  private dueMs = 0;
  private dueReason: RoleReason = 'no heartbeat for an election timeout';
  private reported: { readonly role: Role; readonly leader: Ballot } = { role: 'follower', leader: NO_BALLOT };

  constructor(
    private readonly parts: Parts,
    private readonly proposer: Proposer,
  ) {
    this.heartbeats = new Heartbeats(parts);
  }

  /** This server has started, or has become a voter. A cluster of one does not wait for anybody. */
  start(): void {
    const { nowMs, membership, memory } = this.parts;
    // A candidate that got this server's promise before the restart may still be trying.
    if (memory.promised.server !== 0) this.candidateTime.start(nowMs);
    this.setTimer();
    if (membership.majority === 1 && memory.standing === 'voter') this.stand(this.dueReason);
  }

  tick(): void {
    const { nowMs, memory } = this.parts;
    if (this.parts.isOverloaded) {
      if (this.role !== 'follower') this.becomeFollower('this server is overloaded');
      return;
    }
    if (this.role === 'leader') {
      if (this.heartbeats.hasQuorum) this.heartbeats.tick(this.ballot);
      else this.becomeFollower('no majority answered for an election timeout');
      return;
    }
    this.preVotes?.tick();
    this.phaseOne?.tick();
    if (nowMs < this.dueMs) return;
    this.candidateTime.onTimeout();
    if (memory.standing !== 'voter') this.becomeFollower(this.dueReason);
    else if (this.phaseOne) this.becomeFollower('no majority promised in time', NO_BALLOT, RETRY_SHARE);
    else this.stand(this.dueReason);
  }

  /** Steps down if this server has promised a higher ballot, holds a value of one, or may not vote any more. */
  stepDownIfDeposed(): void {
    const { memory } = this.parts;
    if (this.role === 'follower') return;
    if (memory.standing !== 'voter') this.becomeFollower('this server may not vote');
    else if (compareBallots(memory.promised, this.ballot) > 0) this.becomeFollower('a higher ballot was seen');
  }

  /**
   * The log continues from a snapshot, which does not say in which ballots its rounds were chosen. It may have been a
   * higher one than this server leads in. If it announced those rounds in its own ballot, followers would commit what
   * it had proposed for them.
   */
  onInstalled(): void {
    if (this.role !== 'follower') this.becomeFollower('a snapshot was installed', NO_BALLOT, RETRY_SHARE);
  }

  /** A peer has entered this generation. It could not answer what it was asked before. */
  onArrived(peer: ServerId): void {
    this.preVotes?.requestAgain(peer);
    this.phaseOne?.onRefused(peer);
  }

  /** The connection to a peer closed. If that was the leader, there is no need to wait for the election timeout. */
  onLinkDown(peer: ServerId): void {
    if (this.role !== 'follower' || this.leader.server !== peer) return;
    const { nowMs, options, limits } = this.parts;
    this.dueMs = Math.min(this.dueMs, nowMs + options.random.next() * limits.heartbeatMs);
    this.dueReason = 'the connection to the leader closed';
  }

  /** Leader: whether a majority answered within an election timeout. Others: whether they heard a leader within one. */
  get majority(): boolean {
    if (this.role === 'leader') return this.heartbeats.hasQuorum;
    return this.followed.server !== 0 && this.parts.nowMs - this.leaderHeardMs < this.parts.limits.electionTimeoutMs;
  }

  /** The ballot of the leader, unless this server doubts that it is still there; else NO_BALLOT. */
  get followed(): Ballot {
    return this.role === 'candidate' ? NO_BALLOT : this.leader;
  }

  // ---- following a leader -------------------------------------------------------------------------------------------

  /** An Accept or Heartbeat has arrived. @returns whether its sender is the leader that this server follows */
  onLeaderSign(from: ServerId, ballot: Ballot): boolean {
    this.note(ballot);
    const { memory } = this.parts;
    const stale = compareBallots(ballot, memory.promised) < 0 || compareBallots(ballot, this.leader) < 0;
    if (stale || ballot.server !== from) {
      this.parts.ignore('stale ballot');
      return false;
    }
    if (!sameBallot(ballot, this.leader)) this.becomeFollower('heard from it', ballot);
    this.leaderHeardMs = this.parts.nowMs;
    this.setTimer();
    return true;
  }

  /**
   * Another server voted in this ballot, so the ballot has, or had, a leader.
   * @param sentMs when this server sent the Accept that the vote answers; undefined if it is not in flight here
   */
  onVote(from: ServerId, ballot: Ballot, sentMs: number | undefined): void {
    this.note(ballot);
    if (this.role !== 'leader') return;
    if (sameBallot(ballot, this.ballot)) this.heartbeats.onAnswer(from, sentMs);
    else if (compareBallots(ballot, this.ballot) > 0) this.becomeFollower('a higher ballot was seen');
  }

  /** This server has promised a candidate its ballot, and gives it time to become leader. */
  onPromised(ballot: Ballot): void {
    this.note(ballot);
    if (sameBallot(ballot, this.leader)) return;
    this.candidateTime.start(this.parts.nowMs);
    this.becomeFollower('another server stands for election', NO_BALLOT, this.candidateTime.timeouts);
  }

  /** A server that was sent commands replies that it does not lead. */
  onNotLeader(from: ServerId, leader: Ballot): void {
    this.note(leader);
    if (this.role !== 'follower' || this.leader.server !== from || leader.server === from) return;
    this.setLeader(NO_BALLOT);
    this.report('the leader stepped down');
  }

  /**
   * What to answer to a heartbeat; undefined: nothing.
   * @param followed whether the leader that this server follows sent it
   */
  answerTo({ ballot, beat }: Heartbeat, followed: boolean): Alive | undefined {
    const { memory, options } = this.parts;
    if (!followed && !this.isStuck) return undefined;
    const voted = followed ? ballot : memory.promised;
    // A server that may not vote is alive, but must not count towards the leader's majority.
    const counted = memory.standing === 'voter' ? voted : floorOf(memory.generation);
    return { type: 'Alive', ballot: counted, committed: memory.committed, beat, clients: options.clients?.() ?? 0 };
  }

  /**
   * Whether this server has promised a ballot to a candidate that then failed. It cannot follow a leader with a lower ballot,
   * and tells that leader so.
   */
  private get isStuck(): boolean {
    const { memory, nowMs, limits } = this.parts;
    const isWaiting = !this.candidateTime.isOver(nowMs, limits.electionTimeoutMs);
    return memory.standing === 'voter' && this.followed.server === 0 && !isWaiting;
  }

  // ---- pre-votes ----------------------------------------------------------------------------------------------------

  /** Stands for election: asks for pre-votes in a ballot above all that it has seen. */
  stand(reason: RoleReason): void {
    const { memory, me } = this.parts;
    this.becomeFollower(reason, this.role === 'follower' ? this.leader : NO_BALLOT);
    this.role = 'candidate';
    this.dueReason = reason;
    this.note(memory.promised);
    this.ballot = { counter: this.highestCounter + 1, server: me };
    this.preVotes = new PreVotes(this.parts, this.ballot);
    if (this.preVotes.won) this.startPhaseOne();
  }

  onPreVote(from: ServerId, { ballot, committed }: PreVote, requestId: RequestId): void {
    const { memory, outbox } = this.parts;
    const message: PreVoteReply = {
      type: 'PreVoteReply',
      ballot,
      granted: this.wouldVote(from, ballot, committed),
      promised: memory.promised,
      leader: this.followed,
      committed: memory.committed,
    };
    outbox.reply(from, requestId, message);
  }

  onPreVoteReply(from: ServerId, { ballot, granted, promised, leader }: PreVoteReply): void {
    this.note(promised);
    if (!this.preVotes || !sameBallot(ballot, this.ballot)) return this.parts.ignore('late answer');
    if (granted) this.preVotes.onGranted(from);
    else if (this.mayFollow(from, leader)) return this.followUnheard(from, leader);
    else if (compareBallots(promised, ballot) >= 0) return this.stand(this.dueReason);
    else this.preVotes.onRefused(from);
    if (this.preVotes.won) this.startPhaseOne();
    else if (this.preVotes.lost) this.becomeFollower(this.dueReason, NO_BALLOT, RETRY_SHARE);
  }

  private wouldVote(from: ServerId, ballot: Ballot, committed: number): boolean {
    const { memory, limits, nowMs, peers } = this.parts;
    if (memory.standing !== 'voter' || compareBallots(ballot, memory.promised) <= 0) return false;
    if (committed < memory.log.first || memory.committed > committed + limits.windowRounds) return false;
    if (this.role === 'leader') return !this.heartbeats.hasQuorum;
    const { server } = this.followed;
    // If the leader itself asks, it does not lead any more.
    if (server === 0 || server === from || !peers.get(server).linked) return true;
    return nowMs - this.leaderHeardMs >= limits.electionTimeoutMs;
  }

  private mayFollow(from: ServerId, leader: Ballot): boolean {
    const { memory, peers, membership } = this.parts;
    if (!membership.peers.includes(leader.server) || compareBallots(leader, memory.promised) < 0) return false;
    return leader.server === from || peers.get(leader.server).linked;
  }

  /**
   * A peer refused its pre-vote because it has a leader, which this server does not hear. It can forward commands to
   * that leader and catch up. But it reports no majority until it hears the leader itself, so its clients move to
   * servers that answer sooner.
   */
  private followUnheard(from: ServerId, leader: Ballot): void {
    this.becomeFollower('other servers follow it', leader, leader.server === from ? 1 : RETRY_SHARE);
  }

  // ---- phase 1 ------------------------------------------------------------------------------------------------------

  private startPhaseOne(): void {
    const reason = this.dueReason;
    const { nowMs } = this.parts;
    this.preVotes = undefined;
    this.setLeader(NO_BALLOT);
    this.phaseOne = new PhaseOne(this.parts, this.ballot);
    this.candidateTime.start(nowMs);
    this.setTimer(this.candidateTime.timeouts);
    this.report(reason);
    if (this.phaseOne.won) this.becomeLeader(this.phaseOne);
  }

  /** An answer to Prepare. The caller has already merged its crash vector. */
  onPromise(from: ServerId, promise: PromiseMessage): void {
    this.note(promise.promised);
    if (!this.phaseOne || !sameBallot(promise.ballot, this.ballot)) return this.parts.ignore('late answer');
    if (promise.granted) {
      this.phaseOne.onPromise(from, promise);
      if (this.phaseOne.won) this.becomeLeader(this.phaseOne);
    } else if (compareBallots(promise.promised, this.ballot) > 0) {
      this.becomeFollower('a higher ballot was seen', NO_BALLOT, RETRY_SHARE);
    } else {
      this.phaseOne.onRefused(from);
    }
  }

  // ---- leading ------------------------------------------------------------------------------------------------------

  private becomeLeader({ ballot, adopted }: PhaseOne): void {
    this.phaseOne = undefined;
    this.role = 'leader';
    this.setLeader(ballot);
    this.report('elected by a majority');
    this.proposer.lead(ballot, adopted);
    this.heartbeats.start(ballot);
  }

  /** An answer to a heartbeat of this leader, or of another one. */
  onAlive(from: ServerId, { ballot, beat }: Alive): void {
    this.note(ballot);
    if (this.role !== 'leader') return;
    // A peer has promised, or follows, a higher ballot. The pre-votes show whether that ballot has a leader. If not,
    // this server leads again in a ballot above it, in which the peer can vote.
    if (compareBallots(ballot, this.ballot) > 0) return this.stand('a higher ballot was seen');
    if (!sameBallot(ballot, this.ballot)) return;
    this.heartbeats.onAlive(from, beat);
    this.proposer.onAlive(from);
  }

  // ---- changes of role ----------------------------------------------------------------------------------------------

  /**
   * @param leader the ballot of the leader to follow
   * @param timeouts when to stand for election, in election timeouts
   */
  private becomeFollower(reason: RoleReason, leader: Ballot = NO_BALLOT, timeouts = 1): void {
    if (this.role === 'leader') this.proposer.resign();
    this.role = 'follower';
    this.ballot = NO_BALLOT;
    this.preVotes = undefined;
    this.phaseOne = undefined;
    this.setLeader(leader);
    this.setTimer(timeouts);
    this.report(reason);
  }

  private setLeader(leader: Ballot): void {
    if (sameBallot(leader, this.leader)) return;
    const { nowMs, limits } = this.parts;
    if (leader.server !== 0) this.candidateTime.onElected(nowMs, limits.electionTimeoutMs);
    this.leader = leader;
  }

  /**
   * Tells the server what changed. Pre-votes are not reported: until a ballot is raised, they change nothing for
   * anybody.
   */
  private report(reason: RoleReason): void {
    const { role, leader, reported } = this;
    if (role === reported.role && sameBallot(leader, reported.leader)) return;
    this.reported = { role, leader };
    this.parts.outbox.emit({ type: 'role', role, leader, reason });
  }

  /** Sets the time at which this server acts: at random between one and two times as many election timeouts. */
  private setTimer(timeouts = 1): void {
    this.dueMs = this.parts.laterMs(this.parts.limits.electionTimeoutMs * timeouts);
    this.dueReason = 'no heartbeat for an election timeout';
  }

  private note(ballot: Ballot): void {
    this.highestCounter = Math.max(this.highestCounter, ballot.counter);
  }
}
