/**
 * Passes everything that comes in to the roles, in the right order, and returns their effects. `index.ts` has the
 * overview.
 */
import { invariant, unreachable } from '../lib/assert';
import { Acceptor } from './acceptor';
import { type Ballot, floorOf, NO_BALLOT, type Round, type ServerId } from './ballot';
import { CatchUp } from './catch-up';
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
  PaxosReply,
  BroadcastMessage,
  CrashVector,
  Forward,
  Heartbeat,
  NotLeader,
  PaxosMessage,
  Prepare,
  PreVoteReply,
  PromiseMessage,
  PaxosRequest,
  RecoverReply,
  Values,
} from './messages';
import { checkOptions, HINT_WRITE_MS, type ReplicaOptions } from './options';
import { Parts } from './parts';
import { Proposer } from './proposer';
import { type ReplicaView, viewOf } from './view';

export type { ReplicaView } from './view';

/**
 * One server's part in the agreement. Every method that returns effects expects you to carry them out, in order, before
 * the next call. Times are milliseconds on a monotonic clock of yours, the same for all calls.
 */
export class Replica {
  // `invariants.ts` and tests read these.
  /** @internal */ readonly parts: Parts;
  /** @internal */ acceptor!: Acceptor;
  /** @internal */ proposer!: Proposer;
  /** @internal */ learner!: Learner;
  /** @internal */ election!: Election;
  /** @internal */ identity!: Identity;
  private forwarder!: Forwarder;
  private readonly catchUp: CatchUp;
  /** The leader that commands were last forwarded to, and the crash vector that the roles have last seen. */
  private followed: Ballot = NO_BALLOT;
  private knownVector: CrashVector = [];
  /** What the ticket of this process calls it; '' if it has issued none. */
  private process = '';
  /** The members that were not heard in this generation since this server entered it. */
  private awaited = new Set<ServerId>();
  private announceDueMs = 0;
  private lastWriteMs = 0;

  /**
   * @param stored everything that `persist` effects of this server wrote; undefined: nothing
   * @throws PaxosError `bad-options`, `bad-state`
   */
  constructor(options: ReplicaOptions, stored: StoredState | undefined) {
    checkOptions(options);
    this.parts = new Parts(options, stored);
    this.catchUp = new CatchUp(
      this.parts,
      () => this.learner.chosen,
      () => this.election.leader.server,
    );
    this.createRoles();
  }

  /**
   * Call this once, first. Commits again what the stored log has committed, and asks the peers what they know of this
   * server.
   */
  start(nowMs: number): Effect[] {
    this.parts.nowMs = nowMs;
    this.learner.start();
    this.election.start();
    if (this.parts.takesPart) this.identity.start();
    return this.finish();
  }

  /**
   * A message has arrived from a peer, or by a `loopback` effect from this server itself.
   * @param question for a `Question`: any number that identifies it. The `reply` effect has the same one
   */
  step(from: ServerId, message: PaxosMessage, nowMs: number, requestId?: RequestId): Effect[] {
    this.parts.nowMs = nowMs;
    if (from === this.parts.me && message.type === 'Accepted') {
      if (senderGeneration(message) === this.parts.memory.generation) this.onAccepted(from, message);
    } else if (!this.isPeer(from)) this.parts.ignore('unknown sender');
    else this.onPeer(from, message, requestId);
    return this.finish();
  }

  /**
   * Proposes commands. A follower forwards them to the leader.
   *
   * They may get lost: if there is no leader, if more than `backlogBytes` are waiting, or if the leader changes. So
   * keep each command until it is committed, and propose it again, in order, after a `role` effect with a leader, and
   * after a while. A command may then be committed twice, which your state machine has to recognize. While the leader
   * stays the same, no command that was accepted here is lost or overtakes another one.
   * @throws PaxosError `bad-command`
   */
  propose(commands: readonly Uint8Array[], nowMs: number): Effect[] {
    if (!commands.every(ArrayBuffer.isView)) throw new PaxosError('bad-command', 'a command must be a Uint8Array');
    this.parts.nowMs = nowMs;
    if (this.election.role === 'leader') this.proposer.enqueue(this.parts.me, commands);
    else if (this.election.leader.server !== 0) this.forwarder.enqueue(commands);
    return this.finish();
  }

