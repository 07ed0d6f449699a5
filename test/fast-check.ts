/** What tests import as `fast-check`: the same, with the seed and the number of cases of `seeds.ts`. */
import type fc from 'fast-check';
import { SEED, TIMES } from './seeds';

const real = require('../node_modules/fast-check/lib/cjs/fast-check.js') as typeof fc;
real.configureGlobal({ seed: SEED });

const assert = ((property: fc.IRawProperty<unknown>, parameters: fc.Parameters<unknown> = {}) =>
  real.assert(property, { ...parameters, numRuns: TIMES * (parameters.numRuns ?? 100) })) as typeof fc.assert;

const SURROGATES = { first: 0xd800, count: 0x800 };

/** The same as the unit `binary`, for which fast-check builds a table of a million entries in each test file. */
const codePoint = real.nat(0x10ffff - SURROGATES.count).map(
  (place) => String.fromCodePoint(place < SURROGATES.first ? place : place + SURROGATES.count),
  (text) => {
    if (typeof text !== 'string' || !/^\P{Cs}$/u.test(text)) throw new Error('not one code point');
    const point = text.codePointAt(0) as number;
    return point < SURROGATES.first ? point : point - SURROGATES.count;
  },
);

/**
 * At the first use of a unit, fast-check asks it for the letters of words such as `__proto__`, to mix those in. For `grapheme` the
 * answer takes a table of all graphemes, and seconds in each test file. It is the same as for printable ASCII.
 */
function prepareGraphemes(): void {
  const mapped = Object.getPrototypeOf(codePoint);
  const { canShrinkWithoutContext } = mapped;
  mapped.canShrinkWithoutContext = (text: string) => /^[ -~]$/.test(text);
  real.string({ unit: 'grapheme' });
  mapped.canShrinkWithoutContext = canShrinkWithoutContext;
}

const string: typeof fc.string = (constraints) => {
  if (constraints?.unit === 'grapheme') prepareGraphemes();
  return real.string(constraints?.unit === 'binary' ? { ...constraints, unit: codePoint } : constraints);
};

const wrapped = { ...real, assert, string };

// fast-check has a `default` of its own, which `import fc from` would get instead of the wrapped functions.
module.exports = { ...wrapped, default: wrapped };
