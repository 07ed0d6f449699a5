import { historyOf } from './examples';
import { tableOf, unavailabilityIn } from './unavailability';

test.each([
  ['one client waits while another is served', 'a1 b1 b1! b2 b2! a1!', 20, 50],
  ['all clients wait', 'a1 b1 c1 c1! b1! a1!', 30, 50],
  ['there are idle periods, which do not count', 'a1 a1! b:a1 c:a1 a2 a2!', 10, 10],
  ['a post was already waiting at the start of the fault', 'c:c1 b1 b1! a1!', 20, 30],
])(
  'downtime is measured separately for "all clients wait" and "some client waits" when %s',
  (_, steps, everybodyMs, somebodyMs) => {
    expect(unavailabilityIn(historyOf(steps, ''))).toEqual({ everybodyMs, somebodyMs });
  },
);

test('the downtime table has a row for each kind of fault', () => {
  const kills = Array.from({ length: 201 }, (_, at) => ({ kind: 'kill', everybodyMs: 200 - at, somebodyMs: 2 * at }));
  const rows = tableOf([...kills, { kind: 'cut', everybodyMs: 1, somebodyMs: 2 }]).split('\n');
  expect(rows.slice(2)).toEqual([
    '| cut | 1 | 1 | 1 | 1 | 2 | 2 | 2 |',
    '| kill | 201 | 100 | 198 | 200 | 200 | 396 | 400 |',
  ]);
});
