/**
 * Leader election. Follows a leader, detects its failure, stands for election, and steps down when no majority replies. Owns the
 * role and the election timer, and never handles values.
 *
 *   follower ── no heartbeat ──▶ candidate: pre-votes ── majority ──▶ candidate: phase 1 ── majority ──▶ leader
 *       ▲                              │ refused                            │ too slow                  │ no majority
 *       └──────────────────────────────┴────────────────────────────────────┴───────────────────────────┘
 *
 * A leader or candidate that promises a higher ballot, or is overloaded, becomes a follower. So does a leader that commits nothing
 * while other servers could (ADR 62).
 *
 * Invariant: a server raises its ballot only after a majority of the servers have said that they have no leader
 * either. Only one rule here matters for safety: a leader or candidate that has promised a higher ballot steps down.
 * The other rules only affect how soon a leader is elected.
 */
import { type Ballot, compareBallots, floorOf, NO_BALLOT, type ServerId, sameBallot } from './ballot';
import { CandidateTime, PhaseOne, PreVotes } from './candidacy';
import type { ReplicaContext } from './context';
import type { RequestId, Role, RoleReason } from './effects';
import { Heartbeats } from './heartbeats';
import type { Alive, Heartbeat, PreVote, PreVoteReply, PromiseMessage } from './messages';
import { RETRY_SHARE, STALL_TIMEOUTS } from './options';
import type { Proposer } from './proposer';
import { Stall } from './stall';

export class Election {
  role: Role = 'follower';
  /** This server's own ballot as a candidate or leader; NO_BALLOT for a follower. */
  ballot: Ballot = NO_BALLOT;
  /**
   * The ballot of the leader to which this server sends commands (its own if it leads); NO_BALLOT if there is none. During
   * pre-votes this is still the ballot of the unresponsive leader, because other servers may still be in contact with it.
   */
  leader: Ballot = NO_BALLOT;
  /** A candidate collects pre-votes first, then promises. */
  private preVotes: PreVotes | undefined;
  phaseOne: PhaseOne | undefined;

  private readonly heartbeats: Heartbeats;
  private readonly stall: Stall;
  private readonly candidateTime = new CandidateTime();
  /** The highest counter seen in any ballot. */
  private highestCounter = 0;
  private leaderHeardMs = Number.NEGATIVE_INFINITY;
  /** The election deadline, at which a follower becomes a candidate or a candidate gives up. */
  private dueMs = 0;
  /** The reason to report for the role change when the election deadline passes. */
  private dueReason: RoleReason = 'no heartbeat for an election timeout';
  private reported: { readonly role: Role; readonly leader: Ballot } = { role: 'follower', leader: NO_BALLOT };

  constructor(
    private readonly context: ReplicaContext,
    private readonly proposer: Proposer,
  ) {
    this.heartbeats = new Heartbeats(context);
    this.stall = new Stall(context);
  }

  /** Starts the election timer, at startup or when this server becomes a voter. A single-server cluster elects itself at once. */
  start(): void {
    const { nowMs, membership, memory } = this.context;
    // This server promised a ballot before it restarted. That election may still be running, so allow it time to finish.
    if (memory.promised.server !== 0) this.candidateTime.start(nowMs);
    this.setTimer();
    if (membership.majority === 1 && memory.standing === 'voter') this.stand(this.dueReason);
  }

  tick(): void {
    const { nowMs, memory } = this.context;
    if (this.context.isOverloaded) {
      if (this.role !== 'follower') this.becomeFollower('this server is overloaded');
      return;
    }
    if (this.role === 'leader') return this.tickAsLeader();
    this.preVotes?.tick();
    this.phaseOne?.tick();
    if (nowMs < this.dueMs) return;
    this.candidateTime.onTimeout();
    if (memory.standing !== 'voter') this.becomeFollower(this.dueReason);
    else if (this.phaseOne) this.becomeFollower('no majority promised in time', NO_BALLOT, RETRY_SHARE);
    else this.stand(this.dueReason);
  }

