/**
 * Counts how often rare code paths are taken, because the simulator cannot find bugs in a path that it never takes. The
 * counts come from watching messages and state, so the code under test has no instrumentation.
 */
import { type Batch, countOfAll } from '../../../src/chat/api/commands';
import type { ChatState } from '../../../src/chat/state/state';
import { type Ballot, compareBallots, NO_BALLOT } from '../../../src/paxos/ballot';
import type { Ignored } from '../../../src/paxos/context';
import type { AcceptedValue, CrashVector, PaxosMessage, RecoverReply } from '../../../src/paxos/messages';
import type { Quorum } from '../../../src/paxos/quorum';
import type { Replica } from '../../../src/paxos/replica';
import type { PeerEnvelope } from '../../../src/protocol/wire/peer';
import type { ServerCore } from '../../../src/server/core';
import type { KeptFile } from '../../../src/store/journal/storage';
import type { CoreInternals } from './checks';
import { Violation } from './trace';

export const RARE_PATHS = [
  'a hole in the log filled with a Nop',
  "an earlier leader's value proposed again",
  'two values proposed for one round',
  'an accepted value replaced by the chosen one',
  'an Accept below the promise refused',
  'a promise refused for a higher one',
  'a promise refused to who asks from below the log',
  'a promise refused by a server that may not vote',
  'a late promise dropped',
  'a promise of an earlier life dropped',
  'a promise that had counted taken back',
  'a vote of an earlier life dropped',
  'a vote that had counted taken back',
  'a second page of promises',
  'a second page of values',
  'a second page for a server without memory',
  'a leader deposed by a value of a higher ballot',
  'a leader or candidate that installs a snapshot',
  'a leader without room for what is forwarded',
  'an older copy of a disk noticed',
  'a lost memory recovered',
  'a lost memory recovered while the leader changed',
  'a lost memory recovered with votes for open rounds',
  'a file asked of another server, as the first had it not',
  'a newer snapshot found while one was fetched',
  'a snapshot not needed any more as rounds came first',
  'a damaged file fetched again',
  'a segment repaired that was damaged on all servers',
  'a start without some committed rounds',
  'a journal repaired while all others were damaged too',
  'a snapshot fetched by a server that kept its journal',
  'a snapshot that nobody had replaced by a new one',
  'a journal written anew by the scrubber',
  'an unreadable sector',
  "a segment's directory rebuilt",
  'a wiped server that caught up despite a loss',
  'a repair reported',
  'a revert reported',
  'a loss reported',
  'a part of a snapshot reused',
  'a segment written again without what was deleted',
  'a segment dropped as all of it was deleted',
  'a message deleted',
  'an author told that all servers have erased',
  'a file read back',
  'several chunks of a file in one round',
  'a page with omitted events',
  'commands out of order refused as a gap',
  'a session moved with its gateway',
  'a gateway returned home',
  'a gateway returned home again',
  "a query that waited for its gateway's window",
  'the members changed',
  'a backup restored',
  'accepted values void after a change',
  'a change entered by another process',
  'a change entered with another disk',
  'commands deferred to a later round',
  'a device put out',
  'a version switched on',
  'a server too old for its log',
  'a group repeated',
  'a group repeated with more in it',
  'an urgent message escalated twice',
  'steps of an urgent message missed',
  'an urgent message repeated after the clocks were set back',
  'an acknowledgement that came second',
  'a push under way when its urgent message ended',
  'several cards combined in one page',
  'an alert back on its card',
  'a storm of alerts counted on one card',
] as const;

export type RarePath = (typeof RARE_PATHS)[number];
type Message = PeerEnvelope['message'];

/** Maps the type of a message that Paxos ignores, and the reason for ignoring it, to the rare code path that is counted. */
const IGNORED: Partial<Record<Message['type'], Partial<Record<Ignored, RarePath>>>> = {
  Accept: { 'stale ballot': 'an Accept below the promise refused' },
  Accepted: { 'stale incarnation': 'a vote of an earlier life dropped' },
  Promise: { 'late answer': 'a late promise dropped', 'stale incarnation': 'a promise of an earlier life dropped' },
  Forward: { 'backlog full': 'a leader without room for what is forwarded' },
};

