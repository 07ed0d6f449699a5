/**
 * The learner finds out which values are chosen, and commits them in order. It learns in three ways:
 *
 *   Accepted: counts votes       Accept, Heartbeat: how far the leader has committed       Values: from catch-up.ts
 *
 * Invariant: a round is committed once, after all rounds below it. And if a committed value is held in ballot b, it
 * was chosen in b or a lower ballot. This is why the three ways agree:
 * - Votes: a majority accepted in b, and the value held here was accepted in b as well.
 * - The leader of b says that the round is chosen, and the value held here was accepted in b. A leader steps down when
 *   it gets a value of a higher ballot (memory.ts), so what it proposed is what was chosen.
 * - Values: the peer committed the round with this ballot and value, and the same holds for that peer.
 * A snapshot contains no ballots. So a leader that installs one steps down as well (election.ts): in a round of the
 * snapshot, a follower may hold another value, which this leader proposed in its ballot.
 */
import { invariant } from '../lib/assert';
import { isSame } from './acceptor';
import { type Ballot, compareBallots, type Round, type ServerId, sameBallot } from './ballot';
import type { ReplicaContext } from './context';
import type { Change } from './members';
import type { Accepted, AcceptedValue, CrashVector, RoundRange } from './messages';
import { ROUNDS_AHEAD } from './options';
import { Quorum } from './quorum';

/** The votes for one round, in the highest ballot that anybody voted in. */
interface Tally {
  readonly ballot: Ballot;
  readonly voters: Quorum;
}

export class Learner {
  private readonly tallies = new Map<Round, Tally>();
  /** Set once a committed value contains a membership change. This learner then stops; the next generation gets a new one. */
  change: Change | undefined;

  constructor(private readonly context: ReplicaContext) {}

  /** Emits `commit` effects again for the rounds that were committed before the restart and are still in the log. */
  start(): void {
    const { log } = this.context.memory;
    for (let round = log.first; round < log.committed; round += 1) {
      const entry = log.get(round);
      invariant(entry, `round ${round} is committed, but its value is missing from the log`);
      this.context.outbox.emit({ type: 'commit', ...entry });
    }
  }

  /** Counts one server's votes. The caller must first merge `vector`, which shows which servers have lost state. */
  onAccepted(from: ServerId, { ballot, rounds, vector, votes }: Accepted): void {
    // Ignore votes while this server has no incarnation number, as after starting with an empty disk. It does not yet
    // know which peers have lost their state, so it cannot tell which votes are stale.
    if (this.context.memory.incarnation === 0) return this.context.ignore('not a voter');
    const position = this.context.membership.position(from);
    const incarnation = vector[position] ?? 0;
    if (incarnation === 0 || incarnation < this.context.incarnationOf(from))
      return this.context.ignore('stale incarnation');
    if (from !== this.context.me) this.context.memory.noteVoteSummary(position, ballot, votes);
    for (const range of rounds) this.count(range, ballot, from, incarnation);
    this.commitChosen();
  }

  /** Commits the rounds below `committed`, which the leader of `ballot` reports as chosen. */
  onLeaderCommitted(ballot: Ballot, committed: Round): void {
    const { memory } = this.context;
    while (memory.committed < committed && !this.change) {
      const held = memory.log.get(memory.committed);
      // A value accepted in another ballot may not be the chosen one, so leave that round to catch-up.
      if (!held || !sameBallot(held.ballot, ballot)) break;
      this.commitNext();
    }
    this.commitChosen();
  }

  /** Commits values fetched from a peer's committed log. They must be in order, with no gap after this server's committed rounds. */
  onValues(values: readonly AcceptedValue[]): void {
    for (const value of values) {
      const { memory } = this.context;
      if (value.round > memory.committed || this.change) break;
      if (value.round < memory.committed) continue;
      const held = memory.log.get(value.round);
      if (!held || compareBallots(held.ballot, value.ballot) < 0 || !isSame(held, value)) memory.hold(value);
      this.commitNext();
    }
    this.commitChosen();
  }

  /** Called after a snapshot was installed. Drops the vote counts of the rounds that it covers. */
  onInstalled(): void {
    const { committed } = this.context.memory;
    for (const round of this.tallies.keys()) if (round < committed) this.tallies.delete(round);
    this.commitChosen();
  }

  /** Discards the votes that servers cast before they lost their state, that is, in an earlier incarnation. */
  onIncarnations(vector: CrashVector): void {
    for (const tally of this.tallies.values()) tally.voters.discardStale(vector);
  }

  /**
   * The first round that is not known to be chosen. This is usually `committed`, but one higher if a majority has voted
   * for the next round and this server lacks its value.
   */
  get chosen(): Round {
    const { committed } = this.context.memory;
    return this.tallies.get(committed)?.voters.reached ? committed + 1 : committed;
  }

  /** The number of rounds whose votes are being counted. At most ROUNDS_AHEAD. */
  get counting(): number {
    return this.tallies.size;
  }

  private count({ from: first, to }: RoundRange, ballot: Ballot, voter: ServerId, incarnation: number): void {
    const { committed } = this.context.memory;
    const last = Math.min(to, committed + ROUNDS_AHEAD - 1);
    for (let round = Math.max(first, committed); round <= last; round += 1) {
      this.tallyOf(round, ballot)?.voters.add(voter, incarnation);
    }
  }

  /** A round's vote count, which is kept for its highest ballot only. @returns undefined if `ballot` is lower than that */
  private tallyOf(round: Round, ballot: Ballot): Tally | undefined {
    const tally = this.tallies.get(round);
    const order = tally ? compareBallots(tally.ballot, ballot) : -1;
    if (order > 0) return undefined;
    if (tally && order === 0) return tally;
    const fresh = { ballot, voters: new Quorum(this.context.membership) };
    this.tallies.set(round, fresh);
    return fresh;
  }

  private commitChosen(): void {
    while (!this.change) {
      const { memory } = this.context;
      const tally = this.tallies.get(memory.committed);
      const held = memory.log.get(memory.committed);
      const hasMajority = tally?.voters.reached && held && sameBallot(held.ballot, tally.ballot);
      if (!hasMajority && !memory.hasNextCommitted) return;
      this.commitNext();
    }
  }

  private commitNext(): void {
    const { memory, options } = this.context;
    const entry = memory.commitNext();
    this.change = options.changeIn?.(entry.value, memory.generation + 1);
    this.tallies.delete(entry.round);
    this.context.outbox.emit({ type: 'commit', round: entry.round, ballot: entry.ballot, value: entry.value });
  }
}
