/**
 * A cluster on virtual hosts. The real servers, balancers and clients each run in a virtual process, which is restarted when it exits, as a
 * supervisor would do.
 */

import { type RunningBalancer, runBalancer } from '../../../src/balancer/process';
import { isDamage, mayRepair } from '../../../src/cli/run/server';
import type { BalancerConfig, ClusterConfig } from '../../../src/config/schema';
import { InvariantError } from '../../../src/lib/assert';
import { EXIT, ExitError } from '../../../src/lib/exit';
import type { Logger } from '../../../src/lib/log';
import { type Random, randomInt, seededRandom } from '../../../src/lib/prng';
import type { Frames, Transport } from '../../../src/protocol/transport/transport';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { createPeerCodec } from '../../../src/protocol/wire/peer';
import { runServer } from '../../../src/server/process';
import type { Disk } from '../../../src/store/journal/disk';
import { KINDS } from '../../../src/store/journal/files';
import { PERMIT } from '../../../src/store/journal/folder';
import { memoryStorage, openDisk } from '../../../src/store/journal/server-storage';
import { type Storage, StorageError, type StorageIdentity } from '../../../src/store/journal/storage';
import type { IndexDatabase } from '../../../src/store/search/database';
import type { IndexTask, SearchIndex } from '../../../src/store/search/tasks';
import { verifyAtOnce } from '../../support/passkey';
import { person } from '../../support/people';
import { diskOf } from '../../support/virtual-files';
import { mayLoseDisk } from '../../unit/paxos/allowed-faults';
import { memoryDatabase } from '../../unit/store/search/in-memory';
import { Checks, type ShellInternals, type Watched } from './checks';
import { configOf, FIRST_ADMIN, NEXT_VERSION, serverConfigOf } from './config';
import { type Copy, VirtualDisk } from './disk';
import { formatMessage } from './format-message';
import { GatewayLink, homeOf, VirtualGateway } from './gateways';
import { hasAllRounds, partsIn, provisionalSegments } from './kept-files';
import { Member } from './member';
import { Network } from './network';
import { type Channel, NetworkConditions } from './network-conditions';
import { type Plan, streamOf } from './plan';
import { EPOCH_MS, Host, VirtualProcess } from './process';
import { Scheduler } from './scheduler';
import { checkIndex } from './search-index';
import { type Trace, Violation } from './trace';
import { VirtualTransport } from './virtual-transport';

/** How long each task of a search index takes, in milliseconds. */
const INDEX_MS = 2;

/** A server's host, and its process while there is one. */
export interface ServerSlot {
  readonly id: number;
  readonly host: Host;
  readonly disk: VirtualDisk;
  process: VirtualProcess | undefined;
  watched: Watched | undefined;
  /** The server may have lost promises, and counts as failed until it votes again. */
  hasLostData: boolean;
  /** The server's disk was rolled back, and it is not a voter again yet. No other fault is injected meanwhile. */
  isOutdated: boolean;
  /**
   * Set while the server has damage that it can repair only with data from its peers. The function is called once the server has all its
   * committed rounds again. Until then, no other fault may destroy data.
   */
  whenMended: (() => void) | undefined;
  /** The protocol version of the server's next process, and the newest that it has ever run. */
  version: number;
  newestVersion: number;
}

/** Small, so that journal files roll over during a run. */
const JOURNAL_FILE_BYTES = 16_384;
/** The share of new clients that sign in as an existing user, on an additional device, instead of as a new user. */
const RETURNING = 0.4;
/** The share of clients that connect through a gateway, if there is one. */
const HOSTED = 0.75;
/** The delay before a process that exited by itself is restarted. */
const RESTART_MS = { min: 200, max: 1500 };

export interface BalancerSlot {
  running?: RunningBalancer;
  readonly self: BalancerConfig;
  readonly host: Host;
  process?: VirtualProcess;
}

