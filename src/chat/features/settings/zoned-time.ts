/** Formats times for pages. This is apart from quiet-hours.ts, which is in the web app's first download. */

import { clockIn } from './quiet-hours';

/** Formats a time in epoch milliseconds as `07:05 (Europe/Berlin)`. An empty or unknown zone gives UTC. */
export function formatZonedTime(time: number, timeZone: string): string {
  const zone = timeZone && clockIn(timeZone) ? timeZone : 'UTC';
  return `${clockIn(zone)?.format(time)} (${zone})`;
}
