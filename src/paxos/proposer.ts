/**
 * Phase 2: the leader proposes a value for one round after the other, and asks the acceptors to accept it.
 *
 *   propose ─▶ backlog of each server ─▶ batch ─▶ Accept ─▶ (Accepted, learner.ts)
 *
 * Invariant: in its ballot, the leader proposes only one value per round. Before any new command, it proposes again
 * the values that phase 1 found, and no-ops for the rounds between them. At most `windowRounds` rounds are proposed
 * but not committed.
 */

import { invariant } from '../lib/assert';
import { backoff } from '../lib/backoff';
import type { Acceptor } from './acceptor';
import { Backlog, takeBatch } from './backlog';
import { type Ballot, NO_BALLOT, type Round, type ServerId, sameBallot } from './ballot';
import type { ReplicaContext } from './context';
import type { AcceptedValue } from './messages';

/** The empty value, which does nothing. A new leader proposes it for each round in which phase 1 found no accepted value. */
export const NOP = new Uint8Array(0);

/** An Accept is repeated after this many times the usual round trip. The wait doubles with each repeat. */
const REPEAT_TRIPS = 2;
const MAX_DOUBLINGS = 4;
/** The upper bound on the retransmission backoff, in election timeouts, so that progress resumes soon after a network fault. */
const MAX_TIMEOUTS = 4;
/** The weight of the latest round trip in the average, as in TCP (RFC 6298). */
const TRIP_SHARE = 1 / 8;

/**
 * The minimum pause between two batches under load. A round costs a dozen messages whatever its size, so while commands arrive
 * faster than rounds commit, the leader pauses to collect larger batches.
 */
const SHORTEST_PAUSE_MS = 3;
const LONGEST_PAUSE_MS = 15;
/** The pause between two batches under load, as a multiple of the average time from Accept to commit. */
const PAUSE_TRIPS = 1.5;

/** A round that is proposed and not committed: when its Accept was last sent, and how often it was repeated. */
interface Flight {
  sentMs: number;
  repeats: number;
}

export class Proposer {
  /** The queued commands, one queue per originating server, this one included. */
  private readonly backlogs: ReadonlyMap<ServerId, Backlog>;
  private ballot: Ballot = NO_BALLOT;
  /** The previously accepted values that phase 1 found, by round. They are proposed again while `next` < `adoptedEnd`. */
  private adopted: ReadonlyMap<Round, AcceptedValue> = new Map();
  private adoptedEnd: Round = 0;
  /** The next round to propose a value for. */
  private next: Round = 0;
  /** A ring buffer of the rounds in flight, indexed by round modulo `windowRounds`. */
  private readonly flights: readonly Flight[];
  /** The moving average of the time from Accept to commit. Retransmitted rounds are excluded, since their timing is ambiguous. */
  private tripMs = 0;
  /** The next round whose time from Accept to commit is to be measured. */
  private measured: Round = 0;
  /** The end of the pause between batches. The pause ends early if the previous batch had only one command and has committed. */
  private nextBatchMs = 0;
  private lastCommands = 0;
  /** When the pending `wake` effect is due. Avoids requesting a second one for the same pause. */
  private wakeMs = 0;
  /** The peers that have answered a heartbeat in this ballot, on their present connection. */
  private readonly listening = new Set<ServerId>();
  private hasNewListener = false;

  constructor(
    private readonly context: ReplicaContext,
    private readonly acceptor: Acceptor,
  ) {
    const { limits, membership, me } = context;
    this.backlogs = new Map([me, ...membership.peers].map((id) => [id, new Backlog(limits.backlogBytes)]));
    this.flights = Array.from({ length: limits.windowRounds }, () => ({ sentMs: 0, repeats: 0 }));
  }

  /** Starts to lead in this ballot, with the values that phase 1 found. */
  lead(ballot: Ballot, adopted: ReadonlyMap<Round, AcceptedValue>): void {
    this.ballot = ballot;
    this.adopted = adopted;
    this.next = this.context.memory.committed;
    this.measured = this.next;
    this.tripMs = 0;
    this.listening.clear();
    this.adoptedEnd = this.next;
    for (const round of adopted.keys()) this.adoptedEnd = Math.max(this.adoptedEnd, round + 1);
  }

  /** Stops leading and drops the queued commands. Their originating servers propose them again to the next leader. */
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
   * Queues commands from this server or from a follower.
   * @returns false if the queue is full; then none of them was queued
   */
  enqueue(from: ServerId, commands: readonly Uint8Array[]): boolean {
    const { me, limits } = this.context;
    const backlog = this.backlogs.get(from);
    // Only forwarded commands are subject to the lower limit, `capacityBytes`, because the follower retries them if refused.
    if (backlog && (from === me || backlog.bytes < limits.capacityBytes) && backlog.add(commands)) return true;
    this.context.ignore('backlog full');
    return false;
  }