export class VirtualCluster {
  /** Search indexes by server ID. They must be closed after the run, as they are not garbage-collected. */
  readonly indexes = new Map<number, IndexDatabase>();
  readonly scheduler = new Scheduler();
  readonly conditions: NetworkConditions;
  readonly network: Network;
  checks: Checks;
  config: ClusterConfig;
  /** The configured servers. `slots` also has the removed ones. */
  servers: readonly ServerSlot[];
  readonly slots: ServerSlot[] = [];
  /**
   * The membership change in progress. `forgot` holds the servers that have lost data before or during the change. Such a server may have
   * to recover once more when the change takes effect, so it counts as failed until the change is complete.
   */
  change: { readonly leavers: readonly ServerSlot[]; readonly f: number; readonly forgot: Set<ServerSlot> } | undefined;
  private generation = 0;
  readonly members: Member[] = [];
  /** The clients that were killed. */
  readonly gone: Member[] = [];
  readonly counts = {
    messages: 0,
    lost: 0,
    refused: 0,
    elections: 0,
    restarts: 0,
    restored: 0,
    brokenOff: 0,
    repairs: 0,
  };
  violation: Violation | undefined;
  /** Whether all servers have been voters at the same time. Only then may faults destroy data. */
  isEstablished = false;
  /** Whether to run the invariant checks of checks.ts. They assume a single log, so restoring a backup (restores.ts) turns them off. */
  checksRounds = true;
  readonly balancers: BalancerSlot[] = [];
  readonly gateways: VirtualGateway[] = [];
  private readonly codec = createPeerCodec('sim', NEXT_VERSION);
  private readonly bytes: Random;
  private readonly chance: Random;
  private memberCount = 0;
  private lastBroadcast: Uint8Array | undefined;

  constructor(
    private readonly plan: Plan,
    private readonly trace: Trace,
  ) {
    this.bytes = streamOf(plan.seed, 2);
    this.chance = streamOf(plan.seed, 3);
    this.conditions = new NetworkConditions(streamOf(plan.seed, 4));
    this.conditions.staleAnswers = plan.staleAnswers;
    if (plan.oldAnswers) this.conditions.firstAnswers = new Map();
    this.network = new Network(this.scheduler, this.conditions, {
      sent: (...sent) => this.onSent(...sent),
      refused: () => {
        this.counts.refused += 1;
      },
    });
    this.config = configOf(plan);
    this.servers = this.config.servers.map(() => this.newSlot());
    for (const { disk } of this.servers) {
      disk.files.create(PERMIT);
      disk.files.syncFolder('')();
    }
    const isLost = (id: number) => this.slots.some((one) => one.id === id && one.hasLostData);
    this.checks = new Checks(this.slots, this.config.founders, isLost, () => this.wallMs);
  }

  get f(): number {
    return this.change?.f ?? (this.servers.length - 1) / 2;
  }

  get nowMs(): number {
    return this.scheduler.nowMs;
  }

  /** The true time, in milliseconds since the epoch. */
  get wallMs(): number {
    return EPOCH_MS + this.nowMs + this.scheduler.skippedMs;
  }

  start(): void {
    for (const self of this.config.balancers) this.balancers.push({ self, host: new Host(`balancer-${self.id}`) });
    for (const balancer of this.balancers) this.startBalancer(balancer);
    for (const server of this.servers) this.startServer(server);
    for (let id = 1; id <= this.plan.gateways; id += 1)
      this.gateways.push(new VirtualGateway(this, `gateway-${id}`, undefined, homeOf(this, id)));
    for (let count = 0; count < this.plan.clients; count += 1) this.addMember();
  }

  // ---- Changes of members -------------------------------------------------------------------------------------------

  /** Adds `count` servers to the configuration, and starts them. @returns undefined if a change is unsafe now */
  beginChange(count: number, leavers: readonly ServerSlot[]): readonly ServerSlot[] | undefined {
    const f = Math.min(this.f, (this.servers.length + count - leavers.length - 1) / 2);
    const forgot = new Set(this.servers.filter((one) => one.hasLostData));
    const isBusy = this.servers.some((one) => one.isOutdated || one.whenMended || one.disk.damagedFiles.length > 0);
    if (!this.isEstablished || forgot.size > f || isBusy) return undefined;
    this.change = { leavers, f, forgot };
    const newcomers = Array.from({ length: count }, () => this.newSlot());
    this.configure([...this.servers, ...newcomers], this.config.generation ?? 0);
    for (const slot of newcomers) this.startServer(slot);
    return newcomers;
  }

