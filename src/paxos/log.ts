/**
 * The rounds that this server holds:
 *
 *   below `first`              truncated; a snapshot covers them
 *   `first` to `committed`     chosen, without gaps
 *   `committed` to `end`       accepted, but not known to be chosen; there may be gaps
 *
 * The roles decide what is accepted and committed.
 */
import { invariant } from '../lib/assert';
import type { Round } from './ballot';
import { PaxosError } from './error';
import type { AcceptedValue } from './messages';
import type { PaxosLimits } from './options';

/** One page of log entries, in order. `next` is the round at which the next page starts; -1 if this is the last. */
export interface Page {
  readonly accepted: readonly AcceptedValue[];
  readonly next: Round;
}

export class Log {
  private entries: (AcceptedValue | undefined)[] = [];
  private firstRound: Round;
  private committedRounds: Round;
  private uncommittedBytes = 0;

  /** @param first the lowest round held. All rounds below are chosen */
  constructor(first: Round = 0) {
    this.firstRound = first;
    this.committedRounds = first;
  }

  /** The lowest round that may be held. */
  get first(): Round {
    return this.firstRound;
  }

  /** All rounds below this are chosen. Their values are in the log unless they were truncated. */
  get committed(): Round {
    return this.committedRounds;
  }

  /** One above the highest round held. */
  get end(): Round {
    return this.firstRound + this.entries.length;
  }

  /** The size of all values that are held and not committed. */
  get openBytes(): number {
    return this.uncommittedBytes;
  }

  get(round: Round): AcceptedValue | undefined {
    return round < this.firstRound ? undefined : this.entries[round - this.firstRound];
  }

  /** Replaces the value that was accepted for this round before, if any. */
  set(entry: AcceptedValue): void {
    invariant(entry.round >= this.firstRound, `cannot store round ${entry.round}: the log is truncated past it`);
    const index = entry.round - this.firstRound;
    while (this.entries.length < index) this.entries.push(undefined);
    if (entry.round >= this.committedRounds) this.uncommittedBytes += entry.value.length - this.bytesOf(entry.round);
    this.entries[index] = entry;
  }

  /** Commits the value that is held for the next round. */
  commitNext(): AcceptedValue {
    const entry = this.get(this.committedRounds);
    invariant(entry, `round ${this.committedRounds} is committed, but its value is missing from the log`);
    this.committedRounds += 1;
    this.uncommittedBytes -= entry.value.length;
    return entry;
  }

  /** Truncates the log below the given round. @throws PaxosError `not-committed` */
  cut(below: Round): void {
    if (below > this.committedRounds) {
      const message = `cannot truncate the log at round ${below}: only rounds below ${this.committedRounds} are committed`;
      throw new PaxosError('not-committed', message);
    }
    this.drop(below);
  }

  /** Continues after a snapshot of all rounds below `first`, which must be above `committed`. Keeps entries from `first` on. */
  continueFrom(first: Round): void {
    invariant(first > this.committedRounds, `the snapshot at round ${first} must be ahead of the committed log`);
    this.drop(first);
    this.committedRounds = first;
    this.uncommittedBytes = this.entries.reduce((sum, entry) => sum + (entry?.value.length ?? 0), 0);
  }

  /** Discards the values of all rounds that are accepted but not committed. */
  dropOpen(): void {
    this.entries.length = this.committedRounds - this.firstRound;
    this.uncommittedBytes = 0;
  }

  /** One page of entries, committed or not, starting at round `from`. */
  page(from: Round, limits: PaxosLimits): Page {
    return this.pageBelow(from, this.end, limits);
  }

  /** One page of committed entries, starting at round `from`. */
  committedPage(from: Round, limits: PaxosLimits): readonly AcceptedValue[] {
    return this.pageBelow(from, this.committedRounds, limits).accepted;
  }

  private bytesOf(round: Round): number {
    return this.get(round)?.value.length ?? 0;
  }

  private drop(below: Round): void {
    this.entries = this.entries.slice(Math.max(0, below - this.firstRound));
    this.firstRound = Math.max(below, this.firstRound);
  }

  private pageBelow(from: Round, end: Round, limits: PaxosLimits): Page {
    const accepted: AcceptedValue[] = [];
    let bytes = 0;
    for (let round = Math.max(from, this.firstRound); round < end; round += 1) {
      const entry = this.get(round);
      if (!entry) continue;
      bytes += entry.value.length;
      const full = accepted.length >= limits.pageRounds || bytes > limits.pageBytes;
      if (full && accepted.length > 0) return { accepted, next: round };
      accepted.push(entry);
    }
    return { accepted, next: -1 };
  }
}
