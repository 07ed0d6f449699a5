/** Whether a person's notifications are paused. The result depends on the time zone database, so the state machine must not use it. */

import type { OwnSettings } from '../features/settings';

/** Formatters are slow to create. The keys are the lower-case names of zones that exist, so there are a few hundred at most. */
const clocks = new Map<string, Intl.DateTimeFormat>();

/** Formats a time of day in this zone as `07:05`; undefined if there is no such zone. */
export function clockIn(timeZone: string): Intl.DateTimeFormat | undefined {
  const key = timeZone.toLowerCase();
  try {
    if (!clocks.has(key))
      clocks.set(
        key,
        new Intl.DateTimeFormat('en-GB', { timeZone, hour: '2-digit', minute: '2-digit', hourCycle: 'h23' }),
      );
    return clocks.get(key);
  } catch {
    return undefined;
  }
}

export function isTimeZone(name: string): boolean {
  return clockIn(name) !== undefined;
}

/** Whether a pause or the quiet hours hold back pushes, bells and desktop notifications. @param time milliseconds since the epoch */
export function isPaused(
  { pausedUntil, quietHours, timeZone }: Pick<OwnSettings, 'pausedUntil' | 'quietHours' | 'timeZone'>,
  time: number,
): boolean {
  if (time < pausedUntil) return true;
  const now = quietHours && clockIn(timeZone)?.format(time);
  if (!quietHours || !now) return false;
  const { from, to } = quietHours;
  return from < to ? from <= now && now < to : from <= now || now < to;
}
