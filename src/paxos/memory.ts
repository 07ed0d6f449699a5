/**
 * What must survive a crash: promise, incarnation, standing, crash vector, what the peers said, and the log. Collects
 * the changes, so that each call makes at most one write.
 *
 * Always holds: promise and incarnation only grow within a generation, and no value is held in a ballot above the promise.
 */
import { invariant } from '../lib/assert';
import {
  type Ballot,
  compareBallots,
  floorOf,
  generationOf,
  NO_BALLOT,
  type Round,
  type ServerId,
  showBallot,
} from './ballot';
import type { DurableWrite, HardState, StoredState } from './effects';
import { PaxosError } from './error';
import { Log } from './log';
import type { AcceptedValue, CrashVector, Spoken, Standing } from './messages';

const NOTHING_SPOKEN: Spoken = { ballot: NO_BALLOT, votes: 0 };

export class Memory {
  readonly log: Log;
  private highestPromise: Ballot = NO_BALLOT;
  private ownIncarnation = 0;
  private ownStanding: Standing = 'new';
  private incarnations: CrashVector;
  /** In the order of the crash vector. This server's own place counts its own votes. */
  private spoken: Spoken[];
  private members: HardState['members'];

  private unsavedValues: AcceptedValue[] = [];
  private unsavedCut: Round | undefined;
  /** Something changed that must be durable before the next message leaves. */
  private mustWrite = false;
  /** Something changed that can wait for the next write: how far rounds are committed, what the peers said. */
  private hintsChanged = false;

  /** @param position this server's place in the crash vector; -1: it is no member */
  constructor(
    private position: number,
    servers: number,
    stored: StoredState | undefined,
  ) {
    this.incarnations = new Array<number>(servers).fill(0);
    this.spoken = new Array<Spoken>(servers).fill(NOTHING_SPOKEN);
    this.log = new Log(stored?.first);
    if (stored) this.load(stored);
  }

  /** The highest ballot promised. Nothing lower is promised or accepted any more. */
  get promised(): Ballot {
    return this.highestPromise;
  }

  /** 0: this server has none yet. */
  get incarnation(): number {
    return this.ownIncarnation;
  }

  get standing(): Standing {
    return this.ownStanding;
  }

  get vector(): CrashVector {
    return this.incarnations;
  }

  /** How many values this server has accepted in its incarnation. */
  get votes(): number {
    return this.spokenBy(this.position).votes;
  }

  get committed(): Round {
    return this.log.committed;
  }

  get generation(): number {
    return this.members?.generation ?? 0;
  }

  /** The incarnation in which each member begins this generation. */
  get firstIncarnation(): number {
    return floorOf(this.generation).counter + 1;
  }

  /** What the tickets of this server call its disk; '' if it has issued none. */
  get disk(): string {
    return this.members?.disk ?? '';
  }

  /** @param servers the present members */
  nameDisk(disk: string, servers: readonly ServerId[]): void {
    this.members = { generation: this.generation, servers, disk };
    this.mustWrite = true;
  }

  /** Begins a generation, in which nobody has promised or accepted anything. Only the committed rounds stay. */
  enter(generation: number, servers: readonly ServerId[], me: ServerId, standing: Standing): void {
    this.members = { generation, servers, disk: this.disk };
    this.position = servers.indexOf(me);
    this.log.dropOpen();
    this.promise(floorOf(generation));
    this.ownStanding = standing;
    this.ownIncarnation = standing === 'recovering' ? 0 : this.firstIncarnation;
    this.incarnations = servers.map(() => this.ownIncarnation);
    this.spoken = servers.map(() => NOTHING_SPOKEN);
  }

  promise(ballot: Ballot): void {
    const order = compareBallots(ballot, this.highestPromise);
    invariant(order >= 0, `promised ${showBallot(this.highestPromise)}, so ${showBallot(ballot)} is refused`);
    if (order === 0) return;
    this.highestPromise = ballot;
    this.mustWrite = true;
  }

  /**
   * Holds a value that was accepted here, or that is known to be chosen. Its ballot must have had a leader, so this
   * server promises the ballot as well. That deposes only leaders of lower ballots, who are outdated anyway.
   */
  hold(entry: AcceptedValue): void {
    if (compareBallots(entry.ballot, this.highestPromise) > 0) this.highestPromise = entry.ballot;
    this.log.set(entry);
    this.unsavedValues.push(entry);
    this.mustWrite = true;
  }

  /** Holds a value that this server is about to vote for, and counts the vote. */
  accept(entry: AcceptedValue): void {
    this.hold(entry);
    this.noteSpoken(this.position, entry.ballot, this.votes + 1);
  }

  commitNext(): AcceptedValue {
    this.hintsChanged = true;
    return this.log.commitNext();
  }

