/** Starting a client, and what the user does on another device. */

import type { MessageEvent } from '../../../src/client/session/events';
import { draftsOf } from '../../../src/ui/drafts';
import { passToSession, type SessionOfView } from '../../../src/ui/effects';
import { findRoom } from '../../../src/ui/rooms';
import { ignoring, members, message, OTHER, OWN, roomEvent, sidebar } from '../client/events';
import { idOfRoom, personRow } from '../client/rows';
import { type CountedRoom, TestClient } from './driver';

const names = (client: TestClient) => client.rooms.map(({ name }) => name);
const roomOf = (client: TestClient, name: string) => client.rooms.find((room) => room.name === name) as CountedRoom;
const messages = (room: string, from: number, to: number, fields: Partial<MessageEvent> = {}) =>
  Array.from({ length: to - from + 1 }, (_, at) =>
    message({ room, index: from + at, text: `${from + at}`, ...fields }),
  );
/** The fields of an event that the user caused on another device. */
const elsewhere = { nick: 'alice', session: OTHER };

describe('a new client', () => {
  test('shows a room for which /join was typed before the session opened', () => {
    const client = new TestClient().enter('/join dev');
    client.hear({
      type: 'welcome',
      session: OWN,
      server: 1,
      person: 1,
      nick: 'alice',
      position: 20,
      rooms: ['lobby', 'dev'],
    });
    const again = { nick: 'alice', session: OWN, again: true } as const;
    client.hear(roomEvent(again), roomEvent({ ...again, room: 'dev' }));
    expect(client.current).toBe('dev');
  });

  test('has the rooms in the order in which they were joined, then the conversations', () => {
    const client = new TestClient().enter('/query carol');
    client.hear({
      type: 'welcome',
      session: OWN,
      server: 1,
      person: 1,
      nick: 'alice',
      position: 20,
      rooms: ['dev', 'lobby', '@bob'],
    });
    client.hear(sidebar({ room: '@bob', messages: 1, latest: 9 }));
    expect(names(client)).toEqual(['dev', 'lobby', '@bob', '@carol']);
    expect(client.current).toBe('@carol');
  });

  test('joins several rooms in the given order, so that all clients number them alike, and shows the first', () => {
    const client = new TestClient({ otherRooms: ['dev'] });
    expect(client.effects()).toMatchObject([{ command: { room: 'lobby' } }, { command: { room: 'dev' } }]);
    client.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 0, rooms: [] });
    client.hear(...['lobby', 'dev'].map((room) => roomEvent({ room, nick: 'alice', session: OWN })));
    expect([client.current, names(client)]).toEqual(['lobby', ['lobby', 'dev']]);
  });

  test('does not open conversations with ignored people', () => {
    const client = new TestClient();
    client.hear(ignoring('Troll'));
    client.hear({
      type: 'welcome',
      session: OWN,
      server: 1,
      person: 1,
      nick: 'alice',
      position: 20,
      rooms: ['@troll', '@bob'],
    });
    client.hear(sidebar({ room: '@troll', messages: 1, ranges: [] }, { room: '@bob', messages: 1 }));
    expect(names(client)).toEqual(['lobby', '@bob']);
  });
});

describe("the user's activity on another device", () => {
  test('does not count as unread, and does not confirm a pending post with the same text', () => {
    const client = TestClient.online().hear(message({ room: 'dev', text: 'alice: hi', ...elsewhere }));
    expect(roomOf(client, 'dev')).toMatchObject({ unread: 0, mentions: 0 });
    client.enter('same').hear(message({ text: 'same', index: 2, ...elsewhere }));
    expect(roomOf(client, 'lobby').echoes).toHaveLength(1);
  });

  test('opens and closes rooms on this device too, but does not switch the current room', () => {
    const client = TestClient.online().hear(roomEvent({ room: 'dev', ...elsewhere }));
    expect(names(client)).toEqual(['lobby', 'dev']);
    expect(client.current).toBe('lobby');
    expect(client.notices.at(-1)).toBe('you joined #dev: /join dev shows it');
    client.hear(roomEvent({ room: 'dev', event: 'leave', index: 1, position: 2, ...elsewhere }));
    expect(names(client)).toEqual(['lobby']);
  });

  test('changes the nick here too, even if the event arrives only in a direct conversation', () => {
    const nick = { event: 'nick', text: 'alicia', ...elsewhere } as const;
    expect(TestClient.online().hear(roomEvent(nick)).chat.nick).toBe('alicia');
    const client = TestClient.online().hear(roomEvent({ room: '@bob', ...nick }));
    expect(client.chat.nick).toBe('alicia');
    expect(names(client)).toEqual(['lobby']);
  });
});

