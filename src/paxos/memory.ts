/**
 * A replica's durable state: promise, incarnation, standing, crash vector, each server's reported promises and votes, and the
 * log. Batches the changes, so that each call to the replica makes at most one write.
 *
 * Invariant: promise and incarnation only grow within a generation, and no value is held in a ballot above the promise.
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
import type { AcceptedValue, CrashVector, VoterStanding, VoteSummary } from './messages';

const NO_VOTES: VoteSummary = { ballot: NO_BALLOT, votes: 0 };

export class Memory {
  readonly log: Log;
  private highestPromise: Ballot = NO_BALLOT;
  private ownIncarnation = 0;
  private ownStanding: VoterStanding = 'new';
  private incarnations: CrashVector;
  /** Each member's highest ballot and number of accepted values, in order of server ID. Includes this server. */
  private voteSummary: VoteSummary[];
  private members: HardState['members'];
  /** The commit position that was stored on disk at the start. If the log's is lower, disk damage has destroyed committed rounds. */
  private storedCommitted = 0;
  /** Values read from disk that cannot be added to the in-memory log yet, because disk damage has destroyed an earlier committed round. */
  private readonly behindGap = new Map<Round, AcceptedValue>();

  private unsavedValues: AcceptedValue[] = [];
  private unsavedCut: Round | undefined;
  /** True if a change must be durable before the next message is sent. */
  private mustWrite = false;
  /** True if there are changes that can wait for the next write: the commit position, or what the peers reported. */
  private hintsChanged = false;

  /** @param position this server's index in the sorted list of members; -1 if it is not a member */
  constructor(
    private position: number,
    servers: number,
    stored: StoredState | undefined,
  ) {
    this.incarnations = new Array<number>(servers).fill(0);
    this.voteSummary = new Array<VoteSummary>(servers).fill(NO_VOTES);
    this.log = new Log(stored?.first);
    if (stored) this.load(stored);
  }

  /** The highest ballot that this server has promised. It will not promise or accept anything in a lower ballot. */
  get promised(): Ballot {
    return this.highestPromise;
  }

  /** This server's incarnation number, which increases each time it loses its stored state. 0 until one is assigned. */
  get incarnation(): number {
    return this.ownIncarnation;
  }

  get standing(): VoterStanding {
    return this.ownStanding;
  }

  get vector(): CrashVector {
    return this.incarnations;
  }

  /** How many values this server has accepted since it last lost its state or the membership changed. */
  get votes(): number {
    return this.voteSummaryOf(this.position).votes;
  }

  get committed(): Round {
    return this.log.committed;
  }

  /** Whether rounds that were committed before the start are still missing. Until it has them, this server must not vote. */
  get hasGaps(): boolean {
    return this.log.committed < this.storedCommitted;
  }

  /** Whether the next round was already committed before the restart and its value is in the log, so it needs no new votes. */
  get hasNextCommitted(): boolean {
    return this.hasGaps && this.log.get(this.log.committed) !== undefined;
  }

  get generation(): number {
    return this.members?.generation ?? 0;
  }

  /** The incarnation number with which every member starts after the latest membership change. */
  get firstIncarnation(): number {
    return floorOf(this.generation).counter + 1;
  }

  /** The unique ID of this server's disk, by which membership changes identify it; '' until the first `issueTicket`. */
  get disk(): string {
    return this.members?.disk ?? '';
  }

  /** Stores an ID for this server's disk. @param servers the current members, which are stored with it */
  nameDisk(disk: string, servers: readonly ServerId[]): void {
    this.members = { generation: this.generation, servers, disk };
    this.mustWrite = true;
  }

  /** Switches to a new set of members, who have not promised or accepted anything yet. Only the committed rounds are kept. */
  enter(generation: number, servers: readonly ServerId[], me: ServerId, standing: VoterStanding): void {
    this.members = { generation, servers, disk: this.disk };
    this.position = servers.indexOf(me);
    this.log.dropOpen();
    this.promise(floorOf(generation));
    this.ownStanding = standing;
    this.ownIncarnation = standing === 'recovering' ? 0 : this.firstIncarnation;
    this.incarnations = servers.map(() => this.ownIncarnation);
    this.voteSummary = servers.map(() => NO_VOTES);
  }

  promise(ballot: Ballot): void {
    const order = compareBallots(ballot, this.highestPromise);
    invariant(order >= 0, `ballot ${showBallot(ballot)} is below the promised ${showBallot(this.highestPromise)}`);
    if (order === 0) return;
    this.highestPromise = ballot;
    this.mustWrite = true;
  }

  /**
   * Stores a value that was accepted here or is known to be chosen, and raises the promise to the value's ballot. That ballot
   * must have had a leader, so the promise deposes only leaders of lower ballots, which are already outdated.
   */
  hold(entry: AcceptedValue): void {
    if (compareBallots(entry.ballot, this.highestPromise) > 0) this.highestPromise = entry.ballot;
    this.log.set(entry);
    this.unsavedValues.push(entry);
    this.mustWrite = true;
  }

  /** Stores a value that this server is about to vote for, and increments this server's vote count. */
  accept(entry: AcceptedValue): void {
    this.hold(entry);
    this.noteVoteSummary(this.position, entry.ballot, this.votes + 1);
  }

  commitNext(): AcceptedValue {
    this.hintsChanged = true;
    const entry = this.log.commitNext();
    this.advanceBehindGap();
    return entry;
  }

  /** Truncates the log below a round, because a snapshot covers those rounds. The promise is kept. */
  cut(below: Round): void {
    if (below <= this.log.first) return;
    this.log.cut(below);
    this.unsavedCut = below;
  }

  /** Continues the log after a snapshot of all rounds below `first`, which must be above the commit position. */
  continueFrom(first: Round): void {
    this.log.continueFrom(first);
    this.advanceBehindGap();
    this.unsavedCut = first;
    this.mustWrite = true;
  }

  become(standing: VoterStanding, incarnation: number): void {
    invariant(incarnation >= this.ownIncarnation, "a server's incarnation number must never decrease");
    this.ownStanding = standing;
    this.ownIncarnation = incarnation;
    this.noteIncarnation(this.position, incarnation);
    this.mustWrite = true;
  }

  /**
   * Merges a peer's crash vector (the highest known incarnation of each server) into this server's, keeping the higher
   * entries. Does nothing while this server has no incarnation number of its own: if it then lost its state, no peer
   * could detect that it had forgotten the merged entries.
   * @returns whether any entry was raised
   */
  merge(vector: CrashVector): boolean {
    if (this.ownIncarnation === 0) return false;
    let raised = false;
    for (const [position, incarnation] of vector.entries())
      raised = this.noteIncarnation(position, incarnation) || raised;
    return raised;
  }

  /**
   * Records the incarnation number of the member at index `position`, unless a higher or equal one is known.
   * @returns whether the recorded number increased
   */
  noteIncarnation(position: number, incarnation: number): boolean {
    if (position >= this.incarnations.length || incarnation <= (this.incarnations[position] ?? 0)) return false;
    this.incarnations = this.incarnations.with(position, incarnation);
    this.voteSummary[position] = NO_VOTES;
    this.hintsChanged = true;
    return true;
  }

  /** Records that a member has promised or voted in `ballot`, and has accepted `votes` values since it last lost its state. */
  noteVoteSummary(position: number, ballot: Ballot, votes: number): void {
    const before = this.voteSummaryOf(position);
    const highest = compareBallots(ballot, before.ballot) > 0 ? ballot : before.ballot;
    if (highest === before.ballot && votes <= before.votes) return;
    this.voteSummary[position] = { ballot: highest, votes: Math.max(votes, before.votes) };
    this.hintsChanged = true;
  }

  /** The highest ballot and the vote count that a server has reported in its current incarnation. */
  voteSummaryOf(position: number): VoteSummary {
    return this.voteSummary[position] ?? NO_VOTES;
  }

  /** Whether this server's state includes the promise and votes that a peer has recorded for it. False means an outdated disk. */
  remembers({ ballot, votes }: VoteSummary): boolean {
    return compareBallots(ballot, this.highestPromise) <= 0 && votes <= this.votes;
  }

  /** Whether the current call must end with a write to disk. */
  get writeDue(): boolean {
    return this.mustWrite || this.unsavedCut !== undefined;
  }

  /**
   * Requests a disk write for changes that normally wait for the next write, such as how many rounds are committed.
   * @returns whether there are such changes
   */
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
      committed: Math.max(this.log.committed, this.storedCommitted),
      incarnation: this.ownIncarnation,
      standing: this.ownStanding,
      vector: this.incarnations,
      voteSummary: [...this.voteSummary],
      ...(this.members && { members: this.members }),
    };
  }

  private load({ state, accepted }: StoredState): void {
    const servers = this.incarnations.length;
    if (state.vector.length !== servers) {
      const message = `the stored Paxos state is for ${state.vector.length} servers, but the cluster has ${servers}`;
      throw new PaxosError('bad-state', message);
    }
    this.highestPromise = state.promised;
    this.ownIncarnation = state.incarnation;
    // The disk may have been restored from a backup, so do not vote until the peers confirm that it is current.
    this.ownStanding = state.standing === 'voter' ? 'starting' : state.standing;
    this.incarnations = state.vector;
    for (const [position, voteSummary] of state.voteSummary.entries()) this.voteSummary[position] = voteSummary;
    this.members = state.members;
    for (const entry of accepted) {
      const isVoid = entry.round >= state.committed && generationOf(entry.ballot.counter) < this.generation;
      if (!isVoid) this.behindGap.set(entry.round, entry);
    }
    this.storedCommitted = state.committed;
    this.advanceBehindGap();
    while (this.hasNextCommitted) {
      this.log.commitNext();
      this.advanceBehindGap();
    }
  }

  /**
   * Moves values from `behindGap` into the log while lost rounds are being fetched: the value of the next round, if it
   * is there, and all remaining values once no committed round is missing.
   */
  private advanceBehindGap(): void {
    if (this.behindGap.size === 0) return;
    const { committed } = this.log;
    for (const entry of this.hasGaps ? [this.behindGap.get(committed)] : this.behindGap.values())
      if (entry && entry.round >= committed) this.log.set(entry);
    if (!this.hasGaps) this.behindGap.clear();
  }
}
