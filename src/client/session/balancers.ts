/**
 * Client-side failover (ADR 24, ADR 60). The client uses one endpoint: a balancer, or a gateway that relays to one. While that is
 * down, silent, without a server or confirms nothing, the client connects to the others beside it, and switches to the first that
 * is in a better state. The caller sees a single connection that closes and reopens.
 *
 *   healthy ── down, silent, no server or a stall ──▶ searching ── another endpoint is better ──▶ healthy, at that one
 *      ▲                                                  │
 *      └──────────── the present one recovers ────────────┘
 */
import { backoff } from '../../lib/backoff';
import { freshRandom, type Machine, Timer } from '../../lib/machine';
import { randomInt } from '../../lib/prng';
import type { RefusalReason } from '../../protocol/transport/security';
import type {
  ClientTransport,
  ConnectionState,
  Dealer,
  DialledGateway,
  Frames,
  OnConnectionChange,
} from '../../protocol/transport/transport';
import {
  type Addresses,
  type BalancerInfo,
  decodeToClient,
  encodeClient,
  NO_PAYLOAD,
} from '../../protocol/wire/frames';

/** Silence is measured in ticks, so that a pause of this process does not count. The timer stops while no reply is expected. */
const TICK_MS = 250;
/** Timer ticks without a reply before the endpoint is probed. It answers probes itself, so a slow server causes no failover. */
const PROBE_AFTER_TICKS = 2;
/** Ticks of silence before the other endpoints are probed. It grows while the client's own network seems slow. */
const TIMEOUT_TICKS = 4;
const MAX_TIMEOUT_TICKS = 64;
/** A timeout that was raised for a slow network returns to its default after this many timeout periods without signs of slowness. */
const SETTLED_TIMEOUTS = 5;
/** A large frame extends the timeout by one tick for each this many bytes, about what a slow mobile network sends in one tick. */
const BYTES_PER_TICK = 8 * 1024;
const PROBE_EVERY_TICKS = 4;
/**
 * When looking for another endpoint, the client tries gateways only after this many ticks. That is long enough for a
 * leader election to finish, or for the handshake with a reachable balancer.
 */
const GATEWAYS_AFTER_TICKS = 4;
/**
 * A gateway that is still silent this many ticks after its timeout is reported as down, and the client connects to its
 * URL again, because the host name may resolve to a different machine by now.
 */
const LOST_AFTER_TICKS = 10;
/**
 * While looking for another endpoint, the client also reconnects to the current gateway's URL at this interval, because a
 * load balancer behind that URL may now choose a healthier host.
 */
const REDIAL_EVERY_TICKS = 16;
/** For how many ticks the client looks for another endpoint after a stall, in which the cluster has confirmed no command for some time. */
const STALL_TICKS = 8;

const INFO_REQUEST = [encodeClient({ type: 'info-request' }), NO_PAYLOAD];
const ADDRESSES_REQUEST = [encodeClient({ type: 'addresses-request' }), NO_PAYLOAD];

export interface Balancers {
  /** The addresses among which the first one to try is chosen at random; at least one. */
  readonly endpoints: readonly string[];
  /** Further addresses to fail over to. If it is missing, the client only ever uses `endpoints`. */
  readonly addressBook?: AddressBook | undefined;
  /** The expected cluster name; '' accepts any cluster. */
  readonly cluster: string;
  readonly transport: ClientTransport;
  readonly machine: Machine;
  /** Returns the frames to send first on each connection to an endpoint. Only used together with an `addressBook`. */
  readonly preambleFor?: (endpoint: string) => Frames | undefined;
  /** If set, the client uses this shared connection instead of opening its own. */
  readonly sharedConnection?: SharedConnection;
}

/** The addresses at which a client can reach its cluster. They may change while it runs. */
export interface AddressBook {
  /** Balancers as `tcp://host:port`, and gateways as URLs. */
  all(): readonly string[];
  /** Receives the addresses that the cluster reports. */
  learn?(addresses: Addresses): void;
}

export interface BalancerConnection extends Dealer {
  /** The endpoint in use, if there is a choice. */
  readonly endpoint?: string;
  /** Reports that the cluster has confirmed nothing for some time, so that another endpoint is tried. */
  onStall?(): void;
  /** Reports that the client has refused one of its own requests for its size, so that a gateway can log it. */
  onTooLarge?(): void;
  /**
   * Sends a request that the endpoint must answer, so that a dead endpoint is noticed even while the client is idle.
   */
  probe?(): void;
}

