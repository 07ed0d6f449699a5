/**
 * The balancer's core, surrounded by fake servers and clients. They react to the balancer's frames as real ones do, and record
 * them. A test decides which of them are alive, can serve or read their sockets, and advances the time.
 */
import { Balancer } from '../../../src/balancer/core';
import type { BalancerEffect } from '../../../src/balancer/effects';
import type { BalancerLimits } from '../../../src/config/balancer-limits';
import type { PeerKey } from '../../../src/protocol/transport/transport';
import {
  type Assignment,
  type ClientFrame,
  PROTOCOL_VERSION,
  type ServerFrame,
  type ToClientFrame,
  type Token,
  type ToServerFrame,
} from '../../../src/protocol/wire/frames';

export const ADDRESSES = { balancers: ['tcp://node1:7400'], gateways: ['https://node1/'] };

export const LIMITS: BalancerLimits = {
  deadAfterMs: 1500,
  clientDeadAfterMs: 10_000,
  drainAfterMs: 2000,
  clients: 100,
  clientQueueBytes: 100_000,
  allQueuesBytes: 1_000_000,
  checkBytes: 10_000,
  framesPerSec: 1000,
  framesAtOnce: 2000,
  frameBytes: 4096,
};
export const NOTHING = new Uint8Array(0);
const STEP_MS = 50;
const BEAT_MS = 250;
const PING_MS = 1000;

type FrameOf<Frame, Type> = Extract<Frame, { readonly type: Type }>;

/** The fields of a server's heartbeat. */
export type Beat = Omit<FrameOf<ServerFrame, 'beat'>, 'type'>;

interface Peer<Frame> {
  peer: PeerKey;
  /** Whether the peer's connection is open. */
  connected: boolean;
  /** Whether the peer's process is running, so that it reads its socket and sends heartbeats or pings. */
  runs: boolean;
  readonly told: Frame[];
}

export interface FakeServer extends Peer<ToServerFrame> {
  beat: Beat;
  /** The instance ID of the balancer process that this server last heard from. */
  balancer: string;
  readonly assigned: Set<Assignment>;
  /** The frames that arrived while the server was stopped. */
  readonly unread: ToServerFrame[];
}

export interface FakeClient extends Peer<ToClientFrame> {
  readonly name: string;
  assignment: Assignment;
  server: number;
  /** The last flow-control token that the client has read. */
  token: Token;
  /** If set, the client does not read, and its frames collect here without limit. It still sends pings. */
  unread: ToClientFrame[] | undefined;
  /** The total payload size of the unread frames. */
  unreadBytes: number;
}

export function lastOf<Frame extends { readonly type: string }, const Type extends Frame['type']>(
  { told }: { readonly told: readonly Frame[] },
  type: Type,
): FrameOf<Frame, Type> | undefined {
  return told.findLast((frame): frame is FrameOf<Frame, Type> => frame.type === type);
}

export class World {
  nowMs = 0;
  balancer: Balancer;
  /** All processes that were ever started, including those that are dead or were refused. */
  readonly servers: FakeServer[] = [];
  readonly clients = new Map<string, FakeClient>();
  readonly logs: string[] = [];
  /** All effects of the balancer, in order. */
  readonly effects: BalancerEffect[] = [];
  private readonly ids: readonly number[];
  private readonly limits: BalancerLimits;
  private readonly hasSiblings: boolean;
  private tickedMs = 0;
  private peers = 0;
  private instances = 0;
  private tokens = 0;

  constructor(options: { servers?: number; hasSiblings?: boolean; limits?: Partial<BalancerLimits> } = {}) {
    this.ids = Array.from({ length: options.servers ?? 3 }, (_, index) => index + 1);
    this.hasSiblings = options.hasSiblings ?? false;
    this.limits = { ...LIMITS, ...options.limits };
    this.balancer = this.create();
  }

  /** Creates a simulated cluster in which all servers are running and can serve, so that clients can connect. */
  static open(options: { servers?: number; hasSiblings?: boolean; limits?: Partial<BalancerLimits> } = {}): World {
    const world = new World(options);
    for (const id of world.ids) world.startServer(id);
    return world;
  }

  // ---- Servers ----------------------------------------------------------------------------------------------------

  /**
   * Starts a new server process with this ID, even if an earlier one still runs. It can serve unless `beat` says otherwise.
   */
  startServer(id: number, beat: Partial<Beat> = {}): FakeServer {
    this.instances += 1;
    const server: FakeServer = {
      peer: this.newPeer(),
      connected: true,
      runs: true,
      told: [],
      beat: {
        version: PROTOCOL_VERSION,
        cluster: 'test',
        server: id,
        instance: String(this.instances).padStart(16, '0'),
        serving: true,
        leads: false,
        majority: true,
        established: true,
        clients: 0,
        ...beat,
      },
      balancer: '',
      assigned: new Set(),
      unread: [],
    };
    this.servers.push(server);
    this.beat(server);
    return server;
  }

