/** Checks a date that a person has chosen, such as the end of a guest's account or of a status. */

import { refuse } from '../values/refusals';
import type { Application } from './application';
import type { Result } from './feature';

/** Exports cannot represent later times. */
export const YEAR_10000 = 253_402_300_800_000;

export function refuseEndDate({ time }: Application, until: number): Result {
  if (until === 0 || (until > time && until < YEAR_10000)) return undefined;
  return refuse('bad-end-date');
}
