/** Formats times for the pages that servers and gateways send. */

import { clockIn } from './quiet-hours';

/** Formats a time in epoch milliseconds as `07:05 (Europe/Berlin)`. An empty or unknown zone gives UTC. */
export function formatZonedTime(time: number, timeZone: string): string {
  const zone = timeZone && clockIn(timeZone) ? timeZone : 'UTC';
  return `${clockIn(zone)?.format(time)} (${zone})`;
}
