import fc from 'fast-check';
import { packCounts, unpackCounts } from '../../../src/lib/compact';
import { count, flatListOf, fromRow, listOf, text } from '../../../src/lib/schema';
import { valuesOf } from './values';

test('packing a list of numbers and unpacking it returns the same numbers', async () => {
  const edges = [15, 30, 31, 32, 45].flatMap((bits) => [2 ** bits - 1, 2 ** bits]);
  await fc.assert(
    fc.property(valuesOf(listOf(count)), (counts) => {
      const packed = packCounts([...counts, ...edges]);
      expect(unpackCounts(packed)).toEqual([...counts, ...edges]);
      expect(unpackCounts(packed, counts.length)).toEqual(counts);
    }),
  );
});

test('decoding a flattened list of records rejects an invalid field and too many records', () => {
  const read = (...values: unknown[]) => fromRow(flatListOf({ room: text, index: count }, 2), [values], 'list');
  expect(read('a', 1, 'b', 2)).toEqual(['a', 1, 'b', 2]);
  expect(() => read('a', 1, 'b', -2)).toThrow('index: not a whole number');
  expect(() => read('a', 1, 2, 2)).toThrow('room: not a text');
  expect(() => read('a', 1, 'b', 2, 'c', 3)).toThrow('not a list of at most 2');
});
