/** Tests that a failing simulator run is shrunk to a short one with the same failure. Run by `npm run search`. */
import { planOf } from '../simulator/plan';
import { runAlone, runSeeds } from '../simulator/pool';

const MUTANT = 'proposes-beyond-phase-1';
const MAX_SEEDS = 1000;
/** The test needs a failing run with many faults. In a run with few, most may be necessary for the failure, so that it cannot shrink. */
const MANY_FAULTS = 20;

test('shrinking a failing run removes over half of its faults, and keeps the same violation', async () => {
  let whole: Awaited<ReturnType<typeof runSeeds>>;
  do {
    const from = (whole?.seed ?? 0) + 1;
    whole = await runSeeds({ from, count: MAX_SEEDS, plan: {}, mutant: MUTANT });
  } while (whole && planOf(whole.seed).faults.length < MANY_FAULTS);
  expect(whole).toBeDefined();
  const seed = whole?.seed ?? 0;
  const { plan, result, tried } = await runAlone({ seed, options: {}, wants: 'shrunk' }, MUTANT);
  expect(tried).toBeGreaterThan(1);
  expect(result.violation?.check).toBe(whole?.violation?.check);
  expect(plan.faults.length).toBeLessThan(planOf(seed).faults.length / 2);
  expect(result.events).toBeLessThanOrEqual(whole?.events ?? 0);
}, 300_000);
