import { historyOf, NOT_LINEARIZABLE, RIGHT } from './examples';
import { violationsOf } from './history';

test.each(RIGHT)('the history checker finds no violation in a valid history with %s', (_, steps, kept) => {
  expect(violationsOf(historyOf(steps, kept))).toEqual([]);
});

test.each<readonly [string, string, string]>([
  ...NOT_LINEARIZABLE,
  ['twice', 'a1 a1! a1!', 'a1'],
  ['invented', 'b:a1 a1 a1!', 'a1'],
  ['empty', 'a1', 'a1'],
  ['own order', 'a1 a2 a1! a2!', 'a2 a1'],
  ['order', 'a1 b1 a1! c:b1 c:a1', 'a1 b1'],
  ['order', 'a1 b1 a1! c:b1', 'a1 b1'],
  ['order', 'a1 b1 a1! c:a1', 'a1 b1'],
  ['order', 'a1 a1! c:a1 c:a1', 'a1'],
  ['order', 'a1 b1 a1! c:a1 c:b1', 'a1'],
  ['order,real time', 'a1 c:a1 b1 b1! c:b1', 'b1 a1'],
])(
  'the history checker reports the violation "%s" for the events %s (a1: a posts, a1!: it is acknowledged, b:a1: b sees it) if the room ends up with %s',
  (kinds, steps, kept) => {
    const found = violationsOf(historyOf(steps, kept)).map((violation) => violation.split(':')[0]);
    expect([...new Set(found)].join()).toBe(kinds);
  },
);

test('the history checker reports a client that received no messages', () => {
  const history = historyOf('a1 a1!', 'a1').filter(({ type }) => type !== 'saw');
  expect(violationsOf(history)).toEqual(['order: line 1 is a1, and a saw nothing']);
});
