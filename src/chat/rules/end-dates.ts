/** The dates at which a guest's account or a status ends, or a reminder is due. */

import { refuse } from '../values/refusals';
import type { Application } from './application';
import type { Result } from './feature';

/** Exports cannot represent later times. */
export const YEAR_10000 = 253_402_300_800_000;

export function refuseEndDate({ time }: Application, until: number): Result {
  if (until === 0 || (until > time && until < YEAR_10000)) return undefined;
  return refuse('bad-end-date');
}
