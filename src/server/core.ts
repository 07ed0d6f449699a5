/**
 * A server without I/O: the Paxos replica, the chat's state machine, and the clients that it serves. Each method takes an input
 * and returns effects, to be performed in order. `process.ts` connects this object to sockets, disk and clock, and tests run it
 * on a virtual network.
 *
 *   peer message ─▶ Replica ─ commit ─▶ Applier ─▶ ChatMachine, History ─▶ acknowledgements, deliveries ─▶ clients
 *   client request ─▶ ClientRequests ─ propose ─▶ Replica
 *                              └─── read ───▶ files of the store ─▶ pages ─▶ clients
 */

import type { Entry } from '../chat/api/commands';
import { auditedMessages, type Rescue, refuseRescue } from '../chat/features/accounts/people';
import { backupEntryOf, backupHealthOf, HealthNotices, LastBackup } from '../chat/features/alerts/health-notices';
import { Files } from '../chat/features/files/uploads';
import { ChatMachine } from '../chat/machine';
import { budgetOwnerOf, isExempt } from '../chat/rules/budgets';
import { isGatewaySession } from '../chat/rules/feature';
import type { BackupReport } from '../chat/values/backup-report';
import type { Tip } from '../chat/values/epochs';
import type { Refusal } from '../chat/values/refusals';
import { unreachable } from '../lib/assert';
import { EXIT } from '../lib/exit';
import { showBallot } from '../paxos/ballot';
import type { Effect, RequestId } from '../paxos/effects';
import type { Change } from '../paxos/members';
import { Replica } from '../paxos/replica';
import { changeIn, encodeBatch, encodeEntry } from '../protocol/wire/batch';
import type { ClientRequest } from '../protocol/wire/client';
import type { Assignment, ToServerFrame } from '../protocol/wire/frames';
import type { MemberReport, MessageOfServer, ServerStatus } from '../protocol/wire/peer';
import type { StoredServer } from '../store/data-folder/load';
import { historyOf, type Snapshot } from '../store/data-folder/snapshot-file';
import type { StorageError } from '../store/journal/storage';
import type { IndexResult } from '../store/search/tasks';
import { Applier } from './applier';
import { Balancers } from './clients/balancers';
import { ClientRequests } from './clients/client-requests';
import { Gateways } from './clients/gateways';
import { PresenceUpdates } from './clients/presence-updates';
import { Openings } from './clients/session-opening';
import { Sync } from './clients/sync';
import { TypingUpdates } from './clients/typing-updates';
import { Uploads } from './clients/uploads';
import { Checkpoints } from './disk/checkpoints';
import { DiskEventReports } from './disk/disk-event-reports';
import { Eraser } from './disk/eraser';
import { Scrubber } from './disk/scrubber';
import { Housekeeping } from './housekeeping/housekeeping';
import { Leases } from './housekeeping/leases';
import { OutboxRequests } from './outbox/outbox-requests';
import { SenderWatch } from './outbox/sender-watch';
import { Bootstrap } from './peers/bootstrap';
import { Divergence } from './peers/divergence';
import { FileSender } from './peers/file-sender';
import { LinkProbes } from './peers/link-probes';
import { Members } from './peers/members';
import { PeerLogs } from './peers/peer-logs';
import { Restoring } from './peers/restoring';
import { AgreementTimer } from './reports/agreement-timer';
import { answerBackup, type BackupRequest } from './reports/backup-requests';
import { type PagingHealth, PagingHealthCache } from './reports/paging-health';
import { ownState, serverSummaries } from './reports/server-summaries';
import { Indexer } from './search/indexer';
import { AssignedClients, assignmentOf } from './state/assigned';
import type { Login, ServerContext, ServerCoreOptions, ServerEffect } from './state/context';
import { FileWork } from './state/file-work';
import { LogClock } from './state/log-clock';
import { Counters, type ServerFigures } from './state/metrics';
import { Pending } from './state/pending';
import { checkLimits, QueryQueue } from './state/query-queue';
import { RateLimiter } from './state/rate-limiter';
import { RoundError } from './state/round-error';

/** The responses through which a lagging server receives committed data. */
const CATCHING_UP: readonly MessageOfServer['type'][] = ['Values', 'LatestSnapshot', 'FileChunk'];

