/**
 * Invariants of the servers, checked after every event against a reference log and a reference state machine.
 * history.ts checks what clients see.
 */

import { isDeepStrictEqual } from 'node:util';
import { type Batch, countOf } from '../../../src/chat/api/commands';
import { ALL_MESSAGE_KINDS } from '../../../src/chat/api/event-kinds';
import { ChatMachine } from '../../../src/chat/machine';
import type { ChatImage } from '../../../src/chat/snapshot';
import { conversationKey } from '../../../src/chat/state/rooms';
import type { ChatState } from '../../../src/chat/state/state';
import type { DiskEvent } from '../../../src/chat/values/disk-events';
import { type ChatEvent, eventsOf, type Outcome } from '../../../src/chat/values/events';
import { NOTICE_SENDER, type PersonKey } from '../../../src/chat/values/ids';
import { NOTICE_SENDER_NICK } from '../../../src/chat/values/names';
import { type Ballot, compareBallots, generationOf, NO_BALLOT, showBallot } from '../../../src/paxos/ballot';
import { checkReplica } from '../../../src/paxos/invariants';
import { type Change, senderGeneration } from '../../../src/paxos/members';
import type { Accept, PaxosMessage, PromiseMessage, RecoverReply } from '../../../src/paxos/messages';
import type { Replica } from '../../../src/paxos/replica';
import { decodeBatch } from '../../../src/protocol/wire/batch';
import { OLDEST_VERSION } from '../../../src/protocol/wire/frames';
import type { PeerEnvelope } from '../../../src/protocol/wire/peer';
import type { Applier } from '../../../src/server/applier';
import type { ServerCore } from '../../../src/server/core';
import type { Checkpoints } from '../../../src/server/disk/checkpoints';
import type { RunningServer } from '../../../src/server/process';
import type { AttachedGateway } from '../../../src/server/state/assigned';
import type { ServerContext, ServerEffect } from '../../../src/server/state/context';
import { judgeRollback } from '../../unit/paxos/allowed-faults';
import { checkBounds } from './bounds';
import { SHORT_LIVED } from './config';
import type { VirtualDisk } from './disk';
import { GREEDY_KEY } from './greedy';
import type { Posted } from './history';
import { KeptFiles, type KeptMessage, readRoom } from './kept-files';
import { type AdminActions, firstNick } from './member';
import { Pages } from './pages';
import { QueuedCommands } from './queued-commands';
import { RarePaths } from './rare-paths';
import { Repeats } from './repeats';
import { Starts } from './starts';
import { firstDifference } from './states';
import { Violation } from './trace';

/** The private fields of `ServerCore` that the simulator's invariant checks read through a cast. */
export interface CoreInternals {
  readonly replica: Replica;
  readonly applier: Applier;
  readonly context: ServerContext;
  readonly restoring: { readonly active: boolean };
  readonly checkpoints: Checkpoints;
  readonly gateways: { readonly attached: ReadonlyMap<unknown, AttachedGateway> };
}

/** The private fields of a running server's I/O layer (the "shell" around `ServerCore`) that the simulator accesses. */
export interface ShellInternals extends RunningServer {
  perform(effects: readonly ServerEffect[]): void;
  readonly core: ServerCore;
  readonly commit: { readonly bytes: number; readonly failed: boolean };
}

/** One server process, from its start to its exit. */
export interface Watched {
  readonly id: number;
  readonly core: ServerCore;
  readonly shell: ShellInternals;
  /** Undefined if the server uses in-memory storage. */
  readonly disk: VirtualDisk | undefined;
}

/** What the invariant checks know about a server's host. `watched` is undefined while the server is not running. */
export interface CheckedHost {
  readonly id: number;
  readonly disk: VirtualDisk;
  readonly watched: Watched | undefined;
  /** The newest protocol version that this host has ever run. */
  readonly newestVersion: number;
}

interface Seen {
  /** Whether this process is or was a voter. */
  hasVoted: boolean;
  /** How many committed rounds were on the server's disk when the process started. */
  stored: number;
  committed: number;
  /** The end of the log, including the rounds that are only accepted, and the generation of members to which it belongs. */
  end: number;
  generation: number;
  applied: number;
  events: number;
}

/** The expensive checks run once per this many events of a server. */
const FULL_CHECK_EVERY = 16;
/**
 * How far a round's timestamp may be from the true time. Faults shift the clocks by at most an hour. One host's clock may be off by days,
 * but that time must never get into the log.
 */
const CLOCKS_DIFFER_MS = 2 * 3_600_000;
/**
 * The log's time must never go back by less than this. So small a step would come from the slightly different clocks of successive leaders,
 * which servers must hide. A larger step back is allowed, because it corrects a clock that was wrong.
 */
const LEADERS_DIFFER_MS = 1000;
/** How many of the latest rounds are checked for still being stored on a quorum. */
const REMEMBERED_ROUNDS = 32;
/** The most work that one command can cause under the limits of config.ts. The state machine measures work in bytes. */
const ONE_COMMAND_WORK = 20_000;
/** The work (in bytes) allowed for each reply in an `advance` command, with which a bot posts its replies to a batch of messages. */
const ONE_ANSWER_WORK = 2500;

