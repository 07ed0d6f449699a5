/**
 * Simulates a cluster of replicas in one process, with virtual time. The same seed gives the same run.
 *
 * The network loses, delays, repeats and reorders messages, and delivers them to whichever process a server is running by then.
 * Disks are slow and lose unfinished writes. Servers crash, lose their data, pause, and are cut off in one direction.
 * After each step, the harness checks agreement, commit order, the replica's invariants, and that nothing is sent before it
 * is durable.
 */
import { invariant } from '../../../src/lib/assert';
import { type Random, seededRandom } from '../../../src/lib/prng';
import { type Ballot, compareBallots, NO_BALLOT, sameBallot, showBallot } from '../../../src/paxos/ballot';
import type { Effect, RequestId } from '../../../src/paxos/effects';
import { checkReplica } from '../../../src/paxos/invariants';
import type {
  Accept,
  Accepted,
  AcceptedValue,
  PaxosMessage,
  PromiseMessage,
  RecoverReply,
} from '../../../src/paxos/messages';
import type { PaxosLimits } from '../../../src/paxos/options';
import { Replica } from '../../../src/paxos/replica';
import { Disk } from './disk';
import { describe, short, textOf } from './trace';

export const TEST_LIMITS: PaxosLimits = {
  heartbeatMs: 50,
  electionTimeoutMs: 400,
  retransmitMs: 100,
  requestTimeoutMs: 150,
  windowRounds: 8,
  pipelineRounds: 2,
  batchBytes: 64,
  pageBytes: 256,
  pageRounds: 4,
  capacityBytes: 256,
  backlogBytes: 65_536,
  aheadBytes: 100,
};

export interface Faults {
  readonly loss: number;
  readonly repeat: number;
  /** A message takes a random time between `fastMs` and `slowMs`. */
  readonly fastMs: number;
  readonly slowMs: number;
  readonly diskMs: number;
}

export const CALM: Faults = { loss: 0, repeat: 0, fastMs: 1, slowMs: 1, diskMs: 1 };

interface Job {
  readonly atMs: number;
  readonly order: number;
  readonly run: () => void;
}

interface Delivery {
  readonly from: number;
  readonly message: PaxosMessage;
  readonly requestId: RequestId | undefined;
}

/** How many messages to each process are kept for `redeliver`. This is enough to cover the start of the process and an election. */
const KEPT_MESSAGES = 40;

/** What happens after a snapshot is copied: it is installed, or the server crashes just before or just after installing it. */
export type CopyFate = 'install' | 'crash before' | 'crash after';

/** Limits with short timeouts, which cause many elections. */
export const HASTY_LIMITS: PaxosLimits = {
  ...TEST_LIMITS,
  heartbeatMs: 10,
  electionTimeoutMs: 60,
  retransmitMs: 20,
  requestTimeoutMs: 25,
};

export class Node {
  replica: Replica | undefined;
  disk = new Disk();
  /** A backup of the disk. */
  saved: Disk | undefined;
  /** Counts the starts of this server. Timers and writes that belong to an earlier start are discarded. */
  life = 0;
  /** The first messages that were sent to each process of this server, which `redeliver` delivers again. */
  readonly received: Delivery[][] = [];
  paused = false;
  overloaded = false;
  /** When the disk began its latest write. */
  writingSinceMs = 0;
  readonly inbox: (() => void)[] = [];
  /** What this process has applied, in order. Starts with the rounds of its snapshot. */
  applied: AcceptedValue[] = [];
  /** The round of the next commit. After a restart, the log may start before the end of the snapshot. */
  next = 0;
  /** The commands of this server's clients that are not committed yet. */
  pending: string[] = [];
  halted = '';
  leaders: Ballot[] = [];
  /** Whether this server has lost its data and may not vote yet. */
  forgot = false;
  /** The highest ballot that this server has promised to others since it last lost its data. */
  promisedAloud: Ballot = NO_BALLOT;
  /** For each round, the ballot of the last vote that this server has sent. */
  votedAloud = new Map<number, Ballot>();
  /**
   * The highest incarnation (a number that grows with each data loss) in which this server was allowed to vote. `wipedIncarnation` is the
   * value that this had when the server last lost its disk.
   */
  voterIncarnation = 0;
  wipedIncarnation = 0;

  constructor(readonly id: number) {}
}

export type Trace = (line: string) => void;

