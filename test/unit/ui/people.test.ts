/** The UI model identifies people by number, so that nick changes cannot confuse it. Alice has the number 1, and Bob has 2. */

import { MAX_LOADED_MEMBERS } from '../../../src/chat/values/limits';
import { addOutsiders, formatTyping } from '../../../src/ui/attention';
import { menuFor } from '../../../src/ui/completion';
import { members, message, roomEvent } from '../client/events';
import { personRow } from '../client/rows';
import { TestClient } from './driver';

test("a room stays open when an earlier holder of the user's nick leaves it", () => {
  const client = TestClient.online().hear(roomEvent({ event: 'leave', nick: 'alice', author: 9, position: 5 }));
  expect(client.current).toBe('lobby');
});

test.each([
  ['the user under another nick', { nick: 'ally', person: 1, author: 2 }, true],
  ['another person with the same nick', { nick: 'alice', person: 9, author: 1 }, false],
])(
  'the client decides by person number, not by nick, whether the user was kicked (case: a kick of %s)',
  (_, who, isKicked) => {
    const client = TestClient.online().hear(roomEvent({ event: 'kick', by: 'mod', position: 5, ...who }));
    expect(client.chat.current.isKicked).toBe(isKicked);
  },
);

test('the typing indicator ends when the typist posts under a new nick', () => {
  const client = TestClient.online().hear({ type: 'typing', room: 'lobby', nick: 'bob', author: 2, on: true });
  expect(formatTyping(client.chat)).toBe('bob is typing');
  expect(formatTyping(client.hear(message({ nick: 'rob', author: 2, index: 2 })).chat)).toBe('');
});

test('adding a mentioned non-member to the room identifies them by person number', () => {
  const rows = [{ name: 'bob', person: 2, room: 'lobby', why: 'outside', away: '', private: false }] as const;
  const client = TestClient.online().hear({
    type: 'answer',
    what: 'absent',
    args: { room: 'lobby', nicks: ['bob'] },
    rows,
  });
  expect(client.act(addOutsiders).effects()).toMatchObject([{ command: { type: 'add-to-room', nick: 2 } }]);
});

describe('in a room with more members than are loaded', () => {
  const crowd = Array.from({ length: MAX_LOADED_MEMBERS }, (_, at) => personRow(`u${at}`, { person: 100 + at }));

  test('completion also offers nicks that a search on the servers has found', () => {
    const profiles = {
      of: () => undefined,
      search: () => new Map([['zed', { nick: 'zed', person: 9, name: '' } as never]]),
    };
    const client = TestClient.online().change({ profiles }).type('@ze');
    expect(menuFor(client.chat)).toBeUndefined();
    expect(menuFor(client.hear(members(crowd)).chat)?.candidates).toMatchObject([{ text: '@zed' }]);
  });

  test("the other person's presence is loaded while a conversation with them is shown", () => {
    const client = TestClient.online().hear(members(crowd), message({ room: '@bob', roomId: 7 }));
    const call = { type: 'query', what: 'names', args: { room: 7, capped: true } };
    expect(client.show(2).subscribed).toContainEqual(call);
    expect(client.show(1).subscribed).not.toContainEqual(call);
  });
});
