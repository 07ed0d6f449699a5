/** Builds the summary that the demo prints at its end, from the user's actions and from measured results only. */
import type { OutageEvent } from '../../client/session/events';
import { counted } from '../../lib/format';
import type { Tally } from './tally';

const MAX_LISTED_PAUSES = 6;
const seconds = (ms: number) => `${(ms / 1000).toFixed(2)} s`;

/**
 * @param outages the failovers that the user's chat window went through. Losing the majority causes no failover, so it shows only in
 * how long the bots had to wait.
 */
export function summaryOf(actions: readonly string[], outages: readonly OutageEvent[], tally: Tally): string[] {
  const { counts, longestWaitMs } = tally;
  const pauses = outages.slice(-MAX_LISTED_PAUSES).map(({ afterMs }) => seconds(afterMs));
  const often = outages.length > pauses.length ? `${outages.length} times, lately ` : '';
  const lost = outages.reduce((sum, outage) => sum + outage.lost, counts.lost);
  const doubled = outages.reduce((sum, outage) => sum + outage.doubled, counts.doubled);
  const verdict = lost + doubled === 0 ? 'Nothing was lost or doubled' : `${lost} lost, ${doubled} doubled`;
  const checked = `Of ${counted(counts.confirmed, 'bot message')}, the slowest waited ${seconds(longestWaitMs)}`;
  return [
    actions.length > 0 && `You ${actions.join(', ')}.`,
    pauses.length > 0 && `Your window paused to reconnect ${often}for ${pauses.join(', ')}.`,
    counts.confirmed > 0 && `${checked}.`,
    counts.confirmed > 0 && `${verdict}.`,
  ].filter((line) => line !== false);
}
