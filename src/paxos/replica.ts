/** The entry point of Paxos: dispatches messages, commands and ticks to the roles and returns their effects. See `index.ts`. */
import { invariant, unreachable } from '../lib/assert';
import { Acceptor } from './acceptor';
import { type Ballot, floorOf, NO_BALLOT, type Round, type ServerId } from './ballot';
import { CatchUp } from './catch-up';
import { ReplicaContext } from './context';
import type { Effect, RequestId, StoredState } from './effects';
import { Election } from './election';
import { PaxosError } from './error';
import { Forwarder } from './forwarder';
import { Identity } from './identity';
import { Learner } from './learner';
import { type Change, senderGeneration, standingOnEntry } from './members';
import type {
  Accept,
  Accepted,
  AcceptedValue,
  Alive,
  BroadcastMessage,
  CrashVector,
  Forward,
  Heartbeat,
  NotLeader,
  PaxosMessage,
  PaxosReply,
  PaxosRequest,
  Prepare,
  PreVoteReply,
  PromiseMessage,
  RecoverReply,
  Values,
} from './messages';
import { checkOptions, HINT_WRITE_MS, type ReplicaOptions } from './options';
import { Proposer } from './proposer';
import { type ReplicaView, viewOf } from './view';

/**
 * One server's instance of Multi-Paxos. Carry out the effects that a method returns, in order, before the next call. Times are
 * milliseconds on your monotonic clock, which must be the same for all calls.
 */
export class Replica {
  // `invariants.ts` and tests read these.
  /** @internal */ readonly context: ReplicaContext;
  /** @internal */ acceptor!: Acceptor;
  /** @internal */ proposer!: Proposer;
  /** @internal */ learner!: Learner;
  /** @internal */ election!: Election;
  /** @internal */ identity!: Identity;
  private forwarder!: Forwarder;
  private readonly catchUp: CatchUp;
  /** The leader's ballot at the last check, kept to detect a change of leader. */
  private followed: Ballot = NO_BALLOT;
  /** Each server's incarnation number at the last check. An increase means that the server has lost its state. */
  private knownVector: CrashVector = [];
  /** The unique ID of this process, as passed to `issueTicket` to prepare a membership change; '' until then. */
  private process = '';
  /** The members that have not yet sent this server a message showing that they applied the latest membership change. */
  private awaited = new Set<ServerId>();
  private announceDueMs = 0;
  private lastWriteMs = 0;

  /**
   * @param stored everything that this server's `persist` effects have written; undefined if nothing was written
   * @throws PaxosError `bad-options`, `bad-state`
   */
  constructor(options: ReplicaOptions, stored: StoredState | undefined) {
    checkOptions(options);
    this.context = new ReplicaContext(options, stored);
    this.catchUp = new CatchUp(
      this.context,
      () => this.learner.chosen,
      () => this.election.leader.server,
    );
    this.createRoles();
  }

  /**
   * Call this once, first. Replays the stored committed rounds as `commit` effects, and asks the peers whether this server's disk
   * is up to date.
   */
  start(nowMs: number): Effect[] {
    this.context.nowMs = nowMs;
    this.learner.start();
    this.election.start();
    if (this.context.takesPart) this.identity.start();
    return this.finish();
  }

  /**
   * Handles a message from a peer, or from this server itself through a `loopback` effect.
   * @param requestId for a request: any number that identifies it. The `reply` effect carries the same number
   */
  step(from: ServerId, message: PaxosMessage, nowMs: number, requestId?: RequestId): Effect[] {
    const { outbox } = this.context;
    this.context.nowMs = nowMs;
    outbox.requester = isRequest(message) ? message.requester : undefined;
    if (from === this.context.me && message.type === 'Accepted') {
      if (senderGeneration(message) === this.context.memory.generation) this.onAccepted(from, message);
    } else if (!this.isPeer(from)) this.context.ignore('unknown sender');
    else if (isReplyToOther(message, outbox.processId)) this.context.ignore('other process');
    else this.onPeer(from, message, requestId);
    return this.finish();
  }