  /** Steps down if this server has promised a higher ballot, stored a value from a higher ballot, or may no longer vote. */
  stepDownIfDeposed(): void {
    const { memory } = this.context;
    if (this.role === 'follower') return;
    if (memory.standing !== 'voter') this.becomeFollower('this server may not vote');
    else if (compareBallots(memory.promised, this.ballot) > 0) this.becomeFollower('a higher ballot was seen');
  }

  /**
   * Steps down after a snapshot was installed. A snapshot does not record in which ballots its rounds were chosen, and one may be
   * higher than this leader's. If the leader announced those rounds as committed in its own ballot, followers would commit the
   * values that it had proposed for them, instead of the chosen ones.
   */
  onInstalled(): void {
    if (this.role !== 'follower') this.becomeFollower('a snapshot was installed', NO_BALLOT, RETRY_SHARE);
  }

  /** Resends election requests to a peer that ignored them because it had not yet applied the latest membership change. */
  onArrived(peer: ServerId): void {
    this.preVotes?.requestAgain(peer);
    this.phaseOne?.onRefused(peer);
  }

  /** Handles a closed connection to a peer. If that peer is the leader, an election starts without waiting for the full timeout. */
  onConnectionDown(peer: ServerId): void {
    if (this.role !== 'follower' || this.leader.server !== peer) return;
    const { nowMs, options, limits } = this.context;
    this.dueMs = Math.min(this.dueMs, nowMs + options.random.next() * limits.heartbeatMs);
    this.dueReason = 'the connection to the leader closed';
  }

  /** Whether, within the last election timeout, this leader heard from a majority, or this follower heard from its leader. */
  get majority(): boolean {
    if (this.role === 'leader') return this.heartbeats.hasQuorum;
    return (
      this.followed.server !== 0 && this.context.nowMs - this.leaderHeardMs < this.context.limits.electionTimeoutMs
    );
  }

  /** The current leader's ballot; NO_BALLOT if there is no leader, or if this server is a candidate to replace it. */
  get followed(): Ballot {
    return this.role === 'candidate' ? NO_BALLOT : this.leader;
  }

  // ---- following a leader -------------------------------------------------------------------------------------------

  /**
   * Handles an Accept or Heartbeat, and follows its sender unless its ballot is outdated.
   * @returns whether the sender is this server's leader
   */
  onLeaderMessage(from: ServerId, ballot: Ballot): boolean {
    this.note(ballot);
    const { memory } = this.context;
    const stale = compareBallots(ballot, memory.promised) < 0 || compareBallots(ballot, this.leader) < 0;
    if (stale || ballot.server !== from) {
      this.context.ignore('stale ballot');
      return false;
    }
    if (!sameBallot(ballot, this.leader)) this.becomeFollower('heard from it', ballot);
    this.leaderHeardMs = this.context.nowMs;
    this.setTimer();
    return true;
  }

  /**
   * Handles a peer's vote. A vote proves that its ballot has, or had, a leader, so the leader of a lower ballot steps down.
   * @param sentMs when this server sent the Accept that the vote answers; undefined if it is not in flight here
   */
  onVote(from: ServerId, ballot: Ballot, sentMs: number | undefined): void {
    this.note(ballot);
    if (this.role !== 'leader') return;
    if (sameBallot(ballot, this.ballot)) this.heartbeats.onAnswer(from, sentMs);
    else if (compareBallots(ballot, this.ballot) > 0) this.becomeFollower('a higher ballot was seen');
  }

  /** Called after this server promised a candidate's ballot. Resets the election timer to give that candidate time to win. */
  onPromised(ballot: Ballot): void {
    this.note(ballot);
    if (sameBallot(ballot, this.leader)) return;
    this.candidateTime.start(this.context.nowMs);
    this.becomeFollower('another server stands for election', NO_BALLOT, this.candidateTime.timeouts);
  }

