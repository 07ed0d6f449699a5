/** The state shared by a replica's roles: durable state, peer status, the effects of the current call, and the time. */
import type { Round, ServerId } from './ballot';
import type { Effect, RequestId, StoredState } from './effects';
import { Memory } from './memory';
import type { BroadcastMessage, PaxosReply, PaxosRequest, VoterStanding } from './messages';
import { HUNG_TIMEOUTS, type ReplicaOptions } from './options';
import { Membership } from './quorum';

/** Why a message was ignored. Each reason is counted, for tests and debugging. */
export type Ignored =
  | 'unknown sender'
  | 'other generation'
  | 'no request'
  | 'stale ballot'
  | 'late answer'
  | 'other process'
  | 'stale incarnation'
  | 'not a voter'
  | 'too far ahead'
  | 'cut off'
  | 'other value'
  | 'overloaded'
  | 'backlog full';

export class ReplicaContext {
  membership: Membership;
  readonly memory: Memory;
  readonly outbox: Outbox;
  readonly peers: Peers;
  readonly ignored = new Map<Ignored, number>();
  /** The time of the current call, on the caller's monotonic clock. */
  nowMs = 0;

  constructor(
    readonly options: ReplicaOptions,
    stored: StoredState | undefined,
  ) {
    // biome-ignore lint/style/noRestrictedGlobals: the ID must differ after a restart, even if `random` repeats
    this.outbox = new Outbox(options.processId ?? crypto.randomUUID());
    const servers = stored?.state.members?.servers ?? options.servers;
    this.membership = new Membership(options.me, servers);
    this.memory = new Memory(servers.indexOf(options.me), servers.length, stored);
    this.peers = new Peers(this.membership);
    if (this.memory.incarnation === 0 && options.generation !== undefined) this.memory.become('recovering', 0);
  }

  /** Switches to the new set of members after a membership change (members.ts). */
  enter(generation: number, servers: readonly ServerId[], standing: VoterStanding): void {
    this.membership = new Membership(this.me, servers);
    this.memory.enter(generation, servers, this.me, standing);
    this.peers.setMembers(this.membership);
  }

  /** False if this server only replicates the log and never votes: it is not a member, or knows that its member list is old. */
  get takesPart(): boolean {
    return this.membership.servers.includes(this.me) && this.memory.generation >= (this.options.generation ?? 0);
  }

  get isOverloaded(): boolean {
    return this.options.isOverloaded?.() ?? false;
  }

  /** Whether this server is overloaded or waiting for its disk. Its votes may then be late, and electing another leader would not help. */
  get isBusy(): boolean {
    return this.isOverloaded || this.options.writingSinceMs?.() !== undefined;
  }

  get hasHungDisk(): boolean {
    const sinceMs = this.options.writingSinceMs?.() ?? this.nowMs;
    return this.nowMs - sinceMs >= HUNG_TIMEOUTS * this.limits.electionTimeoutMs;
  }

  get me(): number {
    return this.options.me;
  }

  get limits(): ReplicaOptions['limits'] {
    return this.options.limits;
  }

  /** The highest known incarnation number of a server, which increases whenever it loses its state. 0 if unknown. */
  incarnationOf(server: number): number {
    return this.memory.vector[this.membership.position(server)] ?? 0;
  }

  /** A random deadline between `ms` and 2 × `ms` from now, so that servers waiting for the same event do not act together. */
  laterMs(ms: number): number {
    return this.nowMs + ms * (1 + this.options.random.next());
  }

  ignore(why: Ignored): void {
    this.ignored.set(why, (this.ignored.get(why) ?? 0) + 1);
  }
}

/**
 * Collects the effects of one call: first those that can run at once, then one write with the effects that must wait for it.
 * Writes become durable in order, so a reply that waits for an empty write waits for all earlier writes.
 */
export class Outbox {
  private effects: Effect[] = [];
  private waiting: Effect[] = [];
  /**
   * The process ID in the request that is being handled. The reply echoes it, so that a peer which has restarted
   * meanwhile can tell that the reply was meant for its previous process.
   */
  requester: string | undefined;

