import fc from 'fast-check';
import { has, type RangeSet, sizeOf, withRange } from '../../../src/lib/range-set';

test('after any sequence of changes, a range set has the same members as a plain array of booleans, and has no empty or adjacent ranges', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(11), fc.nat(11), fc.boolean())), (changes) => {
      const flags = Array<boolean>(13).fill(false);
      let set: RangeSet = [];
      for (const [first, last, isMember] of changes) {
        flags.fill(isMember, first, last + 1);
        set = withRange(set, first, last, isMember);
      }
      expect(set).toEqual(flags.flatMap((flag, at) => (flag === (flags[at - 1] ?? false) ? [] : at)));
      expect([flags.map((_, at) => has(set, at)), sizeOf(set)]).toEqual([flags, flags.filter(Boolean).length]);
    }),
  );
});
