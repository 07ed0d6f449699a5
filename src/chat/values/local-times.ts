/**
 * Dates and times that need no time zone data, so that every server gets the same result. A *local time* is a date and a time
 * of day without a zone, such as `2027-01-04T09:00`. An *instant* is in milliseconds since the epoch.
 */

import { toDate } from '../../lib/format';
import { DAY_MS } from './limits';

const LOCAL_TIME = /^[2-8]\d{3}-\d\d-\d\dT\d\d:\d\d$/;
const ISO_INSTANT = /^(.{16})(?::[0-5]\d(?:\.\d{1,9})?)?(?:Z|[+-]\d\d:\d\d)$/;

const asIfUtc = (local: string) => toDate(`${local}Z`).getTime();
const localTimeInUtc = (instant: number) => toDate(instant).toISOString().slice(0, 16);

/** Whether a text is a local time that the calendar has. Parsing alone would take 30 February for a day in March. */
export function isLocalTime(text: string): boolean {
  return LOCAL_TIME.test(text) && !Number.isNaN(asIfUtc(text)) && localTimeInUtc(asIfUtc(text)) === text;
}

export function addDays(local: string, days: number): string {
  return localTimeInUtc(asIfUtc(local) + days * DAY_MS);
}

/** Parses an instant in ISO 8601, which must end in `Z` or an offset. @returns undefined for any other text */
export function parseInstant(text: string): number | undefined {
  const [, local = ''] = ISO_INSTANT.exec(text) ?? [];
  return (isLocalTime(local) && toDate(text).getTime()) || undefined;
}

/** By how many milliseconds a zone is ahead of UTC, given the local time there of one instant. */
export function offsetOf(local: string, instant: number): number {
  return asIfUtc(local) - instant;
}

/** Formats an instant as `2027-01-04 09:00 UTC+01:00`. */
export function formatWithOffset(instant: number, offsetMs: number): string {
  const offset = `${offsetMs < 0 ? '-' : '+'}${localTimeInUtc(Math.abs(offsetMs)).slice(-5)}`;
  return formatLocalTime(localTimeInUtc(instant + offsetMs), offsetMs === 0 ? 'UTC' : `UTC${offset}`);
}

export function formatLocalTime(local: string, timeZone: string): string {
  return `${local.replace('T', ' ')} ${timeZone}`;
}
