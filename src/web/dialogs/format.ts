/** Pure text formatting for the dialogs. */

import { sanitizeLine } from '../../client/text/sanitize';
import { sentence } from '../core/notice-text';

/** Formats a server's error message as a sanitized sentence. */
export function formatRefusalMessage(message: string): string {
  return sanitizeLine(sentence(message));
}

const UNITS = [
  ['year', 365 * 86_400_000],
  ['month', 30 * 86_400_000],
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
] as const;

/** `3 days ago`, `in 5 hours`, `just now`. */
export function relative(time: number, now: number): string {
  const [unit, ms] = UNITS.find(([, size]) => Math.abs(time - now) >= size) ?? [];
  if (!unit || !ms) return 'just now';
  return new Intl.RelativeTimeFormat('en').format(Math.round((time - now) / ms), unit);
}

/** When a device or a token was last used. */
export function formatLastUse({ online, lastUse }: { online: boolean; lastUse: number }, now: number): string {
  return online ? 'In use now' : lastUse === 0 ? 'Never used' : `Last used ${relative(lastUse, now)}`;
}

export function formatDevice(device: { online: boolean; lastUse: number; since: number }, now: number): string {
  return facts(formatLastUse(device, now), `added ${relative(device.since, now)}`);
}

/** Joins short facts with ` · `, skipping falsy ones, and sanitizes the result. */
export function facts(...all: readonly (string | false | undefined)[]): string {
  return sanitizeLine(all.filter(Boolean).join(' · '));
}

export function formatPresence({ online, away, bot }: { online: boolean; away: string; bot: boolean }): string {
  return facts(online ? 'Online' : !bot && 'Offline', away);
}

const ROLES = ['admin', 'moderator', 'anonymous', 'bot'] as const;

/** The label of a person's role; '' for an ordinary member. */
export function roleOf(person: Partial<Record<(typeof ROLES)[number], boolean>>): string {
  return ROLES.find((role) => person[role]) ?? '';
}