export class RarePaths {
  readonly counts = new Map<RarePath, number>(RARE_PATHS.map((path) => [path, 0]));
  /** The values that were proposed for rounds that are not chosen yet, by round and then by ballot. */
  private readonly proposed = new Map<number, Map<string, Uint8Array>>();
  /** The peer that was last asked for each file. */
  private readonly requested = new Map<string, number>();
  /** The servers that are recovering. `leaders` counts the leaders elected before the recovery began, to detect an election during it. */
  private readonly recovering = new Map<ServerCore, { readonly leaders: number; readonly isOutdated: boolean }>();
  private readonly observers = new Map<ServerCore, MessageObserver>();
  private readonly restoring = new Set<ServerCore>();
  /** The gateways' windows for which queries are waiting. */
  private readonly waitedFor = new WeakSet<object>();

  take(path: RarePath): void {
    this.counts.set(path, (this.counts.get(path) ?? 0) + 1);
  }

  /** Instruments a newly started server, to observe the messages that it receives. */
  watch(core: ServerCore): void {
    const { replica, restoring } = core as unknown as CoreInternals;
    const observer = new MessageObserver(this, replica, restoring);
    this.observers.set(core, observer);
    const { onPeer } = core;
    core.onPeer = (from, logId, message, ...more) => {
      observer.onArrived(from, message);
      return onPeer.call(core, from, logId, message, ...more);
    };
    // Observe messages when Paxos processes them, and not when they reach the server. A server that does not know yet which log it belongs
    // to holds messages back, and may pass them on later, in another order, or never.
    const { step } = replica;
    replica.step = (from, message, nowMs, requestId) => {
      if (from === replica.context.me) return step.call(replica, from, message, nowMs, requestId);
      observer.begin(from, message);
      const effects = step.call(replica, from, message, nowMs, requestId);
      observer.end(from, message);
      return effects;
    };
    const { install } = replica;
    replica.install = (round, nowMs, change) => {
      if (round > replica.context.memory.committed) {
        this.restoring.delete(core);
        if (replica.election.role !== 'follower') this.take('a leader or candidate that installs a snapshot');
      }
      return install.call(replica, round, nowMs, change);
    };
    const { context } = replica;
    const { enter } = context;
    context.enter = (generation, servers, standing) => {
      this.recovering.delete(core);
      if (context.memory.log.end > context.memory.committed) this.take('accepted values void after a change');
      if (standing === 'starting') this.take('a change entered by another process');
      if (standing === 'recovering' && servers.includes(context.me)) this.take('a change entered with another disk');
      enter.call(context, generation, servers, standing);
    };
  }

  /** Records that a leader proposes a value, for the first time or again. */
  onAccept(ballot: string, round: number, value: Uint8Array): void {
    const known = this.proposed.get(round) ?? new Map<string, Uint8Array>();
    this.proposed.set(round, known);
    if (known.has(ballot)) return;
    const others = [...known.values()];
    known.set(ballot, value);
    if (others.some((other) => Buffer.compare(other, value) !== 0)) this.take('two values proposed for one round');
    else if (others.length > 0 && value.length > 0) this.take("an earlier leader's value proposed again");
  }

  /** Records that a round was chosen, before it is applied to `state`. `batch` is undefined if the round holds a no-op. */
  onChosen(round: number, batch: Batch | undefined, state: ChatState): void {
    this.proposed.delete(round);
    if (!batch) return this.take('a hole in the log filled with a Nop');
    const files = batch.entries.flatMap((entry) => (entry.type === 'chunk' ? entry.file : []));
    if (new Set(files).size < files.length) this.take('several chunks of a file in one round');
    const reached = new Map<string, number>();
    for (const entry of batch.entries) {
      const session = entry.type === 'group' ? state.sessions.get(entry.session) : undefined;
      if (entry.type !== 'group' || !session) continue;
      const last = reached.get(session.id) ?? session.lastSeq;
      const through = entry.firstSeq + countOfAll(entry.commands) - 1;
      if (entry.firstSeq > last + 1) this.take('commands out of order refused as a gap');
      else {
        if (entry.firstSeq <= last) this.take(through > last ? 'a group repeated with more in it' : 'a group repeated');
        reached.set(session.id, Math.max(last, through));
      }
    }
  }

