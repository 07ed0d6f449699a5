/** Jest substitutes this for `fast-check`. It wraps the real package to use the seed and the number of cases from `seeds.ts`. */
import type fc from 'fast-check';
import { SEED, TIMES } from '../../seeds';

const real = jest.requireActual<typeof fc>('fast-check');
real.configureGlobal({ seed: SEED });

let runningAssertions = 0;

const assert: typeof fc.assert = (property, parameters = {}) => {
  runningAssertions += 1;
  const numRuns = TIMES * (parameters.numRuns ?? 100);
  return real.assert(property, { ...parameters, numRuns }).finally(() => {
    runningAssertions -= 1;
  });
};

// A test that does not wait for its property would pass whatever the property finds.
afterEach(() => {
  if (runningAssertions > 0) throw new Error('the test has ended before its property; write `await fc.assert`');
});

const SURROGATES = { first: 0xd800, count: 0x800 };

/** Equivalent to fast-check's string unit `binary`, but without the table of a million entries that it builds in each test file. */
const codePoint = real.nat(0x10ffff - SURROGATES.count).map(
  (place) => String.fromCodePoint(place < SURROGATES.first ? place : place + SURROGATES.count),
  (text) => {
    if (typeof text !== 'string' || !/^\P{Cs}$/u.test(text)) throw new Error('not one code point');
    const point = text.codePointAt(0) as number;
    return point < SURROGATES.first ? point : point - SURROGATES.count;
  },
);

const string: typeof fc.string = (constraints) =>
  real.string(constraints?.unit === 'binary' ? { ...constraints, unit: codePoint } : constraints);

const wrapped = { ...real, assert, string };

// fast-check has a `default` of its own, which `import fc from` would get instead of the wrapped functions.
module.exports = { ...wrapped, default: wrapped };
