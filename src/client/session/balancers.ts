/**
 * Client-side failover between balancers (ADR 24). The client uses one, chosen at random. While that one is down, silent or
 * without a server, the client probes all of them and switches to the first that is in a better state. The caller sees a single
 * connection that closes and reopens.
 */
import { Alarm, freshRandom, type Machine } from '../../lib/machine';
import { randomInt } from '../../lib/prng';
import type { RefusalReason } from '../../protocol/transport/security';
import type {
  ClientTransport,
  ConnectionState,
  Dealer,
  Frames,
  OnConnectionChange,
} from '../../protocol/transport/transport';
import { type BalancerInfo, decodeToClient, encodeClient } from '../../protocol/wire/frames';

/** Silence is measured in ticks, so that a pause of this process does not count. The timer stops while no reply is expected. */
const TICK_MS = 250;
/** Timer ticks without a reply before the balancer is probed. It answers probes itself, so a slow server causes no failover. */
const PROBE_AFTER_TICKS = 2;
/** Ticks of silence before the other balancers are probed. Doubles with each failover, as the client's own network may be slow. */
const TIMEOUT_TICKS = 4;
const MAX_TIMEOUT_TICKS = 16;
/** After this long on one balancer, the silence timeout is reset to its initial value. */
const SETTLED_MS = 60_000;
const PROBE_EVERY_TICKS = 4;

const NO_PAYLOAD = new Uint8Array(0);
const INFO_REQUEST = [encodeClient({ type: 'info-request' }), NO_PAYLOAD];

export interface Balancers {
  /** The balancers' addresses for clients; at least one. */
  readonly endpoints: readonly string[];
  /** The expected cluster name; '' accepts any cluster. */
  readonly cluster: string;
  readonly transport: ClientTransport;
  readonly machine: Machine;
  /** If set, the client uses this shared connection instead of opening its own. */
  readonly sharedConnection?: SharedConnection;
}

/** A connection shared by many clients in one process. It detects a silent balancer on behalf of all of them. */
export interface SharedConnection {
  open(onFrames: OnFrames, onConnectionChange: OnConnectionChange): Dealer;
}

type OnFrames = (frames: Frames) => Promise<void> | undefined;

/** Connects to one of the balancers. The caller must send a `hello` frame at the start, and after each reconnect. */
export function connectBalancers(
  balancers: Balancers,
  onFrames: OnFrames,
  onConnectionChange: OnConnectionChange,
): Dealer {
  if (balancers.sharedConnection) return balancers.sharedConnection.open(onFrames, onConnectionChange);
  const [first = '', second] = balancers.endpoints;
  if (second === undefined) return balancers.transport.connectDealer(first, onFrames, onConnectionChange, 'tcp');
  return new Failover(balancers, onFrames, onConnectionChange);
}

/** The public key that all balancers share. */
export function balancerKeyOf({ transport, endpoints: [first = ''] }: Balancers): string {
  return transport.keyAt(first);
}

interface Connection {
  readonly endpoint: string;
  readonly dealer: Dealer;
  isUp: boolean;
}

class Failover implements Dealer {
  private current: Connection;
  /** Connections to the other balancers. Open only during a failover, because each connection costs a balancer memory. */
  private others: readonly Connection[] = [];
  /** Whether the current balancer last reported having a server; `unheard` if it has not reported on this connection. */
  private availability: 'unheard' | 'serves' | 'no-server' = 'unheard';
  /** The connection state last reported to the client. */
  private reportedState: ConnectionState | 'nothing' = 'nothing';
  /** The client's first `hello` frame, buffered until a connection opens. */
  private hello: Frames | undefined;
  /** When the client last switched balancers. */
  private movedMs = 0;
  /** Timer ticks since the client last switched balancers. */
  private ticks = 0;
  /** How many ticks the balancer has left the client without a reply; undefined if no reply is awaited. */
  private silentTicks: number | undefined;
  private timeoutTicks = TIMEOUT_TICKS;
  /** False while the client applies backpressure. Silence is not counted during that time. */
  private isReading = true;
  private isClosed = false;
  private readonly alarm: Alarm;

  constructor(
    private readonly balancers: Balancers,
    private readonly deliver: OnFrames,
    private readonly onStateChange: OnConnectionChange,
  ) {
    const { endpoints, machine } = balancers;
    this.alarm = new Alarm(machine, () => this.tick());
    this.current = this.connect(endpoints[randomInt(freshRandom(machine), 0, endpoints.length)] as string);
    this.scheduleTick();
  }