export class Cluster {
  readonly nodes = new Map<number, Node>();
  nowMs = 0;
  faults: Faults = CALM;
  /** How long syncs take on some servers, instead of `faults.diskMs`. */
  readonly slowDisks = new Map<number, number>();
  trace: Trace = () => {};
  /** Called for each effect. */
  onEffect: (node: Node, effect: Effect) => void = () => {};
  /** Whether a lagging server is automatically given the snapshot that it needs. */
  transfers = true;
  /** Returns false to lose a message. */
  filter: (from: number, to: number, message: PaxosMessage) => boolean = () => true;
  /** The chosen value of each round. */
  readonly chosen = new Map<number, string>();
  /** The proposed value for each round and ballot. Paxos allows only one value for each such pair. */
  private readonly proposed = new Map<string, string>();
  /**
   * The servers that voted in each round and ballot. The harness stops checking these votes once any server has lost its disk, because
   * that server's votes are lost too.
   */
  private readonly votes = new Map<string, Set<number>>();
  private everForgot = false;
  readonly random: Random;
  readonly servers: readonly number[];
  private readonly cuts = new Set<string>();
  private jobs: Job[] = [];
  private order = 0;
  private requests = 0;
  private commands = 0;

  constructor(
    count: number,
    readonly seed = 1,
    readonly limits: PaxosLimits = TEST_LIMITS,
  ) {
    this.random = seededRandom(seed);
    this.servers = Array.from({ length: count }, (_, index) => index + 1);
    for (const id of this.servers) this.nodes.set(id, new Node(id));
  }

  node(id: number): Node {
    const node = this.nodes.get(id);
    invariant(node, `no server ${id}`);
    return node;
  }

  get living(): Node[] {
    return [...this.nodes.values()].filter(({ replica }) => replica);
  }

  get f(): number {
    return (this.servers.length - 1) / 2;
  }

  // ---- what a test does to the cluster ---------------------------------------------------------------------------

  startAll(): this {
    for (const id of this.servers) this.start(id);
    return this;
  }

  start(id: number): void {
    const node = this.node(id);
    if (node.replica) return;
    node.life += 1;
    node.received.push([]);
    node.applied = [...node.disk.snapshot];
    node.next = node.disk.first;
    node.halted = '';
    node.paused = false;
    node.inbox.length = 0;
    node.replica = new Replica(
      {
        me: id,
        servers: this.servers,
        random: seededRandom(this.seed * 1000 + id * 100 + node.life),
        processId: `${id}.${node.life}`,
        limits: this.limits,
        assemble: (commands) => Buffer.from(commands.map((command) => Buffer.from(command).toString()).join(' ')),
        clients: () => node.pending.length,
        isOverloaded: () => node.overloaded,
        writingSinceMs: () => (node.disk.busy ? node.writingSinceMs : undefined),
      },
      node.disk.load(),
    );
    this.carry(node, node.replica.start(this.nowMs));
    this.install(node);
    this.tickLater(node, node.life);
  }

  /** The process crashes, and unfinished writes are lost. */
  crash(id: number): void {
    const node = this.node(id);
    node.replica = undefined;
    node.disk.under.length = 0;
    node.disk.busy = false;
    node.pending = [];
  }

  /** The process crashes and loses its disk. */
  forget(id: number): void {
    this.node(id).wipedIncarnation = this.node(id).voterIncarnation;
    this.replaceDisk(id, new Disk());
  }

  /** The process crashes, and its disk loses these committed rounds. */
  damage(id: number, ...rounds: readonly number[]): void {
    this.crash(id);
    for (const round of rounds) {
      this.node(id).disk.lose(round);
      this.node(id).votedAloud.delete(round);
    }
  }

  /** Makes a backup of the disk. */
  save(id: number): void {
    this.node(id).saved = this.node(id).disk.copy();
  }

  /** The process crashes, and its disk is restored from the backup. */
  rollBack(id: number): void {
    const { saved } = this.node(id);
    invariant(saved, `server ${id} has no backup`);
    this.replaceDisk(id, saved.copy());
  }

  private replaceDisk(id: number, disk: Disk): void {
    this.crash(id);
    this.node(id).disk = disk;
    this.node(id).forgot = true;
    this.node(id).promisedAloud = NO_BALLOT;
    this.node(id).votedAloud.clear();
    this.everForgot = true;
  }

