/** The wording of the On call screen, which the terminal and the web app share. All results are untrusted text. */

import { clockOf, dateTimeOf } from '#local-times';
import { OBSTACLES } from '../../chat/values/coverage';
import type { OpenAlertRow, Responder } from '../../chat/values/schedules';
import { isSameDay } from './dates';

/**
 * The state of an open alert, as in `paging you` or `snoozed by bob until 14:00`.
 * @param ownerName what to call its owner, such as a display name or `you`
 */
export function formatAlertState(row: OpenAlertRow, now: number, ownerName = row.owner?.nick): string {
  return formatOwnership(row, now, ownerName) + (row.stale ? '; stale' : '');
}

function formatOwnership({ state, pagesMe, until, whyNoPage }: OpenAlertRow, now: number, ownerName?: string): string {
  if (state === 'quiet') return whyNoPage ? `pages nobody: ${whyNoPage}` : 'pages nobody';
  if (state === 'unowned') return pagesMe ? 'paging you' : 'not acknowledged';
  const end = until && (isSameDay(until, now) ? clockOf(until) : dateTimeOf(until));
  return [state, ownerName && `by ${ownerName}`, end && `until ${end}`].filter(Boolean).join(' ');
}

/** Whether a page would reach somebody, as words that follow their name: `is paged by push and e-mail`, or `cannot sign in`. */
export function formatReachability({ by, why }: Responder): string {
  return why ? OBSTACLES[why] : `is paged${by.length > 0 ? ` by ${by.join(' and ')}` : ''}`;
}

/** The last digits of an override's ID, by which `/cover cancel` finds it. The whole ID is too long to type. */
export function shortIdOf(id: number): string {
  return String(id).slice(-4);
}
