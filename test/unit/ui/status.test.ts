/** Tests setting the user's status, and showing the status of a message's recipient. */

import type { Profile } from '../../../src/chat/features/profiles/profiles';
import type { ClientEvent } from '../../../src/client/session/events';
import { TIME } from '../client/events';
import { TestClient } from './driver';

test.each([
  ['Holiday until Monday', 'Holiday', +new Date(2026, 10, 30, 9), 'Holiday (until Monday, 30 November 2026, 09:00)'],
  ['lunch until 14:00', 'lunch', +new Date(2026, 10, 23, 14), 'lunch (until 14:00)'],
  ['Out for lunch for 2 hours', 'Out for lunch', TIME + 7_200_000, '(until 11:10)'],
  ['Holiday for 2 weeks', 'Holiday', TIME + 14 * 86_400_000, '7 December'],
  ['Off until 2027-01-11', 'Off', +new Date(2027, 0, 12) - 1, '(until Monday, 11 January 2027)'],
  ['Off for 2 months', 'Off for 2 months', undefined, 'no end'],
  ['Off until 14h', 'Off until 14h', undefined, 'no end'],
  ['Waiting for Monday', 'Waiting for Monday', undefined, 'no end'],
  ['off', '', undefined, 'cleared'],
])(
  '/status separates the status text from an optional end time, and its confirmation says when the status ends (typed: %s, text: %j)',
  (typed, text, until, notice) => {
    const client = TestClient.online().enter(`/status ${typed}`);
    expect(client.effects().flatMap((one) => (one.type === 'post' ? one.command : []))).toEqual([
      { type: 'away', text, until },
    ]);
    expect(client.hear({ type: 'ack', id: '1' } as ClientEvent).notices.at(-1)).toContain(notice);
  },
);

test("/msg from a room shows the recipient's status there", () => {
  const rows = [{ nick: 'dan', person: 4, status: 'Skiing' } as Profile];
  const client = TestClient.online().enter('/msg dan hi');
  client.answer('recipient-notes', { type: 'answer', what: 'profile', args: { nick: 'dan' }, rows });
  expect(client.notices.at(-1)).toBe("dan's status: Skiing");
});
