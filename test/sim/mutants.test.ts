/** Every planted bug is found. A mutant that survives says that the simulator does not look where it is. */
import { mutants } from './mutants';
import { runSeeds } from './pool';

const MOST_SEEDS = 300;

test.each(mutants.map(({ name }) => name))(
  'finds %s',
  async (mutant) => {
    const found = await runSeeds({ from: 1, count: MOST_SEEDS, plan: {}, mutant });
    expect(found).toBeDefined();
    // A mutant that does not even run is found, too, and shows nothing.
    expect(found?.violation?.message).not.toMatch(/TypeError|ReferenceError|is not a function|of undefined/);
  },
  600_000,
);