  /**
   * Takes a snapshot and truncates the log.
   * @param snapshotShare which fraction (0 to 1) of the rounds applied since the last snapshot the new snapshot includes
   * @param cutShare which fraction (0 to 1) of the log rounds that the snapshot covers is removed from the log
   */
  cutLog(id: number, snapshotShare = 1, cutShare = 1): void {
    const node = this.node(id);
    if (!node.replica) return;
    const { length } = node.disk.snapshot;
    const round = length + Math.floor((node.applied.length - length) * snapshotShare);
    node.disk.snapshot = node.applied.slice(0, round);
    const { first } = node.replica.view();
    this.trace(`${id} cuts its log below ${first + Math.floor((round - first) * cutShare)}`);
    this.carry(node, node.replica.cut(first + Math.floor((round - first) * cutShare), this.nowMs));
  }

  /** Copies a peer's snapshot to another server. The copy is durable at once. */
  copySnapshot(from: number, to: number, fate: CopyFate = 'install'): void {
    const node = this.node(to);
    const { snapshot } = this.node(from).disk;
    if (!node.replica || snapshot.length <= node.disk.snapshot.length || node.disk.incarnation === 0) return;
    for (const { round, value } of snapshot) this.choose(round, textOf(value), `server ${to} installs`);
    node.disk.snapshot = snapshot;
    this.trace(`${to} has the snapshot of ${from} at ${snapshot.length}`);
    if (fate !== 'crash before') this.install(node);
    if (fate !== 'install') this.crash(to);
  }

  /** Continues from the snapshot on disk if that is ahead of the log. */
  private install(node: Node): void {
    const { replica, disk } = node;
    const round = disk.snapshot.length;
    if (!replica || round === 0) return;
    const news = round > replica.view().committed;
    if (news) {
      node.next = round;
      node.applied = [...disk.snapshot];
      this.onApplied(node);
    }
    const effects = replica.install(round, this.nowMs);
    if (news) invariant(replica.view().first === round, `server ${node.id} did not install ${round}`);
    this.carry(node, effects);
  }

  pause(id: number): void {
    this.node(id).paused = true;
  }

  resume(id: number): void {
    const node = this.node(id);
    node.paused = false;
    for (const run of node.inbox.splice(0)) run();
  }

  /** Delivers again the first messages that were sent to each earlier process of this server, to simulate very late duplicates. */
  redeliver(id: number): void {
    for (const delivery of this.node(id).received.slice(0, -1).flat()) this.arrive(id, delivery);
  }

  /** Drops all messages from the server `from` to the server `to`. */
  cut(from: number, to: number): void {
    this.cuts.add(`${from}>${to}`);
  }

  isolate(id: number): void {
    for (const other of this.servers) {
      this.cut(id, other);
      this.cut(other, id);
    }
  }

  heal(): void {
    this.cuts.clear();
    for (const node of this.nodes.values()) node.overloaded = false;
  }

  setConnection(id: number, peer: number, state: 'up' | 'down'): void {
    const node = this.node(id);
    if (node.replica) this.carry(node, node.replica.onConnectionChange(peer, state, this.nowMs));
  }

  /** A client of this server sends a command. */
  propose(id: number, command = this.nextCommand()): string {
    const node = this.node(id);
    node.pending.push(command);
    if (node.replica) this.carry(node, node.replica.propose([Buffer.from(command)], this.nowMs));
    return command;
  }

  private nextCommand(): string {
    this.commands += 1;
    return `c${this.commands}`;
  }

  run(forMs: number): this {
    const untilMs = this.nowMs + forMs;
    for (;;) {
      const job = this.jobs[0];
      if (!job || job.atMs > untilMs) break;
      this.popJob();
      this.nowMs = job.atMs;
      job.run();
    }
    this.nowMs = untilMs;
    return this;
  }

  /** Runs the cluster until the condition holds. @returns false if it did not hold within `maxMs` */
  runUntil(holds: () => boolean, maxMs = 20_000): boolean {
    for (let ms = 0; ms < maxMs; ms += 10) {
      if (holds()) return true;
      this.run(10);
    }
    return holds();
  }

  leader(): Node | undefined {
    const leaders = this.living.filter(({ replica, paused }) => !paused && replica?.view().role === 'leader');
    return leaders.sort((a, b) => compareBallots(b.replica!.view().ballot, a.replica!.view().ballot))[0];
  }