  endChange(generation: number): void {
    const leavers = this.change?.leavers ?? [];
    this.change = undefined;
    this.checks.paths.take('the members changed');
    for (const slot of leavers) this.killServer(slot);
    this.configure(
      this.servers.filter((one) => !leavers.includes(one)),
      generation,
    );
  }

  private configure(slots: readonly ServerSlot[], generation: number | undefined): void {
    this.servers = slots;
    this.config = { ...this.config, servers: slots.map(({ id }) => serverConfigOf(id)), generation };
    for (const { process, watched } of slots) process?.guard(() => watched?.shell.setServers(this.config.servers))();
    for (const slot of this.balancers) slot.process?.guard(() => slot.running?.setServers(slots.map(({ id }) => id)))();
  }

  /**
   * If a new membership change was chosen, marks the servers that it forces to recover again. The change contains a "ticket" from each
   * member, which identifies the disk that the member had when it agreed. A server whose disk was wiped since then no longer matches.
   */
  private onGeneration(): void {
    const { generation = 0, tickets = [] } = this.checks.change ?? {};
    if (generation === this.generation) return;
    this.generation = generation;
    for (const slot of this.change?.forgot ?? []) {
      const ticket = tickets.find(({ id }) => id === slot.id);
      if (ticket && ticket.disk !== slot.disk.durable.state?.members?.disk) slot.hasLostData = true;
    }
  }

  private newSlot(): ServerSlot {
    const id = this.slots.length + 1;
    const host = new Host(`server-${id}`);
    const disk = new VirtualDisk(this.scheduler, streamOf(this.plan.seed, 100 + id), (what) => {
      if (what.startsWith('cannot read')) this.checks.paths.take('an unreadable sector');
      this.note(host.name, what);
    });
    // A new server runs the newest protocol version that is in use.
    const version = Math.max(PROTOCOL_VERSION, ...this.slots.map(({ newestVersion }) => newestVersion));
    const slot = {
      id,
      host,
      disk,
      version,
      newestVersion: 0,
      process: undefined,
      watched: undefined,
      hasLostData: false,
      isOutdated: false,
      whenMended: undefined,
    };
    this.slots.push(slot);
    return slot;
  }

  // ---- Servers ------------------------------------------------------------------------------------------------------

  startServer(slot: ServerSlot): void {
    if (slot.process?.isAlive || !this.servers.includes(slot)) return;
    const process = this.process(slot.host);
    slot.process = process;
    slot.watched = undefined;
    this.counts.restarts += 1;
    this.note(slot.host.name, 'starts');
    void this.runServer(slot, process);
  }

  /** Kills the server's process, like `kill -9`. */
  killServer(slot: ServerSlot): void {
    if (!slot.process?.isAlive) return;
    this.note(slot.host.name, 'is killed');
    this.end(slot, slot.process);
  }

  /** Kills the server and empties its disk. */
  wipeServer(slot: ServerSlot): void {
    this.killServer(slot);
    slot.disk.wipe();
    slot.hasLostData = true;
  }

  /** Copies all data folders at once. @returns a function that rolls back to them; undefined if unsafe now */
  copyAll(): (() => void) | undefined {
    const rounds = this.checks.chosen.length;
    if (
      !this.isEstablished ||
      this.change ||
      rounds === 0 ||
      this.servers.some((one) => one.hasLostData || one.whenMended)
    )
      return undefined;
    const copies = this.servers.map(({ disk }) => disk.copy());
    const { servers, config } = this;
    return () => {
      for (const slot of this.servers) this.killServer(slot);
      this.configure(servers, config.generation);
      this.note('all', `are rolled back to round ${rounds}`);
      for (const [at, { disk }] of this.servers.entries()) disk.rollBack(copies[at] as Copy);
      this.checks = this.checks.asOf(rounds);
      const { position } = this.checks;
      for (const member of this.members) member.onRolledBack(position);
      for (const slot of this.servers) this.startServer(slot);
    };
  }

