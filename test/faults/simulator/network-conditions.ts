/** Network conditions: loss, delay, duplication, reordering and cuts. Faults change them during a run. */
import { type Random, randomInt } from '../../../src/lib/prng';

/** The classes of messages, each of which has its own loss rate. */
export const CHANNELS = ['publish', 'request', 'answer', 'client'] as const;

export type Channel = (typeof CHANNELS)[number];

/** A one-directional link between two hosts. */
type Link = string;

/** A temporary degradation of the network. Shares are in [0, 1). */
export interface Degradation {
  /** The fraction of messages that is lost, by channel. */
  readonly loss?: Partial<Record<Channel, number>>;
  /** The fraction that is duplicated. */
  readonly repeats?: number;
  /** The fraction that is reordered. */
  readonly overtaken?: number;
  /** The fraction that is delayed by up to `slowMs`. */
  readonly slow?: number;
  readonly slowMs?: number;
}

/** A message normally takes between `min` and `min + more` to arrive. */
const TRAVEL_MS = { min: 0.1, more: 0.4 };
/** The range of the delay before a socket reconnects. `FAST_RECONNECT_MS` applies instead until the time `fastReconnectUntilMs`. */
const RECONNECT_MS = { min: 20, max: 300 };
const FAST_RECONNECT_MS = { min: 1, max: 10 };

/** The size above which a faulty link drops a message. It is below a real MTU, because the simulated messages are short too. */
export const MTU_BYTES = 800;

export class NetworkConditions {
  /** Whether a late reply is mistaken for the reply to the current request. */
  staleAnswers = false;
  /** If set, this records the first reply that each host got from each address, and a restarted host is sent that stale reply again. */
  firstAnswers: Map<string, Uint8Array> | undefined;
  /** Until this time reconnects are nearly instant, so that multi-step faults finish before timeouts fire. */
  fastReconnectUntilMs = 0;
  private readonly degradations = new Set<Degradation>();
  /** This field and the next four each hold the highest value that any active degradation sets. */
  private readonly loss: Record<Channel, number> = { publish: 0, request: 0, answer: 0, client: 0 };
  private repeats = 0;
  private overtaken = 0;
  private slow = 0;
  private slowMs = 0;
  /** The time until which each link drops all messages. `runs` has the time until which a link drops one class of messages. */
  private readonly cuts = new Map<Link, number>();
  private readonly runs = new Map<Link, number>();
  /** The links that silently drop large packets. */
  private readonly blackHoles = new Set<Link>();

  constructor(private readonly random: Random) {}

  heal(): void {
    this.degradations.clear();
    this.sumUp();
    this.cuts.clear();
    this.runs.clear();
    this.blackHoles.clear();
  }

  /** @returns a function that ends the degradation */
  degrade(degradation: Degradation): () => void {
    this.degradations.add(degradation);
    this.sumUp();
    return () => {
      this.degradations.delete(degradation);
      this.sumUp();
    };
  }

  cut(from: string, to: string, untilMs: number): void {
    extend(this.cuts, link(from, to), untilMs);
  }

  isCut(from: string, to: string, nowMs: number): boolean {
    return this.cuts.size > 0 && nowMs < (this.cuts.get(link(from, to)) ?? 0);
  }

  dropLarge(from: string, to: string): void {
    this.blackHoles.add(link(from, to));
  }

  isTooLarge(from: string, to: string, frames: readonly Uint8Array[]): boolean {
    if (this.blackHoles.size === 0 || !this.blackHoles.has(link(from, to))) return false;
    return frames.reduce((bytes, frame) => bytes + frame.length, 0) > MTU_BYTES;
  }

  /** Drops all messages of one class on a link, as ZeroMQ does when a queue is full or a subscriber has not connected yet. */
  lose(from: string, to: string, channel: Channel, untilMs: number): void {
    extend(this.runs, link(from, to) + channel, untilMs);
  }

  isLost(from: string, to: string, channel: Channel, nowMs: number): boolean {
    if (this.isCut(from, to, nowMs)) return true;
    if (this.runs.size > 0 && nowMs < (this.runs.get(link(from, to) + channel) ?? 0)) return true;
    const loss = this.loss[channel];
    return loss > 0 && this.random.next() < loss;
  }

  /** Draws the latency of one message. */
  travelMs(): number {
    const usual = TRAVEL_MS.min + TRAVEL_MS.more * this.random.next();
    return this.slow > 0 && this.random.next() < this.slow ? usual + this.slowMs * this.random.next() : usual;
  }

  reconnectMs(nowMs: number): number {
    const { min, max } = nowMs < this.fastReconnectUntilMs ? FAST_RECONNECT_MS : RECONNECT_MS;
    return this.between(min, max);
  }

  isRepeated(): boolean {
    return this.repeats > 0 && this.random.next() < this.repeats;
  }

  isOvertaken(): boolean {
    return this.overtaken > 0 && this.random.next() < this.overtaken;
  }

  /** A random number of milliseconds in [low, high). */
  between(low: number, high: number): number {
    return randomInt(this.random, low, high);
  }

  private sumUp(): void {
    const degradations = [...this.degradations];
    const worst = (share: (degradation: Degradation) => number | undefined) =>
      Math.max(0, ...degradations.map((degradation) => share(degradation) ?? 0));
    for (const channel of CHANNELS) this.loss[channel] = worst(({ loss }) => loss?.[channel]);
    this.repeats = worst(({ repeats }) => repeats);
    this.overtaken = worst(({ overtaken }) => overtaken);
    this.slow = worst(({ slow }) => slow);
    this.slowMs = worst(({ slowMs }) => slowMs);
  }
}

function extend(times: Map<Link, number>, at: Link, untilMs: number): void {
  times.set(at, Math.max(untilMs, times.get(at) ?? 0));
}

function link(from: string, to: string): Link {
  return `${from}>${to}:`;
}