export class Checks {
  /** The first value that any server committed in each round, and the ballot in which that server held it. */
  readonly chosen: Uint8Array[] = [];
  private readonly chosenIn: Ballot[] = [];
  private readonly reference = new ChatMachine();
  /** The reference state's digests, indexed by the number of applied rounds. */
  private readonly digests: string[] = [];
  /** The text of every message in the log, by position. */
  private readonly messages = new Map<number, string>();
  /** An identifier for each committed post, to detect duplicates: its text, or its session and sequence number if texts may repeat. */
  private readonly posts: string[] = [];
  /** The account numbers of the greedy member (greedy.ts) and of all accounts that it has created. */
  private readonly greedy = new Set<number>();
  private readonly rooms = new Map<string, KeptMessage[]>();
  private readonly files: KeptFiles;
  private readonly seen = new Map<ServerCore, Seen>();
  /** The highest ballot that each incarnation of each server has promised to a peer. */
  private readonly promised = new Map<string, Ballot>();
  /** For each incarnation of a server, the round after the last one in which it voted. */
  private readonly acceptedEnd = new Map<string, number>();
  /** The highest vote count that each incarnation of each server has reported in its Accepted messages. */
  private readonly votes = new Map<string, number>();
  /** Every vote that a server has sent, in the form `server.incarnation round`. */
  private readonly accepted = new Set<string>();
  /** The incarnation in which each server last promised or voted. It may have lost its disk since. */
  private readonly lastVotedIn = new Map<number, number>();
  readonly starts = new Starts();
  /** The servers that have promised each ballot. */
  private readonly promisers = new Map<string, Set<number>>();
  private readonly led = new Set<string>();
  private highestLed: Ballot = NO_BALLOT;
  private readonly pages = new Pages();
  private readonly repeats = new Repeats();
  private readonly queued = new QueuedCommands();
  /** How many admin actions of the simulated members the audit room has recorded. */
  private audited = 0;
  /** The last round whose log entries asked the servers to write a new snapshot (a `checkpoint` entry), or -1. */
  private checkpointRequestedIn = -1;
  /** An image of the reference state, cached until the next round is chosen. */
  private referenceImage: ChatImage | undefined;
  /** The IDs of the member servers in each generation. Every membership change starts a new generation. */
  private readonly generations: (readonly number[])[];
  count = 0;
  /** The health notices to admins, by position. */
  readonly notices = new Map<number, { readonly text: string; readonly person: string }>();
  /**
   * Collects the texts of the servers' data loss reports. It is undefined, and any such report is a violation, until a fault destroys all
   * copies of some data.
   */
  losses: string[] | undefined;
  /** Gets the events of each round as soon as it is chosen. */
  onRound: ((events: readonly ChatEvent[]) => void) | undefined;
  /** Gets each chosen batch before `chat` has applied it. The function that it returns gets the results. */
  beforeRound:
    | ((round: number, batch: Batch) => (events: readonly ChatEvent[], outcomes: readonly Outcome[]) => void)
    | undefined;

  /**
   * @param hosts the hosts of all servers
   * @param isLost whether a server has lost its data, and must recover before it votes again
   */
  constructor(
    private readonly hosts: readonly CheckedHost[],
    private readonly founders: readonly number[],
    private readonly isLost: (id: number) => boolean,
    /** The true time, in milliseconds since the epoch. */
    private readonly wallMs: () => number,
    readonly paths = new RarePaths(),
  ) {
    this.digests.push(this.reference.digest());
    this.files = new KeptFiles(paths);
    this.generations = [founders];
  }

  /** The last membership change that was chosen. */
  get change(): Change | undefined {
    return this.reference.cluster.change;
  }

  /** The protocol version that the log has activated. */
  get version(): number {
    return Math.max(OLDEST_VERSION, this.reference.cluster.version);
  }

  /** Whether the log has activated the newest protocol version that all of these servers support. */
  isSwitchedOn(servers: readonly Watched[]): boolean {
    return servers.some(({ core }) => core.members.maxVersion <= this.version);
  }

  get members(): readonly number[] {
    return this.generations.at(-1) ?? [];
  }

  /** Creates a new checker that knows only the first `rounds` chosen rounds, for use after the whole cluster was rolled back. */
  asOf(rounds: number): Checks {
    const earlier = new Checks(this.hosts, this.founders, this.isLost, this.wallMs, this.paths);
    for (let round = 0; round < rounds; round += 1) {
      earlier.choose(0, round, this.chosen[round] as Uint8Array, this.chosenIn[round] as Ballot);
    }
    return earlier;
  }

  /** The position of the last event. */
  get position(): number {
    return this.reference.position;
  }

  /** The state after the last round that was chosen. */
  get chat(): ChatState {
    return this.reference;
  }

  hasNick(nick: string): boolean {
    return this.reference.nicks.holderOf(nick) !== undefined;
  }

  /** How many messages were posted in a room. */
  messagesOf(room: string): number {
    return this.reference.roomsByKey.get(room)?.messages ?? 0;
  }

