import fc from 'fast-check';
import { SEED, TIMES } from '../seeds';

test('a test that imports fast-check gets the seed and the number of cases of seeds.ts', async () => {
  const predicate = jest.fn();
  await fc.assert(fc.property(fc.nat(), predicate), { numRuns: 3 });
  expect(fc.assert).not.toBe(jest.requireActual('fast-check').assert);
  expect([fc.readConfigureGlobal().seed, predicate.mock.calls.length]).toEqual([SEED, 3 * TIMES]);
});
