/** Who is called by which urgent message (ADR 81). features/notifications/urgent.ts changes this state, and the rules for pushes read it. */

import { count, listOf, type Of, oneOf, record, text } from '../../lib/schema';
import { maxRoomKeyUnits } from '../state/rooms';
import type { ChatState } from '../state/state';
import { type MessageId, messageKey, table } from '../state/table';
import { VERSION_0_5 } from '../values/cluster';
import { PersonKey } from '../values/ids';
import { DAY_MS, MAX_CALLED, MAX_MENTIONS, MAX_USER_GROUPS, URGENT_PER_HOUR } from '../values/limits';

/** People are given by their numbers. Steps follow the log's wall-clock time, because the monotonic one stands still in an outage. */
const UrgentMessage = record({
  room: text,
  index: count,
  position: count,
  /** The index of the first message of its thread, which may be its own. */
  root: count,
  author: count,
  /** The account whose allowance it has used. */
  payer: PersonKey,
  /** Those whom it mentions by name, or the others in its conversation. */
  people: listOf(count, MAX_MENTIONS),
  /** The groups that it mentions, then the fallbacks that it has reached. Each has been called from `since` on. */
  groups: listOf(record({ group: count, since: count, via: oneOf(['mention', 'fallback']) }), MAX_USER_GROUPS),
  /** Everybody whom a step has called, the latest step first. */
  called: listOf(count, MAX_CALLED),
  /** Resolving an alert acknowledges its message. */
  state: oneOf(['waiting', 'acknowledged', 'unanswered']),
  postedAt: count,
  /** When the next step is due, while it waits. */
  dueAt: count,
  /** When it leaves the inboxes, and can no longer be acknowledged. On the log's monotonic clock. */
  keptUntil: count,
});
export type UrgentMessage = Of<typeof UrgentMessage>;

export const UrgentMessages = table('urgentMessages', {
  row: UrgentMessage,
  key: messageKey,
  indexes: {
    author: ({ author }) => author,
    payer: ({ payer }) => payer,
    state: ({ state }) => state,
    /** The people who are still asked to acknowledge it. */
    asked: ({ state, called }) => (state === 'acknowledged' ? undefined : called),
  },
  // An account keeps an hour's allowance of finished messages, besides those that wait.
  bounds: (limits) => ({ rows: 2 * URGENT_PER_HOUR.member * limits.people, room: maxRoomKeyUnits(limits) }),
  expiresAt: ({ state, keptUntil }) => (state === 'waiting' ? undefined : keptUntil),
  sweepDelayMs: () => DAY_MS,
  message: (row) => row,
  deleteOn: { personErased: ['author'] },
  since: VERSION_0_5,
});

/** The people for whom urgent messages obey pauses, quiet hours and muted rooms like any other. */
export const UrgentOptOuts = table('urgentOptOuts', {
  row: record({ key: PersonKey }),
  key: ({ key }) => key,
  bounds: (limits) => ({ rows: limits.people }),
  deleteOn: { personForgotten: ['key'], personErased: ['key'] },
  since: VERSION_0_5,
});

/** Whether urgent messages get through a person's pauses, quiet hours and muted rooms. */
export function allowsUrgent(state: ChatState, person: PersonKey): boolean {
  return !state.table(UrgentOptOuts).has(person);
}

/** The row of an urgent message, if it has called this person. It may have been acknowledged since. */
export function callOf(state: ChatState, person: PersonKey, message: MessageId): UrgentMessage | undefined {
  const messages = state.table(UrgentMessages);
  const row = messages.size > 0 ? messages.get(messageKey(message)) : undefined;
  return row?.called.includes(state.people.get(person)?.number ?? 0) ? row : undefined;
}