/** A connection shared by many clients in one process. It detects a silent balancer on behalf of all of them. */
export interface SharedConnection {
  /** Set while the connection has no server, before its clients are told so. Resolves when it has a server again. */
  readonly recovery?: Promise<void> | undefined;
  open(onFrames: OnFrames, onConnectionChange: OnConnectionChange): BalancerConnection;
}

export type OnFrames = (frames: Frames) => Promise<void> | undefined;

/** Connects to one of the endpoints. The caller must send a `hello` frame at the start, and after each reconnect. */
export function connectBalancers(
  balancers: Balancers,
  onFrames: OnFrames,
  onConnectionChange: OnConnectionChange,
): BalancerConnection {
  if (balancers.sharedConnection) return balancers.sharedConnection.open(onFrames, onConnectionChange);
  const [first = '', second] = balancers.endpoints;
  if (second === undefined && !balancers.addressBook)
    return balancers.transport.connectDealer(first, onFrames, onConnectionChange, 'tcp');
  return new Failover(balancers, onFrames, onConnectionChange);
}

/** The public key that all balancers share. */
export function balancerKeyOf({ transport, endpoints: [first = ''] }: Balancers): string {
  return transport.keyAt(first);
}

export function isGatewayUrl(endpoint: string): boolean {
  return endpoint.startsWith('http');
}

interface Connection {
  readonly endpoint: string;
  readonly dealer: Dealer;
  /** The value of `Failover.ticks` when the connection was dialled. */
  readonly dialledTick: number;
  isUp: boolean;
}

class Failover implements BalancerConnection {
  private current: Connection;
  /** Connections to the other endpoints. Open only during a search, because each connection costs a balancer memory. */
  private others: readonly Connection[] = [];
  /** Whether the current endpoint last reported having a server; `unheard` if it has not reported on this connection. */
  private availability: 'unheard' | 'serves' | 'no-server' = 'unheard';
  /** The connection state last reported to the client. */
  private reportedState: ConnectionState | 'nothing' = 'nothing';
  /** The client's first `hello` frame, buffered until a connection opens. */
  private hello: Frames | undefined;
  private hasRequestedAddresses = false;
  private ticks = 0;
  /** For how many ticks the client has been looking for another endpoint. */
  private searchTicks = 0;
  /** For how many more ticks the endpoint counts as unhealthy because of the last reported stall. */
  private stallTicks = 0;
  /** How many ticks the endpoint has left the client without a reply; undefined if no reply is awaited. */
  private silentTicks: number | undefined;
  /** Extra ticks of timeout, for the time that the largest unanswered frame may take to send. */
  private sendingTicks = 0;
  private timeoutTicks = TIMEOUT_TICKS;
  /** When the network last seemed slow. */
  private slowMs = 0;
  /** False while the client applies backpressure. Silence is not counted during that time. */
  private isReading = true;
  private isClosed = false;
  private readonly timer: Timer;

  constructor(
    private readonly balancers: Balancers,
    private readonly deliver: OnFrames,
    private readonly onStateChange: OnConnectionChange,
  ) {
    const { endpoints, machine } = balancers;
    this.timer = new Timer(machine, () => this.tick());
    this.current = this.connect(endpoints[randomInt(freshRandom(machine), 0, endpoints.length)] as string);
    this.scheduleTick();
  }

  send(frames: Frames): void {
    this.silentTicks ??= 0;
    this.sendingTicks = Math.max(this.sendingTicks, Math.floor((frames[1]?.length ?? 0) / BYTES_PER_TICK));
    this.scheduleTick();
    if (this.reportedState === 'nothing') this.hello = frames;
    else sendIfUp(this.current, frames);
  }

  get endpoint(): string {
    return this.current.endpoint;
  }

  gateway(): DialledGateway | undefined {
    return this.current.dealer.gateway?.();
  }

  isOldGateway(): boolean {
    return this.current.dealer.isOldGateway?.() === true;
  }

  probe(): void {
    if (this.current.isUp && this.silentTicks === undefined) this.send(INFO_REQUEST);
  }

  onStall(): void {
    this.stallTicks = STALL_TICKS;
    this.scheduleTick();
  }

  close(): void {
    this.isClosed = true;
    this.timer.clear();
    this.stopSearching();
    this.current.dealer.close();
  }

  private get isSilent(): boolean {
    return (this.silentTicks ?? 0) >= this.timeoutTicks + this.sendingTicks;
  }

