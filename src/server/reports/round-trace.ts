/**
 * Records what this server saw of the latest rounds, so that it can say how each was agreed on: which message came
 * when, from whom, and in which ballot. It watches the messages to and from the Paxos replica, and changes nothing.
 *
 * The records are a ring buffer of numbers, so they need no allocation and always take the same memory. For a committed
 * round the ballot is always the one in which this server committed it.
 */
import type { Ballot, Round, ServerId } from '../../paxos/ballot';
import type { AcceptedValue, BroadcastMessage, PaxosMessage, RoundRange } from '../../paxos/messages';
import type { StepKind } from '../../wire/client';
import type { RestoreMessage } from '../../wire/peer';

/** How many rounds are kept. They take about half a megabyte. */
export const TRACED_ROUNDS = 4096;
/** How many of them may be above the committed ones. A leader never has more in flight. Others are ignored. */
export const TRACED_AHEAD = 1024;

/**
 * The fields of a round, one number each; NaN if it did not happen. After them comes one field for each server: when it
 * accepted.
 */
const ROUND = 0;
const COUNTER = 1;
const LEADER = 2;
const TAKEN = 3;
const PROPOSED = 4;
const ACCEPT = 5;
const REPEATS = 6;
const TOLD = 7;
const TELLER = 8;
const COMMITTED = 9;
const DELIVERED = 10;
const VOTES = 11;

export interface SeenStep {
  readonly what: StepKind;
  readonly server: ServerId;
  /** On the monotonic clock. */
  readonly atMs: number;
}

/** What this server saw of a round. */
export interface SeenRound {
  readonly ballot: Ballot;
  /** The servers known to have accepted it in that ballot, ascending. */
  readonly accepted: readonly ServerId[];
  readonly repeats: number;
  /** In order of time. */
  readonly steps: readonly SeenStep[];
}

export class RoundTrace {
  private readonly cells: Float64Array;
  private readonly width: number;
  /**
   * All rounds below are committed here. Undefined while the stored log is replayed, because those rounds did not
   * happen now.
   */
  private committed: Round | undefined;

  /** @param servers all servers of the cluster, ascending, including this one */
  constructor(
    private readonly me: ServerId,
    private readonly servers: readonly ServerId[],
  ) {
    this.width = VOTES + servers.length;
    this.cells = new Float64Array(TRACED_ROUNDS * this.width).fill(Number.NaN);
  }

  /** From now on rounds are recorded as they happen, starting with this one. */
  begin(committed: Round): void {
    this.committed = committed;
  }

  /** A message from a peer, before the Paxos replica gets it. */
  onHeard(from: ServerId, message: PaxosMessage | RestoreMessage, nowMs: number): void {
    if (message.type === 'Accept') this.noteAccept(message.round, message.ballot, nowMs);
    else if (message.type === 'Accepted') this.noteVotes(from, message.rounds, message.ballot, nowMs);
    else if (message.type === 'Values') this.noteValues(from, message.values, nowMs);
  }

  /** A message from this server to all others. If it is a vote, that is already durable. */
  onSaid(message: BroadcastMessage, nowMs: number): void {
    if (message.type === 'Accept') this.noteAsked(message.round, message.ballot, nowMs);
    else if (message.type === 'Accepted') this.noteVotes(this.me, message.rounds, message.ballot, nowMs);
  }

  onCommitted(round: Round, ballot: Ballot, nowMs: number): void {
    if (this.committed === undefined) return;
    const at = this.placeOf(round, ballot, true);
    this.committed = round + 1;
    if (at >= 0) this.cells[at + COMMITTED] = nowMs;
  }

  /** The round that is being applied has commands of this server's clients. Keeps the earliest times. */
  onOwn(round: Round, takenMs: number, proposedMs: number): void {
    const at = this.heldAt(round);
    if (at < 0 || this.cell(at + TAKEN) <= takenMs) return;
    this.cells[at + TAKEN] = takenMs;
    this.cells[at + PROPOSED] = proposedMs;
  }

  onDelivered(round: Round, nowMs: number): void {
    const at = this.heldAt(round);
    if (at >= 0) this.cells[at + DELIVERED] = nowMs;
  }

  /** How long it took from the leader's `Accept` to the commit; NaN if one of them was not seen. */
  agreementMs(round: Round): number {
    const at = this.heldAt(round);
    return at < 0 ? Number.NaN : this.cell(at + COMMITTED) - this.cell(at + ACCEPT);
  }

