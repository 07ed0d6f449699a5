/** Runs the scenario of outages.ts with fixed seeds. A seed's remainders choose its long faults. */
import { runSeeds } from './pool';

const kinds = ['outages', 'crash', 'partition', 'pause'] as const;

test('short faults page nobody, and the loss of two hosts, a partition of all three and a host that starts alone each page', async () => {
  const failed = await runSeeds({ from: 1, count: 3, plan: { servers: 3, kinds }, threads: 1 });
  expect(failed?.violation).toBeUndefined();
});

test('a gateway pages when its single server stays down, but not after it was frozen during a restart', async () => {
  const failed = await runSeeds({ from: 4, count: 1, plan: { servers: 1, kinds }, threads: 1 });
  expect(failed?.violation).toBeUndefined();
});
