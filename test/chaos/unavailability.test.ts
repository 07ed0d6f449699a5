import { historyOf } from './examples';
import { tableOf, unavailabilityIn } from './unavailability';

test.each([
  ['one waits while another is served', 'a1 b1 b1! b2 b2! a1!', 20, 50],
  ['all wait', 'a1 b1 c1 c1! b1! a1!', 30, 50],
  ['time without posts does not count', 'a1 a1! b:a1 c:a1 a2 a2!', 10, 10],
  ['a post from before the fault counts from its start', 'c:c1 b1 b1! a1!', 20, 30],
])('%s', (_, steps, everybodyMs, somebodyMs) => {
  expect(unavailabilityIn(historyOf(steps, ''))).toEqual({ everybodyMs, somebodyMs });
});

test('the table has a row for each kind', () => {
  const kills = Array.from({ length: 201 }, (_, at) => ({ kind: 'kill', everybodyMs: 200 - at, somebodyMs: 2 * at }));
  const rows = tableOf([...kills, { kind: 'cut', everybodyMs: 1, somebodyMs: 2 }]).split('\n');
  expect(rows.slice(2)).toEqual([
    '| cut | 1 | 1 | 1 | 1 | 2 | 2 | 2 |',
    '| kill | 201 | 100 | 198 | 200 | 200 | 396 | 400 |',
  ]);
});