  /** Whether this server may lose its data or be cut off, without more than f servers being affected at once. */
  mayLose(slot: ServerSlot): boolean {
    if (!this.isEstablished || this.isMending) return false;
    const others = this.servers.filter((one) => one !== slot);
    // Do not destroy a file that another server needs to repair its own damaged copy, unless a third server has it intact. Even a damaged
    // file may be needed, as it can hold the only intact copy of some chunk. A third server's different version of the same segment does
    // not count, because it may be older and shorter.
    const isNeeded = others
      .flatMap(({ disk }) => disk.damagedFiles)
      .flatMap((path) => slot.disk.versionsOf(path))
      .some((path) => !this.hasAnother((disk) => disk.hasWhole(path), slot));
    const lost = others.filter((one) => one.hasLostData || this.change?.forgot.has(one));
    return !isNeeded && mayLoseDisk(lost.length, this.f);
  }

  get isMending(): boolean {
    return this.servers.some(({ whenMended }) => whenMended);
  }

  /** The immutable files that a fault may destroy on this server, because another server has a copy. */
  spareFiles(slot: ServerSlot): readonly string[] {
    const { disk } = slot;
    if (this.isMending) return [];
    // Leave the server at least one complete snapshot from which it can replay its log. (After a restore, it has only one.) A snapshot of a
    // round beyond the end of the log does not count, because it is still being downloaded and may lack segments.
    const { first, state } = disk.durable;
    const isInLog = (round: number) => round >= first && round <= (state?.committed ?? 0);
    const goesOn = (path: string) => disk.hasWhole(path) && isInLog(Number(/\/(\d+)-\w+$/.exec(path)?.[1]));
    const snapshots = disk.files
      .paths('snapshots')
      .filter(goesOn)
      .map((path) => [path, ...partsIn(disk, path)])
      .filter((files) => files.every((path) => disk.hasWhole(path)));
    const isSpare = (path: string) => snapshots.some((files) => !files.includes(path));
    // A snapshot is split into many part files. Offer only the first and the last for damage, or other files would hardly ever be hit.
    const parts = disk.files
      .paths('parts')
      .filter(isSpare)
      .filter((_, at, all) => at === 0 || at === all.length - 1);
    const paths = [...disk.files.paths('history'), ...snapshots.map(([path = '']) => path).filter(isSpare), ...parts];
    const provisional = new Map(this.servers.map((one) => [one.disk, provisionalSegments(one.disk)]));
    const keeps = (other: VirtualDisk, path: string) => other.hasWhole(path) && !provisional.get(other)?.includes(path);
    return paths.filter((path) => disk.hasWhole(path) && this.hasAnother((other) => keeps(other, path), slot));
  }

  private hasAnother(has: (disk: VirtualDisk) => boolean, slot: ServerSlot): boolean {
    return this.servers.some(
      (one) => one !== slot && !one.hasLostData && !this.change?.leavers.includes(one) && has(one.disk),
    );
  }

  /** Picks a server to put out of action: `wanted` if the cluster can tolerate that, and otherwise one that has already lost its data. */
  expendable(wanted: ServerSlot = this.servers[0] as ServerSlot): ServerSlot {
    const lost = this.mayLose(wanted) ? undefined : this.servers.find((one) => one.hasLostData);
    return lost ?? wanted;
  }

  get running(): readonly Watched[] {
    return this.servers.flatMap(({ process, watched }) => (process?.isAlive && watched ? [watched] : []));
  }

  get leader(): ServerSlot | undefined {
    return this.servers.find(({ process, watched }) => process?.isAlive && watched && this.checks.isLeader(watched));
  }

