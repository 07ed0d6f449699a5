/** What the urgent messages of people (urgent.ts) and the pages of alerts (escalation.ts) share. */

import { count, listOf, record } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { budgetOwnerOf, isTrustedToPage } from '../../rules/budgets';
import { type UrgentMessage, UrgentMessages } from '../../rules/escalations';
import type { Room } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { type MessageId, table } from '../../state/table';
import { PersonKey, withoutCommand } from '../../values/ids';
import { HOUR_MS, URGENT_PER_HOUR } from '../../values/limits';
import { NOTICE_SENDER_NICK } from '../../values/names';
import type { UrgencyDetails } from '../../values/urgency';
import { timeEscalation } from '../outbox/statistics';

/**
 * When each budget owner sent their latest urgent messages, on the log's monotonic clock, for the hourly limit. Deleted
 * messages still count.
 */
export const UrgentAllowances = table('urgentAllowances', {
  row: record({ payer: PersonKey, sentAt: listOf(count, URGENT_PER_HOUR.trusted) }),
  key: ({ payer }) => payer,
  bounds: (limits) => ({ rows: limits.people }),
  deleteOn: { personForgotten: ['key'] },
  firstFormat: 21,
});

/**
 * How many urgent messages the sender's budget owner may send in an hour, and the times of those sent in the last hour.
 */
export function allowanceOf(state: ChatState, sender: PersonKey, now: number) {
  const budgetOwner = budgetOwnerOf(state, sender);
  const { sentAt = [] } = state.table(UrgentAllowances).get(budgetOwner) ?? {};
  const allowance = URGENT_PER_HOUR[isTrustedToPage(state, budgetOwner) ? 'trusted' : 'member'];
  return { budgetOwner, allowance, sentAt: sentAt.filter((at) => at > now - HOUR_MS) };
}

/**
 * Whether an account has used less than this fraction of its hourly limit of urgent messages.
 * @param now the log's monotonic clock
 */
export function hasAllowance(state: ChatState, sender: PersonKey, now: number, share: number): boolean {
  const { allowance, sentAt } = allowanceOf(state, sender, now);
  return sentAt.length < share * allowance;
}

/** Counts one urgent message or page against an account's hourly limit. */
export function useAllowance(state: ChatState, sender: PersonKey, now: number): void {
  const { budgetOwner, sentAt } = allowanceOf(state, sender, now);
  state.table(UrgentAllowances).put({ payer: budgetOwner, sentAt: [...sentAt, now] });
}

/** Merges the lists round-robin, so that a large group cannot crowd out a small one. Each person appears only once. */
export function inTurns(lists: readonly (readonly number[])[]): readonly number[] {
  const longest = Math.max(...lists.map(({ length }) => length));
  return [...new Set(Array.from({ length: longest }, (_, at) => lists.flatMap((list) => list[at] ?? [])).flat())];
}

/** Stores an urgent message's row, and tells the clients of the people whom it has paged. */
export function saveUrgent(application: Application, row: UrgentMessage): void {
  const { state } = application;
  timeEscalation(application, row);
  state.table(UrgentMessages).put(row);
  for (const { key } of row.called.flatMap((one) => state.personNumbered(one) ?? []))
    application.onAttentionChanged(key, row.room);
}

/**
 * Adds an `urgency` event with the new state of an urgent message. The event has no author, or erasing the person who
 * acknowledged the message would make it look unanswered.
 */
export function announce(
  application: Application,
  message: MessageId,
  details: UrgencyDetails,
  nick = NOTICE_SENDER_NICK,
): void {
  const room = application.state.roomsByKey.get(message.room) as Room;
  application.addEvent(room, withoutCommand(nick), { kind: 'urgency', target: message.index, ...details });
}
