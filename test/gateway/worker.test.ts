import type { Output } from '../../src/gateway/output';
import { type Handler, Worker } from '../../src/gateway/worker';
import { systemTimers } from '../../src/lib/machine';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** A worker with one connection, which has nothing to do for a minute after each tick. */
function withSleeper() {
  const tick = jest.fn();
  const outputs: Output[] = [];
  const open = (_: string, output: Output) => {
    outputs.push(output);
    return { output, tick, restMs: 60_000, onLine: () => {} } as unknown as Handler;
  };
  const worker = new Worker({ irc: { open }, page: { open }, http: { open } }, systemTimers, () => {});
  worker.onEvents([{ type: 'open', id: 1, address: '', protocol: 'irc', state: '' }]);
  const ticksIn = (ms: number) => {
    tick.mockClear();
    jest.advanceTimersByTime(ms);
    return tick.mock.calls.length;
  };
  return { worker, outputs, ticksIn };
}

test('a connection at rest has one timer, and gets no tick until it is due', () => {
  const { ticksIn } = withSleeper();
  expect([ticksIn(1000), ticksIn(50_000), jest.getTimerCount(), ticksIn(11_000)]).toEqual([1, 0, 1, 1]);
});

test('a line of the client wakes it, and so does a line for it that may wait', () => {
  const { worker, outputs, ticksIn } = withSleeper();
  ticksIn(1000);
  worker.onEvents([{ type: 'line', id: 1, line: 'PONG x' }]);
  expect(ticksIn(1000)).toBe(1);
  outputs[0]?.send('JOIN', true);
  expect(ticksIn(1000)).toBe(1);
});