  /** How many bytes of commands to propose now. More would only wait. 0 if there is no leader. */
  get roomBytes(): number {
    const { me, limits } = this.parts;
    const { role, leader } = this.election;
    if (role === 'leader') return Math.max(0, limits.roomBytes - this.proposer.backlogBytes(me));
    return leader.server === 0 ? 0 : Math.max(0, limits.roomBytes - this.forwarder.backlog.bytes);
  }

  /** Call this about every 10 ms. Nothing depends on the exact interval. */
  tick(nowMs: number): Effect[] {
    this.parts.nowMs = nowMs;
    if (this.parts.takesPart) this.identity.tick();
    this.election.tick();
    if (this.election.role === 'leader') this.proposer.tick();
    this.catchUp.tick();
    if (nowMs >= this.announceDueMs) this.announce();
    if (nowMs - this.lastWriteMs >= HINT_WRITE_MS) this.saveHints();
    return this.finish();
  }

  /**
   * Drops the log below a committed round. First make a snapshot durable that contains the effect of all rounds below.
   * @throws PaxosError `not-committed`
   */
  cut(below: Round, nowMs: number): Effect[] {
    this.parts.nowMs = nowMs;
    this.parts.memory.cut(below);
    return this.finish();
  }

  /**
   * Continues the log from a peer's snapshot, which contains the effect of all rounds below `round`. First make it
   * durable, and replace your state by it: there will be no `commit` effects for these rounds. Does nothing if this
   * server has committed them itself meanwhile.
   * @param change the last change of members in these rounds, if any
   */
  install(round: Round, nowMs: number, change?: Change): Effect[] {
    this.parts.nowMs = nowMs;
    if (round > this.parts.memory.committed) {
      this.parts.memory.continueFrom(round);
      if (change && change.generation > this.parts.memory.generation) this.enter(change);
      this.election.onInstalled();
      this.learner.onInstalled();
      this.catchUp.onInstalled();
    }
    return this.finish();
  }

  /**
   * Commits a value as the next round, without a vote. This is only for a value that a log begins with: every server must have
   * committed the same one before it gets any other message.
   */
  beginWith(value: Uint8Array, nowMs: number): Effect[] {
    this.parts.nowMs = nowMs;
    this.learner.onValues([{ round: this.parts.memory.committed, ballot: NO_BALLOT, value }]);
    return this.finish();
  }

  /** The rounds that this peer said it had are of another log. This server does not wait for them. */
  disregard(peer: ServerId): void {
    this.notePeerCommitted(peer, 0);
  }

  /**
   * Asks for a `ticket` effect. A change of members needs the ticket of each future member (members.ts).
   * @param unique a text that no other process has used or will use, such as 16 random hexadecimal digits
   */
  issueTicket(unique: string, nowMs: number): Effect[] {
    const { memory, membership, outbox, me } = this.parts;
    this.parts.nowMs = nowMs;
    this.process ||= unique;
    if (memory.disk === '') memory.nameDisk(unique, membership.servers);
    outbox.afterDurable({ type: 'ticket', ticket: { id: me, disk: memory.disk, process: this.process } });
    return this.finish();
  }

  /** Optional: the connection to a peer opened or closed. Makes elections and catching up faster. */
  onLink(id: ServerId, state: 'up' | 'down', nowMs: number): Effect[] {
    this.parts.nowMs = nowMs;
    if (!this.isPeer(id)) return [];
    this.parts.peers.get(id).linked = state === 'up';
    if (state === 'down') {
      this.election.onLinkDown(id);
      this.proposer.onLinkDown(id);
    } else {
      if (this.votesWith(id)) this.identity.onLinkUp(id);
      this.catchUp.check(id);
    }
    return this.finish();
  }

  /** The present state, for status displays and logs. */
  view(): ReplicaView {
    return viewOf(this.parts, this.election, this.forwarder.reachesLeader, this.catchUp.behind);
  }

  /** The committed values from a round on, at most `limit` of them. For tools and tests. */
  committedValues(from: Round, limit: number): AcceptedValue[] {
    const { log } = this.parts.memory;
    const values: AcceptedValue[] = [];
    for (let round = Math.max(from, log.first); round < log.committed && values.length < limit; round += 1) {
      const entry = log.get(round);
      invariant(entry, `round ${round} is committed and its value is not here`);
      values.push(entry);
    }
    return values;
  }

  // ---- generations (members.ts) -------------------------------------------------------------------------------------