  /** Runs after each event of a server. `leaders` is the number of leaders that the run has had so far. */
  after(core: ServerCore, leaders: number): void {
    const { replica, restoring, gateways } = core as unknown as CoreInternals;
    for (const { window } of gateways.attached.values()) {
      const { waiting } = window as unknown as { readonly waiting: ReadonlyMap<string, unknown> };
      if (waiting.size === 0 && this.waitedFor.delete(window))
        this.take("a query that waited for its gateway's window");
      if (waiting.size > 0) this.waitedFor.add(window);
    }
    if (restoring.active) this.restoring.add(core);
    else if (this.restoring.delete(core)) this.take('a snapshot not needed any more as rounds came first');
    const { memory } = replica.context;
    const before = this.recovering.get(core);
    if (memory.standing === 'recovering' || memory.standing === 'outdated') {
      if (before !== undefined) return;
      const isOutdated = memory.standing === 'outdated';
      this.recovering.set(core, { leaders, isOutdated });
      if (isOutdated) this.take('an older copy of a disk noticed');
    } else if (before !== undefined) {
      this.recovering.delete(core);
      if (memory.standing === 'voter') this.observers.get(core)?.checkRecovered(before.isOutdated);
      this.take('a lost memory recovered');
      if (before.leaders < leaders) this.take('a lost memory recovered while the leader changed');
      if (memory.log.end > memory.committed) this.take('a lost memory recovered with votes for open rounds');
    }
  }

  /** Records that the server `reader` requests a chunk of a file from the server `of`. */
  onFetch(reader: number, file: string, of: number): void {
    const key = `${reader} ${file}`;
    const before = this.requested.get(key);
    this.requested.set(key, of);
    if (before !== undefined && before !== of) this.take('a file asked of another server, as the first had it not');
  }
}

interface RecoveryReplies {
  readonly incarnation: number;
  /**
   * The peers whose reply has arrived in full, each with its standing (such as voter). For a peer that has truncated some of the requested
   * rounds, `first` has the first round that it still stores.
   */
  readonly all: Map<number, string>;
  readonly first: Map<number, number>;
  /** The incarnation in which each peer replied. */
  readonly incarnations: Map<number, number>;
  promised: Ballot;
  /** For each round, the highest ballot in which any of the peers has accepted a value. */
  readonly accepted: Map<number, Ballot>;
}

function noReplies(incarnation: number): RecoveryReplies {
  return {
    incarnation,
    all: new Map(),
    first: new Map(),
    incarnations: new Map(),
    promised: NO_BALLOT,
    accepted: new Map(),
  };
}

/** Observes how one server process handles the messages that it receives. */
class MessageObserver {
  private current: PaxosMessage | undefined;
  private isIgnored = false;
  private wasLeader = false;
  /** The next pages that multi-page replies have announced, each identified by its reply and its first round. */
  private readonly pages = new Set<string>();
  private vector: CrashVector;
  /** Whether the message being processed was sent before its sender lost its data, as far as the receiver knows. */
  private isOver = false;
  /** The recovery replies that this server has received in its current incarnation. */
  private replies: RecoveryReplies = noReplies(0);

  constructor(
    private readonly paths: RarePaths,
    private readonly replica: Replica,
    private readonly restoring: object,
  ) {
    const { context, learner } = replica;
    this.vector = context.memory.vector;
    const { ignore } = context;
    context.ignore = (why) => {
      this.isIgnored = true;
      const path = this.current && IGNORED[this.current.type]?.[why];
      if (path) paths.take(path);
      ignore.call(context, why);
    };
    const { onIncarnations } = learner;
    learner.onIncarnations = (vector) => {
      this.onIncarnations(vector);
      onIncarnations.call(learner, vector);
    };
  }

