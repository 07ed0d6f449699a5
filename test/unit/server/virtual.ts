/**
 * Runs a cluster of servers in one process, with a virtual network, virtual clocks and virtual disks. A test can drop messages,
 * and can kill and wipe servers.
 */

import { type Command, toGroupCommands } from '../../../src/chat/api/commands';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import type { ChatLimits } from '../../../src/chat/values/limits';
import { DEFAULT_LIMITS, DEFAULT_TIMEOUTS, limitsOf } from '../../../src/config/limits';
import type { ServerLimits } from '../../../src/config/server-limits';
import { seededRandom } from '../../../src/lib/prng';
import { encodeEntry } from '../../../src/protocol/wire/batch';
import type { ServerMessage } from '../../../src/protocol/wire/client';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { createPeerCodec, type PeerEnvelope } from '../../../src/protocol/wire/peer';
import { NONCE_BYTES } from '../../../src/protocol/wire/proof';
import { ServerCore } from '../../../src/server/core';
import { isToolMessage } from '../../../src/server/reports/tool-requests';
import type { ServerCoreOptions, ServerEffect } from '../../../src/server/state/context';
import { loadStored } from '../../../src/store/data-folder/load';
import { executeTask, type FileTask } from '../../../src/store/journal/file-tasks';
import { KINDS } from '../../../src/store/journal/files';
import { PERMIT, writeNote } from '../../../src/store/journal/folder';
import { JOURNAL } from '../../../src/store/journal/journal';
import { MemoryDisk } from '../../../src/store/journal/memory-disk';
import { isDamagedFile, type Storage } from '../../../src/store/journal/storage';
import type { IndexDatabase } from '../../../src/store/search/database';
import { openRequest, personKey, sessionId } from '../../support/people';
import { memoryDatabase } from '../store/search/in-memory';
import { FAST, say } from './harness';
import { storageOn } from './storage';

const LIMITS = limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS);
const TICK_MS = 10;
const NONCE = new Uint8Array(NONCE_BYTES).fill(7);

type PeerMessage = PeerEnvelope['message'];

interface Node {
  readonly core: ServerCore;
  readonly storage: Storage;
}

export interface VirtualOptions {
  readonly limits: Partial<ServerLimits>;
  /** How long a scrubber takes to check all files once. If omitted, the servers run no scrubber. */
  readonly scrubMs?: number;
  /** The number of servers. The default is three. */
  readonly servers?: number;
  readonly gatewayKey?: string;
  /** The chat limits in the configuration of a server. */
  readonly chat?: (server: number) => Partial<ChatLimits>;
  /** Decides whether a message between servers gets lost. */
  readonly loses?: (from: number, to: number, message: PeerMessage) => boolean;
  /** How long each file task takes, in milliseconds. If omitted, file tasks take no time. */
  readonly taskMs?: (server: number, task: FileTask) => number;
}

export class VirtualCluster {
  nowMs = 1000;
  readonly ids: readonly number[];
  /** How long each task of the search index takes, in milliseconds. */
  indexMs = 0;
  private readonly nodes = new Map<number, Node>();
  private readonly disks = new Map<number, MemoryDisk>();
  private readonly indexes = new Map<number, IndexDatabase>();
  private readonly codec = createPeerCodec('test');
  private agenda: (() => Promise<void>)[] = [];
  private later: { readonly atMs: number; readonly task: () => Promise<void> }[] = [];
  private requests = 0;
  private readonly requested = new Map<number, number>();
  private lives = 0;
  /** The servers that have started before. A server may bootstrap a new cluster only at its first start. */
  private readonly hasStarted = new Set<number>();
  readonly told: { readonly server: number; readonly message: ServerMessage }[] = [];
  /** Servers that stopped because their data differs from that of the others, with the reason that they gave. */
  readonly damaged = new Map<number, string>();
  readonly logged: string[] = [];
  /** The number of messages between servers, by type. */
  readonly sent = new Map<string, number>();
  /** How many chunks of files each server read for its peers. */
  readonly rangesRead = new Map<number, number>();

