/** Names the day of a message. */

import { clockOf, formatDay, isSameDay } from '../../client/text/dates';
import { toDate } from '../../lib/format';

/** `Today`, `Yesterday` or the date. */
export function dayOf(time: number, now: number): string {
  const date = toDate(now);
  if (isSameDay(time, now)) return 'Today';
  if (isSameDay(time, date.setDate(date.getDate() - 1))) return 'Yesterday';
  return formatDay(time).replace(` ${toDate(now).getFullYear()}`, '');
}

/** `Today, 09:10` or `24 Nov, 09:10`. */
export function momentOf(time: number, now: number): string {
  const day = dayOf(time, now).replace(/^\w+, (\d+ \w{3})[a-z]*/, '$1');
  return `${day}, ${clockOf(time)}`;
}
