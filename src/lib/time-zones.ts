/**
 * Converts local times by the time zone data of this process, which differ between the versions of Node. The web app imports this
 * file but must not call it, because not all browsers have `Temporal`.
 */
/// <reference lib="esnext.temporal" />

import { EXIT, ExitError } from './exit';

/** Temporal also takes an offset, a timestamp or a time such as `T12-05` for a zone. None of them follows the clock changes. */
const ZONE_NAME = /^(?!T\d)[a-z][\w/+-]*$/i;

/**
 * Converts a local time such as `2027-01-04T09:00` to milliseconds since the epoch. A time that the clocks skip counts as if
 * they had not yet changed, and one that they repeat as its first occurrence.
 * @throws RangeError if the time is invalid, or the zone is unknown
 */
export function toInstant(local: string, timeZone: string): number {
  if (!ZONE_NAME.test(timeZone)) throw new RangeError(`not the name of a time zone: ${timeZone}`);
  return Temporal.PlainDateTime.from(local).toZonedDateTime(timeZone).epochMilliseconds;
}

/** Some builds of Node 26 lack `Temporal`, and every time zone would then seem to be unknown. @throws ExitError */
export function requireTemporal(): void {
  if (typeof Temporal !== 'undefined') return;
  const advice = 'install Node from nodejs.org (docs/how-to/install.md)';
  throw new ExitError(EXIT.config, `this Node has no Temporal, which schedules need; ${advice}`);
}
