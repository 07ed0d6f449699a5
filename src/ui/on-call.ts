/** What the On call screens of the terminal and the web app share, apart from their wording. */

import type { OnCallRow, OpenAlertRow } from '../chat/values/schedules';

/** The commands that must precede a response to these alerts, because only a room's members can answer its alerts. */
export function joinsFor(alerts: readonly OpenAlertRow[]) {
  const rooms = new Set(alerts.flatMap(({ room, mustJoin }) => (mustJoin ? room : [])));
  return [...rooms].map((room) => ({ type: 'join', room, create: false }) as const);
}

/** Whether the person with this numeric ID is on call in a group now. */
export function isOnCall(person: number, { onCall }: OnCallRow): boolean {
  return onCall.some((one) => one.person === person);
}

/** Puts the groups in which a person is on call first. */
export function ownFirst(groups: readonly OnCallRow[], person: number): readonly OnCallRow[] {
  return groups.toSorted((a, b) => Number(isOnCall(person, b)) - Number(isOnCall(person, a)));
}
