/** Compares the index of ended alerts with a sort of the whole table, which is how version 0.5.0 chose the alerts to forget. */

import fc from 'fast-check';
import { type Alert, Alerts } from '../../../src/chat/state/alerts';
import { Table } from '../../../src/chat/state/table';

const AUTHORS = [1, 2, 10];
const anAlert = fc
  .record({
    author: fc.constantFrom(...AUTHORS),
    room: fc.constantFrom('a', 'a b', 'ab'),
    key: fc.constantFrom('', 'c', 'k1', 'k10'),
    state: fc.constantFrom('firing', 'resolved', 'closed'),
    lastAt: fc.nat(2),
  })
  .map((one): Alert => ({ ...one, index: 1, severity: 'error', label: '', since: 0, reports: 1, isNews: false }));

test('the oldest ended alerts are those that a sort of all rows finds, after any writes and deletions', async () => {
  const writes = fc.array(fc.tuple(anAlert, fc.constantFrom('put', 'put', 'delete')), { size: 'medium' });
  const property = fc.property(writes, fc.subarray(AUTHORS), fc.nat(20), (changes, authors, count) => {
    const alerts = new Table(Alerts);
    for (const [row, how] of changes)
      if (how === 'put') alerts.put(row);
      else alerts.delete(Alerts.key(row));
    const ended = alerts.rows().filter(({ state, author }) => state !== 'firing' && authors.includes(author));
    const kept = new Set(ended.filter(({ key }) => key === 'c'));
    ended.sort((a, b) => a.lastAt - b.lastAt || (Alerts.key(a) < Alerts.key(b) ? -1 : 1));
    expect(alerts.customIndex.count(authors)).toBe(ended.length);
    expect(alerts.customIndex.oldest(authors, count, kept)).toEqual(
      ended.filter((one) => !kept.has(one)).slice(0, count),
    );
  });
  await fc.assert(property);
});