  /** Proposes pending values, as long as fewer than `windowRounds` rounds are uncommitted. */
  pump(): void {
    const { memory, limits } = this.context;
    // A leader that learns a value of a higher ballot must have promised that ballot and stepped down. Otherwise it
    // could announce a round as committed for which it had proposed a different value.
    invariant(sameBallot(memory.promised, this.ballot), "a leader's highest promise must be its own ballot");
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
    const { memory, nowMs, limits } = this.context;
    const timeoutMs = Math.max(limits.retransmitMs, REPEAT_TRIPS * this.tripMs);
    const maxMs = MAX_TIMEOUTS * limits.electionTimeoutMs;
    for (let round = memory.committed; round < this.next; round += 1) {
      const flight = this.flight(round);
      const lateMs = backoff(timeoutMs, maxMs, Math.min(flight.repeats, MAX_DOUBLINGS));
      const waitedMs = nowMs - flight.sentMs;
      const wasMissed = this.hasNewListener && (flight.repeats > 0 || waitedMs >= limits.heartbeatMs);
      if (waitedMs < lateMs && !wasMissed) continue;
      const entry = memory.log.get(round);
      invariant(entry, `round ${round} was proposed, but its value is missing from the log`);
      // Retransmitted rounds are not measured, so raise the round-trip estimate to the time that this round has taken so far.
      if (flight.repeats === 0) this.tripMs = Math.max(this.tripMs, waitedMs);
      if (waitedMs >= lateMs) flight.repeats += 1;
      this.send(round, entry.value);
    }
    this.hasNewListener = false;
  }

  /** Handles a heartbeat reply. A newly responding peer may have missed the Accepts in flight, so the next tick resends them. */
  onAlive(peer: ServerId): void {
    this.hasNewListener ||= !this.listening.has(peer);
    this.listening.add(peer);
  }

  onConnectionDown(peer: ServerId): void {
    this.listening.delete(peer);
  }

  /** When the Accept of a round was last sent; undefined if the round is not in flight. */
  sentInFlightMs(round: Round): number | undefined {
    return round >= this.context.memory.committed && round < this.next ? this.flight(round).sentMs : undefined;
  }

  get inFlight(): number {
    return Math.max(0, this.next - this.context.memory.committed);
  }

  /** Whether the queued commands should be proposed now, rather than wait for more to form a larger batch. */
  private get batchReady(): boolean {
    const { limits } = this.context;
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

  /** Whether the pause between batches is over. If not, emits a `wake` effect for its end. */
  private get pauseIsOver(): boolean {
    const { nowMs, outbox } = this.context;
    if (nowMs >= this.nextBatchMs || (this.inFlight === 0 && this.lastCommands === 1)) return true;
    if (nowMs >= this.wakeMs) {
      const afterMs = Math.ceil(this.nextBatchMs - nowMs);
      this.wakeMs = nowMs + afterMs;
      outbox.emit({ type: 'wake', afterMs });
    }
    return false;
  }

  private proposeBatch(): void {
    const { limits, options, nowMs } = this.context;
    const commands = takeBatch(this.backlogs.values(), limits.batchBytes);
    const value = options.assemble(commands);
    this.lastCommands = commands.length;
    this.nextBatchMs = nowMs + Math.min(LONGEST_PAUSE_MS, Math.max(SHORTEST_PAUSE_MS, PAUSE_TRIPS * this.tripMs));
    this.proposeNext(value);
  }

  /** Updates the round-trip estimate with the rounds committed since the last call. */
  private measure(): void {
    const { memory, nowMs } = this.context;
    for (; this.measured < Math.min(memory.committed, this.next); this.measured += 1) {
      const { sentMs, repeats } = this.flight(this.measured);
      if (repeats === 0) this.tripMs += (nowMs - sentMs - this.tripMs) * TRIP_SHARE;
    }
    this.measured = Math.max(this.measured, memory.committed);
  }

  /** Skips rounds that were committed without this leader's proposal, for example through catch-up. */
  private skipCommitted(): void {
    this.next = Math.max(this.next, this.context.memory.committed);
  }

  /** Proposes a value for the next round. The Accept is sent at once; the leader's own vote waits for its disk write. */
  private proposeNext(value: Uint8Array): void {
    const round = this.next;
    this.next += 1;
    this.flight(round).repeats = 0;
    this.send(round, value);
    this.acceptor.accept({ round, ballot: this.ballot, value });
  }

  private send(round: Round, value: Uint8Array): void {
    const { memory, outbox, nowMs } = this.context;
    this.flight(round).sentMs = nowMs;
    outbox.broadcast({ type: 'Accept', ballot: this.ballot, round, value, committed: memory.committed });
  }

  private flight(round: Round): Flight {
    return this.flights[round % this.flights.length] as Flight;
  }
}