  /**
   * Whether the gateway has been silent for so long that it is reported as down. A session in a browser sends no pings,
   * so it would not notice by itself.
   */
  private get isGatewayLost(): boolean {
    const lostTicks = this.timeoutTicks + this.sendingTicks + LOST_AFTER_TICKS;
    return isGatewayUrl(this.current.endpoint) && this.current.isUp && (this.silentTicks ?? 0) >= lostTicks;
  }

  private get isHealthy(): boolean {
    return this.availability === 'serves' && !this.isSilent && this.stallTicks === 0;
  }

  private scheduleTick(): void {
    const isIdle = this.isHealthy && this.silentTicks === undefined && this.others.length === 0;
    if (!isIdle && !this.isClosed) this.timer.within(TICK_MS);
  }

  private tick(): void {
    this.scheduleTick();
    if (!this.isReading) return;
    this.ticks += 1;
    this.stallTicks = Math.max(0, this.stallTicks - 1);
    if (this.silentTicks !== undefined) this.silentTicks += 1;
    const isSettled = this.nowMs() - this.slowMs >= SETTLED_TIMEOUTS * this.timeoutTicks * TICK_MS;
    if (isSettled && (this.silentTicks ?? 0) <= 1) this.timeoutTicks = TIMEOUT_TICKS;
    if (this.isHealthy) this.stopSearching();
    else this.searchTicks += 1;
    const probesAll = this.others.length > 0 && this.searchTicks % PROBE_EVERY_TICKS === 0;
    if (probesAll || this.silentTicks === PROBE_AFTER_TICKS) sendIfUp(this.current, INFO_REQUEST);
    if (probesAll) for (const other of this.others) sendIfUp(other, INFO_REQUEST);
    if (this.searchTicks % REDIAL_EVERY_TICKS === 0) this.hangUpOnSameUrl();
    if (!this.isHealthy) this.search();
    if (this.isGatewayLost) this.reportState('down');
  }

  private connect(endpoint: string): Connection {
    const dealer = this.balancers.transport.connectDealer(
      endpoint,
      (frames) => this.onFrames(connection, frames),
      (state, refused) => this.onConnectionChange(connection, state, refused),
      'tcp',
    );
    const connection: Connection = { endpoint, dealer, dialledTick: this.ticks, isUp: false };
    return connection;
  }

  private onConnectionChange(connection: Connection, state: ConnectionState, refused?: RefusalReason): void {
    connection.isUp = state === 'up';
    const preamble = this.balancers.preambleFor?.(connection.endpoint);
    if (preamble) sendIfUp(connection, preamble);
    if (connection === this.current) {
      this.availability = 'unheard';
      this.hasRequestedAddresses = false;
      // Restart the silence count for a new socket, because the previous socket's silence says nothing about it.
      if (state === 'up') this.silentTicks &&= 0;
      this.scheduleTick();
      if (state === 'down') this.search();
      this.reportState(state, refused);
    } else if (refused && !this.current.isUp) this.reportState('down', refused);
    else sendIfUp(connection, INFO_REQUEST);
  }

  private onFrames(connection: Connection, frames: Frames): Promise<void> | undefined {
    const frame = frames[0] && decodeToClient(frames[0]);
    if (connection !== this.current) {
      if (frame?.type === 'info' && this.others.includes(connection)) this.onProbeReply(connection, frame.info);
      if (frame?.type === 'check')
        sendIfUp(connection, [encodeClient({ type: 'ping', assignment: 0, token: frame.token }), NO_PAYLOAD]);
      return undefined;
    }
    // Drop a frame that was still buffered when the connection closed. The client has already given up the server that sent it.
    if (!connection.isUp) return undefined;
    this.onHeard();
    if (frame?.type === 'assigned') this.availability = 'serves';
    else if (frame?.type === 'wait') this.availability = 'no-server';
    else if (frame?.type === 'info') this.availability = availabilityOf(frame.info);
    else if (frame?.type === 'addresses') this.balancers.addressBook?.learn?.(frame.addresses);
    if (this.isHealthy) this.onHealthy();
    else this.scheduleTick();
    const busy = this.deliver(frames);
    if (busy) this.isReading = false;
    return busy?.then(() => {
      this.isReading = true;
    });
  }

  private onHeard(): void {
    const { silentTicks = 0 } = this;
    if (silentTicks >= TIMEOUT_TICKS) this.slowMs = this.nowMs();
    this.silentTicks = undefined;
    this.sendingTicks = 0;
    if (this.reportedState !== 'down' || !isGatewayUrl(this.current.endpoint)) return;
    // The gateway has answered after all, so it was only slow. Raise the timeout.
    this.lengthenTimeout(this.timeoutTicks);
    this.reportState('up');
  }

