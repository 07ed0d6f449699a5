/**
 * Dates and times in the reader's time zone, in formats that no locale changes. Text that the web app shows too imports its
 * formats from `#local-times`: that is this file in Node, and web/view/local-times.ts in a browser.
 */
import { toDate } from '../../lib/format';

export const WEEKDAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
const MONTHS = [
  ...['January', 'February', 'March', 'April', 'May', 'June'],
  ...['July', 'August', 'September', 'October', 'November', 'December'],
];

/** Whether two times, in milliseconds since the epoch, are on the same day in the reader's time zone. */
export function isSameDay(time: number, other: number): boolean {
  return dateOf(time) === dateOf(other);
}

/** Formats a date as `Tuesday, 24 November 2026`, regardless of the locale. */
export function formatDay(time: number): string {
  const date = toDate(time);
  return `${WEEKDAYS[date.getDay()]}, ${date.getDate()} ${MONTHS[date.getMonth()]} ${date.getFullYear()}`;
}

/** Formats a date as `2026-11-24`. */
export function dateOf(time: number): string {
  const date = toDate(time);
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
}

/** The last millisecond of a day that is written as `2026-11-24`; undefined if there is no such day. */
export function endOfDay(day: string): number | undefined {
  const time = toDate(`${day}T23:59:59.999`).getTime();
  return time > 0 && dateOf(time) === day ? time : undefined;
}

/** Parses `2026-11-24 09:10`, or `2026-11-24` for the start of that day; undefined if there is no such time. */
export function parseDayOrTime(typed: string): number | undefined {
  const [, day, clock = '00:00'] = /^(\S+)(?: (\d\d:\d\d))?$/.exec(typed) ?? [];
  const time = toDate(`${day}T${clock}`).getTime();
  return time >= 0 && dateOf(time) === day ? time : undefined;
}

export const UNIT_MS: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };

/** Parses an interval such as `90s`, `5m`, `25h` or `8d`. @returns seconds; NaN if the text is invalid */
export function parseInterval(typed: string): number {
  const [, amount, unit = ''] = /^([1-9]\d*)([smhd])$/.exec(typed) ?? [];
  return (Number(amount) * (UNIT_MS[unit] ?? 1000)) / 1000;
}

/**
 * Parses `30m`, `2h`, `3 weeks`, or a day (`tomorrow`, `monday`, `2026-11-24`), a time of day (`14:30`, `5pm`) or both. A day alone means 09:00.
 * @returns milliseconds since the epoch; undefined if the text is invalid, or the time is not after `now`
 */
export function parseFutureTime(typed: string, now: number): number | undefined {
  const [, amount, unit = ''] =
    /^([1-9]\d{0,3}) ?([mhdw])(?:(?:in|inute|our|r|ay|eek)s?)?$/.exec(typed.toLowerCase()) ?? [];
  if (amount) return now + Number(amount) * (UNIT_MS[unit] ?? 0);
  const [all, day = '', hour = 9, minute = 0] =
    /^(?:([\w-]+)(?: +|$))?(?:([01]?\d|2[0-3]):([0-5]\d))?$/.exec(to24Hours(typed).toLowerCase()) ?? [];
  if (!all) return undefined;
  const week = Array.from({ length: 8 }, (_, days) => toDate(now).setDate(toDate(now).getDate() + days));
  const isNamed = (time: number, days: number) =>
    ['', ['today', 'tomorrow'][days], WEEKDAYS[toDate(time).getDay()]?.toLowerCase()].includes(day);
  return [endOfDay(day) ?? 0, ...week.filter(isNamed)]
    .map((time) => toDate(time).setHours(Number(hour), Number(minute), 0, 0))
    .find((time) => time > now);
}

/** Rewrites a time such as `5pm` or `9:30 am` at the end of a text as `17:00` or `9:30`. */
export function to24Hours(text: string): string {
  return text.replace(
    /(?<=^| )(0?[1-9]|1[0-2])(:\d\d)? ?([ap])m$/i,
    (_, hour, minutes = ':00', half) => `${(hour % 12) + (/p/i.test(half) ? 12 : 0)}${minutes}`,
  );
}

/** Formats a time of day as `09:10` or `09:10:30`. */
export function clockOf(time: number, to: 'minutes' | 'seconds' = 'minutes'): string {
  const date = toDate(time);
  const parts = [date.getHours(), date.getMinutes(), ...(to === 'seconds' ? [date.getSeconds()] : [])];
  return parts.map(two).join(':');
}

/** Formats a date and time as `2026-11-24 09:10`. */
export function dateTimeOf(time: number): string {
  return `${dateOf(time)} ${clockOf(time)}`;
}

/** The time of day if `time` is today, and otherwise its date. */
export function clockOrDateOf(time: number, now: number): string {
  return isSameDay(time, now) ? clockOf(time) : dateOf(time);
}

/** Matches a time as `utcTimeOf` writes it, but not one with an offset, such as `08:00 UTC+1`. */
const UTC_TIME = /\b(\d{4}-\d\d-\d\d) (\d\d:\d\d(:\d\d)?) UTC\b(?![+-]\d)/g;

/**
 * Rewrites UTC times in the reader's zone: `2027-01-15 08:00 UTC` becomes `2027-01-15 09:00 UTC+1`. The offset shows
 * the reader that the time was converted.
 */
export function withLocalTimes(text: string): string {
  return text.replace(UTC_TIME, (whole, day, clock, seconds) => {
    const date = toDate(`${day}T${clock}Z`);
    const time = date.getTime();
    const east = -date.getTimezoneOffset();
    if (Number.isNaN(time) || east === 0) return whole;
    const minutes = Math.abs(east) % 60;
    const offset = `${east < 0 ? '-' : '+'}${Math.floor(Math.abs(east) / 60)}${minutes ? `:${two(minutes)}` : ''}`;
    return `${dateOf(time)} ${clockOf(time, seconds ? 'seconds' : 'minutes')} UTC${offset}`;
  });
}

/** The name of this device's time zone, such as `Europe/Paris`. */
export function localTimeZone(): string {
  return new Intl.DateTimeFormat().resolvedOptions().timeZone ?? 'UTC';
}

function two(number: number): string {
  return String(number).padStart(2, '0');
}
