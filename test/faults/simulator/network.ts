/** The virtual network: bound addresses, and the delivery of messages. */
import { InvariantError } from '../../../src/lib/assert';
import type { Closable, Frames } from '../../../src/protocol/transport/transport';
import type { Bound, Connection } from './connection';
import { MessageFilter, type Rule } from './message-filter';
import type { Channel, NetworkConditions } from './network-conditions';
import type { VirtualProcess } from './process';
import type { Scheduler } from './scheduler';

/** Observes every message that is sent, for the trace and the checks. */
export interface Tap {
  sent(from: VirtualProcess, to: string, channel: Channel, frames: Frames, fate: 'arrives' | 'lost'): void;
  /** Called when a send is refused because the recipient has too many unread messages. */
  refused(): void;
}

export class Network {
  readonly connections = new Set<Connection>();
  private readonly bound = new Map<string, Bound>();
  /** The links whose messages are held back, with the waiting deliveries. */
  private readonly held = new Map<string, (() => void)[]>();
  private readonly messageFilter = new MessageFilter();

  constructor(
    readonly scheduler: Scheduler,
    readonly conditions: NetworkConditions,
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
    const { nowMs } = this.scheduler;
    const isCut =
      this.conditions.isCut(from.host.name, name, nowMs) || this.conditions.isCut(name, from.host.name, nowMs);
    return isCut ? undefined : bound;
  }

  /** Whether a fault is currently holding back the messages on a link, or filtering messages by their content. */
  get isHolding(): boolean {
    return this.held.size > 0 || this.messageFilter.isActive;
  }

  /** Holds back all messages on this link until it is released. */
  hold(from: string, to: string): void {
    this.held.set(`${from}>${to}`, []);
  }

  release(from: string, to: string): void {
    this.releaseLink(`${from}>${to}`);
  }

  releaseAll(): void {
    for (const link of [...this.held.keys()]) this.releaseLink(link);
    this.messageFilter.endAll();
  }

  /** Drops or delays the server messages that match the rule. @returns a function that ends the rule */
  intercept(rule: Rule): () => void {
    return this.messageFilter.add(rule, (arrive) => this.scheduler.after(0, arrive));
  }

  /**
   * Carries a message from one process to another.
   * @param onLost called if the message does not arrive
   * @returns the arrival time of the link's last in-order message, which later messages must not precede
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
    const { scheduler, conditions } = this;
    const source = from.host.name;
    const target = to.host.name;
    const caught = channel === 'client' ? undefined : this.messageFilter.catch(source, target, frames);
    const lost = caught?.rule.fate === 'lost' || conditions.isLost(source, target, channel, scheduler.nowMs);
    this.tap.sent(from, target, channel, frames, lost ? 'lost' : 'arrives');
    if (lost) {
      onLost();
      return lastMs;
    }
    const inTime = scheduler.nowMs + conditions.travelMs();
    const overtaken = conditions.isOvertaken();
    const atMs = overtaken ? inTime + conditions.between(1, 50) : Math.max(inTime, lastMs);
    const copies = [atMs];
    if (conditions.isRepeated()) copies.push(atMs + conditions.between(0, 30));
    const waiting = caught?.late ?? this.held.get(`${source}>${target}`);
    for (const copyMs of copies) {
      if (waiting) waiting.push(arrive);
      else scheduler.at(copyMs, arrive);
    }
    return overtaken ? lastMs : atMs;
  }

  private releaseLink(link: string): void {
    const arrivals = this.held.get(link) ?? [];
    this.held.delete(link);
    for (const arrive of arrivals) this.scheduler.after(0, arrive);
  }
}