  send(frames: Frames): void {
    this.silentTicks ??= 0;
    this.scheduleTick();
    if (this.reportedState === 'nothing') this.hello = frames;
    else sendIfUp(this.current, frames);
  }

  close(): void {
    this.isClosed = true;
    this.alarm.clear();
    this.stopProbing();
    this.current.dealer.close();
  }

  private get isSilent(): boolean {
    return (this.silentTicks ?? 0) >= this.timeoutTicks;
  }

  private scheduleTick(): void {
    const isIdle = this.availability === 'serves' && this.silentTicks === undefined && this.others.length === 0;
    if (!isIdle && !this.isClosed) this.alarm.within(TICK_MS);
  }

  private tick(): void {
    this.scheduleTick();
    if (!this.isReading) return;
    this.ticks += 1;
    if (this.balancers.machine.clock.monotonicMs() - this.movedMs >= SETTLED_MS) this.timeoutTicks = TIMEOUT_TICKS;
    if (this.silentTicks !== undefined) this.silentTicks += 1;
    const probesAll = this.others.length > 0 && this.ticks % PROBE_EVERY_TICKS === 0;
    if (probesAll || this.silentTicks === PROBE_AFTER_TICKS) sendIfUp(this.current, INFO_REQUEST);
    if (probesAll) for (const other of this.others) sendIfUp(other, INFO_REQUEST);
    if (this.availability !== 'serves' || this.isSilent) this.probeOthers();
  }

  private connect(endpoint: string): Connection {
    const dealer = this.balancers.transport.connectDealer(
      endpoint,
      (frames) => this.onFrames(connection, frames),
      (state, refused) => this.onConnectionChange(connection, state, refused),
      'tcp',
    );
    const connection: Connection = { endpoint, dealer, isUp: false };
    return connection;
  }

  private onConnectionChange(connection: Connection, state: ConnectionState, refused?: RefusalReason): void {
    connection.isUp = state === 'up';
    if (connection === this.current) {
      this.availability = 'unheard';
      this.scheduleTick();
      if (state === 'down') this.probeOthers();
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
    this.silentTicks = undefined;
    if (frame?.type === 'assigned') this.availability = 'serves';
    else if (frame?.type === 'wait') this.availability = 'no-server';
    else if (frame?.type === 'info') this.availability = availabilityOf(frame.info);
    if (this.availability === 'serves') this.stopProbing();
    else this.scheduleTick();
    const busy = this.deliver(frames);
    if (busy) this.isReading = false;
    return busy?.then(() => {
      this.isReading = true;
    });
  }

  /**
   * Switches to a probed balancer if it has a server, or if the current balancer is down or silent. Even a balancer without a
   * server can tell the client why it has to wait.
   */
  private onProbeReply(next: Connection, info: BalancerInfo): void {
    const { cluster } = this.balancers;
    const isBetter = info.phase === 'serving' || !this.current.isUp || this.isSilent;
    if (!isBetter || !next.isUp || (cluster !== '' && info.cluster !== cluster)) return;
    if (this.current.isUp && this.isSilent) this.timeoutTicks = Math.min(2 * this.timeoutTicks, MAX_TIMEOUT_TICKS);
    this.others = [this.current, ...this.others.filter((other) => other !== next)];
    this.stopProbing();
    this.current = next;
    this.availability = availabilityOf(info);
    this.movedMs = this.balancers.machine.clock.monotonicMs();
    this.ticks = 0;
    this.silentTicks = undefined;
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

  private probeOthers(): void {
    if (this.isClosed || this.others.length > 0) return;
    const endpoints = this.balancers.endpoints.filter((endpoint) => endpoint !== this.current.endpoint);
    this.others = endpoints.map((endpoint) => this.connect(endpoint));
  }

  private stopProbing(): void {
    for (const { dealer } of this.others) dealer.close();
    this.others = [];
  }
}

function availabilityOf({ phase }: BalancerInfo): 'serves' | 'no-server' {
  return phase === 'serving' ? 'serves' : 'no-server';
}

/** Drops frames while the connection is down. Otherwise they would pile up for a balancer that may be away for days. */
function sendIfUp({ dealer, isUp }: Connection, frames: Frames): void {
  if (isUp) dealer.send(frames);
}
