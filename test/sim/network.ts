/** The virtual network: bound addresses, and the delivery of messages. */
import { InvariantError } from '../../src/lib/assert';
import type { Closable, Frames } from '../../src/protocol/transport/transport';
import type { Agenda } from './agenda';
import type { Bound, Connection } from './connection';
import type { VirtualProcess } from './process';
import { type Rule, Sieve } from './sieve';
import type { Channel, Weather } from './weather';

/** Told of everything that is sent, for the trace and the checks. */
export interface Tap {
  sent(from: VirtualProcess, to: string, channel: Channel, frames: Frames, fate: 'arrives' | 'lost'): void;
  /** A message was not sent because its recipient does not read. */
  refused(): void;
}

export class Network {
  readonly connections = new Set<Connection>();
  private readonly bound = new Map<string, Bound>();
  /** The links whose messages are held back, with the waiting deliveries. */
  private readonly held = new Map<string, (() => void)[]>();
  private readonly sieve = new Sieve();

  constructor(
    readonly agenda: Agenda,
    readonly weather: Weather,
    readonly tap: Tap,
  ) {}

  bind(address: string, bound: Bound): Closable {
    const before = this.bound.get(address);
    if (before?.process.isAlive) throw new InvariantError(`${address} is bound twice`);
    this.bound.set(address, bound);
    const close = () => {
      if (this.bound.get(address) !== bound) return;
      this.bound.delete(address);
      for (const connection of this.connections) {
        if (connection.address === address) connection.loseSoon();
      }
    };
    bound.process.whenKilled(close);
    return { close };
  }

  /** The socket bound at this address, if a connection to it is possible now. */
  reach(from: VirtualProcess, address: string): Bound | undefined {
    const bound = this.bound.get(address);
    if (!bound?.process.isAlive) return undefined;
    const { name } = bound.process.host;
    const { nowMs } = this.agenda;
    const isCut = this.weather.isCut(from.host.name, name, nowMs) || this.weather.isCut(name, from.host.name, nowMs);
    return isCut ? undefined : bound;
  }

  /** Whether any link is held, or any filter rule is active. */
  get isHolding(): boolean {
    return this.held.size > 0 || this.sieve.isActive;
  }

  /** Holds back all messages on this link until it is released. */
  hold(from: string, to: string): void {
    this.held.set(`${from}>${to}`, []);
  }

  release(from: string, to: string): void {
    this.releaseWay(`${from}>${to}`);
  }

  releaseAll(): void {
    for (const way of [...this.held.keys()]) this.releaseWay(way);
    this.sieve.endAll();
  }

  /** Drops or delays the server messages that match the rule. @returns a function that ends the rule */
  sift(rule: Rule): () => void {
    return this.sieve.add(rule, (arrive) => this.agenda.after(0, arrive));
  }

  /**
   * @param onLost called when it does not arrive
   * @returns when what was sent last on this way has arrived: what comes after it does not overtake it
   */
  carry(
    from: VirtualProcess,
    to: VirtualProcess,
    channel: Channel,
    frames: Frames,
    lastMs: number,
    arrive: () => void,
    onLost: () => void = () => {},
  ): number {
    const { agenda, weather } = this;
    const [source, target] = [from.host.name, to.host.name];
    const caught = channel === 'client' ? undefined : this.sieve.catch(source, target, frames);
    const lost = caught?.rule.fate === 'lost' || weather.isLost(source, target, channel, agenda.nowMs);
    this.tap.sent(from, target, channel, frames, lost ? 'lost' : 'arrives');
    if (lost) {
      onLost();
      return lastMs;
    }
    const inTime = agenda.nowMs + weather.travelMs();
    const overtaken = weather.isOvertaken();
    const atMs = overtaken ? inTime + weather.between(1, 50) : Math.max(inTime, lastMs);
    const copies = [atMs];
    if (weather.isRepeated()) copies.push(atMs + weather.between(0, 30));
    const waiting = caught?.late ?? this.held.get(`${source}>${target}`);
    for (const copyMs of copies) {
      if (waiting) waiting.push(arrive);
      else agenda.at(copyMs, arrive);
    }
    return overtaken ? lastMs : atMs;
  }

  private releaseWay(way: string): void {
    const arrivals = this.held.get(way) ?? [];
    this.held.delete(way);
    for (const arrive of arrivals) this.agenda.after(0, arrive);
  }
}