  /**
   * Proposes commands. A follower forwards them to the leader.
   *
   * Commands may be lost if there is no leader, if more than `backlogBytes` are queued, or if the leader changes. Keep each
   * command until it is committed, and propose it again, in order, after a `role` effect with a leader and after a timeout. A
   * command may then be committed twice, so your state machine must deduplicate. While the leader stays the same, commands that
   * were queued here are neither lost nor reordered, unless you call `dropUnansweredCommands`.
   * @throws PaxosError `bad-command`
   */
  propose(commands: readonly Uint8Array[], nowMs: number): Effect[] {
    if (!commands.every(ArrayBuffer.isView)) throw new PaxosError('bad-command', 'a command must be a Uint8Array');
    this.context.nowMs = nowMs;
    if (this.election.role === 'leader') this.proposer.enqueue(this.context.me, commands);
    else if (this.election.leader.server !== 0) this.forwarder.enqueue(commands);
    return this.finish();
  }

  /**
   * Drops the commands that are queued for a leader which does not answer them, as a change of leader does. Use it if some
   * of them must not be stored any more.
   * @returns whether the queue was dropped; if so, propose all uncommitted commands again
   */
  dropUnansweredCommands(): boolean {
    if (this.forwarder.reachesLeader) return false;
    this.forwarder.drop();
    return true;
  }

  /** Backpressure: how many more bytes of commands `propose` should be given now. 0 if there is no leader. */
  get capacityBytes(): number {
    const { me, limits } = this.context;
    const { role, leader } = this.election;
    if (role === 'leader') return Math.max(0, limits.capacityBytes - this.proposer.backlogBytes(me));
    return leader.server === 0 ? 0 : Math.max(0, limits.capacityBytes - this.forwarder.backlog.bytes);
  }

  /** Call this about every 10 ms. Nothing depends on the exact interval. */
  tick(nowMs: number): Effect[] {
    this.context.nowMs = nowMs;
    if (this.context.takesPart) this.identity.tick();
    this.election.tick();
    if (this.election.role === 'leader') this.proposer.tick();
    this.catchUp.tick();
    if (nowMs >= this.announceDueMs) this.announce();
    if (nowMs - this.lastWriteMs >= HINT_WRITE_MS) this.saveHints();
    return this.finish();
  }

  /**
   * Truncates the log below a committed round. First make a snapshot durable that covers all rounds below it.
   * @throws PaxosError `not-committed`
   */
  cut(below: Round, nowMs: number): Effect[] {
    this.context.nowMs = nowMs;
    this.context.memory.cut(below);
    return this.finish();
  }

  /**
   * Continues the log after a peer's snapshot that covers all rounds below `round`. First make the snapshot durable and load it
   * into your state machine: there will be no `commit` effects for these rounds. Does nothing if this server has committed them
   * itself in the meantime.
   * @param change the last membership change in these rounds, if any
   */
  install(round: Round, nowMs: number, change?: Change): Effect[] {
    this.context.nowMs = nowMs;
    if (round > this.context.memory.committed) {
      this.context.memory.continueFrom(round);
      if (change && change.generation > this.context.memory.generation) this.enter(change);
      this.election.onInstalled();
      this.learner.onInstalled();
      this.catchUp.onInstalled();
    }
    return this.finish();
  }

  /**
   * Commits a value as the next round, without a vote. Use it only to seed a new log: every server must have committed the same
   * value before it receives any message. Does nothing if that round was committed before and then lost to disk
   * damage, because its value is already chosen.
   */
  beginWith(value: Uint8Array, nowMs: number): Effect[] {
    this.context.nowMs = nowMs;
    const { committed, hasGaps } = this.context.memory;
    if (!hasGaps) this.learner.onValues([{ round: committed, ballot: NO_BALLOT, value }]);
    return this.finish();
  }

