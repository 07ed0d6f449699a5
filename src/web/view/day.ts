/** Names the day of a message. */

import { formatDay, isSameDay } from '../../client/text/dates';
import { toDate } from '../../lib/format';

/** `Today`, `Yesterday` or the date. */
export function dayOf(time: number, now: number, length?: 'short'): string {
  const date = toDate(now);
  if (isSameDay(time, now)) return 'Today';
  if (isSameDay(time, date.setDate(date.getDate() - 1))) return 'Yesterday';
  const text = formatDay(time).replace(` ${toDate(now).getFullYear()}`, '');
  return length ? text.replace(/^\w+, (\d+ \w{3})[a-z]*/, '$1') : text;
}
