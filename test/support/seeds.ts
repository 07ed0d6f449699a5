/** The seed and the number of random cases. Both are fixed, so tests are repeatable. `npm run search` varies them. */

/** The seed of all random cases, or the first of several. */
export const SEED = Number(process.env.SYNOD_SEED ?? 1);

/** A multiplier for the number of random cases in each test. */
export const TIMES = Number(process.env.SYNOD_RUNS ?? 1);

/** The seeds for a test that needs `count` runs. */
export function seeds(count: number): readonly number[] {
  return Array.from({ length: TIMES * count }, (_, index) => SEED + index);
}
