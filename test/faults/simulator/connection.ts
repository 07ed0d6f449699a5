/**
 * The client side of a socket pair on the virtual network: it connects to an address at which a listening ("bound") socket waits. Messages
 * arrive in order, unless a fault reorders them (network-conditions.ts). Detecting a lost connection and reconnecting both take time.
 */
import type { Closable, ConnectionState, Frames } from '../../../src/protocol/transport/transport';
import type { Network } from './network';
import type { Channel } from './network-conditions';
import type { VirtualProcess } from './process';

/** How many unread messages a receiver may have before further sends to it are refused. It is small, so that simulations reach it. */
const HIGH_WATER = 60;
/** How many messages may queue while there is no connection. */
const UNSENT = 300;
/** How long it takes to detect a connection that died silently. Most losses are noticed within `NOTICED_MS`. */
const SILENT_MS = 5000;
const SILENT_SHARE = 0.1;
const NOTICED_MS = 30;

/** A listening socket, with the callbacks through which it learns of connections, messages and disconnections. */
export interface Bound {
  readonly process: VirtualProcess;
  onUp(established: EstablishedConnection): void;
  onFrames(established: EstablishedConnection, frames: Frames): void;
  onDown(established: EstablishedConnection): void;
}

/** One established connection of a socket. Each reconnect creates a new one. */
export interface EstablishedConnection {
  readonly connection: Connection;
  readonly bound: Bound;
}

export interface ConnectionOptions {
  /** The message class (each has its own loss rate) of sent messages. `back` is the class of received ones. */
  readonly out: Channel;
  readonly back: Channel;
  /** Whether messages are queued while there is no connection. */
  readonly waits: boolean;
  readonly onFrames: (frames: Frames) => void | Promise<void>;
  readonly onConnectionChange: (state: ConnectionState) => void;
}

/** A message that has arrived but was not read yet, and the function to call when the receiver reads it. */
interface Unread {
  readonly frames: Frames;
  readonly onRead: () => void;
}

/** A connecting socket and its current connection, if it has one. */
export class Connection implements Closable {
  private established: EstablishedConnection | undefined;
  private unsent: Frames[] = [];
  private readonly unread: Unread[] = [];
  private isReading = false;
  private isClosed = false;
  /** How many messages were sent to the connecting socket over the current connection, and are neither read nor lost yet. */
  private waiting = 0;
  /** The arrival time of the last message in each direction, which later messages must not precede. */
  private lastOutMs = 0;
  private lastBackMs = 0;
  /** The processes whose messages no longer get through on the current connection, because an oversized packet of theirs was dropped. */
  private readonly stalled = new Set<VirtualProcess>();

  constructor(
    private readonly network: Network,
    readonly process: VirtualProcess,
    readonly address: string,
    private readonly options: ConnectionOptions,
  ) {
    network.connections.add(this);
    process.whenKilled(() => this.close());
    this.connectSoon();
  }

  get isUp(): boolean {
    return this.established !== undefined;
  }

  /** Whether the connection links these two hosts, in either direction. */
  isBetween(one: string, other: string): boolean {
    const ends = [this.process.host.name, this.established?.bound.process.host.name];
    return ends.includes(one) && ends.includes(other);
  }

  isOf(established: EstablishedConnection): boolean {
    return this.established === established;
  }

  send(frames: Frames): void {
    if (this.isClosed) return;
    const { established } = this;
    const copy = copyOf(frames);
    if (!established) {
      if (this.options.waits && this.unsent.length < UNSENT) this.unsent.push(copy);
      return;
    }
    const { process } = established.bound;
    if (this.stalls(this.process, process, this.options.out, copy)) return;
    const arrive = process.guard(() => established.bound.onFrames(established, copy));
    this.lastOutMs = this.network.carry(this.process, process, this.options.out, copy, this.lastOutMs, arrive);
  }