  /** Counts the messages among these events. Returns undefined if any of them is in a room with retention, or in a deleted room. */
  lastingMessages(events: readonly Pick<ChatEvent, 'room' | 'position'>[]): number | undefined {
    const messages = events.filter(({ room, position }) =>
      this.rooms.get(room)?.some((one) => one.position === position),
    );
    const isLasting = (room: string) =>
      room !== SHORT_LIVED.room && this.reference.roomsByKey.has(room) && this.reference.floorOf(room) === 0;
    return messages.every(({ room }) => isLasting(room)) ? messages.length : undefined;
  }

  /** The messages of all rooms that have not expired. */
  get retained(): readonly (KeptMessage & { readonly room: string })[] {
    return [...this.rooms].flatMap(([room, messages]) =>
      messages.flatMap((message) => (message.position > this.reference.floorOf(room) ? { ...message, room } : [])),
    );
  }

  /** The texts of a room's messages up to a position. */
  messagesBefore(room: string, end: number): readonly string[] {
    return this.messagesIn(room).flatMap(({ position, text }) => (position <= end ? [text] : []));
  }

  /** Checks that a starting server has loaded from disk its own promise, and what it had recorded about its peers' votes. */
  onStarted(server: Watched): void {
    const { id, core, disk } = server;
    this.starts.onStarted(server);
    this.paths.watch(core);
    this.watchPages(server);
    const { memory } = (core as unknown as CoreInternals).replica.context;
    const state = disk?.durable.state;
    this.seenOf(core).stored = state?.committed ?? 0;
    if (memory.hasGaps) this.paths.take('a start without some committed rounds');
    // Skip the check if the server has just installed a peer's snapshot from after a membership change, which supersedes the state on disk.
    if (!state || memory.generation > (state.members?.generation ?? 0)) return;
    this.count += 1;
    const isHeard = state.voteSummary.every(({ ballot, votes }, position) => {
      const known = memory.voteSummaryOf(position);
      return compareBallots(known.ballot, ballot) >= 0 && known.votes >= votes;
    });
    if (isHeard && compareBallots(memory.promised, state.promised) >= 0) return;
    throw new Violation('restarts', `server ${id} starts without all that is on its disk`);
  }

  /** Checks a server's invariants. The simulator calls this after each event that the server has handled. */
  after(server: Watched): void {
    const opened = server.core as unknown as CoreInternals;
    const { replica, applier } = opened;
    const seen = this.seenOf(server.core);
    seen.events += 1;
    this.starts.after(server);
    seen.hasVoted ||= replica.context.memory.standing === 'voter';
    if (seen.hasVoted && replica.context.memory.committed < seen.stored)
      throw new Violation('only voters vote', `server ${server.id} is a voter, and lacks committed rounds`);
    this.keepsAccepted(server, replica, seen);
    if (replica.context.memory.committed !== seen.committed) this.onCommitted(server, replica, seen);
    if (applier.applied !== seen.applied) this.onApplied(server, opened, seen);
    this.count += this.queued.after(server);
    if (replica.election.role === 'leader') this.onLeads(server, replica.election.ballot);
    if (this.files.after(server, this.reference)) this.count += 1;
    this.paths.after(server.core, this.led.size);
    if (seen.events % FULL_CHECK_EVERY === 0) this.checkFully(server, opened);
  }

  /**
   * Checks a message that a server sends to its peers. It must not break an earlier promise, report a vote or promise that is not on disk
   * yet, or leave out a value that the server has accepted.
   */
  checkSent(server: Watched, { message }: PeerEnvelope): void {
    if (message.type === 'Accept') return this.checkProposal(server, message);
    if (message.type === 'RecoverReply') return this.checkPageComplete(server, message);
    if (message.type === 'Accepted') {
      this.count += 1;
      this.mayVote(server);
      const { ballot, rounds } = message;
      if (this.hasMovedOn(server, message)) return;
      this.keepsPromise(server, ballot);
      this.votes.set(
        this.incarnationKey(server),
        Math.max(message.votes, this.votes.get(this.incarnationKey(server)) ?? 0),
      );
      // Voting in a ballot implies the promise not to vote in any lower one.
      this.promise(server, ballot);
      for (const { from, to } of rounds) {
        this.acceptedEnd.set(
          this.incarnationKey(server),
          Math.max(to + 1, this.acceptedEnd.get(this.incarnationKey(server)) ?? 0),
        );
        for (let round = from; round <= to; round += 1) {
          this.accepted.add(`${this.incarnationKey(server)} ${round}`);
          this.isDurable(server, round, ballot);
        }
      }
    } else if (message.type === 'Promise' && message.granted) {
      this.count += 1;
      this.mayVote(server);
      this.checkPageComplete(server, message);
      // A reply waits for the disk before it is sent (peer-requests.ts), and the server may have promised a higher ballot meanwhile. So
      // compare the granted ballot with the highest promise that the reply itself reports, and not with the server's current one.
      if (compareBallots(message.ballot, message.promised) < 0) {
        const low = showBallot(message.ballot);
        const high = showBallot(message.promised);
        throw new Violation('promises', `server ${server.id} promises ${low}, it has promised ${high}`);
      }
      this.promise(server, message.ballot);
      this.promisersOf(showBallot(message.ballot)).add(server.id);
      const durable = server.disk?.durable.state?.promised;
      if (server.disk && (!durable || compareBallots(durable, message.ballot) < 0)) {
        throw new Violation(
          'durable first',
          `server ${server.id} promises ${showBallot(message.ballot)} before its disk`,
        );
      }
    }
  }