  private async runServer(slot: ServerSlot, process: VirtualProcess): Promise<void> {
    const { config } = this;
    const { version } = slot;
    slot.newestVersion = Math.max(slot.newestVersion, version);
    let storage: Storage | undefined;
    try {
      storage = await this.open(slot, process);
      const running = await runServer({
        config,
        id: slot.id,
        storage,
        index: this.indexOf(slot, process),
        maxVersion: version,
        verify: verifyAtOnce,
        transport: this.transportOf(process),
        machine: process,
        random: seededRandom(randomInt(this.bytes, 0, 2 ** 31)),
        log: this.logOf(slot.host.name),
      });
      const shell = running as unknown as ShellInternals;
      const disk = this.plan.storage === 'memory' ? undefined : slot.disk;
      const watched = { id: slot.id, core: shell.core, shell, disk };
      slot.watched = watched;
      if (config !== this.config && process.isAlive) running.setServers(this.config.servers);
      if (this.checksRounds) this.check(() => this.checks.onStarted(watched));
      void running.failed.then((error) => this.onEnded(slot, process, error));
    } catch (error) {
      const isFailure = error instanceof StorageError && error.code === 'failed';
      if (!isFailure && !isDamage(error)) return this.fail(process.host.name, error);
      const status = isFailure ? EXIT.disk : EXIT.data;
      this.onEnded(slot, process, new ExitError(status, error.message, { cause: error }));
      await storage?.close();
    }
  }

  /** Returns the host's search index. It is kept across restarts and disk wipes, to test that the server detects an outdated index. */
  private indexOf({ id }: ServerSlot, process: VirtualProcess): SearchIndex {
    const database = this.indexes.get(id) ?? memoryDatabase();
    this.indexes.set(id, database);
    const run = (task: IndexTask) => {
      const result = database.run(task);
      this.check(() => checkIndex(id, database, task, result));
      return result;
    };
    return {
      run: (task) => new Promise((resolve) => process.timers.after(INDEX_MS, () => resolve(run(task)))),
      close: async () => {},
    };
  }

  private async open(slot: ServerSlot, process: VirtualProcess): Promise<Storage> {
    const { disk } = slot;
    if (this.plan.storage === 'memory') {
      disk.wipe();
      for (const kind of KINDS) disk.files.makeFolder(kind);
      return memoryStorage(disk.open(process));
    }
    return this.openOn(disk.open(process), slot, process);
  }

  /** Opens the data folder of a stopped server, as a command line tool would. Disk calls take no time and never fail. */
  openStopped(slot: ServerSlot): Promise<Storage> {
    return this.openOn(diskOf(slot.disk.files), slot, this.process(slot.host));
  }

  identityOf({ id }: ServerSlot): StorageIdentity {
    return { cluster: this.config.cluster, server: id, members: this.config.founders };
  }

  private async openOn(opened: Disk, slot: ServerSlot, process: VirtualProcess): Promise<Storage> {
    const { disk, host } = slot;
    const storage = await openDisk(opened, {
      identity: this.identityOf(slot),
      place: host.name,
      journalFileBytes: JOURNAL_FILE_BYTES,
      randomBytes: (length) => process.randomBytes(length),
    });
    disk.durable.follow(
      storage,
      () => disk.onJournalRead(),
      (what) => this.violate(new Violation('damage', `${host.name} ${what}`)),
    );
    const { complete } = storage;
    storage.complete = async (file, offsetsIn) => {
      const isWhole = await complete.call(storage, file, offsetsIn);
      if (isWhole && disk.arrivedDamaged(file.name))
        this.violate(new Violation('equal files', `${host.name} takes a damaged copy of ${file.name} for a whole one`));
      return isWhole;
    };
    return storage;
  }

  private onEnded(slot: ServerSlot, process: VirtualProcess, { status, message, cause }: ExitError): void {
    this.note(slot.host.name, `ends with ${status}: ${message}`);
    const isTooOld = this.plan.mixesVersions && message.includes('install the newer version');
    if (
      !isTooOld &&
      status !== EXIT.disk &&
      status !== EXIT.data &&
      status !== EXIT.refused &&
      status !== EXIT.removed
    ) {
      this.violate(new Violation('no errors', `${slot.host.name} ended with ${status}: ${message}`));
    }
    if (status === EXIT.data && !slot.hasLostData) {
      this.violate(new Violation('damage', `${slot.host.name} finds damage that was not done: ${message}`));
    }
    this.end(slot, process);
    const again = async () => {
      if (slot.process !== process) return;
      if (status === EXIT.data) await this.repair(slot, cause);
      this.startServer(slot);
    };
    this.scheduler.after(randomInt(this.chance, RESTART_MS.min, RESTART_MS.max), again);
  }