/** The messages that servers exchange even when idle. They do not count as activity. */
const IDLE_MESSAGES: readonly MessageOfServer['type'][] = ['Heartbeat', 'Alive', 'Forward', 'Taken', 'StateDigest'];
/** The interval between ticks while the server is active. */
const TICK_MS = 10;
/** The longest interval between ticks on an idle leader. */
const IDLE_TICK_MS = 100;
/** A server goes idle, and ticks less often, after this long without activity. */
const IDLE_AFTER_MS = 1000;

export class ServerCore {
  readonly logClock: LogClock;
  readonly counters = new Counters();
  private readonly agreementTimer = new AgreementTimer();
  readonly members: Members;
  private readonly replica: Replica;
  private readonly context: ServerContext;
  private readonly clients = new AssignedClients((client) => {
    this.sync.onClosed(client);
    this.gateways.detach(client);
  });
  private readonly gateways: Gateways;
  private readonly files: FileWork;
  private readonly checkpoints: Checkpoints;
  private readonly eraser: Eraser;
  private readonly diskEvents: DiskEventReports;
  private readonly scrubber: Scrubber;
  private readonly indexer: Indexer;
  private readonly uploads: Uploads;
  private readonly fileSender: FileSender;
  private readonly restoring: Restoring;
  private readonly presence: PresenceUpdates;
  private readonly sync: Sync;
  private readonly typing: TypingUpdates;
  private readonly applier: Applier;
  private readonly openings: Openings;
  private readonly requests: ClientRequests;
  private readonly housekeeping: Housekeeping;
  private readonly leases: Leases;
  private readonly senderWatch: SenderWatch;
  private readonly pagingHealthCache = new PagingHealthCache();
  readonly balancers: Balancers;
  private readonly logs: PeerLogs;
  private readonly bootstrap: Bootstrap;
  private readonly divergence: Divergence;
  readonly linkProbes: LinkProbes;
  /**
   * The latest message of each type from each peer, held back while this server has no log ID and so cannot tell which
   * peers belong to its cluster.
   */
  private readonly held = new Map<string, { readonly from: number; readonly message: MessageOfServer }>();
  private out: ServerEffect[] = [];
  private paxosEffects: Effect[] = [];
  private draining = false;
  /** The number of journal writes that are not durable yet, and when the disk last started or finished one. */
  private readonly writes = { count: 0, sinceMs: 0 };
  private retryDueMs = 0;
  /** Whether there has been activity since the last tick. */
  private isActive = true;
  private lastActiveMs = 0;
  private idleTickMs = 0;

