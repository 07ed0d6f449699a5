/** Tests the limit on concurrent work that applies when many clients connect at once. */
import { ConcurrencyLimiter } from '../../../src/gateway/sessions/concurrency-limiter';
import { systemTimers } from '../../../src/lib/machine';

test("the concurrency limiter runs 128 tasks at a time, favours logged-in clients, and frees a slow task's slot after 1 s", async () => {
  jest.useFakeTimers();
  const limiter = new ConcurrencyLimiter(systemTimers);
  const begun: string[] = [];
  const ends: (() => void)[] = [];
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

test('the concurrency limiter reports itself as crowded until its tasks finish, even after slow tasks have given up their slots', async () => {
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