  constructor(private readonly options: VirtualOptions) {
    this.ids = Array.from({ length: options.servers ?? 3 }, (_, at) => at + 1);
  }

  /** Starts all servers, and waits until a leader has committed the log ID and every server knows it. */
  static async start(options: VirtualOptions): Promise<VirtualCluster> {
    const cluster = new VirtualCluster(options);
    for (const id of cluster.ids) await cluster.startServer(id);
    await cluster.until('a log ID', () => cluster.ids.every((id) => cluster.core(id).status().logId !== ''));
    return cluster;
  }

  core(id: number): ServerCore {
    const node = this.nodes.get(id);
    if (!node) throw new Error(`server ${id} does not run`);
    return node.core;
  }

  /** The storage as the server would find it after a restart. */
  storage(id: number): Promise<Storage> {
    return storageOn(this.disk(id));
  }

  /** A server's search index, which survives `wipe`. */
  index(id: number): IndexDatabase {
    const index = this.indexes.get(id) ?? memoryDatabase();
    this.indexes.set(id, index);
    return index;
  }

  disk(id: number): MemoryDisk {
    const disk = this.disks.get(id) ?? new MemoryDisk();
    this.disks.set(id, disk);
    return disk;
  }

  leader(): number {
    return this.ids.find((id) => this.nodes.has(id) && this.core(id).status().state === 'leader') ?? 0;
  }

  async startServer(id: number): Promise<void> {
    if (!this.hasStarted.has(id)) await writeNote(this.disk(id), PERMIT, '');
    this.hasStarted.add(id);
    const storage = await this.storage(id);
    this.lives += 1;
    const clock = { monotonicMs: () => this.nowMs, wallMs: () => 1_700_000_000_000 + this.nowMs };
    const options: ServerCoreOptions = {
      id,
      cluster: 'test',
      servers: this.ids,
      instance: this.lives.toString(16).padStart(8, '0').repeat(2),
      pid: this.lives,
      clock,
      random: seededRandom(this.lives),
      randomBytes: () => NONCE,
      balancers: ['the balancer'],
      balancerKey: () => '',
      scrubMs: this.options.scrubMs,
      access: {
        ...OPEN_TO_ALL,
        firstAdmin: personKey(1),
        gatewayKey: this.options.gatewayKey ?? OPEN_TO_ALL.gatewayKey,
      },
      limits: {
        transport: LIMITS.transport,
        paxos: LIMITS.paxos,
        chat: { ...LIMITS.chat, ...this.options.chat?.(id) },
        server: { ...LIMITS.server, ...FAST, ...this.options.limits },
      },
    };
    const core = new ServerCore(options, await loadStored(storage));
    this.nodes.set(id, { core, storage });
    this.perform(id, core.start());
    for (const peer of this.ids) {
      if (peer === id || !this.nodes.has(peer)) continue;
      this.perform(id, core.onConnectionChange(peer, 'up'));
      this.perform(peer, this.core(peer).onConnectionChange(id, 'up'));
    }
    await this.drain();
  }

  /** Stops a server as `kill -9` would, so its pending writes are lost. */
  kill(id: number): void {
    this.nodes.delete(id);
    for (const peer of this.nodes.keys()) this.perform(peer, this.core(peer).onConnectionChange(id, 'down'));
  }

  wipe(id: number): void {
    this.disks.delete(id);
  }

  /** Copies the folder of a stopped server. @returns a function that rolls back to the copy */
  async save(id: number): Promise<() => void> {
    const from = this.disk(id);
    const copy = new MemoryDisk();
    const folders = [JOURNAL, ...KINDS];
    for (const folder of ['', ...folders]) {
      for (const name of (await from.list(folder)).filter((one) => !folders.includes(one))) {
        const path = folder === '' ? name : `${folder}/${name}`;
        const file = await from.open(path, false);
        await (await copy.open(path, true)).write(0, [await file.read(0, await file.size())]);
      }
    }
    return () => void this.disks.set(id, copy);
  }