  constructor(
    private readonly options: ServerCoreOptions,
    private readonly stored: StoredServer,
  ) {
    const { limits, clock } = options;
    const rateLimiter = this.newRateLimiter();
    const send = (effect: ServerEffect) => this.out.push(effect);
    const chat = stored.snapshot?.chat ?? new ChatMachine();
    this.logClock = new LogClock(options, chat, (text) => this.context.log('warn', text));
    this.replica = new Replica(
      {
        me: options.id,
        servers: options.servers,
        generation: options.generation,
        changeIn,
        random: options.random,
        processId: options.instance,
        limits: limits.paxos,
        assemble: (commands) => encodeBatch(this.logClock.now, commands),
        clients: () => this.clients.size,
        isOverloaded: () => this.checkpoints.isOverloaded,
        writingSinceMs: () => (this.writes.count > 0 ? this.writes.sinceMs : undefined),
      },
      stored.log,
    );
    const { servers } = this.replica.view();
    this.logClock.members = servers.length;
    this.files = new FileWork(send, limits.server, (file) => this.repair(file));
    this.context = {
      options,
      chat,
      history: historyOf(stored.snapshot),
      files: this.files,
      queries: new QueryQueue(limits.server),
      checks: new QueryQueue(checkLimits(limits.server)),
      clients: this.clients,
      pending: new Pending(limits.server, rateLimiter),
      rateLimiter,
      logClock: this.logClock,
      counters: this.counters,
      nowMs: () => clock.monotonicMs(),
      startedAtMs: clock.monotonicMs(),
      send,
      sendTo: (client, message) => this.gateways.route([client], message),
      sendToAll: (clients, message) => this.gateways.route(clients, message),
      log: (level, text) => send({ type: 'log', level, text }),
      unassign: (assignment) => {
        const client = this.clients.unassign(assignment);
        if (client?.via) return this.gateways.endChannel(client.via.gateway, client.via.channel);
        if (client) this.balancers.onUnassigned(assignment);
        send({ type: 'toBalancer', frame: { type: 'unassign', assignment } });
      },
      cut: (below) => this.execute(this.replica.cut(below, this.nowMs())),
      restored: (snapshot) => this.onRestored(snapshot),
      propose: (commands) => this.propose(commands),
      view: () => this.replica.view(),
      isOverloaded: () => this.checkpoints.isOverloaded,
      freeBytes: () => this.uploads.freeOn(options.id),
      state: () => ownState(this.replica.view(), this.restoring.permille, this.housekeeping.serving()),
      differing: () => [...new Set([...this.divergence.differing, ...this.logs.forked])].sort((a, b) => a - b),
      erasedOn: (server) => this.eraser.positions.get(server) ?? 0,
    };
    this.checkpoints = new Checkpoints(this.context, stored.snapshot, () => this.restoring.keepsAll);
    this.diskEvents = new DiskEventReports(this.context, this.checkpoints, stored);
    this.scrubber = new Scrubber(this.context, this.checkpoints, this.diskEvents, stored.scrubbed ?? '');
    this.indexer = new Indexer(this.context, () => this.housekeeping.serving());
    this.uploads = new Uploads(this.context, this.checkpoints);
    this.eraser = new Eraser(this.context, this.checkpoints, this.indexer, this.diskEvents, stored);
    this.sync = new Sync(this.context);
    this.presence = new PresenceUpdates(this.context);
    const outbox = new OutboxRequests(this.context);
    this.housekeeping = new Housekeeping(this.context);
    const { context, checkpoints, presence, sync, indexer, housekeeping } = this;
    this.gateways = new Gateways(context, housekeeping, presence, sync);
    this.applier = new Applier(
      context,
      checkpoints,
      presence,
      sync,
      indexer,
      outbox,
      housekeeping,
      this.gateways,
      this.diskEvents,
    );
    this.typing = new TypingUpdates(this.context);
    this.openings = new Openings(this.context);
    this.linkProbes = new LinkProbes(this.context);
    this.balancers = new Balancers(this.context, this.housekeeping, this.linkProbes);
    const { openings, typing, uploads, gateways, balancers } = this;
    const onActivity = () => {
      this.isActive = true;
      this.linkProbes.onOwnReason();
    };
    this.requests = new ClientRequests(
      context,
      openings,
      typing,
      uploads,
      indexer,
      outbox,
      sync,
      gateways,
      balancers,
      onActivity,
    );
    this.leases = new Leases(this.context);
    this.senderWatch = new SenderWatch(this.context, () => this.housekeeping.serving(), this.balancers);
    this.members = new Members(this.context, () =>
      this.execute(this.replica.issueTicket(options.instance, this.nowMs())),
    );
    this.divergence = new Divergence(this.context);
    this.restoring = new Restoring(this.context, this.checkpoints, this.diskEvents);
    this.fileSender = new FileSender(this.context, this.checkpoints, this.restoring);
    this.logs = new PeerLogs(this.context, (peer) => this.onForked(peer));
    this.bootstrap = new Bootstrap(
      this.context,
      this.logs,
      stored.mayBootstrap,
      () => this.members.ticket?.disk,
      (value) => this.execute(this.replica.beginWith(value, this.nowMs())),
    );
  }

  /** Call this once, before anything else. Applies the rounds that are known to be committed, and sends the first requests to peers. */
  start(): readonly ServerEffect[] {
    this.execute(this.replica.start(this.nowMs()));
    // The server may have stopped after storing a peer's snapshot, but before the replica installed it.
    const { snapshot, missing } = this.stored;
    if (snapshot) this.execute(this.replica.install(snapshot.round, this.nowMs(), snapshot.chat.cluster.change));
    // Posts replayed from the journal do not count in the metrics.
    this.counters.posts = 0;
    this.diskEvents.onStarted();
    for (const file of missing) this.restoring.repair(file);
    return this.take();
  }