  /** Forgets how far a peer has committed. Call it if the peer's log has diverged, so this server stops trying to catch up. */
  disregard(peer: ServerId): void {
    this.notePeerCommitted(peer, 0);
  }

  /**
   * Requests a `ticket` effect with the IDs of this disk and process, which a membership change must include (members.ts).
   * @param unique a string that no other process has used or will use, such as 16 random hexadecimal digits
   */
  issueTicket(unique: string, nowMs: number): Effect[] {
    const { memory, membership, outbox, me } = this.context;
    this.context.nowMs = nowMs;
    this.process ||= unique;
    if (memory.disk === '') memory.nameDisk(unique, membership.servers);
    outbox.afterDurable({ type: 'ticket', ticket: { id: me, disk: memory.disk, process: this.process } });
    return this.finish();
  }

  /** Reports that the connection to a peer opened or closed. Calling this is optional, but it speeds up elections and catching up. */
  onConnectionChange(id: ServerId, state: 'up' | 'down', nowMs: number): Effect[] {
    this.context.nowMs = nowMs;
    if (!this.isPeer(id)) return [];
    const peer = this.context.peers.get(id);
    // A peer that reconnects may be a new process with an empty disk, so it is not reported as a voter until it says so again.
    if (state === 'up' && !peer.connected) peer.voting = false;
    peer.connected = state === 'up';
    if (state === 'down') {
      this.election.onConnectionDown(id);
      this.proposer.onConnectionDown(id);
    } else {
      if (this.votesWith(id)) this.identity.onConnectionUp(id);
      this.catchUp.check(id);
    }
    return this.finish();
  }

  /** The present state, for status displays and logs. */
  view(): ReplicaView {
    return viewOf(this.context, this.election, this.forwarder.reachesLeader, this.catchUp);
  }

  /** The committed values from a round on, at most `limit` of them. For tools and tests. */
  committedValues(from: Round, limit: number): AcceptedValue[] {
    const { log } = this.context.memory;
    const values: AcceptedValue[] = [];
    for (let round = Math.max(from, log.first); round < log.committed && values.length < limit; round += 1) {
      const entry = log.get(round);
      invariant(entry, `round ${round} is committed, but its value is missing from the log`);
      values.push(entry);
    }
    return values;
  }

  // ---- generations (members.ts) -------------------------------------------------------------------------------------

  /** Creates fresh Paxos roles. Called again after each membership change, so that no role keeps state of the old generation. */
  private createRoles(): void {
    this.acceptor = new Acceptor(this.context);
    this.proposer = new Proposer(this.context, this.acceptor);
    this.learner = new Learner(this.context);
    this.election = new Election(this.context, this.proposer);
    this.forwarder = new Forwarder(this.context);
    this.identity = new Identity(
      this.context,
      () => this.catchUp.behind,
      () => this.election.start(),
    );
    this.followed = this.election.leader;
    this.knownVector = this.context.memory.vector;
  }

  /** Applies a membership change and restarts the Paxos roles. All earlier rounds must be committed on this server. */
  private enter({ generation, tickets }: Change): void {
    const { memory, outbox, me } = this.context;
    const servers = tickets.map(({ id }) => id);
    const named = tickets.find(({ id }) => id === me);
    // One member starts an election at once: the last leader if it is still a member, otherwise the first member.
    const candidate = servers.includes(memory.promised.server) ? memory.promised.server : servers[0];
    this.acceptor.sendVotes();
    this.context.enter(generation, servers, standingOnEntry(named, memory.disk, this.process));
    this.createRoles();
    this.awaited = new Set(servers);
    outbox.emit({ type: 'members', servers });
    outbox.emit({ type: 'role', role: 'follower', leader: NO_BALLOT, reason: 'the members changed' });
    this.announce();
    this.election.start();
    if (!this.context.takesPart) return;
    if (memory.standing !== 'voter') this.identity.start();
    else if (candidate === me && this.election.role === 'follower') this.election.stand('the members changed');
  }

