/** Checks that a command has the same outcome each time that it appears in the log. */
import type { Outcome } from '../../../src/chat/values/events';
import { Violation } from './trace';

export class Repeats {
  /** The outcome of each command, by session and sequence number. */
  private readonly seen = new Map<string, string>();

  /** Checks each outcome against any earlier one of the same command. @returns how many commands had been seen before */
  check(outcomes: readonly Outcome[]): number {
    let repeated = 0;
    for (const { session, firstSeq, count, round, firstPosition, refusal } of outcomes) {
      // The servers forget a session's outcomes when it ends, so a command that is resent afterwards is rightly refused with
      // `session-gone`.
      if (refusal?.code === 'session-gone') continue;
      for (let offset = 0; offset < count; offset += 1) {
        const command = `${session} ${firstSeq + offset}`;
        const outcome = `round ${round}, position ${firstPosition + offset}${refusal ? `, ${refusal.code}` : ''}`;
        const before = this.seen.get(command);
        this.seen.set(command, outcome);
        if (before === undefined) continue;
        repeated += 1;
        if (before !== outcome) throw new Violation('repeats', `command ${command} was ${before}, and is ${outcome}`);
      }
    }
    return repeated;
  }
}
