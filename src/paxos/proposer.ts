/**
 * Phase 2: the leader proposes a value for one round after the other, and asks the acceptors to accept it.
 *
 *   propose ─▶ backlog of each server ─▶ batch ─▶ Accept ─▶ (Accepted, learner.ts)
 *
 * Always holds: the leader proposes one value for a round in its ballot. Before anything new it proposes again what
 * phase 1 found, with Nops in the gaps. At most `windowRounds` are proposed and not committed.
 */
import { invariant } from '../lib/assert';
import type { Acceptor } from './acceptor';
import { Backlog, takeBatch } from './backlog';
import { type Ballot, NO_BALLOT, type Round, type ServerId, sameBallot } from './ballot';
import type { AcceptedValue } from './messages';
import type { Parts } from './parts';

/** Fills a round for which phase 1 found no value. */
export const NOP = new Uint8Array(0);

/** An Accept is repeated after this many times the usual round trip. The wait doubles with each repeat. */
const REPEAT_TRIPS = 2;
const MAX_DOUBLINGS = 4;
/**
 * The longest wait between repeats, in election timeouts. So a fault that lost messages is overcome soon after it ends.
 */
const MAX_TIMEOUTS = 4;
/** The weight of the latest round trip in the average, as in TCP (RFC 6298). */
const TRIP_SHARE = 1 / 8;

/**
 * Each round costs the servers a dozen messages, however much is in it. So while commands come faster than rounds are agreed
 * on, the next round begins this many milliseconds after the last one: longer if rounds take long, as on busy servers.
 */
const SHORTEST_PAUSE_MS = 3;
const LONGEST_PAUSE_MS = 15;
const PAUSE_TRIPS = 1.5;

/** A round that is proposed and not committed: when its Accept was last sent, and how often it was repeated. */
interface Flight {
  sentMs: number;
  repeats: number;
}

export class Proposer {
  /** The waiting commands of each server, this one included. */
  private readonly backlogs: ReadonlyMap<ServerId, Backlog>;
  private ballot: Ballot = NO_BALLOT;
  /** What phase 1 found, by round. It is proposed as long as `next` < `adoptedEnd`. */
  private adopted: ReadonlyMap<Round, AcceptedValue> = new Map();
  private adoptedEnd: Round = 0;
  /** The next round to propose a value for. */
  private next: Round = 0;
  /** The rounds in flight, each at its number modulo the window. */
  private readonly flights: readonly Flight[];
  /**
   * The average time from Accept to commit. Repeated Accepts do not count: it is unclear which of them was answered.
   */
  private tripMs = 0;
  /** The next round whose trip is to be measured. */
  private measured: Round = 0;
  /** When the next batch may be proposed, unless the last one was a single command and is committed. */
  private nextBatchMs = 0;
  private lastCommands = 0;
  /** When `tick` will be called for that. */
  private wakeMs = 0;
  /** The peers that have answered a heartbeat in this ballot, on their present connection. */
  private readonly listening = new Set<ServerId>();
  private hasNewListener = false;

  constructor(
    private readonly parts: Parts,
    private readonly acceptor: Acceptor,
  ) {
    const { limits, membership, me } = parts;
    this.backlogs = new Map([me, ...membership.peers].map((id) => [id, new Backlog(limits.backlogBytes)]));
    this.flights = Array.from({ length: limits.windowRounds }, () => ({ sentMs: 0, repeats: 0 }));
  }

  /** Starts to lead in this ballot, with the values that phase 1 found. */
  lead(ballot: Ballot, adopted: ReadonlyMap<Round, AcceptedValue>): void {
    this.ballot = ballot;
    this.adopted = adopted;
    this.next = this.parts.memory.committed;
    this.measured = this.next;
    this.tripMs = 0;
    this.listening.clear();
    this.adoptedEnd = this.next;
    for (const round of adopted.keys()) this.adoptedEnd = Math.max(this.adoptedEnd, round + 1);
  }

  /** Stops leading. Drops the waiting commands: whoever proposed them proposes them again. */
  resign(): void {
    this.ballot = NO_BALLOT;
    this.adopted = new Map();
    this.next = 0;
    for (const backlog of this.backlogs.values()) backlog.clear();
  }

  /** How many bytes of a server's commands are waiting. */
  backlogBytes(of: ServerId): number {
    return this.backlogs.get(of)?.bytes ?? 0;
  }

  /**
   * Takes commands of this server, or of a follower.
   * @returns false: there was no room, and none of them was taken
   */
  enqueue(from: ServerId, commands: readonly Uint8Array[]): boolean {
    const { me, limits } = this.parts;
    const backlog = this.backlogs.get(from);
    // A follower keeps what is not taken here and sends it again, so it gets less room than this server's own clients.
    if (backlog && (from === me || backlog.bytes < limits.roomBytes) && backlog.add(commands)) return true;
    this.parts.ignore('backlog full');
    return false;
  }