describe('a direct conversation', () => {
  const renamed = roomEvent({
    room: '@rob',
    roomId: idOfRoom('@bob'),
    nick: 'bob',
    event: 'nick',
    text: 'rob',
    index: 2,
    position: 3,
  });

  test('keeps both drafts if it was opened under the new nick before the nick change arrived', () => {
    const client = TestClient.online().hear(...messages('@bob', 1, 2));
    client.show(2).type('one').show(1).enter('/query rob').type('two').hear(renamed);
    expect([client.current, names(client)]).toEqual(['@rob', ['lobby', '@rob']]);
    expect(findRoom(client.chat, '@rob')?.draft).toBe('one\ntwo');
  });

  test.each(['/join lobby', '/close'])(
    'with a new anonymous user counts the first message as unread, even if the user had read a conversation with an earlier holder of that nick (left with %s)',
    (typed) => {
      const client = TestClient.online().hear(sidebar({ room: '@gus', read: 2 }), ...messages('@gus', 1, 2));
      client
        .show(2)
        .enter(typed)
        .hear(message({ room: '@gus', roomId: 7, index: 1, position: 9 }));
      expect(roomOf(client, '@gus')).toMatchObject({ unread: 1, mentions: 1 });
      expect(client.show(2).effects()).toContainEqual({ type: 'read', room: '@gus', index: 1 });
    },
  );

  test("that has no message yet follows the other person's nick change, even if somebody else takes the old nick", () => {
    const client = TestClient.online().enter('/query bob');
    const inLobby = { ...renamed, room: 'lobby', roomId: idOfRoom('lobby') };
    client.hear(inLobby, { ...inLobby, nick: 'gus', author: 77, text: 'bob', position: 99 });
    expect(client.enter('secret').effects()).toContainEqual(
      expect.objectContaining({ command: expect.objectContaining({ room: '@rob', text: 'secret' }) }),
    );
  });

  /** The commands that reach the session. */
  function posted(client: TestClient) {
    const post = jest.fn();
    for (const effect of client.effects().filter(({ type }) => type === 'post'))
      passToSession({ post } as unknown as SessionOfView, effect, client.chat);
    return post.mock.calls.map(([command]) => command);
  }

  test('addresses its first message to a known room member by person number, without asking the server', () => {
    const client = TestClient.online().hear(members([personRow('Bob', { person: 7 })], 'lobby'));
    expect(posted(client.enter('/msg bob secret'))).toMatchObject([{ room: '@bob', recipients: [7] }]);
    expect(client.purposes.map(({ type }) => type)).not.toContain('recipient');
  });

  test("looks up the recipient's person number when it is opened, and stops sending that number after a `recipient-changed` error has warned the user", () => {
    const holder = (person: number) => ({ type: 'answer', what: 'profile', rows: [{ person }] }) as never;
    const client = TestClient.online().enter('/query bob').answer('recipient', holder(7));
    client.hear(members([personRow('carol')], 'lobby'));
    expect(posted(client.enter('secret'))).toMatchObject([{ recipients: [7] }]);
    client.hear({ type: 'error', code: 'recipient-changed', message: '', id: '1' });
    expect(posted(client.enter('/retry'))).toEqual([expect.not.objectContaining({ recipients: expect.anything() })]);
  });

  const withBob = (person: number, client = TestClient.online()) =>
    client.hear(members([personRow('bob', { person }), personRow('carol', { person: 9 })], 'lobby'));

  test.each([0, 2])(
    'keeps its draft addressed to the same person after a restart, even if somebody else now has that nick (%i earlier messages)',
    (count) => {
      const before = withBob(7).hear(...messages('@bob', 1, count));
      const drafts = draftsOf(before.enter('/query bob').type('secret').chat);
      const client = withBob(8, new TestClient({ drafts }));
      expect(posted(client.enter('/query bob').enter()).at(-1)).toMatchObject({ text: 'secret', recipients: [7] });
    },
  );

  test('keeps its recipient when a file upload to a different conversation is refused with `recipient-changed`', () => {
    const client = withBob(7).enter('/query bob').enter('/query carol');
    client.hear({ type: 'error', code: 'recipient-changed', message: '', id: 'upload', uploadedTo: '@bob' });
    expect(client.rooms.slice(1)).toMatchObject([{ recipients: [0] }, { recipients: [9] }]);
  });

  test('is not renamed when a later holder of the same nick changes their nick', () => {
    const client = withBob(7).enter('/query bob');
    expect(client.hear({ ...renamed, room: 'lobby', roomId: idOfRoom('lobby'), author: 8 }).current).toBe('@bob');
  });

  test('is listed once if the other person changes their nick before the first message is delivered', () => {
    const client = TestClient.online().enter('/query bob').enter('hi').type('more');
    client.hear(
      { type: 'ack', id: '1', seq: 2, position: 9, round: 9 },
      message({ room: '@rob', roomId: 7, nick: 'alice', session: OWN, text: 'hi', index: 1, position: 9 }),
    );
    expect(client.rooms.slice(1)).toMatchObject([{ name: '@rob', id: 7, echoes: [], draft: 'more' }]);
  });

  test.each(['not-in-room', 'conversation-ended'])(
    'is relabelled "(old)" and keeps the unsent text when a post to it is refused with the error %s',
    (code) => {
      const client = TestClient.online().hear(message({ room: '@gus', roomId: 7 }));
      client.show(2).enter('secret').hear({ type: 'error', code, message: '', id: '1' });
      expect(client.enter('/msg gus').rooms.slice(1)).toMatchObject([
        { name: '@gus (old)', id: 7, failed: [{ text: 'secret' }] },
        { name: '@gus', id: 0, failed: [] },
      ]);
    },
  );

  test('stays one conversation if messages under the new nick arrived before the nick change', () => {
    const client = TestClient.online().hear(
      ...messages('@bob', 1, 1),
      message({ room: '@rob', roomId: idOfRoom('@bob'), index: 2, position: 2 }),
      renamed,
    );
    expect(names(client)).toEqual(['lobby', '@rob']);
    expect(roomOf(client, '@rob').unread).toBe(2);
    expect([...roomOf(client, '@rob').entries].map(({ type }) => type)).toEqual(['message', 'message', 'room-event']);
  });
});