  /** Undefined if the round is not kept, or was not seen. */
  of(round: Round): SeenRound | undefined {
    const at = this.heldAt(round);
    if (at < 0 || Number.isNaN(this.cell(at + COMMITTED))) return undefined;
    const leader = this.cell(at + LEADER);
    const one = (what: StepKind, server: ServerId, cell: number): SeenStep => ({ what, server, atMs: this.cell(cell) });
    const votes = this.servers.map((server, position) => one('accepted', server, at + VOTES + position)).filter(isSeen);
    const steps = [
      one('taken', this.me, at + TAKEN),
      one('proposed', this.me, at + PROPOSED),
      one('accept', leader, at + ACCEPT),
      ...votes,
      one('told', this.cell(at + TELLER), at + TOLD),
      one('committed', this.me, at + COMMITTED),
      one('delivered', this.me, at + DELIVERED),
    ];
    return {
      ballot: { counter: this.cell(at + COUNTER), server: leader },
      accepted: votes.map(({ server }) => server),
      repeats: this.cell(at + REPEATS) || 0,
      steps: steps.filter(isSeen).sort((one, other) => one.atMs - other.atMs),
    };
  }

  private noteAccept(round: Round, ballot: Ballot, nowMs: number): void {
    const at = this.placeOf(round, ballot);
    if (at >= 0 && Number.isNaN(this.cell(at + ACCEPT))) this.cells[at + ACCEPT] = nowMs;
  }

  /** This server leads. If it sends an `Accept` again, that counts as a repetition. */
  private noteAsked(round: Round, ballot: Ballot, nowMs: number): void {
    const at = this.placeOf(round, ballot);
    if (at < 0) return;
    if (Number.isNaN(this.cell(at + ACCEPT))) this.cells[at + ACCEPT] = nowMs;
    else this.cells[at + REPEATS] = (this.cell(at + REPEATS) || 0) + 1;
  }

  private noteVotes(voter: ServerId, rounds: readonly RoundRange[], ballot: Ballot, nowMs: number): void {
    const position = this.servers.indexOf(voter);
    if (position < 0 || this.committed === undefined) return;
    for (const { from, to } of rounds) {
      const last = Math.min(to, this.committed + TRACED_AHEAD - 1);
      for (let round = Math.max(from, this.committed - TRACED_ROUNDS); round <= last; round += 1) {
        const at = this.placeOf(round, ballot);
        if (at >= 0 && Number.isNaN(this.cell(at + VOTES + position))) this.cells[at + VOTES + position] = nowMs;
      }
    }
  }

  private noteValues(teller: ServerId, values: readonly AcceptedValue[], nowMs: number): void {
    for (const { round, ballot } of values) {
      if (this.committed === undefined || round < this.committed) continue;
      const at = this.placeOf(round, ballot);
      if (at < 0 || !Number.isNaN(this.cell(at + TOLD))) continue;
      this.cells[at + TOLD] = nowMs;
      this.cells[at + TELLER] = teller;
    }
  }

  /**
   * Finds the place of a round and ballot. Clears what was recorded in a lower ballot.
   * @param decided the round was committed in this ballot, whatever other ballots were seen
   * @returns −1 if it should not be recorded
   */
  private placeOf(round: Round, ballot: Ballot, decided = false): number {
    const { committed, cells } = this;
    if (committed === undefined || (!decided && round >= committed + TRACED_AHEAD)) return -1;
    const at = (round % TRACED_ROUNDS) * this.width;
    if (this.cell(at + ROUND) === round) {
      const order = ballot.counter - this.cell(at + COUNTER) || ballot.server - this.cell(at + LEADER);
      if (order === 0) return at;
      if (!decided && (order < 0 || round < committed)) return -1;
    } else if (round < committed) return -1;
    cells.fill(Number.NaN, at, at + this.width);
    cells[at + ROUND] = round;
    cells[at + COUNTER] = ballot.counter;
    cells[at + LEADER] = ballot.server;
    return at;
  }

  private heldAt(round: Round): number {
    const at = (round % TRACED_ROUNDS) * this.width;
    return this.cell(at + ROUND) === round ? at : -1;
  }

  private cell(at: number): number {
    return this.cells[at] as number;
  }
}

function isSeen({ atMs }: SeenStep): boolean {
  return !Number.isNaN(atMs);
}
