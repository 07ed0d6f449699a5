import { backoff } from '../../../src/lib/backoff';

test('the backoff starts at the first delay, doubles with each failure, and stays at the maximum', () => {
  const delays = [0, 1, 2, 3, 4, 5, 6].map((failures) => backoff(250, 5000, failures));
  expect(delays).toEqual([250, 500, 1000, 2000, 4000, 5000, 5000]);
});

test('without a count, the backoff doubles the last delay once, up to the maximum', () => {
  expect([1.25, 2500, 2501, 5000].map((last) => backoff(last, 5000))).toEqual([2.5, 5000, 5000, 5000]);
});

test('a first delay that exceeds the maximum is shortened to the maximum', () => {
  expect(backoff(2000, 500, 0)).toBe(500);
});

test.each([31, 32, 64, 1024])('the backoff does not overflow after %i failures', (failures) => {
  expect(backoff(250, 5000, failures)).toBe(5000);
});