  /** The latest process with this id. */
  server(id: number): FakeServer {
    const server = this.servers.findLast(({ beat }) => beat.server === id);
    if (!server) throw new Error(`server ${id} was not started`);
    return server;
  }

  beat(server: FakeServer, changed: Partial<Beat> = {}): void {
    server.beat = { ...server.beat, ...changed };
    this.fromServer(server, { type: 'beat', ...server.beat });
  }

  /** Ends the process and its connection. Sending to it fails from now on. */
  killServer(id: number): void {
    this.kill(this.server(id));
  }

  kill(server: FakeServer): void {
    server.runs = false;
    server.connected = false;
    this.perform(this.balancer.onDisconnect('server'));
  }

  /** Resumes a stopped server, which reads the frames that have arrived and sends a heartbeat. */
  resumeServer(server: FakeServer): void {
    server.runs = true;
    for (const frame of server.unread.splice(0)) this.onToServer(server, frame);
    this.beat(server);
  }

  fromServer(server: FakeServer, frame: ServerFrame | undefined, payload: Uint8Array = NOTHING): void {
    this.perform(this.balancer.onServer(server.peer, frame, payload, this.nowMs));
  }

  // ---- Clients ----------------------------------------------------------------------------------------------------

  /** Connects and says hello. */
  join(name: string, previous = 0, preferred?: readonly number[]): FakeClient {
    const client: FakeClient = {
      name,
      peer: this.newPeer(),
      connected: true,
      runs: true,
      told: [],
      assignment: 0,
      server: 0,
      token: 0,
      unread: undefined,
      unreadBytes: 0,
    };
    this.clients.set(name, client);
    if (preferred) this.fromClient(client, { type: 'prefer', servers: preferred });
    this.hello(client, { previous });
    return client;
  }

  joinMany(count: number, prefix = 'c'): readonly FakeClient[] {
    return Array.from({ length: count }, (_, index) => this.join(`${prefix}${index}`));
  }

  hello(client: FakeClient, fields: Partial<FrameOf<ClientFrame, 'hello'>> = {}): void {
    this.fromClient(client, { type: 'hello', version: PROTOCOL_VERSION, cluster: 'test', previous: 0, ...fields });
  }

  ping(client: FakeClient): void {
    this.fromClient(client, { type: 'ping', assignment: client.assignment, token: client.token });
  }

  /** Ends the process and its connection. Sending to it fails from now on. */
  killClient(client: FakeClient): void {
    client.runs = false;
    client.connected = false;
    this.perform(this.balancer.onDisconnect('client'));
  }

  /** Reads everything that has arrived, and continues to read. */
  readAll(client: FakeClient): void {
    const { unread = [] } = client;
    client.unread = undefined;
    client.unreadBytes = 0;
    for (const frame of unread) this.onToClient(client, frame);
  }

  fromClient(client: FakeClient, frame: ClientFrame | undefined, payload: Uint8Array = NOTHING): void {
    this.perform(this.balancer.onClient(client.peer, frame, payload, this.nowMs));
  }

  // ---- The balancer -----------------------------------------------------------------------------------------------

  /** Replaces the balancer with a new process. All peers get new connections, on which they have sent nothing yet. */
  restartBalancer(): void {
    for (const one of [...this.servers, ...this.clients.values()]) one.peer = this.newPeer();
    for (const { unread } of this.servers) unread.length = 0;
    this.balancer = this.create();
  }

  /** Advances the time. Running peers send heartbeats and pings, and the balancer ticks at the interval that it requests. */
  pass(ms: number): void {
    for (const end = this.nowMs + ms; this.nowMs < end;) {
      this.nowMs += STEP_MS;
      if (this.nowMs % BEAT_MS === 0) for (const server of this.servers) if (server.runs) this.beat(server);
      if (this.nowMs % PING_MS === 0) for (const client of this.clients.values()) if (client.runs) this.ping(client);
      if (this.nowMs >= this.tickedMs + this.balancer.tickMs) this.tick();
    }
  }

  tick(): void {
    this.tickedMs = this.nowMs;
    this.perform(this.balancer.tick(this.nowMs));
  }

  info(): FrameOf<ToClientFrame, 'info'>['info'] {
    const effects = this.balancer.onClient('a stranger', { type: 'info-request' }, NOTHING, this.nowMs);
    for (const effect of effects)
      if (effect.type === 'toClient' && effect.frame.type === 'info') return effect.frame.info;
    throw new Error('no answer');
  }

