import fc from 'fast-check';
import { Table, table } from '../../../src/chat/state/table';
import { addHashes, hasherOf } from '../../../src/chat/values/digest';
import { count, listOf, type Of, record, text } from '../../../src/lib/schema';

const Row = record({ key: text, group: count, tags: listOf(count), size: count });
type Row = Of<typeof Row>;

const Things = table('things', {
  row: Row,
  key: ({ key }) => key,
  indexes: { group: ({ group }) => group || undefined, tag: ({ tags }) => tags },
  copy: (row) => ({ ...row }),
  owner: ({ group }) => group,
  cost: ({ size }) => size,
  bounds: () => ({ rows: 3 }),
});

const VALUES = [1, 2, 3, 4];
const writes = fc.record({
  how: fc.constantFrom('put', 'update', 'delete'),
  row: fc.record({
    key: fc.constantFrom('a', 'b', 'c'),
    group: fc.nat(2),
    tags: fc.shuffledSubarray(VALUES),
    size: fc.nat(3),
  }),
});

test('after any writes, the rows, indexes, quotas, changes and hash of a table match those computed from a plain map', async () => {
  const hash = hasherOf(Row, 'things');
  await fc.assert(
    fc.property(fc.array(fc.array(writes)), (rounds) => {
      const things = new Table(Things);
      const model = new Map<string, Row>();
      const replica = new Map<string, Row>();
      let sum = 0;
      for (const round of rounds) {
        things.beginRound();
        for (const { how, row } of round) {
          if (how === 'delete') things.delete(row.key);
          else if (how === 'update' && things.has(row.key)) things.update(row.key, row);
          else things.put({ ...row });
          if (how === 'delete') model.delete(row.key);
          else model.set(row.key, row);
        }
        sum = things.commit(sum);
        for (const { key, before, after } of things.changes) {
          expect(before).toBe(replica.get(key));
          // Freezing makes a later change in place throw.
          if (after) replica.set(key, Object.freeze(after));
          else replica.delete(key);
        }
        const rows = [...model.values()];
        expect([things.rows(), replica, sum]).toEqual([rows, model, rows.map(hash).reduce(addHashes, 0)]);
        for (const value of VALUES) {
          const group = rows.filter((row) => row.group === value);
          expect(new Set(things.find('group', value))).toEqual(new Set(group));
          expect(new Set(things.find('tag', value))).toEqual(new Set(rows.filter(({ tags }) => tags.includes(value))));
          expect(things.usedBy(value)).toBe(group.reduce((total, { size }) => total + size, 0));
        }
      }
    }),
  );
});