  /** Runs until all running servers follow one leader. */
  elect(): Node {
    const done = this.runUntil(() => {
      const leader = this.leader();
      return leader !== undefined && this.living.every(({ replica }) => replica!.view().leader === leader.id);
    });
    invariant(done, 'no leader was elected');
    return this.leader()!;
  }

  values(id: number): string[] {
    return this.node(id).applied.map(({ value }) => textOf(value));
  }

  /** Delivers a message as if a peer had sent it. @returns the effects, which are also carried out */
  deliver(from: number, to: number, message: PaxosMessage, requestId?: RequestId): Effect[] {
    const node = this.node(to);
    invariant(node.replica, `server ${to} is down`);
    const effects = node.replica.step(from, message, this.nowMs, requestId);
    this.carry(node, effects);
    return effects;
  }

  // ---- effects -----------------------------------------------------------------------------------------------------

  private carry(node: Node, effects: readonly Effect[]): void {
    for (const effect of effects) this.carryOne(node, effect);
    if (!node.replica) return;
    checkReplica(node.replica);
    const { standing, incarnation } = node.replica.context.memory;
    if (standing !== 'voter') return;
    const isReused = incarnation <= node.wipedIncarnation;
    invariant(!isReused || this.f === 0, `server ${node.id} votes in incarnation ${incarnation} again after a wipe`);
    node.voterIncarnation = Math.max(node.voterIncarnation, incarnation);
    node.forgot = false;
  }

  private carryOne(node: Node, effect: Effect): void {
    this.onEffect(node, effect);
    switch (effect.type) {
      case 'persist':
        node.disk.under.push(effect);
        return this.write(node, node.life);
      case 'broadcast':
        this.checkSpeech(node, effect.message);
        for (const to of this.servers) if (to !== node.id) this.send(node.id, to, effect.message);
        return;
      case 'loopback':
        if (node.replica) this.carry(node, node.replica.step(node.id, effect.message, this.nowMs));
        return;
      case 'request': {
        this.requests += 1;
        this.checkSpeech(node, effect.message);
        return this.send(node.id, effect.to, effect.message, this.requests);
      }
      case 'reply':
        this.checkSpeech(node, effect.message, effect.to);
        return this.send(node.id, effect.to, effect.message);
      case 'wake':
        return this.wakeLater(node, effect.afterMs, node.life);
      case 'commit':
        return this.commit(node, effect);
      case 'behind':
        return this.onBehind(node, effect);
      case 'role':
        return this.onRole(node, effect);
      case 'halt':
        node.halted = effect.reason;
        return this.trace(`${node.id} halts: ${effect.reason}`);
    }
  }

  private commit(node: Node, { round, ballot, value }: AcceptedValue): void {
    invariant(round === node.next, `server ${node.id} commits ${round}, not ${node.next}`);
    node.next += 1;
    const text = textOf(value);
    this.choose(round, text, `server ${node.id} commits`);
    if (round < node.applied.length) return;
    node.applied.push({ round, ballot, value });
    this.onApplied(node, 1);
    this.trace(`${node.id} commits ${round} '${short(text)}' of ${showBallot(ballot)}`);
  }

  /** Removes the applied commands from the server's pending ones, so that they are not proposed again. */
  private onApplied(node: Node, latest = node.applied.length): void {
    if (node.pending.length === 0) return;
    const done = new Set(node.applied.slice(-latest).flatMap(({ value }) => textOf(value).split(' ')));
    node.pending = node.pending.filter((command) => !done.has(command));
  }

  /** Copies the peer's snapshot to a lagging server after a random delay. */
  private onBehind(node: Node, { peer, first }: Extract<Effect, { type: 'behind' }>): void {
    this.trace(`${node.id} is behind: the log of ${peer} starts at ${first}`);
    const { life } = node;
    this.later(1 + this.random.next() * 100, () => {
      if (this.transfers && node.life === life && this.node(peer).replica) this.copySnapshot(peer, node.id);
    });
  }

  private choose(round: number, text: string, how: string): void {
    const agreed = this.chosen.get(round) ?? text;
    invariant(agreed === text, `round ${round}: ${agreed}, yet ${how} ${text}`);
    this.chosen.set(round, text);
  }

