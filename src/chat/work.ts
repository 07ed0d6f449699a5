/**
 * The work of a round. A few bytes of a command can cause many events: a new nick is one in each room of its person. So work
 * is measured by what comes out, in the bytes that it may take in a delivery. It follows from the log alone.
 *
 * A round takes commands until its budget is spent. The others are deferred, and their server proposes them again.
 */

import type { EventRun } from './events';
import type { PersonKey } from './ids';

/** What a run takes besides its names and texts. */
const RUN_BYTES = 64;
/** The most bytes that one UTF-16 unit of a name takes. */
const UNIT_BYTES = 3;
/** What an event with a target takes more: the history keeps it a second time. */
const TARGET_BYTES = 256;
/** What a command counts that causes no event. */
const OUTCOME_BYTES = 64;
/** So many bytes cost a person's rate as much as one command. */
export const COMMAND_BYTES = 2048;
/** What looking at one entry of a table counts. */
const SCAN_BYTES = 16;
/** So many people's fan-out fits into one round. */
const SHARES = 64;

export class Work {
  /** Of the round so far, bytes. */
  total = 0;
  /** Each payer's fan-out: the work of all events of a command but the first. Their rate pays for it afterwards. */
  readonly fanOut = new Map<PersonKey, number>();

  /** @param budget bytes @param payerOf whose share of the round an account uses */
  constructor(
    private readonly budget: number,
    private readonly payerOf: (account: PersonKey) => PersonKey,
  ) {}

  get isSpent(): boolean {
    return this.total >= this.budget;
  }

  /** Whether the round has room for one more command of this person. */
  admits(person: PersonKey): boolean {
    if (this.isSpent) return false;
    return this.fanOut.size === 0 || SHARES * (this.fanOut.get(this.payerOf(person)) ?? 0) < this.budget;
  }

  addRun(run: EventRun): void {
    this.total += workOf(run);
  }

  /** Counts commands that caused no event: they were refused, were repeated, or changed something quietly. */
  addOutcomes(count: number): void {
    this.total += OUTCOME_BYTES * count;
  }

  /** Notes what one command of a person caused. @param runs of the round @param first the index of the command's first run */
  charge(person: PersonKey, runs: readonly EventRun[], first: number): void {
    if (runs.length <= first + 1) return;
    const bytes = runs.slice(first + 1).reduce((sum, run) => sum + workOf(run), 0);
    this.owe(person, bytes);
  }

  /** Notes so many more commands that were inside of one. */
  chargeCommands(person: PersonKey, count: number): void {
    if (count > 0) this.owe(person, COMMAND_BYTES * count);
  }

  /** Notes that a command had to look at so many entries of a table. */
  chargeScan(person: PersonKey, entries: number): void {
    if (entries > 0) this.owe(person, SCAN_BYTES * entries);
  }

  private owe(person: PersonKey, bytes: number): void {
    const payer = this.payerOf(person);
    this.fanOut.set(payer, (this.fanOut.get(payer) ?? 0) + bytes);
  }
}

function workOf({ room, nick, texts, target, details = '' }: EventRun): number {
  const units = room.length + nick.length + details.length;
  return RUN_BYTES + UNIT_BYTES * units + texts.bytes.length + texts.count + (target ? TARGET_BYTES : 0);
}
