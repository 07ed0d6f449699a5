/**
 * Limits the work done in one round. A small command can cause many events: a nick change causes one in each of the person's
 * rooms. So work is measured by output, as the bytes needed to deliver it. It is derived from the log alone.
 *
 * A round accepts commands until its budget is spent. The rest are deferred, and their server proposes them again.
 */

import type { EventRun } from '../values/events';
import type { PersonKey } from '../values/ids';

/** The fixed cost of an `EventRun` (one event or a batch of messages), in addition to its names and texts. */
const RUN_BYTES = 64;
/** The most bytes that one UTF-16 unit of a name takes. */
const UNIT_BYTES = 3;
/** The extra cost of an event that refers to an earlier message, because the history stores it twice. */
const TARGET_BYTES = 256;
/** The cost of a command that causes no event. */
const OUTCOME_BYTES = 64;
/** Converts work, measured in bytes of output, for rate limiting: this many bytes count as one command. */
export const COMMAND_BYTES = 2048;
/** The cost of adding a message to one inbox. */
const RECIPIENT_BYTES = 64;
/** The cost of writing one table entry. */
const ROW_BYTES = 64;
/** The cost of scanning one table entry. */
const SCAN_BYTES = 16;
/**
 * One person may use 1 / `SHARES` of a round's work budget for table scans and for events beyond one per command. Their
 * further commands wait for a later round.
 */
const SHARES = 64;

export class WorkBudget {
  /** The work of the round so far, in bytes. */
  total = 0;
  /** Per person, the cost of their commands beyond the first event of each. Charged to their rate limit after the round. */
  readonly fanOut = new Map<PersonKey, number>();

  /**
   * @param budget the most work that the round accepts, in bytes
   * @param budgetOwnerOf maps an account to its budget owner, such as a bot to its owner
   */
  constructor(
    private readonly budget: number,
    private readonly budgetOwnerOf: (account: PersonKey) => PersonKey,
  ) {}

  get isSpent(): boolean {
    return this.total >= this.budget;
  }

  /** Whether the round's work budget allows one more command of this person. */
  admits(person: PersonKey): boolean {
    if (this.isSpent) return false;
    return this.fanOut.size === 0 || SHARES * (this.fanOut.get(this.budgetOwnerOf(person)) ?? 0) < this.budget;
  }

  addRun(run: EventRun): void {
    this.total += workOf(run);
  }

  /** Counts commands that caused no event: refused ones, duplicates, and silent state changes. */
  addOutcomes(count: number): void {
    this.total += OUTCOME_BYTES * count;
  }

  /** Charges a person for the extra events of a command that caused several. `first` is the index of its first event in `runs`. */
  charge(person: PersonKey, runs: readonly EventRun[], first: number): void {
    if (runs.length <= first + 1) return;
    const bytes = runs.slice(first + 1).reduce((sum, run) => sum + workOf(run), 0);
    this.addFanOut(person, bytes);
  }

  /** Charges a person for additional commands that were wrapped inside one command. */
  chargeCommands(person: PersonKey, count: number): void {
    if (count > 0) this.addFanOut(person, COMMAND_BYTES * count);
  }

  /** Charges a person for a command that scanned this many table entries. */
  chargeScan(person: PersonKey, entries: number): void {
    if (entries > 0) this.addFanOut(person, SCAN_BYTES * entries);
  }

  /** Charges a person for a command that may write this many table entries. */
  chargeRows(person: PersonKey, rows: number): void {
    this.total += ROW_BYTES * rows;
    this.addFanOut(person, ROW_BYTES * rows);
  }

  /** Charges a person for a message that notifies this many people. */
  chargeRecipients(person: PersonKey, count: number): void {
    this.total += RECIPIENT_BYTES * count;
    if (count > 1) this.addFanOut(person, RECIPIENT_BYTES * (count - 1));
  }

  private addFanOut(person: PersonKey, bytes: number): void {
    const budgetOwner = this.budgetOwnerOf(person);
    this.fanOut.set(budgetOwner, (this.fanOut.get(budgetOwner) ?? 0) + bytes);
  }
}

function workOf({ room, nick, texts, target, details = '' }: EventRun): number {
  const units = room.length + nick.length + details.length;
  return RUN_BYTES + UNIT_BYTES * units + texts.bytes.length + texts.count + (target ? TARGET_BYTES : 0);
}
