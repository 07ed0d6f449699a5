/** Direct conversations. */

import { ignoring, message, roomEvent } from '../client/events';
import { TestClient } from './driver';

const ofType = (client: TestClient, wanted: string) => client.effects().filter(({ type }) => type === wanted);

describe('direct conversations', () => {
  test('are not opened by a message from an ignored person', () => {
    const client = TestClient.online();
    client.hear(ignoring('troll'));
    client.hear(message({ room: '@troll', nick: 'troll', index: 1, position: 99 }));
    expect(client.rooms.map(({ name }) => name)).toEqual(['lobby']);
    expect(client.chat.position).toBe(99);
  });

  test('are limited to 100 open ones: the oldest idle conversation is closed, and a conversation with a draft stays open', () => {
    const client = TestClient.online();
    for (let at = 0; at < 100; at += 1)
      client.hear(message({ room: `@n${at}`, nick: `n${at}`, index: 1, position: 2 + at }));
    client.enter('/query n0').type('a draft').show(1);
    client.hear(message({ room: '@more', nick: 'more', index: 1 }));
    const names = client.rooms.map(({ name }) => name);
    expect(names).toHaveLength(101);
    expect(names).toContain('@n0');
    expect(names).not.toContain('@n1');
  });

  test('fetch the missing messages when a gap appears in their message numbers', () => {
    const client = TestClient.online().hear(message({ room: '@bob', index: 1 }), message({ room: '@bob', index: 9 }));
    const query = { type: 'history', room: '@bob', before: 9, limit: 7 };
    expect(client.effects().slice(1)).toEqual([
      { type: 'query', query, id: '', purpose: expect.objectContaining({ type: 'gap' }) },
    ]);
  });
});

describe('a group direct message', () => {
  test('is the same for any order of its participants, and follows a nick change', () => {
    const client = TestClient.online().enter('/msg carol, @bob,alice hi').enter('/msg bob,carol');
    expect(ofType(client, 'post')).toMatchObject([{ command: { type: 'say', room: '@bob,carol', text: 'hi' } }]);
    client.hear(message({ room: '@bob,carol', roomId: 7, nick: 'alice', text: 'hi' }));
    client.hear(
      roomEvent({ event: 'nick', room: '@carol,rob', roomId: 7, nick: 'bob', text: 'rob', index: 0, position: 5 }),
    );
    expect([client.current, client.rooms.length]).toEqual(['@carol,rob', 2]);
  });

  test('is not duplicated when several participants change their nicks at once', () => {
    const said = { roomId: 7, nick: 'max' };
    const client = TestClient.online().hear(message({ ...said, room: '@lou,max', position: 2 }));
    client.hear(message({ ...said, room: '@lou2,max2', index: 2, position: 5 }));
    expect(client.rooms.map(({ name }) => name)).toEqual(['lobby', '@lou2,max2']);
  });

  test('to an unknown user leaves no open room behind', () => {
    const client = TestClient.online()
      .enter('/msg bob,nobody hi')
      .hear({ type: 'error', code: 'no-such-nick', message: 'who?', id: '1' });
    expect([client.rooms.length, client.chat.current.draft]).toEqual([1, '/msg bob,nobody hi']);
  });
});

test('a message that the user sends to an ignored person from another device opens no conversation on this one', () => {
  const client = TestClient.online().hear(ignoring('troll'), message({ room: '@troll', nick: 'alice', author: 1 }));
  expect(client.rooms.map(({ name }) => name)).toEqual(['lobby']);
});
