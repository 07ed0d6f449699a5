import assert from 'node:assert/strict';
import fc from 'fast-check';
import { List } from '../../../src/ui/list';

test('List is immutable, and behaves like an array', async () => {
  const step = fc.record({
    from: fc.nat(),
    add: fc.option(fc.integer()),
    before: fc.boolean(),
    max: fc.integer({ min: 1, max: 9 }),
  });
  await fc.assert(
    fc.property(fc.array(fc.integer(), { maxLength: 9 }), fc.array(step, { maxLength: 60 }), (first, steps) => {
      const all: { readonly list: List<number>; readonly array: readonly number[] }[] = [
        { list: List.of(first), array: first },
      ];
      for (const { from, add, before, max } of steps) {
        // Every earlier version of the immutable list stays usable. Two steps in three operate on the newest version, as the UI does.
        const { list, array } = all[from % 3 === 0 ? from % all.length : all.length - 1] ?? {
          list: List.of<number>(),
          array: [],
        };
        if (add === null) all.push({ list: list.last(max), array: array.slice(-max) });
        else if (before) {
          const start = from % (array.length + 1);
          const end = Math.min(array.length, (from % (array.length + 1)) + (max % 3));
          const items = [add, max];
          all.push({
            list: list.replaced(start, end, items),
            array: [...array.slice(0, start), ...items, ...array.slice(end)],
          });
        } else all.push({ list: list.with(add), array: [...array, add] });
      }
      for (const { list, array } of all) {
        expect([...list]).toEqual(array);
        expect(list).toHaveLength(array.length);
        for (const at of [-10, -1, 0, 1, array.length - 1, array.length]) assert.equal(list.at(at), array.at(at));
      }
    }),
  );
});

test('items that no List refers to are released', () => {
  let list = List.of<number>();
  for (let item = 0; item < 10_000; item += 1) list = list.with(item).last(100);
  expect([...list].slice(0, 2)).toEqual([9900, 9901]);
  const { shared } = list as unknown as { shared: readonly number[] };
  expect(shared.length).toBeLessThanOrEqual(202);
});
