/** Where chance in tests comes from. Both numbers are fixed, so a test says the same each time. `npm run search` sets others. */

/** The seed of all random cases, or the first of several. */
export const SEED = Number(process.env.SYNOD_SEED ?? 1);

/** Tests try so many times as many random cases as they ask for. */
export const TIMES = Number(process.env.SYNOD_RUNS ?? 1);

/** Seeds for a test that wants so many runs. */
export function seeds(count: number): readonly number[] {
  return Array.from({ length: TIMES * count }, (_, index) => SEED + index);
}
