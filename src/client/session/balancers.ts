/**
 * Makes several balancers look like one connection (ADR 24). A client talks to one of them, chosen by chance. While that one is gone,
 * is silent or has no server, the client asks all of them how they are, and goes to the first that does better. To the owner this looks
 * like a connection that closes and opens again.
 */
import { Alarm, freshRandom, type Machine } from '../../lib/machine';
import { randomInt } from '../../lib/prng';
import type { RefusalReason } from '../../protocol/transport/security';
import type { ClientTransport, Dealer, Frames, LinkState, OnLink } from '../../protocol/transport/transport';
import { type BalancerInfo, decodeToClient, encodeClient } from '../../protocol/wire/frames';

/** Silence is counted in ticks, so that a pause of this process does not count. There are none while nothing is awaited. */
const TICK_MS = 250;
/** Posts may go unanswered because of the servers. So after this silence the balancer is asked something that it answers itself. */
const PROBE_AFTER_TICKS = 2;
/** After this silence the others are asked. It doubles with each move, because the client's own network may be what is slow. */
const PATIENCE_TICKS = 4;
const MOST_PATIENCE_TICKS = 16;
/** After this long with one balancer, patience is as short as at first. */
const SETTLED_MS = 60_000;
const PROBE_EVERY_TICKS = 4;

const NO_PAYLOAD = new Uint8Array(0);
const INFO_REQUEST = [encodeClient({ type: 'info-request' }), NO_PAYLOAD];

export interface Balancers {
  /** Their addresses for clients; at least one. */
  readonly endpoints: readonly string[];
  /** '' accepts any cluster. */
  readonly cluster: string;
  readonly transport: ClientTransport;
  readonly machine: Machine;
  /** The client uses this, and has no connection of its own. */
  readonly sharedLink?: SharedLink;
}

/** A connection that many clients of one process share. It notices a silent balancer for all of them. */
export interface SharedLink {
  open(onFrames: OnFrames, onLink: OnLink): Dealer;
}

type OnFrames = (frames: Frames) => Promise<void> | undefined;

