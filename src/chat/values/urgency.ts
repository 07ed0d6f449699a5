/**
 * The state of an urgent message, as everybody in its room sees it (ADR 81). An urgent message pages its recipients
 * until one of them acknowledges it. Each change of state is an `urgency` event that refers to the message.
 */

import { count, listOf, type Of, oneOf, optional, record, text, type ValuesOf } from '../../lib/schema';
import { MAX_MENTIONS } from './limits';

/** The recipients of an urgent message: the numeric IDs of the people and groups that it pages. */
export const PageRecipients = record({ people: listOf(count, MAX_MENTIONS), groups: listOf(count, MAX_MENTIONS + 1) });
export type PageRecipients = Of<typeof PageRecipients>;

export const URGENCY_DETAILS = {
  /**
   * `over-allowance`: nobody was paged, because the sender had reached the hourly limit. `no-recipient`: the message
   * mentioned nobody to page. Two states apply only to alerts. `held`: other alerts of the same sender are already
   * paging these people. `resolved`: the alert ended before anybody acknowledged it.
   */
  state: oneOf(['waiting', 'acknowledged', 'unanswered', 'over-allowance', 'no-recipient', 'held', 'resolved']),
  /** In the state `waiting`: the numeric IDs of the people whom this step of the escalation has paged. */
  called: optional(listOf(count)),
  /** In the state `waiting`: how many more people would have been paged without the limit for one step. */
  leftOut: optional(count),
  /**
   * In the state `waiting`: the names of the fallback groups paged so far, and of the groups in which nobody can be
   * paged.
   */
  fallbacks: optional(listOf(text)),
  emptyGroups: optional(listOf(text)),
  /** The numeric ID of the person who acknowledged the message. The event's `nick` is that person's nick. */
  byPerson: optional(count),
};
export type UrgencyDetails = ValuesOf<typeof URGENCY_DETAILS>;

/** The latest `urgency` event of a message. `time` is in milliseconds since the epoch. */
export type Urgency = UrgencyDetails & { readonly nick: string; readonly time: number };

/** Whether somebody can still acknowledge the message. */
export function isOpen(urgency: Pick<Urgency, 'state'> | undefined): boolean {
  return urgency?.state === 'waiting' || urgency?.state === 'unanswered';
}

/**
 * Formats an urgent message's state, as in "acknowledged by bob".
 * @param whom the names of the paged people; by default, their number
 */
export function formatUrgency(
  { state, called = [], leftOut, fallbacks = [], emptyGroups = [], nick }: Omit<Urgency, 'time'>,
  whom = `${called.length} ${called.length === 1 ? 'person' : 'people'}`,
): string {
  if (state === 'acknowledged') return `acknowledged by ${nick}`;
  if (state === 'unanswered') return 'unanswered';
  if (state === 'resolved') return 'resolved before anybody acknowledged it';
  if (state === 'held') return 'paged nobody: other alerts were already paging';
  if (state === 'over-allowance') return 'paged nobody: too many urgent messages in this hour';
  if (state === 'no-recipient') return 'paged nobody: it mentions nobody else in this room';
  const names = (groups: readonly string[]) => groups.map((name) => `@${name}`).join(', ');
  return [
    called.length > 0 ? `waiting for ${whom}` : 'waiting, but nobody can be paged',
    leftOut ? `${leftOut} more are not paged, as that would be too many` : [],
    emptyGroups.length > 0 ? `${names(emptyGroups)} paged nobody` : [],
    fallbacks.length > 0 ? `escalated to ${names(fallbacks)}` : [],
  ]
    .flat()
    .join('; ');
}