  /** Each generation has roles of its own. */
  private createRoles(): void {
    this.acceptor = new Acceptor(this.parts);
    this.proposer = new Proposer(this.parts, this.acceptor);
    this.learner = new Learner(this.parts);
    this.election = new Election(this.parts, this.proposer);
    this.forwarder = new Forwarder(this.parts);
    this.identity = new Identity(
      this.parts,
      () => this.catchUp.behind,
      () => this.election.start(),
    );
    this.followed = this.election.leader;
    this.knownVector = this.parts.memory.vector;
  }

  /** Every round before this generation is committed here. */
  private enter({ generation, tickets }: Change): void {
    const { memory, outbox, me } = this.parts;
    const servers = tickets.map(({ id }) => id);
    const named = tickets.find(({ id }) => id === me);
    // One member stands at once: the last leader, if it stays.
    const candidate = servers.includes(memory.promised.server) ? memory.promised.server : servers[0];
    this.acceptor.sendVotes();
    this.parts.enter(generation, servers, standingOnEntry(named, memory.disk, this.process));
    this.createRoles();
    this.awaited = new Set(servers);
    outbox.emit({ type: 'members', servers });
    outbox.emit({ type: 'role', role: 'follower', leader: NO_BALLOT, reason: 'the members changed' });
    this.announce();
    this.election.start();
    if (!this.parts.takesPart) return;
    if (memory.standing !== 'voter') this.identity.start();
    else if (candidate === me && this.election.role === 'follower') this.election.stand('the members changed');
  }

  /** Without a leader nobody else would tell servers of an earlier generation that it is over. */
  private announce(): void {
    const { memory, outbox, nowMs, limits, options } = this.parts;
    const { generation, committed } = memory;
    this.announceDueMs = nowMs + limits.heartbeatMs;
    if (generation === 0 || this.election.followed.server !== 0) return;
    const clients = options.clients?.() ?? 0;
    outbox.broadcast({ type: 'Alive', ballot: floorOf(generation), committed, beat: 0, clients });
  }

  private isPeer(id: ServerId): boolean {
    const { membership, options, me } = this.parts;
    return options.changeIn ? id !== me : membership.peers.includes(id);
  }

  private votesWith(peer: ServerId): boolean {
    return this.parts.takesPart && this.parts.membership.peers.includes(peer);
  }

  /** The sender is not a member of the same generation. Both only learn how much the other has committed. */
  private onOutsider(from: ServerId, message: PaxosMessage, requestId: RequestId | undefined): void {
    const { memory, outbox } = this.parts;
    const { committed, log } = memory;
    this.parts.ignore('other generation');
    // The cluster exists. A server that still waits to found it would never ask for a snapshot.
    if (memory.standing === 'new' && (senderGeneration(message) ?? 0) > 0)
      memory.become('recovering', memory.incarnation);
    if ('committed' in message) this.notePeerCommitted(from, message.committed);
    // The members of the next generation may be waiting for this server.
    if (message.type === 'Alive' && message.beat === 0 && message.committed > committed) this.catchUp.check(from);
    if (requestId === undefined) return;
    outbox.reply(from, requestId, { type: 'Values', from: committed, values: [], committed, first: log.first });
  }

  // ---- messages ----------------------------------------------------------------------------------------------------