  /** Drops all rounds below, which a snapshot replaces. The promise stays. */
  cut(below: Round): void {
    if (below <= this.log.first) return;
    this.log.cut(below);
    this.unsavedCut = below;
  }

  /** Continues from a snapshot of all rounds below `first`, which is above what was committed. */
  continueFrom(first: Round): void {
    this.log.continueFrom(first);
    this.unsavedCut = first;
    this.mustWrite = true;
  }

  become(standing: Standing, incarnation: number): void {
    invariant(incarnation >= this.ownIncarnation, 'an incarnation never goes back');
    this.ownStanding = standing;
    this.ownIncarnation = incarnation;
    this.noteIncarnation(this.position, incarnation);
    this.mustWrite = true;
  }

  /**
   * Takes over every incarnation that is higher than the one known here. A server without an incarnation of its own takes over
   * none: if it lost its memory again, nobody could tell that it no longer knows them.
   * @returns whether any was higher
   */
  merge(vector: CrashVector): boolean {
    if (this.ownIncarnation === 0) return false;
    let raised = false;
    for (const [position, incarnation] of vector.entries())
      raised = this.noteIncarnation(position, incarnation) || raised;
    return raised;
  }

  /** Notes the incarnation of one server. @returns whether it was higher than the one known here */
  noteIncarnation(position: number, incarnation: number): boolean {
    if (position >= this.incarnations.length || incarnation <= (this.incarnations[position] ?? 0)) return false;
    this.incarnations = this.incarnations.with(position, incarnation);
    this.spoken[position] = NOTHING_SPOKEN;
    this.hintsChanged = true;
    return true;
  }

  /** Notes that a server, in its present incarnation, promised this ballot or voted in it, and has accepted so many values. */
  noteSpoken(position: number, ballot: Ballot, votes: number): void {
    const before = this.spokenBy(position);
    const highest = compareBallots(ballot, before.ballot) > 0 ? ballot : before.ballot;
    if (highest === before.ballot && votes <= before.votes) return;
    this.spoken[position] = { ballot: highest, votes: Math.max(votes, before.votes) };
    this.hintsChanged = true;
  }

  /** What a server has said in its present incarnation. */
  spokenBy(position: number): Spoken {
    return this.spoken[position] ?? NOTHING_SPOKEN;
  }

  /** Whether everything that this server said is in its memory. */
  remembers({ ballot, votes }: Spoken): boolean {
    return compareBallots(ballot, this.highestPromise) <= 0 && votes <= this.votes;
  }

  /** Whether something must be written before the messages of this call leave. */
  get writeDue(): boolean {
    return this.mustWrite || this.unsavedCut !== undefined;
  }

  /** Makes this call also write the changes that could have waited. @returns whether there are any */
  saveHints(): boolean {
    this.mustWrite = this.mustWrite || this.hintsChanged;
    return this.hintsChanged;
  }

  /** Everything that changed since the last write. */
  takeWrite(): DurableWrite {
    const write: { state?: HardState; accepted?: readonly AcceptedValue[]; cut?: Round } = {};
    if (this.mustWrite || this.hintsChanged) write.state = this.state();
    if (this.unsavedValues.length > 0) {
      write.accepted = this.unsavedValues;
      this.unsavedValues = [];
    }
    if (this.unsavedCut !== undefined) write.cut = this.unsavedCut;
    this.unsavedCut = undefined;
    this.mustWrite = false;
    this.hintsChanged = false;
    return write;
  }

  private state(): HardState {
    return {
      promised: this.highestPromise,
      committed: this.log.committed,
      incarnation: this.ownIncarnation,
      standing: this.ownStanding,
      vector: this.incarnations,
      spoken: [...this.spoken],
      ...(this.members && { members: this.members }),
    };
  }

  private load({ state, accepted }: StoredState): void {
    const servers = this.incarnations.length;
    if (state.vector.length !== servers) {
      const message = `the stored state is of ${state.vector.length} servers, the cluster has ${servers}`;
      throw new PaxosError('bad-state', message);
    }
    this.highestPromise = state.promised;
    this.ownIncarnation = state.incarnation;
    // The disk may be an older copy. The peers know.
    this.ownStanding = state.standing === 'voter' ? 'starting' : state.standing;
    this.incarnations = state.vector;
    for (const [position, spoken] of state.spoken.entries()) this.spoken[position] = spoken;
    this.members = state.members;
    for (const entry of accepted) {
      const isVoid = entry.round >= state.committed && generationOf(entry.ballot.counter) < this.generation;
      if (!isVoid) this.log.set(entry);
    }
    while (this.log.committed < state.committed) this.log.commitNext();
  }
}
