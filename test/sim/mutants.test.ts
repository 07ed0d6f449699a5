/** Every planted bug is found. A mutant that survives says that the simulator does not look where it is. */
import { mutants } from './mutants';
import type { PlanOptions } from './plan';
import { runSeeds } from './pool';

const MOST_SEEDS = 300;
/** Among all kinds of faults, these bugs show too rarely. So they are looked for with the one kind that they need. */
const PLANS: Readonly<Record<string, PlanOptions>> = { 'an-older-copy-is-not-noticed': { kinds: ['old-copy'] } };

test.each(mutants.map(({ name }) => name))(
  'finds %s',
  async (mutant) => {
    const found = await runSeeds({ from: 1, count: MOST_SEEDS, plan: PLANS[mutant] ?? {}, mutant });
    expect(found).toBeDefined();
    // A mutant that does not even run is found, too, and shows nothing.
    expect(found?.violation?.message).not.toMatch(/TypeError|ReferenceError|is not a function|of undefined/);
  },
  600_000,
);