  /** Whether the sender has applied a membership change since it built this message, which then waited for a disk write. */
  private hasMovedOn({ core }: Watched, message: PaxosMessage): boolean {
    return senderGeneration(message) !== (core as unknown as CoreInternals).replica.context.memory.generation;
  }

  /** Checks that a proposal for an already chosen round, made in a higher ballot, repeats the chosen value. */
  private checkProposal({ id }: Watched, { ballot, round, value }: Accept): void {
    this.paths.onAccept(showBallot(ballot), round, value);
    const known = this.chosen[round];
    if (!known || compareBallots(ballot, this.chosenIn[round] as Ballot) <= 0) return;
    this.count += 1;
    if (Buffer.compare(known, value) === 0) return;
    throw new Violation(
      'one value',
      `server ${id} proposes another value in ${showBallot(ballot)} for the committed round ${round}`,
    );
  }

  /** Checks that a server votes or promises only after it has become a voter. Until then, it may have forgotten its earlier votes. */
  private mayVote(server: Watched): void {
    const { id, core } = server;
    const seen = this.seenOf(core);
    // The server may have become a voter during the event that is being handled, in which case `after` has not recorded that yet.
    seen.hasVoted ||= this.isVoter(server);
    if (seen.hasVoted) return;
    throw new Violation('only voters vote', `server ${id} votes or promises, and may have forgotten what it said`);
  }

  /** Checks that one page of a Promise or RecoverReply lists every value that its sender has committed or accepted in the page's range. */
  private checkPageComplete(server: Watched, page: PromiseMessage | RecoverReply): void {
    const { id, core } = server;
    const { from, next, accepted, committed } = page;
    const { memory } = (core as unknown as CoreInternals).replica.context;
    const { log } = memory;
    if (this.hasMovedOn(server, page)) return;
    // A RecoverReply may list no values if the request only asked for the sender's status (incarnation 0), if the sender has truncated the
    // requested rounds, or if the sender is not a voter.
    if (page.type === 'RecoverReply' && (page.incarnation === 0 || page.first > from || page.standing !== 'voter'))
      return;
    this.count += 1;
    const told = new Set(accepted.map(({ round }) => round));
    const end = next < 0 ? Math.max(committed, log.end) : next;
    for (let round = from; round < end; round += 1) {
      const held = log.get(round);
      // Only a value with a ballot below the page's promise must be listed. Any other may have been accepted after the page was built.
      const isOlder = held !== undefined && compareBallots(held.ballot, page.promised) < 0;
      // While the page waited for the disk, the server may have fetched a committed value that it never voted for. That one may be missing
      // too.
      const isLearned = round < memory.committed && !this.accepted.has(`${this.incarnationKey(server)} ${round}`);
      if (told.has(round) || (round >= committed && (!isOlder || isLearned))) continue;
      throw new Violation('nothing is left out', `server ${id} does not tell what it accepted in round ${round}`);
    }
  }

  /** When a recovered server votes again, checks that a quorum still stores the latest chosen values. */
  onVotesAgain(server: Watched): void {
    const life = this.incarnationKey(server);
    const { promised, log, votes } = (server.core as unknown as CoreInternals).replica.context.memory;
    if (
      votes < (this.votes.get(life) ?? 0) ||
      compareBallots(promised, this.promised.get(life) ?? NO_BALLOT) < 0 ||
      log.end < (this.acceptedEnd.get(life) ?? 0)
    ) {
      throw new Violation('promises', `server ${server.id} votes in a life in which it said more than it knows`);
    }
    for (let round = Math.max(0, this.chosen.length - REMEMBERED_ROUNDS); round < this.chosen.length; round += 1) {
      this.isRemembered(round, this.chosen[round] as Uint8Array, this.chosenIn[round] as Ballot);
    }
    const knowing = this.hosts.filter((host) => this.isLost(host.id) || knows(host, this.highestLed));
    if (this.isQuorum(knowing, this.highestLed)) return;
    throw new Violation('promises', `only ${knowing.length} servers still know of ${showBallot(this.highestLed)}`);
  }

  /** Whether all servers have applied every chosen round, match the reference state, vote, and see a majority. */
  equal(servers: readonly Watched[]): boolean {
    return servers.every(({ core }) => {
      const { replica, applier, context } = core as unknown as CoreInternals;
      const { committed, standing } = replica.context.memory;
      const isAll = committed === this.chosen.length && applier.applied === committed;
      return (
        isAll && standing === 'voter' && replica.view().majority && context.chat.digest() === this.reference.digest()
      );
    });
  }

  /**
   * Whether the safety guarantee covers rolling back this server's disk now. Some rollbacks are safe only if every peer answers the
   * restarted server in time. Those are refused here, because a peer may be paused or have a slow disk.
   * @param servers all servers of the cluster, including those that are joining or leaving
   */
  mayRollBack({ id }: Watched, servers: readonly CheckedHost[]): boolean {
    const incarnation = this.lastVotedIn.get(id) ?? 0;
    const memoryOf = ({ core }: Watched) => (core as unknown as CoreInternals).replica.context.memory;
    const verdict = judgeRollback(id, {
      lastVote: { incarnation, votes: this.votes.get(`${id}.${incarnation}`) ?? 0 },
      generation: this.generations.length - 1,
      members: this.members,
      servers: new Map(servers.map((host) => [host.id, host.watched && memoryOf(host.watched)])),
    });
    return verdict === 'safe';
  }

