/** What sheets say in their own way. Pure. */

import { inertLine } from '../../client/text/sanitize';
import { sentence } from '../sentence';

/** A refusal of the servers, for a sheet. */
export function formatRefusalMessage(message: string): string {
  return inertLine(sentence(message));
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

/** Short facts on one line. Those that are not true are left out. */
export function facts(...all: readonly (string | false | undefined)[]): string {
  return inertLine(all.filter(Boolean).join(' · '));
}

export function formatPresence({ online, away, bot }: { online: boolean; away: string; bot: boolean }): string {
  if (!online) return bot ? '' : 'Offline';
  return away === '' ? 'Online' : away === 'away' ? 'Away' : `Away: ${away}`;
}

/** '' for a plain member. */
export function roleOf({ operator, guest, bot }: { operator: boolean; guest: boolean; bot: boolean }): string {
  return operator ? 'operator' : guest ? 'guest' : bot ? 'bot' : '';
}
