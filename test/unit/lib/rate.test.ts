import fc from 'fast-check';
import { Throttle, TokenBucket } from '../../../src/lib/rate';

describe('a token bucket', () => {
  test('allows a burst at once, and then only the refill rate', () => {
    const bucket = new TokenBucket(10, 3, 0);
    expect([1, 1, 1, 1].map((count) => bucket.take(count, 0))).toEqual([true, true, true, false]);
    expect([bucket.waitMs(1, 0), bucket.waitMs(3, 0), bucket.waitMs(99, 0)]).toEqual([100, 300, 300]);
    expect([bucket.take(1, 99), bucket.take(1, 100), bucket.take(1, 100)]).toEqual([false, true, false]);
    expect([bucket.isFull(399), bucket.isFull(400)]).toEqual([false, true]);
    expect([1, 2, 1].map((count) => bucket.take(count, 100_000))).toEqual([true, true, false]);
  });

  test('never grants more in total than its burst size, plus one large request, plus the tokens that were refilled', async () => {
    const takes = fc.array(fc.record({ afterMs: fc.nat(500), count: fc.integer({ min: 1, max: 20 }) }));
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 50 }), fc.integer({ min: 1, max: 30 }), takes, (rate, burst, all) => {
        const bucket = new TokenBucket(rate, burst, 0);
        let nowMs = 0;
        let taken = 0;
        for (const { afterMs, count } of all) {
          nowMs += afterMs;
          const waitMs = bucket.waitMs(count, nowMs);
          const took = bucket.take(count, nowMs);
          expect(took).toBe(waitMs === 0);
          if (took) taken += count;
          expect(taken).toBeLessThanOrEqual(burst + 20 + (rate * nowMs) / 1000);
        }
      }),
    );
  });
});

describe('a throttle', () => {
  test('lets one event through in each interval and tells how many it held back', () => {
    const throttle = new Throttle(1000);
    expect(throttle.pass(5)).toBe(0);
    expect(throttle.pass(5)).toBeUndefined();
    expect(throttle.pass(1004.9)).toBeUndefined();
    expect(throttle.pass(1005)).toBe(2);
    expect(throttle.pass(1006)).toBeUndefined();
    expect(throttle.pass(9000)).toBe(1);
    expect(throttle.pass(10_000)).toBe(0);
  });

  test('lets the first event through, however early it is', () => {
    expect(new Throttle(1000).pass(-1e9)).toBe(0);
    expect(new Throttle(1000).pass(0)).toBe(0);
  });
});