  /** Checks the number of audit entries: at least one for each acknowledged admin action, and at most one for each that was not refused. */
  checkAuditLog(adminActions: readonly AdminActions[]): void {
    this.count += 1;
    const written = this.audited;
    const sum = (count: (one: AdminActions) => number) => adminActions.reduce((total, one) => total + count(one), 0);
    const min = sum(({ acked }) => acked);
    const max = sum(({ tried, refused }) => tried - refused);
    if (written >= min && written <= max) return;
    throw new Violation('written down', `${written} rulings are in the record, not ${min} to ${max}`);
  }

  /** Checks that each acknowledged post is in the log at its acknowledged position, and that no post is there twice. */
  committedOnce(posts: readonly Posted[]): void {
    const found = new Set<string>();
    for (const post of this.posts) {
      if (found.has(post)) throw new Violation('exactly once', `${post} was committed twice`);
      found.add(post);
    }
    for (const { text, acked } of posts) {
      this.count += 1;
      if (!acked || this.messages.get(acked.position) === text) continue;
      throw new Violation('exactly once', `${text} was acknowledged at ${acked.position}, where it is not`);
    }
  }

  /** Whether all servers have finished writing their segments and snapshots. */
  filesAreWritten(servers: readonly Watched[]): boolean {
    return servers.every((server) => this.files.isDone(server));
  }

  /** Runs the periodic checks and the file checks once more, at the end of a run. */
  atEnd(servers: readonly Watched[]): void {
    for (const server of servers) this.checkFully(server, server.core as unknown as CoreInternals);
    this.files.atEnd(servers);
  }

  /**
   * Reads the retained messages of every room from a server, as a client would, and compares them with the reference.
   * @param onRead called with the violation, or with nothing if all messages were read correctly
   */
  readAll({ id, core }: Watched, onRead: (wrong?: Violation) => void): void {
    const { context } = core as unknown as CoreInternals;
    const rooms = [...this.rooms.keys()];
    const next = () => {
      const room = rooms.pop();
      if (room === undefined) return onRead();
      const floor = this.reference.floorOf(room);
      let kept: readonly KeptMessage[] = [];
      // Health notices may still be added at the end of a run, so expect only the messages that the server had when the read began.
      const begin = () => {
        kept = this.messagesIn(room).filter(({ position }) => position > floor && position <= context.chat.position);
        return readRoom(context, room, floor);
      };
      const onMessages = (messages: readonly KeptMessage[] = []) => {
        this.count += 1;
        if (isDeepStrictEqual(messages.toReversed(), kept)) return next();
        // If retention has deleted more messages during the read, the difference proves nothing, so read the room again.
        if (this.reference.floorOf(room) > floor) {
          rooms.push(room);
          return next();
        }
        const what = `server ${id} has ${messages.length} messages of ${room}, not ${kept.length}, or others`;
        onRead(new Violation('nothing is left out', what));
      };
      context.files.run(begin, onMessages);
    };
    next();
  }

  /** Whether the log has this message at this position. */
  hasMessage({ position, text }: { readonly position: number; readonly text: string }): boolean {
    return [...this.rooms.keys()].some((room) =>
      this.messagesIn(room).some((message) => message.position === position && message.text === text),
    );
  }

  isVoter({ core }: Watched): boolean {
    return (core as unknown as CoreInternals).replica.context.memory.standing === 'voter';
  }

  /** Whether the server belongs to the cluster after the latest membership change, and has applied that change. */
  private isPresent({ id, core }: Watched): boolean {
    const { generation } = (core as unknown as CoreInternals).replica.context.memory;
    return generation === this.generations.length - 1 && this.members.includes(id);
  }

  /** Whether the server is a voter and has recorded that on its disk. For a diskless server, being a voter is enough. */
  votesDurably(server: Watched): boolean {
    if (!this.isVoter(server) || !this.isPresent(server)) return false;
    if (!server.disk) return true;
    const { state } = server.disk.durable;
    const { incarnation } = (server.core as unknown as CoreInternals).replica.context.memory;
    return state?.standing === 'voter' && state.incarnation === incarnation;
  }

  /** Whether the server is fetching a snapshot and history from its peers. */
  isRestoring({ core }: Watched): boolean {
    return (core as unknown as CoreInternals).restoring.active;
  }

  isLeader({ core }: Watched): boolean {
    return (core as unknown as CoreInternals).replica.election.role === 'leader';
  }

  private messagesIn(room: string): KeptMessage[] {
    const messages = this.rooms.get(room) ?? [];
    this.rooms.set(room, messages);
    return messages;
  }

  private seenOf(core: ServerCore): Seen {
    let seen = this.seen.get(core);
    if (!seen) {
      seen = { hasVoted: false, stored: 0, committed: 0, end: 0, generation: 0, applied: 0, events: 0 };
      this.seen.set(core, seen);
    }
    return seen;
  }

