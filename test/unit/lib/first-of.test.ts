import fc from 'fast-check';
import { firstOf } from '../../../src/lib/first-of';

test('`firstOf` returns the same items as sorting the whole list and taking the first items of the result', async () => {
  const compare = (a: { size: number }, b: { size: number }) => a.size - b.size;
  const property = fc.property(fc.array(fc.nat(9), { maxLength: 60, size: 'max' }), fc.nat(8), (sizes, limit) => {
    const items = sizes.map((size, at) => ({ size, at }));
    expect(firstOf(items, limit, compare)).toEqual([...items].sort(compare).slice(0, limit));
  });
  await fc.assert(property, { seed: 1 });
});
