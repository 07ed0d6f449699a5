/** The browser implementation of `#local-times`: the formats of client/text/dates.ts, but in the browser's locale. */

import { isSameDay } from '../../client/text/dates';
import { toDate } from '../../lib/format';
import { systemClock } from '../../lib/machine';
import { calendarDateOf, timeOf } from './day';

export const clockOf = timeOf;
export const formatDay = (time: number) => toDate(time).toLocaleDateString(undefined, { dateStyle: 'full' });
export const dateOf = (time: number) => calendarDateOf(time, systemClock.wallMs(), 'short');
export const dateTimeOf = (time: number) => `${dateOf(time)}, ${timeOf(time)}`;
export const clockOrDateOf = (time: number, now: number) => (isSameDay(time, now) ? timeOf(time) : dateOf(time));