  private end(slot: ServerSlot, process: VirtualProcess): void {
    if (slot.watched && this.checks.isRestoring(slot.watched)) this.counts.brokenOff += 1;
    process.kill();
    slot.watched = undefined;
    if (this.plan.storage === 'memory') slot.hasLostData = true;
  }

  /** Sets damaged data aside so that the server can recover from its peers, like `repair` in src/cli/run/server.ts. */
  private async repair(slot: ServerSlot, damage: unknown): Promise<void> {
    const voting = this.running.filter((one) => one.id !== slot.id && this.checks.isVoter(one)).length;
    if (!mayRepair(voting, this.checks.members.length)) return;
    const isHistoryWrong = !(damage instanceof StorageError && damage.code === 'corrupt');
    this.note(slot.host.name, `puts its ${isHistoryWrong ? 'data' : 'journal'} aside`);
    this.counts.repairs += 1;
    await slot.disk.setAside(slot.host.name, isHistoryWrong);
    slot.hasLostData = true;
  }

  // ---- Balancer, clients --------------------------------------------------------------------------------------------

  startBalancer(slot: BalancerSlot): void {
    if (slot.process?.isAlive) return;
    const { self, host } = slot;
    const process = this.process(host);
    slot.process = process;
    this.note(host.name, 'starts');
    const { config } = this;
    const options = {
      config,
      self,
      transport: this.transportOf(process),
      machine: process,
      log: this.logOf(host.name),
    };
    runBalancer(options).then(
      (running) => {
        slot.running = running;
      },
      (error) => this.fail(host.name, error),
    );
  }

  killBalancer({ host, process }: BalancerSlot): void {
    this.note(host.name, 'is killed');
    process?.kill();
  }

  addMember(): void {
    this.memberCount += 1;
    const name = `c${this.memberCount}`;
    const process = this.process(new Host(name));
    // Some new clients sign in as an existing user, on an additional device.
    const known = [...this.members, ...this.gone].map((one) => one.person);
    const random = streamOf(this.plan.seed, 1000 + this.memberCount);
    const nick =
      known.length > 0 && random.next() < RETURNING ? (known[randomInt(random, 0, known.length)] as string) : name;
    const isHosted = this.gateways.length > 0 && random.next() < HOSTED;
    const member = new Member({
      ...(isHosted && { sharedConnection: new GatewayLink(this, process, random) }),
      name,
      person: nick,
      process,
      signer: person(Number(nick.slice(1))),
      transport: this.transportOf(process),
      config: this.config,
      nicks: () => [...this.members, ...this.gone].filter((one) => one.isWelcome).map((one) => one.person),
      random,
      nowMs: () => this.scheduler.nowMs,
      history: this.memberCount % 3 === 0 ? 10 : 0,
      hasFirstAdminJoined: () => this.checks.hasNick(FIRST_ADMIN.nick),
      shortLived: this.plan.shortLived,
      note: (what) => this.note(name, what),
    });
    this.members.push(member);
  }

  killMember(member: Member): void {
    this.note(member.name, 'is killed');
    member.process.kill();
    this.members.splice(this.members.indexOf(member), 1);
    this.gone.push(member);
  }

  // ---- Tracing and checks -------------------------------------------------------------------------------------------

  violate(violation: Violation): void {
    this.violation ??= violation;
  }

  note(host: string, text: string): void {
    this.trace.add(this.scheduler.nowMs, host, text);
    this.trace.line(this.scheduler.nowMs, host, text);
  }

  transportOf(process: VirtualProcess): Transport {
    return new VirtualTransport(this.network, process, this.config.limits.transport.peerRequests);
  }