  /**
   * Sends a message in the reverse direction, from the listening socket to the socket that connected to it.
   * @returns false if there is no connection, or if the receiver already has `HIGH_WATER` unread messages
   */
  sendBack(frames: Frames): boolean {
    const { established } = this;
    if (!established) return false;
    if (this.stalls(established.bound.process, this.process, this.options.back, frames)) return true;
    if (this.waiting >= HIGH_WATER) {
      this.network.tap.refused();
      return false;
    }
    this.waiting += 1;
    let waits = true;
    // Takes the message off the count of unread ones when it is read or lost. A duplicated message is read twice, but counts once.
    const onRead = () => {
      if (waits && this.established === established) this.waiting -= 1;
      waits = false;
    };
    const arrive = this.process.guard(() => this.receive({ frames, onRead }));
    const { process } = established.bound;
    const before = this.lastBackMs;
    this.lastBackMs = this.network.carry(process, this.process, this.options.back, frames, before, arrive, onRead);
    return true;
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    const { established, network } = this;
    network.connections.delete(this);
    this.established = undefined;
    if (!established) return;
    const disconnected = established.bound.process.guard(() => established.bound.onDown(established));
    network.scheduler.after(this.noticedMs(), disconnected);
  }

  /** The peer has died or is partitioned: closes the connection after a detection delay. */
  loseSoon(): void {
    const { established, network } = this;
    if (!established) return;
    const down = () => {
      if (this.established !== established) return;
      this.established = undefined;
      if (this.isClosed) return;
      this.process.guard(() => this.options.onConnectionChange('down'))();
      this.connectSoon();
    };
    network.scheduler.after(this.noticedMs(), down);
  }

  /** Resets the connection, so that both ends notice that it is closed. */
  reset(): void {
    const { established, network } = this;
    if (!established) return;
    this.loseSoon();
    const disconnected = established.bound.process.guard(() => established.bound.onDown(established));
    network.scheduler.after(network.conditions.between(0, NOTICED_MS), disconnected);
  }

  /**
   * Simulates a link that drops oversized packets. As with TCP, a dropped message also blocks all later ones from the same sender, until
   * the connection times out and is reset.
   * @returns whether this message is blocked
   */
  private stalls(from: VirtualProcess, to: VirtualProcess, channel: Channel, frames: Frames): boolean {
    const { established, network, stalled } = this;
    if (!stalled.has(from)) {
      if (!network.conditions.isTooLarge(from.host.name, to.host.name, frames)) return false;
      stalled.add(from);
      network.scheduler.after(SILENT_MS, () => this.established === established && this.reset());
    }
    network.tap.sent(from, to.host.name, channel, frames, 'lost');
    return true;
  }

  /** How long it takes to notice that the other end is gone. */
  private noticedMs(): number {
    const { conditions, scheduler } = this.network;
    if (scheduler.nowMs < conditions.fastReconnectUntilMs) return conditions.between(0, NOTICED_MS);
    return conditions.between(0, 100) < SILENT_SHARE * 100 ? SILENT_MS : conditions.between(0, NOTICED_MS);
  }

  private connectSoon(): void {
    const { scheduler, conditions } = this.network;
    scheduler.after(conditions.reconnectMs(scheduler.nowMs), () => this.connect());
  }

  private connect(): void {
    if (this.isClosed || !this.process.isAlive || this.established) return;
    const bound = this.network.reach(this.process, this.address);
    if (!bound) return this.connectSoon();
    const established = { connection: this, bound };
    this.established = established;
    this.waiting = 0;
    this.stalled.clear();
    bound.process.guard(() => bound.onUp(established))();
    this.process.guard(() => {
      if (this.established !== established) return;
      this.options.onConnectionChange('up');
      for (const frames of this.unsent.splice(0)) this.send(frames);
    })();
  }

  private receive(unread: Unread): void {
    if (this.isClosed) return;
    this.unread.push(unread);
    if (!this.isReading) void this.readAll();
  }

  private async readAll(): Promise<void> {
    this.isReading = true;
    for (let next = this.unread.shift(); next && !this.isClosed; next = this.unread.shift()) {
      next.onRead();
      const busy = this.options.onFrames(next.frames);
      if (busy) await busy;
    }
    this.isReading = false;
  }
}

/** Frames are copied because the sender may reuse its buffers. */
export function copyOf(frames: Frames): Frames {
  return frames.map((frame) => Buffer.from(frame));
}
