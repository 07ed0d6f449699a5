/** Formats the day and time of a message in the browser's locale. */

import { isSameDay } from '../../client/text/dates';
import { toDate } from '../../lib/format';

/** `09:10` or `9:10 AM`. */
export const timeOf = new Intl.DateTimeFormat(undefined, { timeStyle: 'short' }).format;
export const fullDayOf = new Intl.DateTimeFormat(undefined, { dateStyle: 'full' }).format;

/** `Today`, `Yesterday` or the date. */
export function dayOf(
  time: number,
  now: number,
  how: Intl.DateTimeFormatOptions = { weekday: 'long', month: 'long' },
): string {
  const date = toDate(now);
  if (isSameDay(time, now)) return 'Today';
  if (isSameDay(time, date.setDate(date.getDate() - 1))) return 'Yesterday';
  const year = toDate(time).getFullYear() === toDate(now).getFullYear() ? undefined : 'numeric';
  return toDate(time).toLocaleDateString(undefined, { ...how, day: 'numeric', year });
}

/** `Today, 09:10` or `24 Nov, 09:10`. */
export function momentOf(time: number, now: number): string {
  return `${dayOf(time, now, { month: 'short' })}, ${timeOf(time)}`;
}
