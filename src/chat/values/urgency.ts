/** What everybody in a room sees of an urgent message's state (ADR 81). Each change is an `urgency` event about the message. */

import { count, listOf, type Of, oneOf, optional, record, text, type ValuesOf } from '../../lib/schema';
import { MAX_MENTIONS } from './limits';

/** The numbers of the people and groups whom an urgent message is for. */
export const Callees = record({ people: listOf(count, MAX_MENTIONS), groups: listOf(count, MAX_MENTIONS + 1) });
export type Callees = Of<typeof Callees>;

export const URGENCY_DETAILS = {
  /**
   * `over-allowance` and `no-recipient`: it called nobody, as it was beyond its sender's allowance, or named nobody. For an alert,
   * `held`: others of its sender are calling the same people; `resolved`: it ended before anybody acknowledged it.
   */
  state: oneOf(['waiting', 'acknowledged', 'unanswered', 'over-allowance', 'no-recipient', 'held', 'resolved']),
  /** While it waits: the numbers of the people whom this step has called. */
  called: optional(listOf(count)),
  /** While it waits: how many more it would have called, but for the limit of one step. */
  leftOut: optional(count),
  /** While it waits: the names of the fallback groups that are called by now, and of the groups in which nobody can be called. */
  fallbacks: optional(listOf(text)),
  emptyGroups: optional(listOf(text)),
  /** The number of the person who acknowledged it. The event's `nick` is theirs. */
  byPerson: optional(count),
};
export type UrgencyDetails = ValuesOf<typeof URGENCY_DETAILS>;

/** The latest `urgency` event of a message. `time` is in milliseconds since the epoch. */
export type Urgency = UrgencyDetails & { readonly nick: string; readonly time: number };

/** Whether somebody can still acknowledge the message. */
export function isOpen(urgency: Pick<Urgency, 'state'> | undefined): boolean {
  return urgency?.state === 'waiting' || urgency?.state === 'unanswered';
}

/** Words the state, as in "acknowledged by bob". @param whom the names of the called people; by default they are counted */
export function formatUrgency(
  { state, called = [], leftOut, fallbacks = [], emptyGroups = [], nick }: Omit<Urgency, 'time'>,
  whom = `${called.length} ${called.length === 1 ? 'person' : 'people'}`,
): string {
  if (state === 'acknowledged') return `acknowledged by ${nick}`;
  if (state === 'unanswered') return 'unanswered';
  if (state === 'resolved') return 'resolved before anybody acknowledged it';
  if (state === 'held') return 'called nobody: other alerts were already calling';
  if (state === 'over-allowance') return 'called nobody: too many urgent messages in this hour';
  if (state === 'no-recipient') return 'called nobody: it mentions no person or group';
  const names = (groups: readonly string[]) => groups.map((name) => `@${name}`).join(', ');
  return [
    called.length > 0 ? `waiting for ${whom}` : 'waiting, but nobody can be called',
    leftOut ? `${leftOut} more are not called, as that would be too many` : [],
    emptyGroups.length > 0 ? `${names(emptyGroups)} called nobody` : [],
    fallbacks.length > 0 ? `escalated to ${names(fallbacks)}` : [],
  ]
    .flat()
    .join('; ');
}
