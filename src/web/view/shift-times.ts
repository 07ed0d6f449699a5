/** Formats the times of shifts, in the browser's locale and time zone. */

import { isSameDay } from '../../client/text/dates';
import { toDate } from '../../lib/format';
import { calendarDateOf, timeOf } from './day';

export const weekdayOf = (time: number) => toDate(time).toLocaleDateString(undefined, { weekday: 'short' });

/** Formats a time as `Mon 11 Jan, 09:00` or `today, 17:00`. People plan their shifts by the weekday. */
export function formatHandover(time: number, now: number): string {
  const day = isSameDay(time, now) ? 'today' : `${weekdayOf(time)} ${calendarDateOf(time, now, 'short')}`;
  return `${day}, ${timeOf(time)}`;
}

/** Formats a shift or an override as `now – Mon 11 Jan, 09:00`. */
export function formatSpan({ from, to }: { from: number; to?: number | undefined }, now: number): string {
  const start = from <= now ? 'now' : formatHandover(from, now);
  return to === undefined ? `from ${start}` : `${start} – ${formatHandover(to, now)}`;
}
