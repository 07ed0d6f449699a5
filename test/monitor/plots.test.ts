import { Plots, type StatusSample } from '../../src/monitor/plots';

function sample(second: number, posts: number, rounds: number, lag?: number, server = 1): StatusSample {
  return {
    traffic: { id: server, uptimeMs: 1000 * second, posts, rounds, agreeUs: 2500 * rounds },
    lags: new Map([[3, lag]]),
  };
}

test('plots go from 0 to their highest value, with gaps for what is not known', () => {
  const plots = new Plots();
  for (const one of [sample(1, 0, 0, 0), sample(2, 700, 4, 70), sample(3, 700, 4), sample(5, 1300, 6, 1)])
    plots.add(one);
  expect(plots.lines(50)).toEqual([
    'posts a second   █▁▄  300         max 700',
    'time to agree    █ █  2.5 ms      max 2.5 ms',
    'lag of 3        ▁█ ▂  1           max 70',
  ]);
  expect(plots.lines(10)[2]).toBe('lag of 3        █  1           max 1');
});

test.each([
  ['another leader', sample(11, 900, 9, 0, 2)],
  ['a leader that started again', sample(2, 900, 9)],
  ['no leader', { traffic: undefined, lags: new Map() }],
])('%s makes a gap, not a spike', (_, next) => {
  const plots = new Plots();
  plots.add(sample(10, 100, 5));
  expect(plots.add(next)).toEqual({});
});