  /** Handles a message from a peer. `requestId` is set if it is a request over REQ/REP, which needs exactly one reply. */
  onPeer(
    from: number,
    logId: string,
    message: MessageOfServer,
    requestId?: RequestId,
    tip?: Tip,
  ): readonly ServerEffect[] {
    const { logs, bootstrap } = this;
    if (!IDLE_MESSAGES.includes(message.type)) {
      this.isActive = true;
      this.linkProbes.prolong();
    }
    logs.onHeard(from, logId, tip, message);
    if (message.type === 'NoLogId') bootstrap.onNoLogId(from, logId, message.disk);
    if (message.type === 'Values' && bootstrap.isWaiting) {
      bootstrap.onValues(logId, message);
      if (this.accepts(from, message) && message.first > this.replica.view().committed) this.restoring.start(from);
    }
    if (this.held.size > 0 && this.logId !== '') this.takeHeld();
    if (this.accepts(from, message)) this.onAdmitted(from, message, requestId);
    else if (requestId !== undefined) {
      // Reply anyway: until it has replied, the REP socket blocks the requests of all other peers.
      this.out.push({
        type: 'reply',
        to: from,
        requestId,
        message: { type: 'Declined', isForked: logs.isForked(from) },
      });
    } else if (this.logId === '') this.held.set(`${from} ${message.type}`, { from, message });
    return this.take();
  }

  /** Handles a request from `synod backup`. */
  onBackup(message: BackupRequest, requestId: RequestId): readonly ServerEffect[] {
    answerBackup(this.context, this.replica, this.fileSender, message, requestId);
    return this.take();
  }

  /** Handles the transport's report that the connection to a peer opened or closed. It is only a hint; safety does not depend on it. */
  onConnectionChange(peer: number, state: 'up' | 'down'): readonly ServerEffect[] {
    this.isActive = true;
    this.linkProbes.onOwnReason();
    this.members.onConnectionChange(peer, state);
    if (state === 'down') this.logs.onConnectionDown(peer);
    this.execute(this.replica.onConnectionChange(peer, state, this.nowMs()));
    return this.take();
  }

  /** Sets the other servers that this one connects to, voting or not. At first these are the cluster's initial members. */
  setPeers(peers: readonly number[]): void {
    this.restoring.sources.set(peers);
    this.logs.setPeers(peers);
    this.divergence.setPeers(peers);
  }

  /** Proposes a membership change that the operator requested with `synod members`. */
  proposeChange(change: Change): readonly ServerEffect[] {
    this.members.propose(change);
    return this.take();
  }

  /** Proposes to grant admin access, authorized by a server's key. The requester retries until `rescueReport` shows success. */
  proposeRescue(rescue: Rescue): readonly ServerEffect[] {
    const { chat, propose } = this.context;
    if (!refuseRescue(chat, rescue)) propose([encodeEntry({ type: 'rescue', rescue, audited: auditedMessages(chat) })]);
    return this.take();
  }

  /** Proposes an entry once. The caller repeats it if the state does not show its effect. */
  proposeEntry(entry: Entry): readonly ServerEffect[] {
    this.propose([encodeEntry(entry)]);
    return this.take();
  }

  proposeBackupReport(report: BackupReport): readonly ServerEffect[] {
    return this.proposeEntry(backupEntryOf(this.context.chat, report));
  }

  rescueReport(rescue: Rescue): { readonly isDone: boolean; readonly refusal: Refusal | undefined } {
    const { chat } = this.context;
    const isDone = chat.credentialWithHash(rescue.code) !== undefined;
    return { isDone, refusal: isDone ? undefined : refuseRescue(chat, rescue) };
  }

  memberReport(): MemberReport {
    return this.members.report(this.restoring.permille);
  }

  /** Call when a write is durable. Performs the Paxos effects that waited for it. */
  onDurable(then: readonly Effect[]): readonly ServerEffect[] {
    this.writes.count -= 1;
    this.writes.sinceMs = this.nowMs();
    this.execute(then);
    return this.take();
  }