  process(host: Host): VirtualProcess {
    return new VirtualProcess(host, this.scheduler, this.bytes, (process, act) => this.watch(process, act));
  }

  private watch(process: VirtualProcess, act: () => void): void {
    try {
      act();
    } catch (error) {
      this.fail(process.host.name, error);
    }
    this.runChecks(process);
  }

  /** Checks the invariants of checks.ts, if this process is a server. Called after each event that a process has handled. */
  private runChecks(process: VirtualProcess): void {
    const slot = this.servers.find((one) => one.process === process);
    const watched = slot?.watched;
    if (!watched || !process.isAlive || !this.checksRounds) return;
    this.check(() => this.checks.after(watched));
    this.onGeneration();
    if (slot.hasLostData && this.checks.votesDurably(watched)) {
      this.change?.forgot.add(slot);
      slot.hasLostData = false;
      slot.isOutdated = false;
      this.check(() => this.checks.onVotesAgain(watched));
    }
    if (slot.whenMended && this.checks.votesDurably(watched) && hasAllRounds(watched)) {
      this.check(slot.whenMended);
      slot.whenMended = undefined;
    }
    if (!this.isEstablished) {
      const { running } = this;
      this.isEstablished =
        running.length === this.servers.length && running.every((one) => this.checks.votesDurably(one));
    }
  }

  /** Records an error as the run's violation. */
  fail(where: string, error: unknown): void {
    if (error instanceof Violation) return this.violate(error);
    const check = error instanceof InvariantError ? 'invariant' : 'no errors';
    const { message, stack = '' } = error as Error;
    const calls = stack.split('\n').slice(1, 8).join('\n');
    this.violate(new Violation(check, `${where}: ${message}\n${calls}`));
  }

  private onSent(from: VirtualProcess, to: string, channel: Channel, frames: Frames, fate: 'arrives' | 'lost'): void {
    const { counts, trace, scheduler } = this;
    const { name } = from.host;
    counts.messages += 1;
    if (fate === 'lost') counts.lost += 1;
    const payload = frames.at(-1);
    trace.add(scheduler.nowMs, name, `${fate} ${channel} ${to}`, frames);
    if (trace.keeps) {
      trace.line(
        scheduler.nowMs,
        name,
        `${fate === 'lost' ? '-x' : '->'} ${to}: ${formatMessage(name, to, channel, frames)}`,
      );
    }
    // A broadcast is checked once, not once per recipient.
    if ((channel !== 'publish' && channel !== 'answer') || payload === this.lastBroadcast) return;
    this.lastBroadcast = payload;
    const watched = this.servers.find((one) => one.process === from)?.watched;
    if (!watched || !payload || payload.length === 0 || !this.checksRounds) return;
    const envelope = this.codec.decodePeer(payload);
    if ('bad' in envelope) return;
    const reader = envelope.message.type === 'RecoverReply' && this.slots.find(({ host }) => host.name === to);
    if (reader && fate === 'arrives') this.checks.starts.onAnswer(watched.id, reader.id);
    this.check(() => this.checks.checkSent(watched, envelope));
  }

  private check(runChecks: () => void): void {
    try {
      runChecks();
    } catch (error) {
      this.fail('a check', error);
    }
  }

  logOf(host: string): Logger {
    const line = (text: string) => {
      if (/cannot be read back/.test(text)) this.violate(new Violation('snapshots read back', `${host}: ${text}`));
      if (/this server leads/.test(text)) this.counts.elections += 1;
      if (/continuing from the snapshot/.test(text)) this.counts.restored += 1;
      if (/fetching it from another server/.test(text)) this.checks.paths.take('a damaged file fetched again');
      if (/has rebuilt its directory/.test(text)) this.checks.paths.take("a segment's directory rebuilt");
      if (/found its journal damaged/.test(text)) this.checks.paths.take('a journal written anew by the scrubber');
      this.trace.line(this.scheduler.nowMs, host, text);
    };
    return { debug: line, info: line, warn: line, error: line };
  }
}