  /** Handles a refusal of forwarded commands. If the reply shows that the current leader has stepped down, stops following it. */
  onNotLeader(from: ServerId, leader: Ballot): void {
    this.note(leader);
    if (this.role !== 'follower' || this.leader.server !== from || leader.server === from) return;
    this.setLeader(NO_BALLOT);
    this.report('the leader stepped down');
  }

  /**
   * The reply to a heartbeat; undefined if none should be sent.
   * @param followed whether the heartbeat came from the leader that this server follows
   */
  answerTo({ ballot, beat }: Heartbeat, followed: boolean): Alive | undefined {
    const { memory, options } = this.context;
    if (!followed && !this.isStuck) return undefined;
    const voted = followed ? ballot : memory.promised;
    // A server that may not vote replies with a placeholder ballot. That shows that it is alive, without counting
    // towards the leader's majority.
    const counted = memory.standing === 'voter' ? voted : floorOf(memory.generation);
    const clients = options.clients?.() ?? 0;
    return { type: 'Alive', ballot: counted, committed: memory.committed, beat, clients, busy: this.context.isBusy };
  }

  /**
   * Whether this server has promised a ballot to a candidate that then failed. It cannot follow a leader with a lower ballot, so
   * it answers that leader's heartbeats with the promised ballot, which triggers a new election.
   */
  private get isStuck(): boolean {
    const { memory, nowMs, limits } = this.context;
    const isWaiting = !this.candidateTime.isOver(nowMs, limits.electionTimeoutMs);
    return memory.standing === 'voter' && this.followed.server === 0 && !isWaiting;
  }

  // ---- pre-votes ----------------------------------------------------------------------------------------------------

  /** Becomes a candidate: requests pre-votes for a ballot higher than any that this server has seen. */
  stand(reason: RoleReason): void {
    const { memory, me } = this.context;
    this.becomeFollower(reason, this.role === 'follower' ? this.leader : NO_BALLOT);
    this.role = 'candidate';
    this.dueReason = reason;
    this.note(memory.promised);
    this.ballot = { counter: this.highestCounter + 1, server: me };
    this.preVotes = new PreVotes(this.context, this.ballot);
    if (this.preVotes.won) this.startPhaseOne();
  }

  onPreVote(from: ServerId, { ballot, committed }: PreVote, requestId: RequestId): void {
    const { memory, outbox } = this.context;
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
    if (!this.preVotes || !sameBallot(ballot, this.ballot)) return this.context.ignore('late answer');
    if (granted) this.preVotes.onGranted(from);
    else if (this.mayFollow(from, leader)) return this.followUnheard(from, leader);
    else if (compareBallots(promised, ballot) >= 0) return this.stand(this.dueReason);
    else this.preVotes.onRefused(from);
    if (this.preVotes.won) this.startPhaseOne();
    else if (this.preVotes.lost) this.becomeFollower(this.dueReason, NO_BALLOT, RETRY_SHARE);
  }

  private wouldVote(from: ServerId, ballot: Ballot, committed: number): boolean {
    const { memory, limits, nowMs, peers } = this.context;
    if (memory.standing !== 'voter' || compareBallots(ballot, memory.promised) <= 0) return false;
    if (committed < memory.log.first || memory.committed > committed + limits.windowRounds) return false;
    if (this.role === 'leader') return !this.heartbeats.hasQuorum;
    const { server } = this.followed;
    // Grant the pre-vote if there is no leader, the leader is disconnected, or the leader itself is asking (it has stepped down).
    if (server === 0 || server === from || !peers.get(server).connected) return true;
    return nowMs - this.leaderHeardMs >= limits.electionTimeoutMs;
  }

  private mayFollow(from: ServerId, leader: Ballot): boolean {
    const { memory, peers, membership } = this.context;
    if (!membership.peers.includes(leader.server) || compareBallots(leader, memory.promised) < 0) return false;
    return leader.server === from || peers.get(leader.server).connected;
  }

  /**
   * Starts following a leader that a peer named when it refused a pre-vote, although that leader's heartbeats do not
   * reach this server. This server can then forward commands and catch up. Until the leader's messages arrive, it
   * reports that it has no majority, so that its clients move to better connected servers.
   */
  private followUnheard(from: ServerId, leader: Ballot): void {
    this.becomeFollower('other servers follow it', leader, leader.server === from ? 1 : RETRY_SHARE);
  }

