import { URGENT_REPEAT_MS } from '../../../../src/chat/values/limits';
import type { ClientEvent } from '../../../../src/client/session/events';
import { Escalations } from '../../../../src/terminal/headless/escalations';

const news = (what: string, rows: readonly object[]) =>
  ({ type: 'answer', what, args: {}, rows, isNews: true }) as ClientEvent;

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

test.each([
  [true, 2],
  [false, 0],
])(
  '--plain repeats a page until it ends, and rings during a notification pause only if urgent messages are allowed (allowed: %s, rings: %i)',
  (on, rings) => {
    const reader = { write: jest.fn(), ring: jest.fn(), isSilenced: () => true };
    const escalations = new Escalations({ subscribe: () => {} }, reader);
    escalations.take(news('urgent-setting', [{ on }]));
    escalations.take(news('urgent-messages', [{ room: 'ops', index: 2, state: 'waiting' }]));
    jest.advanceTimersByTime(URGENT_REPEAT_MS);
    escalations.take(news('urgent-messages', []));
    jest.advanceTimersByTime(URGENT_REPEAT_MS);
    const called = expect.stringContaining('message 2 in #ops pages you');
    expect(reader.write.mock.calls.flat()).toEqual([
      called,
      called,
      '-- urgent message 2 in #ops no longer pages you\n',
    ]);
    expect(reader.ring).toHaveBeenCalledTimes(rings);
  },
);