  /** Call with the result of the file operation that a `files` effect requested. */
  onFiles(id: number, result: unknown): readonly ServerEffect[] {
    // Tick again soon, to continue the file work. Do not count this as activity, or the scrubber would keep the server
    // from ever becoming idle.
    this.idleTickMs = 0;
    this.files.onResult(id, result);
    return this.take();
  }

  /** Reports that the task of a `files` effect failed, because a file is missing or damaged. */
  onDamagedFile(id: number, error: StorageError): readonly ServerEffect[] {
    this.files.onDamagedFile(id, error);
    return this.take();
  }

  /** Call with the result of the search index operation that an `index` effect requested. */
  onIndex(id: number, result: IndexResult): readonly ServerEffect[] {
    this.indexer.onResult(id, result);
    return this.take();
  }

  /** Call with the result of the passkey verification that a `verify` effect requested. */
  onVerified(login: Login, isValid: boolean): readonly ServerEffect[] {
    this.openings.onVerified(login, isValid);
    return this.take();
  }

  /** Records the latest measurement of this server's free disk space. */
  onDiskSpace(freeBytes: number | undefined): void {
    this.uploads.onDisk(this.options.id, freeBytes);
  }

  /** Call when the connection to a balancer is established again. @param balancer its index in the configuration, from 0 */
  onBalancerBack(balancer: number): readonly ServerEffect[] {
    this.balancers.onBack(balancer, this.nowMs());
    return this.take();
  }

  /** Handles a control frame from a balancer: a heartbeat, a newly assigned or departed client, or a refusal. */
  onBalancer(frame: ToServerFrame, balancer = 0): readonly ServerEffect[] {
    switch (frame.type) {
      case 'beat':
        this.balancers.onBeat(balancer, frame.instance, this.nowMs());
        break;
      case 'assign':
        this.clients.assign(assignmentOf(balancer, frame.assignment));
        this.housekeeping.onAssigned(assignmentOf(balancer, frame.assignment));
        break;
      case 'gone':
        this.housekeeping.onGone(assignmentOf(balancer, frame.assignment), frame.hasLeft);
        break;
      case 'refused':
        this.balancers.onRefused(balancer, frame.reason);
        break;
      case 'data':
        break;
      default:
        unreachable(frame);
    }
    return this.take();
  }

  /** Handles a client's request. If the request could not be decoded, `request.bad` says why. */
  onClient(assignment: Assignment, request: ClientRequest | { readonly bad: string }): readonly ServerEffect[] {
    this.requests.onRequest(assignment, request);
    return this.take();
  }

  get isIdle(): boolean {
    return !this.isActive && this.idleTickMs > 0;
  }

  /** The delay from the last tick to the next, in milliseconds. A call to any other method may shorten it, so read it again after each. */
  get tickMs(): number {
    return this.isIdle ? this.idleTickMs : TICK_MS;
  }

  /** Call this about every `tickMs`. Nothing depends on the exact interval. */
  tick(): readonly ServerEffect[] {
    this.linkProbes.tick(this.housekeeping.serving());
    this.bootstrap.tick();
    if (!this.bootstrap.isWaiting) this.execute(this.replica.tick(this.nowMs()));
    this.housekeeping.tick();
    this.leases.tick(this.nowMs());
    this.senderWatch.tick(this.nowMs());
    this.balancers.tick(this.nowMs());
    this.members.tick(this.nowMs(), this.restoring.permille !== undefined);
    this.divergence.tick(this.applier.applied, this.restoring.active);
    this.openings.tick();
    this.gateways.tick();
    this.presence.tick(this.nowMs());
    this.sync.tick(this.nowMs());
    this.typing.tick(this.nowMs());
    this.context.queries.tick(this.nowMs());
    this.context.checks.tick(this.nowMs());
    this.restoring.tick();
    this.indexer.tick();
    this.eraser.tick(this.nowMs());
    this.scrubber.tick(this.nowMs());
    this.diskEvents.tick(this.nowMs());
    if (this.nowMs() >= this.retryDueMs) this.retry();
    this.maybeBecomeIdle(this.nowMs());
    return this.take();
  }