  /** Tells lagging servers about a membership change. Needed only while there is no leader, since heartbeats do the same. */
  private announce(): void {
    const { memory, outbox, nowMs, limits, options } = this.context;
    const { generation, committed } = memory;
    this.announceDueMs = nowMs + limits.heartbeatMs;
    if (generation === 0 || this.election.followed.server !== 0) return;
    const clients = options.clients?.() ?? 0;
    outbox.broadcast({
      type: 'Alive',
      ballot: floorOf(generation),
      committed,
      beat: 0,
      clients,
      busy: this.context.isBusy,
    });
  }

  private isPeer(id: ServerId): boolean {
    const { membership, options, me } = this.context;
    return options.changeIn ? id !== me : membership.peers.includes(id);
  }

  private votesWith(peer: ServerId): boolean {
    return this.context.takesPart && this.context.membership.peers.includes(peer);
  }

  /** Handles a message from a server that is not in the same membership as this one. Only commit positions are exchanged. */
  private onOutsider(from: ServerId, message: PaxosMessage, requestId: RequestId | undefined): void {
    const { memory, outbox } = this.context;
    const { committed, log } = memory;
    this.context.ignore('other generation');
    // The sender has seen a membership change, so the cluster already exists. Switch from `new` to `recovering`, because a `new`
    // server never requests the snapshot that it may need to catch up.
    if (memory.standing === 'new' && (senderGeneration(message) ?? 0) > 0)
      memory.become('recovering', memory.incarnation);
    if ('committed' in message) this.notePeerCommitted(from, message.committed);
    // An `Alive` with `beat` 0 means that the sender has had no leader since a membership change. Electing one may need
    // this server's vote, so catch up now.
    if (message.type === 'Alive' && message.beat === 0 && message.committed > committed) this.catchUp.check(from);
    if (requestId === undefined) return;
    outbox.reply(from, requestId, { type: 'Values', from: committed, values: [], committed, first: log.first });
  }

  // ---- messages ----------------------------------------------------------------------------------------------------

  private onPeer(from: ServerId, message: PaxosMessage, requestId: RequestId | undefined): void {
    this.context.peers.get(from).lastHeardMs = this.context.nowMs;
    const generation = senderGeneration(message);
    const isAlike = generation === undefined || generation === this.context.memory.generation;
    const isCatchUp = message.type === 'RequestValue' || message.type === 'Values';
    if (!isCatchUp && !(isAlike && this.votesWith(from))) return this.onOutsider(from, message, requestId);
    if (generation !== undefined && this.awaited.delete(from)) {
      this.election.onArrived(from);
      // Check this server's state against the peer's records, in case this machine was rolled back and has forgotten votes.
      this.identity.onConnectionUp(from);
    }
    if (isBroadcast(message)) this.onBroadcast(from, message);
    else if (!isRequest(message)) this.onAnswer(from, message);
    else if (requestId === undefined) this.context.ignore('no request');
    else this.onRequest(from, message, requestId);
  }

  private onBroadcast(from: ServerId, message: BroadcastMessage): void {
    switch (message.type) {
      case 'Accept':
        return this.onAccept(from, message);
      case 'Accepted':
        return this.onAccepted(from, message);
      case 'Heartbeat':
        return this.onHeartbeat(from, message);
      case 'Alive':
        return this.onAlive(from, message);
      default:
        return unreachable(message);
    }
  }

  /** Dispatches a peer's request. Each gets exactly one reply, either at once or after a write is durable. */
  private onRequest(from: ServerId, message: PaxosRequest, requestId: RequestId): void {
    switch (message.type) {
      case 'PreVote':
        this.context.peers.get(from).voting = true;
        this.notePeerCommitted(from, message.committed);
        return this.election.onPreVote(from, message, requestId);
      case 'Prepare':
        return this.onPrepare(from, message, requestId);
      case 'RequestValue':
        return this.catchUp.onRequest(from, message, requestId);
      case 'Forward':
        return this.onForward(from, message, requestId);
      case 'Recover':
        // The sender is starting up, so show it as not voting in status displays. While there is no leader, no
        // heartbeat replies update that status, so the sender is shown as a voter again only once it stands for
        // election.
        if (this.election.followed.server === 0) this.notePeerServing(from, 0, false);
        this.identity.onRecover(from, message, requestId);
        return this.onVectorChanged();
      default:
        return unreachable(message);
    }
  }