  private lengthenTimeout(tooFewTicks: number): void {
    this.timeoutTicks = backoff(tooFewTicks, MAX_TIMEOUT_TICKS);
    this.slowMs = this.nowMs();
  }

  /**
   * Ends the search, and asks once for the cluster's addresses. Only an endpoint with a server is asked, because one
   * that was removed from the cluster has an outdated list.
   */
  private onHealthy(): void {
    this.stopSearching();
    if (this.hasRequestedAddresses || !this.balancers.addressBook?.learn) return;
    this.hasRequestedAddresses = true;
    sendIfUp(this.current, ADDRESSES_REQUEST);
  }

  /**
   * Switches to a probed endpoint if it has a server, or if the current one is down or silent. Even a balancer without a server
   * can tell the client why it has to wait.
   */
  private onProbeReply(next: Connection, info: BalancerInfo): void {
    const { cluster } = this.balancers;
    const isBetter = info.phase === 'serving' || !this.current.isUp || this.isSilent;
    if (!isBetter || !next.isUp || (cluster !== '' && info.cluster !== cluster)) return;
    if (isGatewayUrl(next.endpoint) && !isGatewayUrl(this.current.endpoint) && this.reachesBalancer) return;
    if (this.current.isUp && this.isSilent) {
      // If the other endpoint was slow to answer too, the client's own network is the likely cause. Switching endpoints
      // would then only send the same data again.
      const probeTicks = this.ticks - next.dialledTick;
      const wasSlow = probeTicks > this.timeoutTicks;
      this.lengthenTimeout(Math.max(this.timeoutTicks, probeTicks));
      if (wasSlow && !this.isSilent) return this.stopSearching();
    }
    this.others = [this.current, ...this.others.filter((other) => other !== next)];
    this.stopSearching();
    this.current = next;
    this.availability = availabilityOf(info);
    this.hasRequestedAddresses = false;
    this.silentTicks = undefined;
    this.sendingTicks = this.stallTicks = 0;
    this.reportState('down');
    this.reportState('up');
  }

  private reportState(state: ConnectionState, refused?: RefusalReason): void {
    if (this.isClosed || (state === 'down' && this.reportedState !== 'up' && !refused)) return;
    this.reportedState = state;
    if (this.hello) this.send(this.hello);
    this.hello = undefined;
    this.onStateChange(state, refused);
  }

  /** Connects to the other endpoints that are worth trying at this stage of the search. */
  private search(): void {
    if (this.isClosed) return;
    const { addressBook, endpoints } = this.balancers;
    for (const endpoint of addressBook?.all() ?? endpoints) {
      const isDialled = this.others.some((other) => other.endpoint === endpoint);
      if (!isDialled && this.isWorthTrying(endpoint)) this.others = [...this.others, this.connect(endpoint)];
    }
  }

  /** A client of a balancer tries gateways only if it reaches no balancer, as in a network where only port 443 is open. */
  private isWorthTrying(endpoint: string): boolean {
    const { current, searchTicks } = this;
    if (!isGatewayUrl(endpoint)) return endpoint !== current.endpoint;
    if (endpoint === current.endpoint)
      return this.isGatewayLost || this.stallTicks > 0 || searchTicks >= REDIAL_EVERY_TICKS;
    if (!isGatewayUrl(current.endpoint)) return searchTicks >= GATEWAYS_AFTER_TICKS && !this.reachesBalancer;
    return searchTicks >= GATEWAYS_AFTER_TICKS || !current.isUp || this.isSilent;
  }

  private get reachesBalancer(): boolean {
    const answering = this.isSilent ? this.others : [this.current, ...this.others];
    return answering.some(({ endpoint, isUp }) => isUp && !isGatewayUrl(endpoint));
  }

  private hangUpOnSameUrl(): void {
    const same = this.others.find(({ endpoint, isUp }) => isUp && endpoint === this.current.endpoint);
    same?.dealer.close();
    this.others = this.others.filter((other) => other !== same);
  }

  private stopSearching(): void {
    for (const { dealer } of this.others) dealer.close();
    this.others = [];
    this.searchTicks = 0;
  }

  private nowMs(): number {
    return this.balancers.machine.clock.monotonicMs();
  }
}

function availabilityOf({ phase }: BalancerInfo): 'serves' | 'no-server' {
  return phase === 'serving' ? 'serves' : 'no-server';
}

/** Drops frames while the connection is down. Otherwise they would pile up for a balancer that may be away for days. */
function sendIfUp({ dealer, isUp }: Connection, frames: Frames): void {
  if (isUp) dealer.send(frames);
}