  /**
   * Makes an idle server tick only about every two heartbeat intervals. A follower still ticks as soon as the leader's
   * heartbeat is overdue.
   */
  private maybeBecomeIdle(nowMs: number): void {
    if (this.isActive || this.context.queries.isSaturated) this.lastActiveMs = nowMs;
    this.isActive = false;
    this.idleTickMs = 0;
    if (nowMs - this.lastActiveMs < IDLE_AFTER_MS || !this.housekeeping.serving()) return;
    const { heartbeatMs } = this.options.limits.paxos;
    const { leader, peers } = this.replica.view();
    const idleTickMs = Math.min(2 * heartbeatMs, IDLE_TICK_MS);
    const heardMs = peers.find(({ id }) => id === leader)?.lastHeardMs;
    const lateMs = heardMs === undefined ? idleTickMs : Math.round(heardMs + idleTickMs + heartbeatMs - nowMs);
    this.idleTickMs = Math.max(0, Math.min(lateMs, 1.5 * IDLE_TICK_MS));
  }

  /** Call when the delay of a `wake` effect has passed, so that waiting commands are proposed. */
  wake(): readonly ServerEffect[] {
    this.execute(this.replica.tick(this.nowMs()));
    return this.take();
  }

  /** Call this before a clean shutdown. It tells the balancers to move this server's clients to other servers. */
  leave(): readonly ServerEffect[] {
    this.out.push({ type: 'toBalancer', frame: { type: 'leaving', differs: false } });
    return this.take();
  }

  /** The log ID on this server; '' if there is none yet. Every envelope to a peer carries it. */
  get logId(): string {
    return this.logs.logId;
  }

  /** Where the log on this server ends. Every envelope to a peer carries it, so that forks can be detected. */
  get tip(): Tip | undefined {
    const { epochs, position } = this.context.chat;
    return epochs.tipAt(position);
  }

  status(): ServerStatus {
    const view = this.replica.view();
    const { chat } = this.context;
    const [last] = chat.table(LastBackup).rows();
    return {
      id: this.options.id,
      pid: this.options.pid,
      restored: this.restoring.permille ?? 1000,
      state: this.context.state(),
      ballot: showBallot(view.ballot),
      leader: view.leader,
      committed: view.committed,
      applied: this.applier.applied,
      clients: this.clients.size,
      uptimeMs: Math.round(this.nowMs() - this.context.startedAtMs),
      logId: chat.logId,
      position: chat.position,
      digest: chat.digest(),
      differs: this.context.differing(),
      clockAheadMs: this.logClock.ownAheadMs,
      files: chat.table(Files).size,
      fileBytes: chat.table(Files).used,
      fileQuota: chat.limits.fileQuota,
      backup: last && { round: last.round, ageMs: Math.max(0, this.logClock.now.monotonicTime - last.at) },
    };
  }

  figures(): ServerFigures {
    const { nicks, admins, roomsByKey, position } = this.context.chat;
    return {
      status: this.status(),
      counters: this.counters,
      isServing: this.housekeeping.serving(),
      servers: serverSummaries(this.context),
      people: nicks.size,
      admins: admins.size,
      healthNotices: this.context.chat.table(HealthNotices).rows(),
      incidents: this.diskEvents.open,
      backups: backupHealthOf(this.context.chat, this.logClock.now.monotonicTime),
      rooms: roomsByKey.size,
      unindexed: Math.max(0, position - (this.indexer.progress?.position ?? 0)),
    };
  }

  /** This is not part of `figures`, which anybody can cause to be collected with a request to `/readyz`. */
  pagingHealth(): PagingHealth {
    return this.pagingHealthCache.read(this.context.chat, this.nowMs(), this.logClock.now.monotonicTime);
  }

  private newRateLimiter(): RateLimiter {
    const budgetOwnerOfSession = (id: string) => {
      const { chat } = this.context;
      const person = chat.sessions.get(id)?.person ?? '';
      return isExempt(chat, person) || isGatewaySession(chat, id) ? undefined : budgetOwnerOf(chat, person);
    };
    return new RateLimiter(this.options.limits.server, budgetOwnerOfSession, (session) =>
      this.requests.sendSlowed(session),
    );
  }

  private nowMs(): number {
    return this.options.clock.monotonicMs();
  }