  /** Proposes as much as the window allows. */
  pump(): void {
    const { memory, limits } = this.parts;
    // A leader that gets a value of a higher ballot promises that ballot, and steps down. Otherwise it could announce a
    // round as committed for which it had proposed another value.
    invariant(sameBallot(memory.promised, this.ballot), 'a leader has promised its own ballot, and no higher one');
    this.measure();
    this.skipCommitted();
    while (this.inFlight < limits.windowRounds) {
      if (this.next < this.adoptedEnd) this.proposeNext(this.adopted.get(this.next)?.value ?? NOP);
      else if (this.batchReady) this.proposeBatch();
      else break;
    }
  }

  /**
   * Repeats Accepts that no majority answered in time, because they may be lost. If disks or servers are just slow,
   * repeating makes it worse, so the wait depends on how long rounds usually take.
   */
  tick(): void {
    const { memory, nowMs, limits } = this.parts;
    const patienceMs = Math.max(limits.retransmitMs, REPEAT_TRIPS * this.tripMs);
    const maxMs = MAX_TIMEOUTS * limits.electionTimeoutMs;
    for (let round = memory.committed; round < this.next; round += 1) {
      const flight = this.flight(round);
      const lateMs = Math.min(maxMs, patienceMs * 2 ** Math.min(flight.repeats, MAX_DOUBLINGS));
      const waitedMs = nowMs - flight.sentMs;
      const wasMissed = this.hasNewListener && (flight.repeats > 0 || waitedMs >= limits.heartbeatMs);
      if (waitedMs < lateMs && !wasMissed) continue;
      const entry = memory.log.get(round);
      invariant(entry, `round ${round} is proposed and its value is not here`);
      // Repeated rounds are not measured, so count how long this one has taken already.
      if (flight.repeats === 0) this.tripMs = Math.max(this.tripMs, waitedMs);
      if (waitedMs >= lateMs) flight.repeats += 1;
      this.send(round, entry.value);
    }
    this.hasNewListener = false;
  }

  /** A peer answered a heartbeat. Before its first answer it may have missed Accepts, so the next tick repeats those that wait. */
  onAlive(peer: ServerId): void {
    this.hasNewListener ||= !this.listening.has(peer);
    this.listening.add(peer);
  }

  onConnectionDown(peer: ServerId): void {
    this.listening.delete(peer);
  }

  /** When the Accept of a round was last sent; undefined if the round is not in flight. */
  sentInFlightMs(round: Round): number | undefined {
    return round >= this.parts.memory.committed && round < this.next ? this.flight(round).sentMs : undefined;
  }

  get inFlight(): number {
    return Math.max(0, this.next - this.parts.memory.committed);
  }

  /** Whether to propose the waiting commands now, or to wait for more. */
  private get batchReady(): boolean {
    const { limits } = this.parts;
    let bytes = 0;
    let isEmpty = true;
    for (const backlog of this.backlogs.values()) {
      bytes += backlog.bytes;
      if (backlog.first) isEmpty = false;
    }
    if (isEmpty) return false;
    if (bytes >= limits.batchBytes) return true;
    return this.inFlight < limits.pipelineRounds && this.pauseIsOver;
  }

  /** If it is not over, asks to be called again when it is. */
  private get pauseIsOver(): boolean {
    const { nowMs, outbox } = this.parts;
    if (nowMs >= this.nextBatchMs || (this.inFlight === 0 && this.lastCommands === 1)) return true;
    if (nowMs >= this.wakeMs) {
      const afterMs = Math.ceil(this.nextBatchMs - nowMs);
      this.wakeMs = nowMs + afterMs;
      outbox.emit({ type: 'wake', afterMs });
    }
    return false;
  }

  private proposeBatch(): void {
    const { limits, options, nowMs } = this.parts;
    const commands = takeBatch(this.backlogs.values(), limits.batchBytes);
    const value = options.assemble(commands);
    this.lastCommands = commands.length;
    this.nextBatchMs = nowMs + Math.min(LONGEST_PAUSE_MS, Math.max(SHORTEST_PAUSE_MS, PAUSE_TRIPS * this.tripMs));
    this.proposeNext(value);
  }

  /** Measures the rounds that have been committed since the last call. */
  private measure(): void {
    const { memory, nowMs } = this.parts;
    for (; this.measured < Math.min(memory.committed, this.next); this.measured += 1) {
      const { sentMs, repeats } = this.flight(this.measured);
      if (repeats === 0) this.tripMs += (nowMs - sentMs - this.tripMs) * TRIP_SHARE;
    }
    this.measured = Math.max(this.measured, memory.committed);
  }

  /** Rounds that this server learned about in another way need no proposal. */
  private skipCommitted(): void {
    this.next = Math.max(this.next, this.parts.memory.committed);
  }

  /** The Accept leaves at once. The leader's own vote waits for its disk, like every vote. */
  private proposeNext(value: Uint8Array): void {
    const round = this.next;
    this.next += 1;
    this.flight(round).repeats = 0;
    this.send(round, value);
    this.acceptor.accept({ round, ballot: this.ballot, value });
  }

  private send(round: Round, value: Uint8Array): void {
    const { memory, outbox, nowMs } = this.parts;
    this.flight(round).sentMs = nowMs;
    outbox.broadcast({ type: 'Accept', ballot: this.ballot, round, value, committed: memory.committed });
  }

  private flight(round: Round): Flight {
    return this.flights[round % this.flights.length] as Flight;
  }
}
