/** The lengths that the web app offers for snoozing a card or a webhook. */

import type { Choice } from '../core/choice';

export const SNOOZE_LENGTHS: readonly (readonly [minutes: number, label: string])[] = [
  [60, '1 hour'],
  [4 * 60, '4 hours'],
  [12 * 60, '12 hours'],
  [24 * 60, '1 day'],
  [3 * 24 * 60, '3 days'],
  [7 * 24 * 60, '1 week'],
];

/** The entries of a card's snooze menu. `snooze` gets the chosen minutes, or 0 to end the snooze. */
export function snoozeChoices(isSnoozed: boolean, snooze: (minutes: number) => void): readonly Choice[] {
  const lengths = SNOOZE_LENGTHS.map(
    ([minutes, length]): Choice => ({ icon: 'moon', label: `For ${length}`, act: () => snooze(minutes) }),
  );
  return isSnoozed ? [...lengths, { icon: 'bell', label: 'End the snooze', act: () => snooze(0) }] : lengths;
}