  private onAnswer(from: ServerId, message: PaxosReply): void {
    switch (message.type) {
      case 'PreVoteReply':
        return this.onPreVoteReply(from, message);
      case 'Promise':
        return this.onPromise(from, message);
      case 'Values':
        return this.onValues(from, message);
      case 'Taken':
        return this.forwarder.onTaken(from, message.serial);
      case 'NotLeader':
        return this.onNotLeader(from, message);
      case 'RecoverReply':
        return this.onRecoverReply(from, message);
      default:
        return unreachable(message);
    }
  }

  /** Phase 2a: accept the leader's value, and commit what the leader knows to be chosen. */
  private onAccept(from: ServerId, { ballot, round, value, committed }: Accept): void {
    this.notePeerCommitted(from, committed);
    const isFollowed = this.election.onLeaderMessage(from, ballot);
    if (this.context.isOverloaded) this.context.ignore('overloaded');
    else if (isFollowed) this.acceptor.accept({ round, ballot, value });
    this.learner.onLeaderCommitted(ballot, committed);
  }

  /** Phase 2b: votes of a peer, or of this server itself. */
  private onAccepted(from: ServerId, message: Accepted): void {
    this.merge(message.vector);
    if (from !== this.context.me) this.election.onVote(from, message.ballot, this.newestSentMs(message));
    this.learner.onAccepted(from, message);
  }

  private onHeartbeat(from: ServerId, message: Heartbeat): void {
    this.notePeerCommitted(from, message.committed);
    this.notePeerServing(from, message.clients, true);
    const followed = this.election.onLeaderMessage(from, message.ballot);
    this.learner.onLeaderCommitted(message.ballot, message.committed);
    const alive = this.election.answerTo(message, followed);
    if (alive) this.context.outbox.broadcast(alive);
  }

  private onAlive(from: ServerId, message: Alive): void {
    this.notePeerCommitted(from, message.committed);
    this.notePeerServing(from, message.clients, message.ballot.server !== 0);
    this.context.peers.get(from).busy = message.busy;
    this.election.onAlive(from, message);
  }

  /** Phase 1a. Also records that the sender has promised the ballot, since a candidate does so durably before sending Prepare. */
  private onPrepare(from: ServerId, message: Prepare, requestId: RequestId): void {
    const { memory, membership } = this.context;
    // Do not record a delayed Prepare from before its sender lost its state. The sender's new incarnation may not have promised
    // that ballot, and would conclude from the record that its disk had been rolled back.
    const isStale = message.incarnation !== undefined && message.incarnation < this.context.incarnationOf(from);
    if (!isStale) memory.noteVoteSummary(membership.position(from), message.ballot, 0);
    if (this.acceptor.onPrepare(from, message, requestId)) this.election.onPromised(message.ballot);
  }

  private onPreVoteReply(from: ServerId, message: PreVoteReply): void {
    this.notePeerCommitted(from, message.committed);
    this.election.onPreVoteReply(from, message);
  }

  private onPromise(from: ServerId, message: PromiseMessage): void {
    this.notePeerCommitted(from, message.committed);
    this.merge(message.vector);
    this.election.onPromise(from, message);
  }

  private onRecoverReply(from: ServerId, message: RecoverReply): void {
    this.notePeerCommitted(from, message.committed);
    this.merge(message.vector);
    this.identity.onReply(from, message);
    this.onVectorChanged();
  }

