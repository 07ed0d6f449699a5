import { added, count, fromRow, record, SchemaError, toRow } from '../../src/lib/schema';

const Before = record({ a: count });
const After = record({ a: count, b: added(record({ c: count, d: count })) });

test('without its added field a row is that of the version before', () => {
  const row = toRow(Before, { a: 1 });
  expect(toRow(After, { a: 1, b: undefined })).toStrictEqual(row);
  expect(fromRow(After, row, 'row')).toEqual({ a: 1 });
});

test('with it, only the new version reads the row', () => {
  const value = { a: 1, b: { c: 2, d: 3 } };
  expect(fromRow(After, toRow(After, value), 'row')).toEqual(value);
  expect(() => fromRow(Before, toRow(After, value), 'row')).toThrow(SchemaError);
});

test('no other field may be missing, and none may follow', () => {
  for (const row of [[], [1, [2, 3], 4]]) expect(() => fromRow(After, row, 'row')).toThrow(/values, not 2/);
});