  /** Observes a message when it reaches the server. Messages about files are seen only here, because they never reach Paxos. */
  onArrived(from: number, message: Message): void {
    if (message.type === 'LatestSnapshot') this.beforeSnapshot(message.file?.name);
    else if (message.type === 'FetchChunk') this.paths.onFetch(from, message.name, this.me);
  }

  begin(from: number, message: PaxosMessage): void {
    this.current = message;
    this.isIgnored = false;
    this.wasLeader = this.replica.election.role === 'leader';
    const { membership, memory } = this.replica.context;
    this.vector = memory.vector;
    const position = membership.servers.indexOf(from);
    this.isOver = 'vector' in message && (message.vector[position] ?? 0) < (memory.vector[position] ?? 0);
    if (message.type === 'Accept') this.beforeValues([message]);
    else if (message.type === 'Values') this.beforeValues(message.values);
    else if (message.type === 'Prepare') this.beforePrepare(message);
  }

  end(from: number, message: PaxosMessage): void {
    this.current = undefined;
    this.checkIncarnations();
    if (this.isIgnored) return;
    if (this.isOver && (message.type === 'Accepted' || (message.type === 'Promise' && message.granted))) {
      throw new Violation('crash vectors', `server ${this.me} counts what server ${from} said in a life that is over`);
    }
    if (message.type === 'Promise') {
      if (message.next > message.from) this.checkPages(from);
      if (message.granted)
        this.onPage(`promise ${from} ${message.ballot.counter}`, message, 'a second page of promises');
    } else if (message.type === 'RecoverReply') {
      this.onRecoverReply(from, message);
      this.onPage(`reply ${from} ${message.incarnation}`, message, 'a second page for a server without memory');
    } else if (message.type === 'Values') {
      const end = message.from + message.values.length;
      const next = end < message.committed && message.values.length > 0 ? end : -1;
      this.onPage(`values ${from}`, { from: message.from, next }, 'a second page of values');
      const isDeposed = this.wasLeader && this.replica.election.role !== 'leader';
      if (isDeposed) this.paths.take('a leader deposed by a value of a higher ballot');
    }
  }

  private beforePrepare({ ballot, from }: Extract<Message, { readonly type: 'Prepare' }>): void {
    const { memory } = this.replica.context;
    if (memory.standing !== 'voter') this.paths.take('a promise refused by a server that may not vote');
    else if (compareBallots(ballot, memory.promised) < 0) this.paths.take('a promise refused for a higher one');
    else if (from < memory.log.first) this.paths.take('a promise refused to who asks from below the log');
  }

  private onRecoverReply(from: number, reply: RecoverReply): void {
    if (reply.incarnation === 0 || (reply.standing !== 'voter' && reply.standing !== 'outdated')) return;
    if (this.replies.incarnation !== reply.incarnation) this.replies = noReplies(reply.incarnation);
    const { first, all, incarnations } = this.replies;
    const life = reply.vector[this.replica.context.membership.position(from)] ?? 0;
    if (life > (incarnations.get(from) ?? 0)) {
      incarnations.set(from, life);
      all.delete(from);
      first.delete(from);
    }
    if (reply.first > reply.from) first.set(from, Math.max(reply.first, first.get(from) ?? 0));
    if (reply.next < 0) all.set(from, reply.standing);
    if (compareBallots(reply.promised, this.replies.promised) > 0) this.replies.promised = reply.promised;
    for (const value of reply.accepted) {
      const known = this.replies.accepted.get(value.round);
      if (!known || compareBallots(value.ballot, known) > 0) this.replies.accepted.set(value.round, value.ballot);
    }
  }