  /** Runs the cluster until the condition holds. Virtual time is limited. */
  async until(what: string, isSo: () => boolean): Promise<void> {
    for (let passed = 0; !isSo(); passed += TICK_MS) {
      if (passed > 120_000) throw new Error(`never: ${what}; ${this.ids.map((id) => this.shown(id)).join(', ')}`);
      await this.pass(TICK_MS);
    }
  }

  async pass(ms: number): Promise<void> {
    for (const end = this.nowMs + ms; this.nowMs < end;) {
      this.nowMs += TICK_MS;
      this.agenda.push(...this.later.filter(({ atMs }) => atMs <= this.nowMs).map(({ task }) => task));
      this.later = this.later.filter(({ atMs }) => atMs > this.nowMs);
      for (const [id, { core }] of this.nodes) this.perform(id, core.tick());
      await this.drain();
    }
  }

  /** Posts `count` messages from a client of this server, in groups of 50 with one tick after each group. */
  async say(server: number, client: number, from: number, count: number): Promise<void> {
    const group = 50;
    for (let seq = from; seq < from + count; seq += group) {
      const commands = Array.from({ length: Math.min(group, from + count - seq) }, (_, at) => say(`line ${seq + at}`));
      const session = sessionId(client);
      const bytes = encodeEntry({
        type: 'group',
        session,
        firstSeq: seq,
        settled: 0,
        commands: toGroupCommands(commands),
      });
      this.perform(server, this.core(server).onClient(client, { type: 'submit', group: bytes }));
      await this.pass(TICK_MS);
    }
  }

  /** A client of this server sends a command. No time passes. */
  submit(server: number, client: number, firstSeq: number, command: Command): void {
    const group = encodeEntry({
      type: 'group',
      session: sessionId(client),
      firstSeq,
      settled: 0,
      commands: toGroupCommands([command]),
    });
    this.request(server, client, { type: 'submit', group });
  }

  /** A client of this server sends a command. Then enough time passes for it to be committed. */
  async do(server: number, client: number, firstSeq: number, command: Command): Promise<void> {
    this.submit(server, client, firstSeq, command);
    await this.pass(500);
  }

  /** Assigns a client to this server. */
  assign(server: number, client: number): void {
    this.perform(server, this.core(server).onBalancer({ type: 'assign', assignment: client }));
  }

  /** Assigns a client to this server, and asks to open its session there. No time passes. */
  open(server: number, client: number, seen: { readonly position?: number } = {}): void {
    this.assign(server, client);
    this.request(server, client, { type: 'greet' });
    this.request(server, client, openRequest(client, NONCE, { nick: `nick${client}`, ...seen }));
  }

  /** Opens a client's session on this server, and joins the lobby. */
  async enter(server: number, client: number, seen: { readonly position?: number } = {}): Promise<void> {
    this.open(server, client, seen);
    await this.pass(500);
    await this.do(server, client, 1, { type: 'join', room: 'lobby' });
  }

  request(server: number, client: number, request: Parameters<ServerCore['onClient']>[1]): void {
    this.perform(server, this.core(server).onClient(client, request));
  }

  /** Sends a request as a client, and waits for a response of the given type. */
  async sendQuery<Type extends ServerMessage['type']>(
    server: number,
    client: number,
    request: Parameters<ServerCore['onClient']>[1],
    type: Type,
  ): Promise<Extract<ServerMessage, { readonly type: Type }>> {
    const before = this.told.length;
    this.request(server, client, request);
    const isAnswer = (one: { server: number; message: ServerMessage }) =>
      one.server === server && one.message.type === type;
    await this.until(`a ${type}`, () => this.told.slice(before).some(isAnswer));
    return this.told.slice(before).find(isAnswer)?.message as Extract<ServerMessage, { readonly type: Type }>;
  }

  /** Whether all servers have applied the same rounds. */
  equal(): boolean {
    const states = this.ids.map((id) => (this.nodes.has(id) ? this.shown(id) : 'down'));
    return new Set(states.map((state) => state.split(' ').slice(1).join(' '))).size === 1;
  }

