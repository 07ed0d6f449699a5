/** Tests import the default of `fast-check`. It must be the wrapper, or SYNOD_RUNS and the quick string units have no effect. */
import fc from 'fast-check';

const real = require('../node_modules/fast-check/lib/cjs/fast-check.js') as typeof fc;

test('the default import has the wrapped functions', () => {
  expect([fc.assert === real.assert, fc.string === real.string]).toEqual([false, false]);
});
