/**
 * The outcomes of a session's latest commands, in order and without a gap, so that a duplicate command gets its first outcome
 * again. Outcomes that the client has acknowledged are dropped; of the others, only the latest are kept. A duplicate whose
 * outcome was dropped gets no reply, as no client waits for it. (Ongaro's dissertation, section 6.3.)
 */

import { invariant } from '../../lib/assert';
import { lowest } from '../../lib/binary-search';
import { converted, count, listOf, record, type Schema } from '../../lib/schema';
import { Outcome } from '../values/events';

/** The read-only view of an `OutcomeList`. */
export type Outcomes = Readonly<Omit<OutcomeList, 'add' | 'drop'>>;

/** Dropped outcomes stay in the array until they exceed this fraction of it, because removing them one at a time would be slow. */
const DROPPED_SHARE = 1 / 4;

export class OutcomeList {
  private readonly runs: Outcome[];
  /** The index of the first live entry in `runs`. Earlier entries were dropped, and await removal from the array. */
  private first = 0;
  /** Outcomes up to this sequence number have been dropped. */
  droppedThrough: number;

  constructor(runs: Iterable<Outcome> = [], droppedThrough = 0) {
    this.runs = [...runs];
    this.droppedThrough = droppedThrough;
  }

  copy(): OutcomeList {
    return new OutcomeList(this.runs.slice(this.first), this.droppedThrough);
  }

  /** The number of stored entries. One entry may cover several consecutive commands. */
  get size(): number {
    return this.runs.length - this.first;
  }

  *[Symbol.iterator](): Iterator<Outcome> {
    for (let at = this.first; at < this.runs.length; at += 1) yield this.runs[at] as Outcome;
  }

  /** The outcomes of `count` commands from `firstSeq` on, without dropped ones. */
  of(firstSeq: number, count: number): readonly Outcome[] {
    const from = Math.max(firstSeq, this.droppedThrough + 1);
    const through = firstSeq + count - 1;
    const found: Outcome[] = [];
    for (let at = this.indexOf(from); at < this.runs.length; at += 1) {
      const run = this.runs[at] as Outcome;
      if (run.firstSeq > through) break;
      const start = Math.max(run.firstSeq, from);
      const end = Math.min(endOf(run), through);
      const firstPosition = run.firstPosition + (start - run.firstSeq);
      found.push({ ...run, firstSeq: start, count: end - start + 1, firstPosition });
    }
    return found;
  }

  /** Adds the outcome of the next command. */
  add(outcome: Outcome): void {
    const last = this.runs[this.runs.length - 1];
    invariant(!last || endOf(last) + 1 === outcome.firstSeq, 'command outcomes must be recorded in sequence order');
    pushOutcome(this.runs, outcome);
  }

  /** Drops outcomes up to this sequence number. An entry that also covers later commands is kept whole. */
  drop(through: number): void {
    if (through <= this.droppedThrough) return;
    this.droppedThrough = through;
    while (this.first < this.runs.length && endOf(this.runs[this.first] as Outcome) <= through) this.first += 1;
    if (this.first <= this.runs.length * DROPPED_SHARE) return;
    this.runs.splice(0, this.first);
    this.first = 0;
  }

  /** Binary search for the first run that ends at or after this sequence number. */
  private indexOf(seq: number): number {
    return this.first + lowest(this.size, (at) => endOf(this.runs[this.first + at] as Outcome) >= seq);
  }
}

/** How outcomes are stored in a snapshot. */
export const Outcomes: Schema<Outcomes> = {
  ...converted(
    record({ runs: listOf(Outcome), droppedThrough: count }),
    ({ runs, droppedThrough }): Outcomes => new OutcomeList(runs, droppedThrough),
    (outcomes) => ({ runs: [...outcomes], droppedThrough: outcomes.droppedThrough }),
  ),
  // The digest can skip the outcomes themselves: each was hashed in the round that produced it (machine.ts).
  digested: ({ size, droppedThrough }) => [size, droppedThrough],
};

/** Adds an outcome to a list, merged with the last one if it continues it. */
export function pushOutcome(outcomes: Outcome[], next: Outcome): void {
  const last = outcomes[outcomes.length - 1];
  if (!last || !continues(last, next)) outcomes.push(next);
  else {
    // Copy field by field: spreading takes ten times as long, and this runs for each command.
    const { session, firstSeq, count, round, firstPosition } = last;
    outcomes[outcomes.length - 1] = { session, firstSeq, count: count + next.count, round, firstPosition };
  }
}

/** Whether two outcomes can be merged into one. */
function continues(last: Outcome, next: Outcome): boolean {
  return (
    last.session === next.session &&
    !last.refusal &&
    !next.refusal &&
    last.round === next.round &&
    last.firstSeq + last.count === next.firstSeq &&
    last.firstPosition + last.count === next.firstPosition
  );
}

function endOf({ firstSeq, count }: Outcome): number {
  return firstSeq + count - 1;
}
