/** Converts local times by the time zone data of this process, which differ between the versions of Node. */

/** Temporal also takes an offset or a whole timestamp for a zone. Neither follows the clock changes. */
const ZONE_NAME = /^[a-z][\w/+-]*$/i;

/**
 * Converts a local time such as `2027-01-04T09:00` to milliseconds since the epoch. A time that the clocks skip counts as if
 * they had not yet changed, and one that they repeat as its first occurrence.
 * @throws RangeError if the time is invalid, or the zone is unknown
 */
export function toInstant(local: string, timeZone: string): number {
  if (!ZONE_NAME.test(timeZone)) throw new RangeError(`not the name of a time zone: ${timeZone}`);
  // The library is loaded on first use, because every command of the program imports this file, and few need it.
  const { Temporal }: typeof import('temporal-polyfill') = require('temporal-polyfill');
  return Temporal.PlainDateTime.from(local).toZonedDateTime(timeZone).epochMilliseconds;
}
