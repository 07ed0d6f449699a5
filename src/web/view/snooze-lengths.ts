/** The lengths that the web app offers for snoozing a card or a webhook. */

export const SNOOZE_LENGTHS: readonly (readonly [minutes: number, label: string])[] = [
  [60, '1 hour'],
  [4 * 60, '4 hours'],
  [12 * 60, '12 hours'],
  [24 * 60, '1 day'],
  [3 * 24 * 60, '3 days'],
  [7 * 24 * 60, '1 week'],
];