  /** Proposes the commands and file chunks that are queued, then returns and clears the accumulated effects. */
  private take(): readonly ServerEffect[] {
    for (const [assignment, request] of this.applier.firstRequests.splice(0))
      this.requests.onRequest(assignment, request);
    this.uploads.settle();
    if (!this.checkpoints.isFarBehind) this.context.pending.proposeTo(this.replica, this.context.propose, this.nowMs());
    this.gateways.flush();
    const effects = this.out;
    this.out = [];
    return effects;
  }

  /** Processes the messages held back before this server chose a log ID, so that peers need not send them again. */
  private takeHeld(): void {
    const held = [...this.held.values()];
    this.held.clear();
    for (const { from, message } of held) if (this.accepts(from, message)) this.onAdmitted(from, message);
  }

  /** Whether to process a peer's message. A server restored from backup accepts only catch-up data until it joins a cluster. */
  private accepts(from: number, { type }: MessageOfServer): boolean {
    if (this.bootstrap.lacksPermit) return false;
    if (!this.bootstrap.isWaiting)
      return this.logs.admits(from) || (type === 'RequestValue' && this.logs.isBehind(from));
    return this.logs.ahead.includes(from) && this.logs.admits(from) && CATCHING_UP.includes(type);
  }

  private onAdmitted(from: number, message: MessageOfServer, requestId?: RequestId): void {
    if (message.type === 'StateDigest') {
      this.eraser.positions.set(from, message.erased);
      this.uploads.onDisk(from, message.freeBytes);
      return this.divergence.onDigest(from, message);
    }
    if (message.type === 'Typing') return this.typing.deliver(message);
    if (message.type === 'NoLogId' || message.type === 'Declined' || message.type === 'ProbeLinks') return;
    this.agreementTimer.onMessage(message, this.nowMs());
    switch (message.type) {
      case 'FindSnapshot':
        if (requestId !== undefined) this.fileSender.onFindSnapshot(from, requestId);
        break;
      case 'FetchChunk':
        if (requestId !== undefined) this.fileSender.onFetchChunk(from, message, requestId);
        break;
      case 'LatestSnapshot':
        this.restoring.onLatestSnapshot(from, message);
        break;
      case 'FileChunk':
        this.restoring.fetching.onChunk(from, message);
        break;
      default:
        this.execute(this.replica.step(from, message, this.nowMs(), requestId));
    }
  }

  private onForked(peer: number): void {
    this.replica.disregard(peer);
    this.context.log('warn', `server ${peer} has a different history than this server: ignoring its messages`);
  }

  /** Fetches a damaged file from a peer, unless the file is no longer in use. */
  private repair(name: string): void {
    const file = this.checkpoints.find(name);
    if (file) this.restoring.repair(file);
    else this.files.onRepaired(name);
  }

  /** Runs several times per `retryMs`, so that overdue proposals are retried promptly. */
  private retry(): void {
    const { retryMs } = this.options.limits.server;
    this.retryDueMs = this.nowMs() + retryMs / 4;
    this.openings.proposeOlderThan(retryMs);
    this.context.pending.requeueOverdue(retryMs, this.nowMs());
    this.context.rateLimiter.cleanUp(this.nowMs());
  }

  private propose(commands: readonly Uint8Array[]): void {
    if (commands.length > 0) this.execute(this.replica.propose(commands, this.nowMs()));
  }

  /** Carries out Paxos effects in order, including any further effects that carrying them out produces. */
  private execute(effects: readonly Effect[]): void {
    for (const effect of effects) this.paxosEffects.push(effect);
    if (this.draining) return;
    this.draining = true;
    for (let next = 0; next < this.paxosEffects.length; next += 1) this.executeOne(this.paxosEffects[next] as Effect);
    this.paxosEffects = [];
    this.draining = false;
  }

