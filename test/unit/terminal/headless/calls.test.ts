import { URGENT_REPEAT_MS } from '../../../../src/chat/values/limits';
import type { ClientEvent } from '../../../../src/client/session/events';
import { Calls } from '../../../../src/terminal/headless/calls';

const news = (what: string, rows: readonly object[]) =>
  ({ type: 'answer', what, args: {}, rows, isNews: true }) as ClientEvent;

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

test.each([
  [true, 2],
  [false, 0],
])('--plain repeats a page until it ends; while paused, with allow-urgent %s, it rings %i times', (on, rings) => {
  const reader = { write: jest.fn(), ring: jest.fn(), isSilenced: () => true };
  const calls = new Calls({ subscribe: () => {} }, reader);
  calls.take(news('urgent-setting', [{ on }]));
  calls.take(news('urgent-messages', [{ room: 'ops', index: 2, state: 'waiting' }]));
  jest.advanceTimersByTime(URGENT_REPEAT_MS);
  calls.take(news('urgent-messages', []));
  jest.advanceTimersByTime(URGENT_REPEAT_MS);
  const called = expect.stringContaining('message 2 in #ops pages you');
  expect(reader.write.mock.calls.flat()).toEqual([called, called, '-- urgent message 2 in #ops no longer pages you\n']);
  expect(reader.ring).toHaveBeenCalledTimes(rings);
});