  private onRole(node: Node, { role, leader, reason }: Extract<Effect, { type: 'role' }>): void {
    if (!sameBallot(leader, node.leaders.at(-1) ?? NO_BALLOT)) node.leaders.push(leader);
    const without = role === 'candidate' ? 'stands for election' : 'has no leader';
    const what = leader.server === 0 ? without : `${role === 'leader' ? 'leads in' : 'follows'} ${showBallot(leader)}`;
    this.trace(`${node.id} ${what}: ${reason}`);
    if (leader.server === 0 || node.pending.length === 0) return;
    const { life } = node;
    this.later(0, () => {
      if (node.life === life) this.proposeAgain(node);
    });
  }

  /** Proposes all uncommitted commands again, in order, as a server does after a change of the leader. */
  proposeAgain(node: Node): void {
    if (!node.replica || node.pending.length === 0) return;
    this.carry(
      node,
      node.replica.propose(
        node.pending.map((command) => Buffer.from(command)),
        this.nowMs,
      ),
    );
  }

  /** Checks each outgoing message: its content must be durable, and must not contradict what the server has sent before. */
  private checkSpeech(node: Node, message: PaxosMessage, to = 0): void {
    switch (message.type) {
      case 'Accept':
        return this.checkAccept(message);
      case 'Accepted':
        return this.checkVote(node, message);
      case 'Promise':
        return this.checkPromise(node, message);
      case 'Prepare': {
        const kept = compareBallots(node.disk.promised, message.ballot) >= 0;
        return invariant(kept, `server ${node.id} asks for ${showBallot(message.ballot)}, its own promise not durable`);
      }
      case 'Recover': {
        const kept = node.disk.incarnation >= message.incarnation;
        return invariant(kept, `server ${node.id} told of incarnation ${message.incarnation} before it was durable`);
      }
      case 'RecoverReply': {
        this.checkTold(node, message);
        const position = this.servers.indexOf(to);
        const kept = node.disk.vectorOf(position) >= (message.vector[position] ?? 0);
        return invariant(kept, `server ${node.id} told of having noted ${to} before that was durable`);
      }
    }
  }

  /** A leader proposes only one value for a round in its ballot. */
  private checkAccept({ ballot, round, value }: Accept): void {
    const key = `${round} ${showBallot(ballot)}`;
    const text = textOf(value);
    const before = this.proposed.get(key) ?? text;
    // In a one-server cluster, the server leads before its promise is on disk. After a crash it may reuse the ballot for another value.
    const alone = this.servers.length === 1;
    invariant(
      alone || before === text,
      `ballot ${showBallot(ballot)} proposes ${before} and ${text} for round ${round}`,
    );
    this.proposed.set(key, text);
  }

  private checkVote(node: Node, { ballot, rounds }: Accepted): void {
    const { id, disk, promisedAloud } = node;
    const shown = showBallot(ballot);
    invariant(disk.incarnation > 0, `server ${id} voted before its incarnation was durable`);
    invariant(compareBallots(ballot, promisedAloud) >= 0, `server ${id} voted in ${shown} below its promise`);
    for (const { from, to } of rounds) {
      for (let round = from; round <= to; round += 1) {
        invariant(disk.keeps(round, ballot), `server ${id} voted in round ${round} before that was durable`);
        node.votedAloud.set(round, ballot);
        this.countVote(id, `${round} ${shown}`, round);
      }
    }
  }

  /** A value with votes of a majority is chosen, even if no server knows it yet. */
  private countVote(voter: number, key: string, round: number): void {
    const voters = this.votes.get(key) ?? new Set();
    this.votes.set(key, voters.add(voter));
    const text = this.proposed.get(key);
    invariant(text !== undefined, `server ${voter} voted for what nobody proposed: ${key}`);
    if (!this.everForgot && voters.size > this.f) this.choose(round, text, 'a quorum accepts');
  }

  private checkPromise(node: Node, { granted, ballot, from, accepted, next }: PromiseMessage): void {
    if (!granted) return;
    const { id, disk } = node;
    const shown = showBallot(ballot);
    invariant(compareBallots(disk.promised, ballot) >= 0, `server ${id} promised ${shown} before that was durable`);
    if (compareBallots(ballot, node.promisedAloud) > 0) node.promisedAloud = ballot;
    const told = new Map(accepted.map((value) => [value.round, value]));
    for (const { round } of accepted) invariant(disk.keeps(round), `server ${id} told of round ${round} too early`);
    for (const [round, vote] of node.votedAloud) {
      if (round < from || (next >= 0 && round >= next)) continue;
      const known = told.get(round);
      const full = known && compareBallots(known.ballot, vote) >= 0;
      // A vote in the promised ballot or a higher one was cast after the promise, so the promise need not report it.
      invariant(full || compareBallots(vote, ballot) >= 0, `server ${id} conceals its vote in round ${round}`);
    }
  }