/** Like `connectDealer` of a transport. The owner says hello at the start, and whenever the connection opens again. */
export function connectBalancers(balancers: Balancers, onFrames: OnFrames, onLink: OnLink): Dealer {
  if (balancers.sharedLink) return balancers.sharedLink.open(onFrames, onLink);
  const [first = '', second] = balancers.endpoints;
  if (second === undefined) return balancers.transport.connectDealer(first, onFrames, onLink, 'tcp');
  return new Failover(balancers, onFrames, onLink);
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
  /** Open only while the client looks for a better balancer, because each connection costs a balancer memory. */
  private others: readonly Connection[] = [];
  /** What the current balancer last said about its servers; `unheard`: nothing on this connection. */
  private standing: 'unheard' | 'serves' | 'no-server' = 'unheard';
  /** What the owner knows of the connection. */
  private told: LinkState | 'nothing' = 'nothing';
  /** The owner's first hello, until a connection opens. */
  private hello: Frames | undefined;
  /** When the client last went to another balancer, and the ticks since then. */
  private movedMs = 0;
  private ticks = 0;
  /** Since the first message that nothing has followed; undefined if there is none. */
  private silentTicks: number | undefined;
  private patienceTicks = PATIENCE_TICKS;
  /** While the owner does not read, silence means nothing. */
  private isReading = true;
  private isClosed = false;
  private readonly alarm: Alarm;

  constructor(
    private readonly balancers: Balancers,
    private readonly toOwner: OnFrames,
    private readonly tellOwner: OnLink,
  ) {
    const { endpoints, machine } = balancers;
    this.alarm = new Alarm(machine, () => this.tick());
    this.current = this.connect(endpoints[randomInt(freshRandom(machine), 0, endpoints.length)] as string);
    this.wake();
  }

  send(frames: Frames): void {
    this.silentTicks ??= 0;
    this.wake();
    if (this.told === 'nothing') this.hello = frames;
    else sendIfUp(this.current, frames);
  }

  close(): void {
    this.isClosed = true;
    this.alarm.clear();
    this.stopLooking();
    this.current.dealer.close();
  }

  private get isSilent(): boolean {
    return (this.silentTicks ?? 0) >= this.patienceTicks;
  }

  private wake(): void {
    const isResting = this.standing === 'serves' && this.silentTicks === undefined && this.others.length === 0;
    if (!isResting && !this.isClosed) this.alarm.within(TICK_MS);
  }

  private tick(): void {
    this.wake();
    if (!this.isReading) return;
    this.ticks += 1;
    if (this.balancers.machine.clock.monotonicMs() - this.movedMs >= SETTLED_MS) this.patienceTicks = PATIENCE_TICKS;
    if (this.silentTicks !== undefined) this.silentTicks += 1;
    const probesAll = this.others.length > 0 && this.ticks % PROBE_EVERY_TICKS === 0;
    if (probesAll || this.silentTicks === PROBE_AFTER_TICKS) sendIfUp(this.current, INFO_REQUEST);
    if (probesAll) for (const other of this.others) sendIfUp(other, INFO_REQUEST);
    if (this.standing !== 'serves' || this.isSilent) this.look();
  }

  private connect(endpoint: string): Connection {
    const dealer = this.balancers.transport.connectDealer(
      endpoint,
      (frames) => this.onFrames(connection, frames),
      (state, refused) => this.onLink(connection, state, refused),
      'tcp',
    );
    const connection: Connection = { endpoint, dealer, isUp: false };
    return connection;
  }

  private onLink(connection: Connection, state: LinkState, refused?: RefusalReason): void {
    connection.isUp = state === 'up';
    if (connection === this.current) {
      this.standing = 'unheard';
      this.wake();
      if (state === 'down') this.look();
      this.tell(state, refused);
    } else if (refused && !this.current.isUp) this.tell('down', refused);
    else sendIfUp(connection, INFO_REQUEST);
  }

  private onFrames(connection: Connection, frames: Frames): Promise<void> | undefined {
    const frame = frames[0] && decodeToClient(frames[0]);
    if (connection !== this.current) {
      if (frame?.type === 'info' && this.others.includes(connection)) this.onOffer(connection, frame.info);
      if (frame?.type === 'check')
        sendIfUp(connection, [encodeClient({ type: 'ping', attachment: 0, token: frame.token }), NO_PAYLOAD]);
      return undefined;
    }
    // It was still in the socket when the connection closed. The owner has given up that attachment.
    if (!connection.isUp) return undefined;
    this.silentTicks = undefined;
    if (frame?.type === 'attached') this.standing = 'serves';
    else if (frame?.type === 'wait') this.standing = 'no-server';
    else if (frame?.type === 'info') this.standing = standingOf(frame.info);
    if (this.standing === 'serves') this.stopLooking();
    else this.wake();
    const busy = this.toOwner(frames);
    if (busy) this.isReading = false;
    return busy?.then(() => {
      this.isReading = true;
    });
  }

  /** Another balancer has answered. Even one without a server is better than one that says nothing: it tells why the client waits. */
  private onOffer(next: Connection, info: BalancerInfo): void {
    const { cluster } = this.balancers;
    const isBetter = info.phase === 'serving' || !this.current.isUp || this.isSilent;
    if (!isBetter || !next.isUp || (cluster !== '' && info.cluster !== cluster)) return;
    if (this.current.isUp && this.isSilent) this.patienceTicks = Math.min(2 * this.patienceTicks, MOST_PATIENCE_TICKS);
    this.others = [this.current, ...this.others.filter((other) => other !== next)];
    this.stopLooking();
    this.current = next;
    this.standing = standingOf(info);
    this.movedMs = this.balancers.machine.clock.monotonicMs();
    this.ticks = 0;
    this.silentTicks = undefined;
    this.tell('down');
    this.tell('up');
  }

  private tell(state: LinkState, refused?: RefusalReason): void {
    if (this.isClosed || (state === 'down' && this.told !== 'up' && !refused)) return;
    this.told = state;
    if (this.hello) this.send(this.hello);
    this.hello = undefined;
    this.tellOwner(state, refused);
  }

  private look(): void {
    if (this.isClosed || this.others.length > 0) return;
    const endpoints = this.balancers.endpoints.filter((endpoint) => endpoint !== this.current.endpoint);
    this.others = endpoints.map((endpoint) => this.connect(endpoint));
  }

  private stopLooking(): void {
    for (const { dealer } of this.others) dealer.close();
    this.others = [];
  }
}

function standingOf({ phase }: BalancerInfo): 'serves' | 'no-server' {
  return phase === 'serving' ? 'serves' : 'no-server';
}

/** Otherwise messages would pile up for a balancer that may stay away for days. */
function sendIfUp({ dealer, isUp }: Connection, frames: Frames): void {
  if (isUp) dealer.send(frames);
}
