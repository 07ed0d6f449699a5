/** Whether a person's notifications are paused. The result depends on the time zone database, so the state machine must not use it. */

import { attempt } from '../../../lib/attempt';
import { getOrInsert } from '../../../lib/multimap';
import { DAY_MS } from '../../values/limits';
import type { OwnSettings } from './settings';

/**
 * A cache of time formatters, which are slow to create. The keys are the lower-case names of zones that exist, so there
 * are a few hundred at most.
 */
const clocks = new Map<string, Intl.DateTimeFormat>();

/** Formats a time of day in this zone as `07:05`; undefined if there is no such zone. */
export function clockIn(timeZone: string): Intl.DateTimeFormat | undefined {
  const create = () =>
    new Intl.DateTimeFormat('en-GB', { timeZone, hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
  return attempt(() => getOrInsert(clocks, timeZone.toLowerCase(), create));
}

export function isTimeZone(name: string): boolean {
  return clockIn(name) !== undefined;
}

/** Whether a pause or quiet hours suppress pushes, bells and desktop notifications at `time`, in milliseconds since the epoch. */
export function isPaused(
  { pausedUntil, quietHours, timeZone }: Pick<OwnSettings, 'pausedUntil' | 'quietHours' | 'timeZone'>,
  time: number,
): boolean {
  if (time < pausedUntil) return true;
  const clock = quietHours && clockIn(quietHours.timeZone ?? timeZone);
  if (!quietHours || !clock) return false;
  const { from, to, resumedAt } = quietHours;
  const sinceStart = (timeOfDay: string) => (msOf(timeOfDay) - msOf(from) + DAY_MS) % DAY_MS;
  const lastStart = (at: number) => at - sinceStart(clock.format(at));
  if (time - lastStart(time) >= sinceStart(to)) return false;
  // Quiet hours apply unless the person has resumed notifications since they last began. Compare the two start times with
  // some tolerance, because daylight saving time can shift one of them by an hour.
  return resumedAt === undefined || Math.abs(lastStart(time) - lastStart(resumedAt)) > DAY_MS / 2;
}

/** Converts a time of day, such as `07:05`, to milliseconds since midnight. */
function msOf(timeOfDay: string): number {
  return 60_000 * (60 * Number(timeOfDay.slice(0, 2)) + Number(timeOfDay.slice(3)));
}