  /** Checks that a reply to a recovering server reports every vote of the sender, except those in truncated rounds. */
  private checkTold(
    { id, votedAloud }: Node,
    { incarnation, standing, first, from, next, accepted }: RecoverReply,
  ): void {
    if (incarnation === 0 || standing !== 'voter') return;
    const told = new Map(accepted.map((value) => [value.round, value]));
    for (const [round, vote] of votedAloud) {
      if (round < Math.max(first, from) || (next >= 0 && round >= next)) continue;
      const known = told.get(round);
      invariant(known && compareBallots(known.ballot, vote) >= 0, `server ${id} conceals its vote in round ${round}`);
    }
  }

  // ---- time, network, disk -----------------------------------------------------------------------------------------

  /** Starts the next disk write, which contains all waiting changes. Only one write runs at a time. */
  private write(node: Node, life: number): void {
    if (node.disk.busy || node.disk.under.length === 0) return;
    node.disk.busy = true;
    node.writingSinceMs = this.nowMs;
    const batch = node.disk.under.splice(0);
    const { disk } = node;
    const slowMs = this.slowDisks.get(node.id);
    const isEven = slowMs === undefined && this.faults === CALM;
    this.later((slowMs ?? this.faults.diskMs) * (isEven ? 1 : 0.5 + this.random.next()), () => {
      if (node.life !== life || !node.replica || node.disk !== disk) return;
      disk.busy = false;
      for (const { write } of batch) disk.apply(write);
      for (const { then } of batch) this.carry(node, then);
      this.write(node, life);
    });
  }

  private send(from: number, to: number, message: PaxosMessage, requestId?: RequestId): void {
    const { loss, repeat } = this.faults;
    const copies = loss > 0 && this.random.next() < loss ? 0 : repeat > 0 && this.random.next() < repeat ? 2 : 1;
    if (this.cuts.has(`${from}>${to}`) || !this.filter(from, to, message)) return;
    const received = this.node(to).received.at(-1);
    if (received && received.length < KEPT_MESSAGES) received.push({ from, message, requestId });
    for (let copy = 0; copy < copies; copy += 1) {
      const { fastMs, slowMs } = this.faults;
      const delayMs = slowMs === fastMs ? fastMs : fastMs + this.random.next() ** 3 * (slowMs - fastMs);
      this.later(delayMs, () => this.arrive(to, { from, message, requestId }));
    }
  }

  private arrive(to: number, { from, message, requestId }: Delivery): void {
    const node = this.node(to);
    const { life } = node;
    if (!node.replica) return;
    const handle = () => {
      if (node.life !== life || !node.replica) return;
      this.trace(`${from}→${to} ${describe(message)}`);
      this.carry(node, node.replica.step(from, message, this.nowMs, requestId));
    };
    if (node.paused) node.inbox.push(handle);
    else handle();
  }

  private tickLater(node: Node, life: number): void {
    this.later(10, () => {
      if (node.life !== life || !node.replica) return;
      if (!node.paused) {
        this.carry(node, node.replica.tick(this.nowMs));
        if (Math.round(this.nowMs / 10) % 100 === node.id) this.proposeAgain(node);
      }
      this.tickLater(node, life);
    });
  }

  private wakeLater(node: Node, afterMs: number, life: number): void {
    this.later(afterMs, () => {
      if (node.life !== life || !node.replica) return;
      if (node.paused) this.wakeLater(node, afterMs, life);
      else this.carry(node, node.replica.tick(this.nowMs));
    });
  }

  private later(delayMs: number, run: () => void): void {
    this.order += 1;
    const job = { atMs: this.nowMs + delayMs, order: this.order, run };
    let low = 0;
    let high = this.jobs.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.jobs[middle]!.atMs <= job.atMs) low = middle + 1;
      else high = middle;
    }
    this.jobs.splice(low, 0, job);
  }

  private popJob(): void {
    this.jobs.shift();
  }
}