describe('a client that was not told which room to open', () => {
  const opened = () => {
    const client = new TestClient({ isDefaultRoom: true });
    expect(client.effects()).toEqual([]);
    return client;
  };
  const welcome = (rooms: readonly string[]) =>
    ({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 20, rooms }) as const;
  const joins = (client: TestClient) =>
    client
      .effects()
      .flatMap((effect) => (effect.type === 'post' && effect.command.type === 'join' ? [effect.command.room] : []));

  test('shows the first room that the person is in, and joins none', () => {
    const client = opened().hear(welcome(['dev', 'ops']));
    expect([client.current, client.rooms.map(({ name }) => name), joins(client)]).toEqual(['dev', ['dev', 'ops'], []]);
  });

  test('joins the default room, once, if the user is in no room', () => {
    const client = opened().hear(welcome([]), welcome([]));
    expect([client.current, joins(client)]).toEqual(['lobby', ['lobby']]);
  });

  test('joins the default room if the user posts before it is connected', () => {
    const client = opened();
    client.enter('hello');
    expect(client.notices.join()).not.toContain('hello waits');
    client.hear(welcome(['dev']));
    expect([client.current, joins(client)]).toEqual(['lobby', ['lobby']]);
  });
});

test('an empty query result is printed as "none"', () => {
  const client = TestClient.online().hear({ type: 'answer', what: 'invited', args: { room: 'lobby' }, rows: [] });
  expect(client.notices.at(-1)).toBe('invited into #lobby: none');
});