  /** Checks that a server that has finished recovery got complete replies from enough peers, and took over their promises and values. */
  checkRecovered(wasOutdated: boolean): void {
    const { memory, membership } = this.replica.context;
    const { first, all, incarnations, promised, accepted } = this.replies;
    // A reply no longer counts if its sender has since lost its own data.
    const isCurrent = (peer: number) => (incarnations.get(peer) ?? 0) >= this.replica.context.incarnationOf(peer);
    const whole = [...all].filter(([peer]) => isCurrent(peer) && (first.get(peer) ?? 0) <= memory.committed);
    const voters = whole.filter(([, standing]) => standing === 'voter').length;
    if (voters < membership.majority && !(wasOutdated && whole.length === membership.peers.length)) {
      throw new Violation('crash vectors', `server ${this.me} votes again, told by ${voters} voters what it forgot`);
    }
    const isMissing = ([round, ballot]: readonly [number, Ballot]) => {
      const held = memory.log.get(round);
      return round >= memory.committed && (!held || compareBallots(held.ballot, ballot) < 0);
    };
    if (compareBallots(memory.promised, promised) >= 0 && ![...accepted].some(isMissing)) return;
    throw new Violation('crash vectors', `server ${this.me} votes again without all that it was told`);
  }

  private get me(): number {
    return this.replica.context.me;
  }

  /** Checks that the server no longer counts a vote or promise once it knows that the sender has lost its data since. */
  private checkIncarnations(): void {
    const { vector } = this.replica.context.memory;
    if (vector === this.vector) return;
    const { learner, election } = this.replica;
    const { tallies } = learner as unknown as { readonly tallies: ReadonlyMap<number, { readonly voters: object }> };
    const phaseOne = election.phaseOne as unknown as { readonly promises: object } | undefined;
    const counted = [...[...tallies.values()].map(({ voters }) => voters), ...(phaseOne ? [phaseOne.promises] : [])];
    if (!counted.some((quorum) => isOver(quorum, vector))) return;
    throw new Violation('crash vectors', `server ${this.me} still counts what was said in a life that is over`);
  }

  /** Checks that a candidate does not count a Promise that is split into pages until the last page has arrived. */
  private checkPages(from: number): void {
    const { phaseOne, role } = this.replica.election;
    const promises = (phaseOne as unknown as { readonly promises: Quorum } | undefined)?.promises;
    const isCounted = promises?.has(from) === true || (role === 'leader' && !this.wasLeader);
    if (isCounted)
      throw new Violation('nothing is left out', `server ${this.me} counts a part of the promise of ${from}`);
  }

  /** Counts accepted values that are about to be replaced by different ones. */
  private beforeValues(values: readonly Pick<AcceptedValue, 'round' | 'value'>[]): void {
    const { log } = this.replica.context.memory;
    for (const { round, value } of values) {
      const held = round < log.committed ? undefined : log.get(round);
      if (held && held.value !== value && Buffer.compare(held.value, value) !== 0) {
        this.paths.take('an accepted value replaced by the chosen one');
      }
    }
  }

  private beforeSnapshot(name: string | undefined): void {
    const { job } = this.restoring as { readonly job?: { readonly snapshot?: { readonly file: KeptFile } } };
    if (!job?.snapshot || name === undefined || name === job.snapshot.file.name) return;
    this.paths.take('a newer snapshot found while one was fetched');
  }

  private onPage(of: string, { from, next }: { readonly from: number; readonly next: number }, path: RarePath): void {
    if (this.pages.delete(`${of} ${from}`)) this.paths.take(path);
    if (next >= 0) this.pages.add(`${of} ${next}`);
  }

  /** Counts the votes and promises that a new crash vector invalidates. */
  private onIncarnations(vector: CrashVector): void {
    const { learner, election } = this.replica;
    const { tallies } = learner as unknown as { readonly tallies: ReadonlyMap<number, { readonly voters: object }> };
    for (const { voters } of tallies.values()) {
      if (isOver(voters, vector)) this.paths.take('a vote that had counted taken back');
    }
    const phaseOne = election.phaseOne as unknown as { readonly promises: object } | undefined;
    if (phaseOne && isOver(phaseOne.promises, vector)) this.paths.take('a promise that had counted taken back');
  }
}

/** Whether a set of votes or promises includes one from a server that has since lost its data, according to the crash vector. */
function isOver(quorum: object, vector: CrashVector): boolean {
  const { incarnations } = quorum as { readonly incarnations: readonly number[] };
  return incarnations.some((incarnation, at) => incarnation > 0 && incarnation < (vector[at] ?? 0));
}