  // ---- phase 1 ------------------------------------------------------------------------------------------------------

  private startPhaseOne(): void {
    const reason = this.dueReason;
    const { nowMs } = this.context;
    this.preVotes = undefined;
    this.setLeader(NO_BALLOT);
    this.phaseOne = new PhaseOne(this.context, this.ballot);
    this.candidateTime.start(nowMs);
    this.setTimer(this.candidateTime.timeouts);
    this.report(reason);
    if (this.phaseOne.won) this.becomeLeader(this.phaseOne);
  }

  /** Handles a reply to Prepare. The caller must first merge `promise.vector`, which shows which servers have lost state. */
  onPromise(from: ServerId, promise: PromiseMessage): void {
    this.note(promise.promised);
    if (!this.phaseOne || !sameBallot(promise.ballot, this.ballot)) return this.context.ignore('late answer');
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
    this.stall.update(false);
  }

  private tickAsLeader(): void {
    if (!this.heartbeats.hasQuorum) return this.becomeFollower('no majority answered for an election timeout');
    this.stall.update(this.proposer.inFlight > 0 && this.isReplaceable);
    // After stepping down, wait several election timeouts before standing again, so that another server is elected.
    if (this.stall.isTooLong) this.becomeFollower('this server could not commit', NO_BALLOT, STALL_TIMEOUTS);
    else this.heartbeats.tick(this.ballot);
  }

  /**
   * Whether another server could make progress as leader where this one cannot. That requires a majority among the
   * other servers to be ready to vote. If this server's own disk hangs, one ready peer is enough, because that peer may
   * reach servers that this one cannot.
   */
  private get isReplaceable(): boolean {
    const { peers, nowMs, limits, membership, hasHungDisk } = this.context;
    return peers.readySince(nowMs - limits.electionTimeoutMs) >= (hasHungDisk ? 1 : membership.majority);
  }

  /** Handles a heartbeat reply. Replies are broadcast, so it may answer another leader's heartbeat. */
  onAlive(from: ServerId, { ballot, beat }: Alive): void {
    this.note(ballot);
    if (this.role !== 'leader') return;
    // The peer has moved to a higher ballot, so it can no longer vote for this leader's values. Start a new election: this
    // server either discovers that ballot's leader, or is re-elected with an even higher ballot.
    if (compareBallots(ballot, this.ballot) > 0) return this.stand('a higher ballot was seen');
    if (!sameBallot(ballot, this.ballot)) return;
    this.heartbeats.onAlive(from, beat);
    this.proposer.onAlive(from);
  }

  // ---- changes of role ----------------------------------------------------------------------------------------------

  /**
   * Makes this server a follower, and restarts the election timer.
   * @param leader the ballot of the leader to follow; NO_BALLOT if there is none
   * @param timeouts how many election timeouts to wait before standing for election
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
    const { nowMs, limits } = this.context;
    if (leader.server !== 0) this.candidateTime.onElected(nowMs, limits.electionTimeoutMs);
    this.leader = leader;
  }

  /** Emits a `role` effect if the role or the leader changed. The pre-vote phase is not reported, since it raises no ballot. */
  private report(reason: RoleReason): void {
    const { role, leader, reported } = this;
    if (role === reported.role && sameBallot(leader, reported.leader)) return;
    this.reported = { role, leader };
    this.context.outbox.emit({ type: 'role', role, leader, reason });
  }

  /** Resets the election deadline to a random time between `timeouts` and 2 × `timeouts` election timeouts from now. */
  private setTimer(timeouts = 1): void {
    this.dueMs = this.context.laterMs(this.context.limits.electionTimeoutMs * timeouts);
    this.dueReason = 'no heartbeat for an election timeout';
  }

  private note(ballot: Ballot): void {
    this.highestCounter = Math.max(this.highestCounter, ballot.counter);
  }
}