  private onValues(from: ServerId, message: Values): void {
    this.notePeerCommitted(from, message.committed);
    const { committed } = this.context.memory;
    if (message.from <= committed) this.learner.onValues(message.values);
    this.catchUp.onAnswer(from, message, this.context.memory.committed > committed);
  }

  /** Queues a follower's commands. Replies NotLeader if this server does not lead or its queue is full; the follower retries. */
  private onForward(from: ServerId, { serial, commands }: Forward, requestId: RequestId): void {
    const { outbox } = this.context;
    const { leader, role } = this.election;
    const taken = role === 'leader' && this.proposer.enqueue(from, commands);
    outbox.reply(from, requestId, taken ? { type: 'Taken', serial } : { type: 'NotLeader', serial, leader });
  }

  private onNotLeader(from: ServerId, { serial, leader }: NotLeader): void {
    if (!this.forwarder.isAnswer(from, serial)) return this.context.ignore('late answer');
    this.forwarder.onNoCapacity();
    this.election.onNotLeader(from, leader);
  }

  // ---- what several messages have in common -----------------------------------------------------------------------

  private notePeerCommitted(from: ServerId, committed: Round): void {
    this.context.peers.get(from).committed = committed;
  }

  private notePeerServing(from: ServerId, clients: number, voting: boolean): void {
    const peer = this.context.peers.get(from);
    peer.clients = clients;
    peer.voting = voting;
  }

  /** Learns from a message which servers have lost state. Call it before counting votes or promises, so stale ones are dropped. */
  private merge(vector: CrashVector): void {
    if (this.context.memory.merge(vector)) this.onVectorChanged();
  }

  /** If the crash vector shows that a server lost its state, makes all roles discard that server's earlier votes and promises. */
  private onVectorChanged(): void {
    const { vector } = this.context.memory;
    if (vector === this.knownVector) return;
    this.knownVector = vector;
    this.learner.onIncarnations(vector);
    this.election.phaseOne?.onIncarnations(vector);
    this.identity.onIncarnations();
    // This server may itself be the one that lost state. Then it must step down before any more votes are counted.
    this.election.stepDownIfDeposed();
  }

  /** When this leader sent the Accept for the last round in this vote message; undefined if that round is no longer in flight. */
  private newestSentMs({ rounds }: Accepted): number | undefined {
    const last = rounds.at(-1);
    return last && this.proposer.sentInFlightMs(last.to);
  }

  private saveHints(): void {
    this.lastWriteMs = this.context.nowMs;
    this.context.memory.saveHints();
  }

  /** Ends every call: steps down if necessary, sends pending proposals, forwards and votes, and returns the effects. */
  private finish(): Effect[] {
    const { memory, outbox } = this.context;
    if (this.learner.change) this.enter(this.learner.change);
    this.election.stepDownIfDeposed();
    this.dropForwards();
    const { role, leader } = this.election;
    if (role === 'leader') this.proposer.pump();
    else if (leader.server !== 0) this.forwarder.pump(leader.server);
    this.acceptor.sendVotes();
    return outbox.take(memory);
  }

  /**
   * Drops the commands queued for forwarding when the leader changes. The caller proposes all uncommitted commands again, so they
   * are not lost.
   */
  private dropForwards(): void {
    if (this.followed === this.election.leader) return;
    this.followed = this.election.leader;
    this.forwarder.drop();
  }
}

function isBroadcast(message: PaxosMessage): message is BroadcastMessage {
  const { type } = message;
  return type === 'Accept' || type === 'Accepted' || type === 'Heartbeat' || type === 'Alive';
}

function isReplyToOther(message: PaxosMessage, processId: string): boolean {
  return !isBroadcast(message) && !isRequest(message) && (message.requester ?? processId) !== processId;
}

function isRequest(message: PaxosMessage): message is PaxosRequest {
  const { type } = message;
  return (
    type === 'PreVote' || type === 'Prepare' || type === 'RequestValue' || type === 'Forward' || type === 'Recover'
  );
}