  /** Checks that the log never gets shorter, as by a snapshot's installation. Only a change of members voids the accepted values. */
  private keepsAccepted({ id }: Watched, replica: Replica, seen: Seen): void {
    const { log, generation } = replica.context.memory;
    if (generation === seen.generation && log.end < seen.end)
      throw new Violation('accepted stays', `server ${id} forgets what it has accepted in round ${seen.end - 1}`);
    seen.end = log.end;
    seen.generation = generation;
  }

  /** Checks that a committed round never changes its value, and that the log has no gap. */
  private onCommitted({ id }: Watched, replica: Replica, seen: Seen): void {
    const { log } = replica.context.memory;
    if (log.committed < seen.committed) {
      throw new Violation('committed stays', `server ${id} went back from round ${seen.committed} to ${log.committed}`);
    }
    for (let round = Math.max(seen.committed, log.first); round < log.committed; round += 1) {
      const { value, ballot } = log.get(round) ?? {};
      if (!value || !ballot) throw new Violation('no hole', `server ${id} has nothing in the committed round ${round}`);
      this.count += 1;
      const known = this.chosen[round];
      if (!known) {
        this.isRemembered(round, value, ballot);
        this.choose(id, round, value, ballot);
      } else if (Buffer.compare(known, value) !== 0) {
        throw new Violation('one value', `server ${id} has another value in the committed round ${round}`);
      }
    }
    seen.committed = log.committed;
  }

  private onCheckpointRequested(round: number): void {
    this.checkpointRequestedIn = round;
    this.paths.take('a snapshot that nobody had replaced by a new one');
  }

  private choose(id: number, round: number, value: Uint8Array, ballot: Ballot): void {
    if (round !== this.chosen.length) {
      throw new Violation('no hole', `server ${id} committed round ${round}, nobody ${this.chosen.length}`);
    }
    if (generationOf(ballot.counter) !== this.generations.length - 1) {
      throw new Violation('members', `server ${id} commits in round ${round} what other members chose`);
    }
    this.chosen.push(Uint8Array.from(value));
    this.chosenIn.push(ballot);
    this.referenceImage = undefined;
    const batch = value.length > 0 ? decodeBatch(value) : undefined;
    if (batch && 'bad' in batch) throw new Violation('one value', `round ${round} does not decode: ${batch.bad}`);
    this.paths.onChosen(round, batch, this.reference);
    if (batch && this.members.length > 1 && Math.abs(batch.time - this.wallMs()) > CLOCKS_DIFFER_MS) {
      throw new Violation(
        'time',
        `round ${round} is of ${new Date(batch.time).toISOString()}, which one clock says only`,
      );
    }
    if (batch) {
      const { time } = this.reference;
      for (const entry of batch.entries) {
        if (entry.type === 'version') this.onVersion(entry.version);
        if (entry.type === 'incident') this.onDiskEvent(entry);
        if (entry.type === 'checkpoint') this.onCheckpointRequested(round);
      }
      const afterRound = this.beforeRound?.(round, batch);
      const applied = this.reference.apply(round, batch);
      const { runs, outcomes, deferred, work } = applied;
      this.queued.onChosen(applied);
      if (deferred.size > 0) this.paths.take('commands deferred to a later round');
      const advances = advancesIn(batch);
      const maxOfOne = Math.max(ONE_COMMAND_WORK, ONE_ANSWER_WORK * Math.max(0, ...advances.values()));
      if (work.total > this.reference.limits.roundWork + maxOfOne)
        throw new Violation('bounded', `round ${round} causes ${work.total} bytes of work`);
      if (this.change) this.generations[this.change.generation] = this.change.tickets.map((ticket) => ticket.id);
      const backMs = time - this.reference.time;
      if (backMs > 0 && backMs < LEADERS_DIFFER_MS) {
        throw new Violation('time', `what round ${round} says is of ${backMs} ms before what was said before it`);
      }
      this.count += this.repeats.check(outcomes);
      const nameOf = postNames(advances);
      for (const number of accountsFrom(this.reference, GREEDY_KEY)) this.greedy.add(number);
      const events = eventsOf(runs.filter(({ kind }) => kind !== 'chunk'));
      this.onRound?.(events);
      afterRound?.(events, outcomes);
      for (const { kind, room, position, index, target, text, session, seq, author, nick } of events) {
        // Record each post for the check that none is committed twice. Abusive accounts repeat their texts, so use their command's ID.
        if (kind === 'message' && nick === NOTICE_SENDER_NICK) this.onNotice(room, position, text);
        else if (kind === 'message') this.posts.push(this.greedy.has(author) ? nameOf(session, seq) : text);
        if (kind === 'message') this.messages.set(position, text);
        if (ALL_MESSAGE_KINDS.has(kind)) this.messagesIn(room).push({ position, index, text });
        // Leave out the events of abusive accounts. They rename and delete their rooms, and pages.ts tracks rooms only by name.
        if (!this.greedy.has(author)) this.pages.onEvent({ kind, room, position });
        if (kind === 'delete') this.paths.take('a message deleted');
        if (kind === 'delete' || kind === 'edit') {
          this.rooms.set(
            room,
            this.messagesIn(room).map((message) => (message.index === target ? { ...message, text } : message)),
          );
        }
        // Count only the audit entries of the simulated members (c1, c2, …), because no other client keeps count of its admin actions.
        if (kind === 'audit' && /^c\d/.test(nick)) this.audited += 1;
      }
    }
    this.digests.push(this.reference.digest());
  }

