/** The model tells people apart by number, whatever happens to their nicks. Alice has the number 1, and Bob 2. */

import { addOutsiders, formatTyping } from '../../../src/client/model/attention';
import { message, roomEvent } from '../events';
import { TestClient } from './driver';

test("a room stays open when an earlier holder of the user's nick leaves it", () => {
  const client = TestClient.online().hear(roomEvent({ event: 'leave', nick: 'alice', author: 9, position: 5 }));
  expect(client.current).toBe('lobby');
});

test.each([
  ['the user under another nick', { nick: 'ally', person: 1, author: 2 }, true],
  ['a namesake by the user', { nick: 'alice', person: 9, author: 1 }, false],
])('a kick of %s is recognized by the number', (_, who, isKicked) => {
  const client = TestClient.online().hear(roomEvent({ event: 'kick', by: 'mod', position: 5, ...who }));
  expect(client.chat.current.isKicked).toBe(isKicked);
});

test('the typing indicator ends when the typist posts under a new nick', () => {
  const client = TestClient.online().hear({ type: 'typing', room: 'lobby', nick: 'bob', author: 2, on: true });
  expect(formatTyping(client.chat)).toBe('bob is typing');
  expect(formatTyping(client.hear(message({ nick: 'rob', author: 2, index: 2 })).chat)).toBe('');
});

test('a mentioned outsider is added to the room by number', () => {
  const rows = [{ name: 'bob', person: 2, room: 'lobby', why: 'outside', away: '', private: false }] as const;
  const client = TestClient.online().hear({
    type: 'answer',
    what: 'absent',
    args: { room: 'lobby', nicks: ['bob'] },
    rows,
  });
  expect(client.act(addOutsiders).effects()).toMatchObject([{ command: { type: 'add-to-room', nick: 2 } }]);
});