  private executeOne(effect: Effect): void {
    switch (effect.type) {
      case 'broadcast':
        this.agreementTimer.onMessage(effect.message, this.nowMs());
        this.out.push(effect);
        break;
      case 'persist':
        if (this.writes.count === 0) this.writes.sinceMs = this.nowMs();
        this.writes.count += 1;
        if (effect.write.state) this.diskEvents.onState(effect.write.state);
        this.isActive = true;
        this.out.push(effect);
        break;
      case 'wake':
        this.isActive = true;
        this.out.push(effect);
        break;
      case 'request':
      case 'reply':
        this.out.push(effect);
        break;
      case 'loopback':
        this.execute(this.replica.step(this.options.id, effect.message, this.nowMs()));
        break;
      case 'commit':
        this.onCommit(effect);
        break;
      case 'role':
        this.onRole(effect);
        break;
      case 'ticket':
        this.members.ticket = effect.ticket;
        break;
      case 'members':
        this.onMembers(effect.servers);
        break;
      case 'behind':
        this.restoring.start(effect.peer);
        break;
      case 'halt':
        this.out.push({ type: 'stop', status: EXIT.reset, reason: effect.reason });
        break;
      default:
        unreachable(effect);
    }
  }

  private onCommit({ round, ballot, value }: Extract<Effect, { readonly type: 'commit' }>): void {
    const agreementMs = this.agreementTimer.elapsedMs(round, ballot, this.nowMs());
    if (agreementMs !== undefined) this.counters.agreements.add(agreementMs);
    const next = this.applier.applied;
    const since = this.checkpoints.round;
    const erasedAt = this.context.chat.lastErasure.round;
    try {
      this.applier.onCommit(round, value);
    } catch (cause) {
      throw new RoundError(this.options.id, round, cause);
    }
    if (this.applier.applied > next) this.divergence.onApplied(round, value, since);
    this.members.maybeRaiseFormat();
    if (this.context.chat.lastErasure.round !== erasedAt) this.dropErasedCommands();
  }

  /**
   * A command that could not reach the leader from here may have been committed through another server, and be erased by now.
   * Forwarding that copy later would write its text to all journals again, so only the uncommitted commands are kept.
   */
  private dropErasedCommands(): void {
    if (this.replica.dropUnansweredCommands()) this.proposeAgain();
  }

  /** Continues from a peer's snapshot, which replaces the chat's state here. */
  private onRestored(snapshot: Snapshot): void {
    const { round, chat } = snapshot;
    // This server already has all rounds before the snapshot, so it keeps its state and adopts only the files.
    if (this.replica.view().committed >= round) return this.checkpoints.adopt(snapshot);
    // The state is about to be replaced, so drop all clients. They reconnect, and resend the commands that were not
    // confirmed.
    this.context.pending.clear();
    for (const { assignment } of this.clients.all()) this.context.unassign(assignment);
    this.context.chat = chat;
    this.context.history = historyOf(snapshot);
    this.applier.continueFrom(round);
    this.checkpoints.continueFrom(snapshot);
    this.context.log('info', `continuing from the snapshot at round ${round}`);
    this.dropErasedCommands();
    this.execute(this.replica.install(round, this.nowMs(), chat.cluster.change));
  }

  private onMembers(servers: readonly number[]): void {
    const { id } = this.options;
    this.logClock.members = servers.length;
    this.context.log('info', `the members are ${servers.join(', ')} from round ${this.applier.applied} on`);
    if (!servers.includes(id)) this.out.push({ type: 'toBalancer', frame: { type: 'leaving', differs: false } });
  }

  /**
   * Handles a change of leader. Proposals sent to the previous leader may be lost, so this proposes them again: first
   * the session openings, then the commands.
   */
  private onRole({ role, leader, reason }: Extract<Effect, { readonly type: 'role' }>): void {
    this.isActive = true;
    this.logClock.onLeader(role === 'leader');
    const who = role === 'leader' ? 'this server' : `server ${leader.server}`;
    const without = role === 'candidate' ? 'stands for election' : 'no leader';
    const what = leader.server === 0 ? without : `${who} leads, ballot ${showBallot(leader)}`;
    this.context.log('info', `${what}: ${reason}`);
    if (leader.server === 0) return;
    this.counters.leaderChanges += 1;
    this.housekeeping.onLeader(leader, this.members.bootstrapVersion);
    this.proposeAgain();
  }

  /** Proposes the clients' uncommitted commands again, after Paxos has dropped its queue. */
  private proposeAgain(): void {
    this.openings.proposeOlderThan(0);
    this.context.pending.requeueAll();
    this.uploads.propose();
  }
}