  private onNotice(room: string, position: number, text: string): void {
    const admin = [...this.reference.admins].find((key) => room === conversationKey(key, NOTICE_SENDER));
    if (admin) this.notices.set(position, { text, person: firstNick(this.reference.nickOf(admin)) });
  }

  /** Checks that every reported data loss or disk revert has really happened. */
  private onDiskEvent({ id, kind, text }: DiskEvent): void {
    this.count += 1;
    this.paths.take(`a ${kind} reported`);
    const isReverted = (host: CheckedHost) =>
      host.disk.wasReverted && (id.startsWith(`revert of ${host.id} `) || id.startsWith('revert of all'));
    if (kind === 'loss') this.losses?.push(text);
    if ((kind === 'loss' && !this.losses) || (kind === 'revert' && !this.hosts.some(isReverted)))
      throw new Violation('true reports', `it is not true that ${text}`);
  }

  private watchPages({ id, core }: Watched): void {
    const { context } = core as unknown as CoreInternals;
    const { sendTo } = context;
    const checked: typeof sendTo = (client, message) => {
      if (message.type === 'history') {
        this.count += 1;
        if (message.runs.some(({ kind }) => kind === 'omitted')) this.paths.take('a page with omitted events');
        const room = context.chat.resolveRoom(client.person, message.room) ?? String(message.room);
        this.pages.check(id, room, message.runs, this.reference.floorOf(room));
      }
      sendTo(client, message);
    };
    Object.assign(context, { sendTo: checked });
  }

  /** Checks that the log activates a protocol version only after every member server has run that version at some time. */
  private onVersion(version: number): void {
    if (version <= this.version) return;
    this.count += 1;
    this.paths.take('a version switched on');
    const old = this.hosts.filter(({ newestVersion }) => newestVersion < version).map(({ id }) => id);
    // The version may have been proposed just before a membership change, so the previous members count too.
    if (this.generations.slice(-2).some((members) => !members.some((id) => old.includes(id)))) return;
    throw new Violation('versions', `version ${version} is switched on, which server ${old.join(', ')} never spoke`);
  }

  /** Checks that a server's state has the same digest as the reference state machine had after the same number of rounds. */
  private onApplied({ id, core }: Watched, opened: CoreInternals, seen: Seen): void {
    const { applier, context, replica, checkpoints } = opened;
    const { applied } = applier;
    this.count += 1;
    // When a snapshot is damaged on all servers, a `checkpoint` log entry asks them to write a new one. Check that each server starts to do
    // so. Skipping it would otherwise go unnoticed, because the next regular snapshot also replaces the damaged one.
    if (applied > this.checkpointRequestedIn && checkpoints.round <= this.checkpointRequestedIn)
      throw new Violation('checkpoints', `server ${id} skips the one of round ${this.checkpointRequestedIn}`);
    if (applied < seen.applied) {
      throw new Violation('applied in order', `server ${id} went back from ${seen.applied} to ${applied}`);
    }
    if (applied > this.chosen.length) {
      throw new Violation(
        'applied in order',
        `server ${id} applied ${applied} rounds, ${this.chosen.length} are chosen`,
      );
    }
    if (applied > replica.context.memory.committed) {
      throw new Violation(
        'applied in order',
        `server ${id} applied ${applied}, it has ${replica.context.memory.committed}`,
      );
    }
    // A server must not apply rounds of a protocol version that it does not support. Loading a snapshot at startup is exempt: the simulated
    // versions share one data format, so an old server can load a newer snapshot that a real one would refuse.
    if (seen.applied > 0 && applied > seen.applied && context.chat.cluster.version > core.members.maxVersion) {
      throw new Violation('versions', `server ${id} applies rounds of a version that it does not speak`);
    }
    if (context.chat.digest() !== this.digests[applied]) {
      throw new Violation('equal states', `the state of server ${id} is another one after round ${applied}`);
    }
    seen.applied = applied;
  }

  /** The periodic checks: queue bounds, replica invariants, and the full state of a caught-up server. */
  private checkFully(server: Watched, { replica, applier, context }: CoreInternals): void {
    checkReplica(replica);
    this.count += 1 + checkBounds(server);
    if (applier.applied !== this.chosen.length) return;
    this.referenceImage ??= this.reference.image();
    const section = firstDifference(this.referenceImage, context.chat.image());
    if (section === undefined) return;
    throw new Violation('equal states', `server ${server.id} differs in its ${section} after round ${applier.applied}`);
  }

  /** Checks that a majority stores a chosen value. A server that lost its data counts too, as it must refetch the value before it votes. */
  private isRemembered(round: number, value: Uint8Array, ballot: Ballot): void {
    this.count += 1;
    const knowing = this.hosts.filter((host) => this.isLost(host.id) || holds(host, round, value));
    if (this.isQuorum(knowing, ballot)) return;
    const ids = knowing.map(({ id }) => id).join(', ') || 'nobody';
    throw new Violation('quorums remember', `of ${this.hosts.length} servers only ${ids} know what round ${round} is`);
  }

