/** Formats the day and time of a message in the browser's locale. */

import { isSameDay } from '../../client/text/dates';
import { toDate } from '../../lib/format';

const CLOCK = new Intl.DateTimeFormat(undefined, { timeStyle: 'short' });

/** Formats a time as `09:10` or `9:10 AM`. A time outside the range of `Date` becomes 0, or `format` would throw. */
export const timeOf = (time: number) => CLOCK.format(toDate(time).getTime() || 0);

/** `Today`, `Yesterday` or the date. */
export function dayOf(time: number, now: number, month: 'long' | 'short' = 'long'): string {
  const date = toDate(now);
  if (isSameDay(time, now)) return 'Today';
  if (isSameDay(time, date.setDate(date.getDate() - 1))) return 'Yesterday';
  return calendarDateOf(time, now, month);
}

/** The date, with its year unless that is the present one. */
export function calendarDateOf(time: number, now: number, month: 'long' | 'short'): string {
  const year = toDate(time).getFullYear() === toDate(now).getFullYear() ? undefined : 'numeric';
  return toDate(time).toLocaleDateString(undefined, {
    weekday: month === 'long' ? month : undefined,
    day: 'numeric',
    month,
    year,
  });
}

/** `Today, 09:10` or `24 Nov, 09:10`. */
export function momentOf(time: number, now: number): string {
  return `${dayOf(time, now, 'short')}, ${timeOf(time)}`;
}