  constructor(readonly processId: string) {}

  emit(effect: Effect): void {
    this.effects.push(this.withRequester(effect));
  }

  broadcast(message: BroadcastMessage): void {
    this.effects.push({ type: 'broadcast', message });
  }

  sendRequest(to: ServerId, message: PaxosRequest): void {
    this.emit({ type: 'request', to, message });
  }

  reply(to: ServerId, requestId: RequestId, message: PaxosReply): void {
    this.emit({ type: 'reply', to, requestId, message });
  }

  /** Defers an effect until all writes so far are durable. Required for anything that reveals a promise, vote or incarnation. */
  afterDurable(effect: Effect): void {
    this.waiting.push(this.withRequester(effect));
  }

  /**
   * Ends the current call to the replica, and returns the effects that it produced. They include a `persist` effect if
   * state must be written, or if any effect has to wait for earlier writes.
   */
  take(memory: Memory): Effect[] {
    const effects = this.effects;
    this.effects = [];
    if (!memory.writeDue && this.waiting.length === 0) return effects;
    // biome-ignore lint/suspicious/noThenProperty: nobody awaits an effect
    effects.push({ type: 'persist', write: memory.takeWrite(), then: this.waiting });
    this.waiting = [];
    return effects;
  }

  private withRequester(effect: Effect): Effect {
    if (effect.type === 'request') return { ...effect, message: { ...effect.message, requester: this.processId } };
    if (effect.type !== 'reply' || this.requester === undefined) return effect;
    return { ...effect, message: { ...effect.message, requester: this.requester } };
  }
}

/** What this server knows about a peer from its messages. It serves liveness and status only; safety never depends on it. */
export interface Peer {
  readonly id: ServerId;
  /** The commit position that the peer last reported. */
  committed: Round;
  clients: number;
  /** Whether the peer is a voter, as far as its messages show. It is only reported, and no decision depends on it. */
  voting: boolean;
  /** Whether the peer's last heartbeat reply said that it is writing or overloaded. */
  busy: boolean;
  /** When the last message from the peer arrived, on the caller's clock. */
  lastHeardMs: number;
  /**
   * When this server sent the latest message that the peer has answered. A leader steps down if a majority has not
   * answered any recent message.
   */
  answeredMs: number;
  /** False if the transport reported that the connection to the peer closed. */
  connected: boolean;
}

export class Peers {
  /** The other members, and any non-member that has sent a message or connected. */
  private readonly peers = new Map<ServerId, Peer>();
  private members: readonly Peer[] = [];

  constructor(membership: Membership) {
    this.setMembers(membership);
  }

  setMembers({ peers }: Membership): void {
    this.members = peers.map((id) => this.get(id));
  }

  get(id: ServerId): Peer {
    const known = this.peers.get(id);
    if (known) return known;
    const never = Number.NEGATIVE_INFINITY;
    const peer = {
      id,
      committed: 0,
      clients: 0,
      voting: false,
      busy: false,
      lastHeardMs: never,
      answeredMs: never,
      connected: true,
    };
    this.peers.set(id, peer);
    return peer;
  }

  /** The other members. */
  all(): Iterable<Peer> {
    return this.members;
  }

  /** The IDs of the servers that have reported this round as committed, whether they are members or not. */
  having(round: Round): readonly ServerId[] {
    return [...this.peers.values()].filter(({ committed }) => committed > round).map(({ id }) => id);
  }

  /** The highest commit position that any peer has reported. */
  highestCommitted(): Round {
    let highest = 0;
    for (const peer of this.peers.values()) highest = Math.max(highest, peer.committed);
    return highest;
  }

  /** How many peers have answered something that this leader sent since `sinceMs`. */
  answeredSince(sinceMs: number): number {
    let count = 0;
    for (const peer of this.members) if (peer.answeredMs >= sinceMs) count += 1;
    return count;
  }

  /** How many peers have answered since `sinceMs` and did not report being busy, so that they could vote without delay. */
  readySince(sinceMs: number): number {
    return this.members.filter(({ answeredMs, busy }) => answeredMs >= sinceMs && !busy).length;
  }
}
