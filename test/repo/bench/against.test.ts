/** Two builds are compared in alternating runs, so that changes in the machine's speed cancel out. */
import { comparePairs, type Pair, showCompared, type TurnFigures } from '../../../bench/against/pairs';

/** Returns made-up results of one benchmark run, on a machine that runs at the fraction `speed` of its usual speed. */
function turn(speed: number, own: Partial<TurnFigures> = {}): TurnFigures {
  return {
    postsPerSec: speed * 10_000,
    p50Ms: 10 / speed,
    p99Ms: 30 / speed,
    deliveriesPerSec: speed * 10_000,
    serverCpuSecPer100k: 2,
    serverMemoryMb: 100,
    diskBytesPerByte: 9,
    ...own,
  };
}

test("a benchmark's ratio to its baseline is unaffected if the machine's speed changes between pairs of runs", () => {
  const pairs = [1, 0.2, 0.5, 0.9, 0.3].map((speed): Pair => {
    return { here: turn(speed, { postsPerSec: speed * 20_000 }), there: turn(speed) };
  });
  const { postsPerSec, p50Ms } = comparePairs(pairs);
  expect(postsPerSec).toEqual({ here: 10_000, there: 5000, ratio: 2, ratioFrom: 2, ratioTo: 2 });
  expect(p50Ms).toMatchObject({ here: 20, ratio: 1 });
});

test('a benchmark comparison computes a ratio for each pair of runs and reports their median, instead of dividing the two medians', () => {
  const pairs = [
    [1, 1],
    [0.1, 2],
    [0.1, 3],
  ].map(([speed = 0, times = 0]): Pair => {
    return { here: turn(speed, { postsPerSec: speed * times * 10_000 }), there: turn(speed) };
  });
  expect(comparePairs(pairs).postsPerSec).toMatchObject({ here: 3000, there: 1000, ratio: 2 });
});

test("a single outlier run does not affect a benchmark's ratio to its baseline", () => {
  const usual = { here: turn(1), there: turn(1) };
  const { postsPerSec } = comparePairs([usual, { here: turn(0.1), there: turn(1) }, usual, usual, usual]);
  expect(postsPerSec).toMatchObject({ ratio: 1, ratioFrom: 1, ratioTo: 1 });
});

test('a benchmark comparison reports the interquartile range of its ratios', () => {
  const pairs = [1, 2, 3, 4, 5].map(
    (times): Pair => ({ here: turn(1, { p99Ms: times }), there: turn(1, { p99Ms: 1 }) }),
  );
  expect(comparePairs(pairs).p99Ms).toMatchObject({ ratio: 3, ratioFrom: 2, ratioTo: 4 });
});

test('a benchmark comparison omits metrics that were not measured', () => {
  const inMemory = turn(1, { diskBytesPerByte: 0 });
  const compared = comparePairs([{ here: inMemory, there: inMemory }]);
  expect(Object.keys(compared)).toHaveLength(6);
  expect(compared).not.toHaveProperty('diskBytesPerByte');
});

test('the benchmark table shows the baseline, then this build, then the ratio', () => {
  const there = turn(1);
  const here = turn(1, { postsPerSec: 21_000 });
  const lines = showCompared(comparePairs([{ here, there }]), '9afb8e9').split('\n');
  expect(lines[0]).toMatch(/^ +9afb8e9 +this build +ratio/);
  expect(lines[1]).toMatch(/^ +postsPerSec +10000 +21000 +2\.1 +\(2\.1 to 2\.1\)$/);
});