  /** Counts the clients of each server, according to the clients themselves. */
  occupancy(): readonly number[] {
    return this.ids.map((id) => [...this.clients.values()].filter(({ server }) => server === id).length);
  }

  /**
   * Asks the balancer which of these assignments belong to this server, and which client has each. No frames are delivered.
   * @returns undefined if the balancer does not know the server
   */
  held(server: FakeServer, assignments: readonly Assignment[]): ReadonlyMap<Assignment, PeerKey> | undefined {
    const to = [0, ...assignments].map((assignment) => ({ assignment, number: 1 }));
    const effects = this.balancer.onServer(server.peer, { type: 'data', to }, NOTHING, this.nowMs);
    // The frame also names assignment 0, which never exists. The balancer tells a registered server so, and ignores an unknown server.
    if (effects.length === 0) return undefined;
    const recipients = effects.flatMap((effect) => (effect.type === 'payloadToClients' ? effect.to : []));
    return new Map(recipients.map(({ peer, addressee }) => [addressee.assignment, peer]));
  }

  perform(effects: readonly BalancerEffect[]): void {
    const lost: { side: 'client' | 'server'; peer: PeerKey; reason: 'gone' | 'full' }[] = [];
    const toClient = (peer: PeerKey, frame?: ToClientFrame, payloadBytes = 0) => {
      const client = this.clientOf(peer);
      if (!client?.connected) lost.push({ side: 'client', peer, reason: 'gone' });
      else if (!client.runs) lost.push({ side: 'client', peer, reason: 'full' });
      else if (client.unread) {
        client.unreadBytes += payloadBytes;
        if (frame) client.unread.push(frame);
      } else if (frame) this.onToClient(client, frame);
    };
    const toServer = (peer: PeerKey, frame?: ToServerFrame) => {
      const server = this.serverOf(peer);
      if (!server?.connected) lost.push({ side: 'server', peer, reason: 'gone' });
      else if (frame && server.runs) this.onToServer(server, frame);
      else if (frame) server.unread.push(frame);
    };
    for (const effect of effects) {
      this.effects.push(effect);
      switch (effect.type) {
        case 'log':
          this.logs.push(effect.text);
          break;
        case 'toClient':
          toClient(effect.peer, effect.frame);
          break;
        case 'toServer':
          toServer(effect.peer, effect.payload ? undefined : effect.frame);
          break;
        case 'payloadToClients':
          for (const { peer } of effect.to) toClient(peer, undefined, effect.payload.length);
          break;
      }
    }
    for (const { side, peer, reason } of lost)
      this.perform(this.balancer.onUndelivered(side, peer, reason, this.nowMs));
  }

  private onToClient(client: FakeClient, frame: ToClientFrame): void {
    client.told.push(frame);
    if (frame.type === 'assigned') {
      client.assignment = frame.assignment;
      client.server = frame.server;
    } else if (frame.type === 'wait' || frame.type === 'unknown') {
      client.assignment = 0;
      client.server = 0;
    } else if (frame.type === 'pong' || frame.type === 'check') {
      client.token = frame.token;
      if (frame.type === 'check') this.ping(client);
    }
  }

  private onToServer(server: FakeServer, frame: ToServerFrame): void {
    server.told.push(frame);
    if (frame.type === 'assign') server.assigned.add(frame.assignment);
    else if (frame.type === 'gone') server.assigned.delete(frame.assignment);
    else if (frame.type === 'refused') Object.assign(server, { runs: false, connected: false });
    else if (frame.type === 'beat' && frame.instance !== server.balancer) {
      if (server.balancer !== '') server.assigned.clear();
      server.balancer = frame.instance;
    }
  }

  private clientOf(peer: PeerKey): FakeClient | undefined {
    for (const client of this.clients.values()) if (client.peer === peer) return client;
    return undefined;
  }

  private serverOf(peer: PeerKey): FakeServer | undefined {
    return this.servers.find((server) => server.peer === peer);
  }

  private newPeer(): PeerKey {
    this.peers += 1;
    return `peer ${this.peers}`;
  }

  private newToken(): Token {
    this.tokens += 1;
    return 1_000_000 + this.tokens;
  }

  private create(): Balancer {
    this.instances += 1;
    const instance = `${String(this.instances).padStart(8, '0')}${(this.instances * 4096).toString(16).padStart(8, '0')}`;
    const { ids: serverIds, hasSiblings, limits } = this;
    return new Balancer(
      {
        cluster: 'test',
        serverIds,
        hasSiblings,
        addresses: ADDRESSES,
        instance,
        pid: 7,
        limits,
        newToken: () => this.newToken(),
      },
      this.nowMs,
    );
  }
}