  private shown(id: number): string {
    if (!this.nodes.has(id)) return `${id}: down`;
    const { applied, position, digest } = this.core(id).status();
    return `${id}: ${applied} ${position} ${digest}`;
  }

  private after(ms: number, task: () => Promise<void>): void {
    if (ms === 0) this.agenda.push(task);
    else this.later.push({ atMs: this.nowMs + ms, task });
  }

  private async drain(): Promise<void> {
    while (this.agenda.length > 0) {
      const tasks = this.agenda;
      this.agenda = [];
      for (const task of tasks) await task();
    }
  }

  private perform(id: number, effects: readonly ServerEffect[]): void {
    for (const effect of effects) this.performOne(id, effect);
  }

  private performOne(id: number, effect: ServerEffect): void {
    const node = this.nodes.get(id);
    if (!node) return;
    const { core, storage } = node;
    const isAlive = () => this.nodes.get(id)?.core === core;
    switch (effect.type) {
      case 'persist':
        this.agenda.push(async () => {
          if (!isAlive()) return;
          if (Object.keys(effect.write).length > 0) await storage.write([effect.write]);
          this.perform(id, core.onDurable(effect.then));
        });
        break;
      case 'files': {
        const { task } = effect;
        if (task.call === 'readRange') this.rangesRead.set(id, (this.rangesRead.get(id) ?? 0) + 1);
        this.after(this.options.taskMs?.(id, task) ?? 0, async () => {
          if (!isAlive()) return;
          try {
            const result = await executeTask(task, storage);
            if (isAlive()) this.perform(id, core.onFiles(effect.id, result));
          } catch (error) {
            if (!isDamagedFile(error)) throw error;
            if (isAlive()) this.perform(id, core.onDamagedFile(effect.id, error));
          }
        });
        break;
      }
      case 'index':
        this.after(this.indexMs, async () => {
          if (isAlive()) this.perform(id, core.onIndex(effect.id, this.index(id).run(effect.task)));
        });
        break;
      case 'broadcast':
        for (const peer of this.ids) if (peer !== id) this.deliver(id, peer, effect.message);
        break;
      case 'request':
        this.requests += 1;
        this.requested.set(this.requests, id);
        this.deliver(id, effect.to, effect.message, this.requests);
        break;
      case 'reply':
        this.deliver(id, this.requested.get(effect.requestId) ?? 0, effect.message);
        break;
      case 'toClients':
        for (const _ of effect.to) this.told.push({ server: id, message: effect.message });
        break;
      case 'log':
        this.logged.push(`${id}: ${effect.text}`);
        break;
      case 'damaged':
        this.damaged.set(id, effect.reason);
        this.nodes.delete(id);
        break;
      case 'stop':
        throw new Error(`server ${id} stops: ${effect.reason}`);
      default:
    }
  }

  private deliver(from: number, to: number, message: PeerMessage, requestId?: number): void {
    this.sent.set(message.type, (this.sent.get(message.type) ?? 0) + 1);
    if (this.options.loses?.(from, to, message)) return;
    // Encodes and decodes each message, so that servers share no objects.
    const { logId: own, logClock, tip, members } = this.core(from);
    const sent = { from, logId: own, requestId: 0, wallMs: logClock.wallMs, message, tip };
    const bytes = this.codec.encodePeer(sent, members.version);
    this.agenda.push(async () => {
      const envelope = this.codec.decodePeer(bytes);
      if ('bad' in envelope) throw new Error(envelope.bad);
      const node = this.nodes.get(to);
      const { message: arrived, logId } = envelope;
      if (!node || isToolMessage(arrived)) return;
      node.core.logClock.onHeard(from, envelope.wallMs);
      node.core.members.onPeerVersion(from, PROTOCOL_VERSION);
      this.perform(to, node.core.onPeer(from, logId, arrived, requestId, envelope.tip));
    });
  }
}