  /** Checks that a majority, including the leader, has promised the leader's ballot and still remembers it. */
  private onLeads({ id }: Watched, ballot: Ballot): void {
    const name = showBallot(ballot);
    if (this.led.has(name)) return;
    this.led.add(name);
    if (compareBallots(ballot, this.highestLed) > 0) this.highestLed = ballot;
    this.count += 1;
    const promisers = this.promisersOf(name).add(id);
    const knowing = this.hosts.filter((host) => {
      return promisers.has(host.id) && (host.id === id || this.isLost(host.id) || knows(host, ballot));
    });
    if (this.isQuorum(knowing, ballot)) return;
    const count = `${promisers.size} promises of ${this.hosts.length} servers, ${knowing.length} of which are remembered`;
    throw new Violation('promises', `server ${id} leads in ${name} with ${count}`);
  }

  /** Whether these hosts are a majority of the servers that were the cluster's members when this ballot was used. */
  private isQuorum(hosts: readonly CheckedHost[], { counter }: Ballot): boolean {
    const members = this.generations[generationOf(counter)] ?? [];
    return 2 * hosts.filter(({ id }) => members.includes(id)).length > members.length;
  }

  private promisersOf(ballot: string): Set<number> {
    const known = this.promisers.get(ballot) ?? new Set();
    this.promisers.set(ballot, known);
    return known;
  }

  private promise(server: Watched, ballot: Ballot): void {
    const life = this.incarnationKey(server);
    this.lastVotedIn.set(server.id, (server.core as unknown as CoreInternals).replica.context.memory.incarnation);
    if (compareBallots(ballot, this.promised.get(life) ?? NO_BALLOT) > 0) this.promised.set(life, ballot);
  }

  /** Checks that a server votes in no ballot below its highest promise. */
  private keepsPromise(server: Watched, ballot: Ballot): void {
    const promised = this.promised.get(this.incarnationKey(server));
    if (promised && compareBallots(ballot, promised) < 0) {
      const low = showBallot(ballot);
      const high = showBallot(promised);
      throw new Violation('promises', `server ${server.id} accepts ${low}, it has promised ${high}`);
    }
  }

  private isDurable({ id, disk }: Watched, round: number, ballot: Ballot): void {
    if (!disk || round < disk.durable.first) return;
    const held = disk.durable.accepted(round);
    if (held && compareBallots(held.ballot, ballot) >= 0) return;
    throw new Violation(
      'durable first',
      `server ${id} accepts round ${round} in ${showBallot(ballot)} before its disk`,
    );
  }

  private incarnationKey({ id, core }: Watched): string {
    return `${id}.${(core as unknown as CoreInternals).replica.context.memory.incarnation}`;
  }
}

/** Whether a server durably stores this value for the round, has truncated the round, or must fetch it before it votes. */
function holds({ disk, watched }: CheckedHost, round: number, value: Uint8Array): boolean {
  if (watched && !watched.disk) {
    const { log } = (watched.core as unknown as CoreInternals).replica.context.memory;
    const held = log.get(round);
    return round < log.first || (held !== undefined && Buffer.compare(held.value, value) === 0);
  }
  if (round < disk.durable.first || disk.durable.lacks(round)) return true;
  const held = disk.durable.accepted(round);
  return held !== undefined && Buffer.compare(held.value, value) === 0;
}

/** Whether a server would still keep the promise of a ballot after a crash. */
function knows({ disk, watched }: CheckedHost, ballot: Ballot): boolean {
  const inMemory =
    watched && !watched.disk ? (watched.core as unknown as CoreInternals).replica.context.memory : undefined;
  const promised = inMemory?.promised ?? disk.durable.state?.promised;
  return promised !== undefined && compareBallots(promised, ballot) >= 0;
}

/** For each `advance` command in a round, the number of bot replies that it posts. The key is its session and sequence number. */
function advancesIn({ entries }: Batch): ReadonlyMap<string, number> {
  const advances = new Map<string, number>();
  for (const entry of entries) {
    const group = 'group' in entry ? entry.group : entry;
    if (group.type !== 'group') continue;
    let seq = group.firstSeq;
    for (const command of group.commands) {
      if (command.type === 'advance') advances.set(`${group.session} ${seq}`, command.answers.length);
      seq += countOf(command);
    }
  }
  return advances;
}

/**
 * Returns a function that gives each post a unique ID, made of the session and sequence number of the command that posted it. An `advance`
 * command can post several replies, so the ID ends with the post's number within its command.
 */
function postNames(advances: ReadonlyMap<string, number>): (session: string, seq: number) => string {
  const count = new Map<string, number>();
  return (session, seq) => {
    const command = `${session} ${seq}`;
    const before = count.get(command) ?? 0;
    count.set(command, before + 1);
    return `${command}, post ${1 + (before % (advances.get(command) ?? 1))}`;
  };
}

/** The account numbers of a person, of everybody they invited, and of the bots of all these people. */
function accountsFrom(state: ChatMachine, key: PersonKey): readonly number[] {
  const keys = [key, ...state.inviteesOf(key)].flatMap((one) => [one, ...state.botsOf(one)]);
  return keys.flatMap((one) => state.people.get(one)?.number ?? []);
}
