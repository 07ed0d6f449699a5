/** How a crowd is let in. */
import { ConcurrencyLimiter } from '../../src/gateway/concurrency-limiter';
import { systemTimers } from '../../src/lib/machine';

test('a few pass at a time, mostly those who are in, and nobody keeps a place for long', async () => {
  jest.useFakeTimers();
  const limiter = new ConcurrencyLimiter(systemTimers);
  const [begun, ends]: [string[], (() => void)[]] = [[], []];
  const pass = (who: 'in' | 'new') =>
    void limiter.pass(who, () => new Promise<void>((resolve) => begun.push(who) && ends.push(resolve)));
  for (let count = 0; count < 400; count += 1) pass('new');
  pass('in');
  expect(begun).toHaveLength(128);
  ends[0]?.();
  await jest.advanceTimersByTimeAsync(0);
  expect(begun.slice(128)).toEqual(['in']);
  await jest.advanceTimersByTimeAsync(1000);
  expect(begun).toHaveLength(257);
  for (const end of ends.slice(0, 129)) end();
  await jest.advanceTimersByTimeAsync(0);
  expect(begun).toHaveLength(257);
  for (let count = 0; count < 400; count += 1) pass('in');
  await jest.advanceTimersByTimeAsync(1000);
  expect(begun.slice(257).filter((who) => who === 'new')).toHaveLength(32);
  jest.useRealTimers();
});

test('it is crowded until the tasks have finished, even if they were too slow to keep their slots', async () => {
  jest.useFakeTimers();
  const limiter = new ConcurrencyLimiter(systemTimers);
  for (let count = 0; count < 100; count += 1)
    void limiter.pass('in', () => new Promise((resolve) => setTimeout(resolve, 5000)));
  await jest.advanceTimersByTimeAsync(4000);
  expect(limiter.isCrowded).toBe(true);
  await jest.advanceTimersByTimeAsync(1000);
  expect(limiter.isCrowded).toBe(false);
  jest.useRealTimers();
});