  private onPeer(from: ServerId, message: PaxosMessage, requestId: RequestId | undefined): void {
    this.parts.peers.get(from).lastHeardMs = this.parts.nowMs;
    const generation = senderGeneration(message);
    const isAlike = generation === undefined || generation === this.parts.memory.generation;
    const isCatchUp = message.type === 'RequestValue' || message.type === 'Values';
    if (!isCatchUp && !(isAlike && this.votesWith(from))) return this.onOutsider(from, message, requestId);
    if (generation !== undefined && this.awaited.delete(from)) {
      this.election.onArrived(from);
      // A voter asks as well: its whole machine may have been put back to a time before the change.
      this.identity.onLinkUp(from);
    }
    if (isBroadcast(message)) this.onBroadcast(from, message);
    else if (!isRequest(message)) this.onAnswer(from, message);
    else if (requestId === undefined) this.parts.ignore('no request');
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

  /** Every question gets exactly one answer, now or once something is durable. */
  private onRequest(from: ServerId, message: PaxosRequest, requestId: RequestId): void {
    switch (message.type) {
      case 'PreVote':
        this.notePeerCommitted(from, message.committed);
        return this.election.onPreVote(from, message, requestId);
      case 'Prepare':
        return this.onPrepare(from, message, requestId);
      case 'RequestValue':
        return this.catchUp.onRequest(from, message, requestId);
      case 'Forward':
        return this.onForward(from, message, requestId);
      case 'Recover':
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
    const isFollowed = this.election.onLeaderSign(from, ballot);
    if (this.parts.isOverloaded) this.parts.ignore('overloaded');
    else if (isFollowed) this.acceptor.accept({ round, ballot, value });
    this.learner.onLeaderCommitted(ballot, committed);
  }

  /** Phase 2b: votes of a peer, or of this server itself. */
  private onAccepted(from: ServerId, message: Accepted): void {
    this.merge(message.vector);
    if (from !== this.parts.me) this.election.onVote(from, message.ballot, this.newestSentMs(message));
    this.learner.onAccepted(from, message);
  }

  private onHeartbeat(from: ServerId, message: Heartbeat): void {
    this.notePeerCommitted(from, message.committed);
    this.notePeerServing(from, message.clients, true);
    const followed = this.election.onLeaderSign(from, message.ballot);
    this.learner.onLeaderCommitted(message.ballot, message.committed);
    const alive = this.election.answerTo(message, followed);
    if (alive) this.parts.outbox.broadcast(alive);
  }

  private onAlive(from: ServerId, message: Alive): void {
    this.notePeerCommitted(from, message.committed);
    this.notePeerServing(from, message.clients, message.ballot.server !== 0);
    this.election.onAlive(from, message);
  }

  /** Phase 1a. The candidate itself has promised its ballot, durably, before it asks. */
  private onPrepare(from: ServerId, message: Prepare, requestId: RequestId): void {
    this.parts.memory.noteSpoken(this.parts.membership.position(from), message.ballot, 0);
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
    const { committed } = this.parts.memory;
    if (message.from <= committed) this.learner.onValues(message.values);
    this.catchUp.onAnswer(from, message, this.parts.memory.committed > committed);
  }

  /** A leader without room does not take the commands. The follower asks again later. */
  private onForward(from: ServerId, { serial, commands }: Forward, requestId: RequestId): void {
    const { leader, role } = this.election;
    const taken = role === 'leader' && this.proposer.enqueue(from, commands);
    this.parts.outbox.reply(from, requestId, taken ? { type: 'Taken', serial } : { type: 'NotLeader', serial, leader });
  }

  private onNotLeader(from: ServerId, { serial, leader }: NotLeader): void {
    if (!this.forwarder.isAnswer(from, serial)) return this.parts.ignore('late answer');
    this.forwarder.onNoRoom();
    this.election.onNotLeader(from, leader);
  }

  // ---- what several messages have in common -----------------------------------------------------------------------

  private notePeerCommitted(from: ServerId, committed: Round): void {
    this.parts.peers.get(from).committed = committed;
  }

  private notePeerServing(from: ServerId, clients: number, voting: boolean): void {
    const peer = this.parts.peers.get(from);
    peer.clients = clients;
    peer.voting = voting;
  }

  /** Takes over the crash vector of a message, before anything in the message is counted. */
  private merge(vector: CrashVector): void {
    if (this.parts.memory.merge(vector)) this.onVectorChanged();
  }

  /** Some servers lost their memory. All roles discard what these had said before. */
  private onVectorChanged(): void {
    const { vector } = this.parts.memory;
    if (vector === this.knownVector) return;
    this.knownVector = vector;
    this.learner.onIncarnations(vector);
    this.election.phaseOne?.onIncarnations(vector);
    this.identity.onIncarnations();
    // This server may be one of them. Then it must step down before anything else is counted.
    this.election.stepDownIfDeposed();
  }

  /** When this leader sent the latest Accept that these votes answer. */
  private newestSentMs({ rounds }: Accepted): number | undefined {
    const last = rounds.at(-1);
    return last && this.proposer.sentInFlightMs(last.to);
  }

  private saveHints(): void {
    this.lastWriteMs = this.parts.nowMs;
    this.parts.memory.saveHints();
  }

  /** Ends every call: steps down if necessary, sends what may leave, and returns the effects. */
  private finish(): Effect[] {
    const { memory, outbox } = this.parts;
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
   * When the leader changes, everything that is not committed is proposed again. So what was waiting for the last
   * leader is dropped.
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

function isRequest(message: PaxosRequest | PaxosReply): message is PaxosRequest {
  const { type } = message;
  return (
    type === 'PreVote' || type === 'Prepare' || type === 'RequestValue' || type === 'Forward' || type === 'Recover'
  );
}
