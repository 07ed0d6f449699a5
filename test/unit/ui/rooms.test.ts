/** Opening, joining, switching and leaving rooms, and their members and topics. */

import type { Presence } from '../../../src/client/session/events';
import { FIRST_JOIN } from '../../../src/ui/effects';
import { newRoom } from '../../../src/ui/room';
import type { RoomModel } from '../../../src/ui/room-model';
import { members, OTHER, OWN, roomEvent, sidebar } from '../client/events';
import { idOfRoom, personRow } from '../client/rows';
import { TestClient } from './driver';

function room(client: TestClient, name = client.current): RoomModel {
  return client.rooms.find((each) => each.name === name) ?? newRoom('missing', 0);
}

function names(client: TestClient): readonly string[] {
  return client.rooms.map(({ name }) => name);
}

function nicks(client: TestClient): readonly string[] {
  return room(client).people.map(({ name }) => name);
}

test('a starting client first sends a join for its initial room', () => {
  const client = new TestClient();
  expect(client.effects()).toEqual([{ type: 'post', command: { type: 'join', room: 'lobby' }, id: FIRST_JOIN }]);
  expect(client.chat).toMatchObject({ nick: 'alice', current: { name: 'lobby' }, connection: { state: 'connecting' } });
});

test('after a join, the client fetches the members and the topic without printing them', () => {
  const client = new TestClient().hear({
    type: 'welcome',
    session: OWN,
    server: 1,
    person: 1,
    nick: 'alice',
    position: 0,
    rooms: [],
  });
  client.effects();
  client.hear(roomEvent({ nick: 'alice', session: OWN }));
  expect(client.effects()).toEqual([{ type: 'query', query: { type: 'sidebar', room: 'lobby', watch: true }, id: '' }]);
  client.hear(sidebar({ topic: 'the log' }));
  expect(room(client).topic).toBe('the log');
  const rows = ['bob', 'alice'].map((name) => personRow(name));
  client.hear(members(rows));
  expect(nicks(client)).toEqual(['bob', 'alice']);
  expect(client.notices).toEqual([]);
});

describe("a room's members", () => {
  test('are shown as offline or away until they are back, without a message in the room', () => {
    const client = TestClient.online().hear(roomEvent({ nick: 'bob', index: 2 }));
    const { entries } = room(client);
    const bob = (event: Presence, nick = 'bob') => {
      client.hear(roomEvent({ nick, event, room: '', text: 'x', index: 0 }));
      expect(nicks(client)).toEqual(['alice', 'bob']);
      return room(client).people[1];
    };
    expect(bob('away')).toEqual(personRow('bob', { away: 'x' }));
    expect(bob('offline')).toMatchObject({ online: false });
    expect(bob('online', 'zoe')).toMatchObject({ online: false });
    expect(bob('online')).toEqual(personRow('bob'));
    expect(room(client).entries).toBe(entries);
    const rows = ['', 'tea', 'offline'].map((text) =>
      personRow(`n${text}`, text === 'offline' ? { online: false } : { away: text }),
    );
    client.hear(members(rows));
    expect(room(client).people).toEqual(rows);
  });

  test('are hidden from a user who was kicked, until the user joins again', () => {
    const client = TestClient.online().hear(roomEvent({ nick: 'bob', index: 1 }));
    client.hear(roomEvent({ nick: 'alice', session: OWN, event: 'kick', by: 'op', index: 1 }));
    expect(nicks(client)).toEqual([]);
    client.effects();
    client.hear(roomEvent({ nick: 'alice', session: OWN, index: 1, position: 9 }));
    expect(client.subscribed).toMatchObject([
      ...Array(7).fill({}),
      { what: 'names', args: { room: idOfRoom('lobby') } },
      { what: 'alert-cards' },
    ]);
    expect(client.effects()).toMatchObject([{}, { query: { type: 'history' } }]);
  });

  test('are not requested on reconnect if the user was kicked from the room', () => {
    const client = TestClient.online().hear(
      roomEvent({ nick: 'alice', session: OWN, event: 'kick', by: 'op', position: 2 }),
    );
    const status = { type: 'status', server: 2, reason: '' } as const;
    client.hear({ ...status, state: 'waiting' }, { ...status, state: 'online' });
    expect(JSON.stringify([client.effects(), client.subscribed])).not.toContain('lobby');
  });

  test('get a notice at login if the server has given them a different nick than the one that they asked for', () => {
    const client = new TestClient().hear({
      type: 'welcome',
      session: OWN,
      server: 1,
      person: 1,
      nick: 'alice-2',
      position: 0,
      rooms: [],
    });
    expect(client.chat.nick).toBe('alice-2');
    expect(client.notices).toEqual(['your username here is alice-2']);
  });

  test('see their own /nick take effect only once the server confirms it', () => {
    const client = TestClient.online().enter('/nick alicia');
    expect(client.chat.nick).toBe('alice');
    client.hear(roomEvent({ nick: 'alice', session: OWN, event: 'nick', text: 'alicia', index: 2 }));
    expect(client.chat.nick).toBe('alicia');
  });

  test('are listed by /names, even for a room that is not open, without opening it', () => {
    const rows = [personRow('zoe', { away: 'away' })];
    const client = TestClient.online()
      .enter('/names')
      .hear({ type: 'answer', what: 'names', args: { room: 'lobby' }, rows });
    expect(client.notices).toEqual(['in #lobby\n  zoe: away']);
    client.hear(members(rows));
    expect(client.notices).toHaveLength(1);
    client.enter('/names dev').hear({ type: 'answer', what: 'names', args: { room: 'dev' }, rows });
    expect(names(client)).toEqual(['lobby']);
    expect(client.notices).toHaveLength(2);
  });
});

describe("in the client's room list,", () => {
  function two(): TestClient {
    return TestClient.online()
      .enter('/join dev')
      .hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 }));
  }

  test('a room is shown before the log confirms the join, and stays', () => {
    const client = TestClient.online().enter('/join dev');
    expect(client.current).toBe('dev');
    expect(two().current).toBe('dev');
  });

  test('/join for a room that is already open switches to that room at once', () => {
    expect(two().enter('/join LOBBY').current).toBe('lobby');
  });

  test('a room that is joined again after a lost session is not brought to the front', () => {
    const client = two()
      .show(1)
      .hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 9 }));
    expect(client.current).toBe('lobby');
  });

  test('a joined room takes the spelling of its name from the server', () => {
    const client = new TestClient();
    client.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 0, rooms: [] });
    client.hear(roomEvent({ room: 'Lobby', nick: 'alice', session: OWN }));
    expect(names(client)).toEqual(['Lobby']);
    expect(client.current).toBe('Lobby');
  });

  test('leaving a room closes it and shows the one before it', () => {
    const client = two().hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, event: 'leave', index: 2 }));
    expect(names(client)).toEqual(['lobby']);
    expect(client.current).toBe('lobby');
  });

  test('with no room open, the client shows a hint, and then switches to the next room that is joined', () => {
    const client = TestClient.online();
    client.hear(roomEvent({ nick: 'alice', session: OWN, event: 'leave', index: 2 }));
    expect(client.current).toBe('');
    client.effects();
    client.enter('hello');
    expect(client.effects()).toEqual([]);
    expect(client.notices).toEqual(['join a room first: /join NAME']);
    client.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 }));
    expect(names(client)).toEqual(['dev']);
    expect(client.current).toBe('dev');
  });

  test('a conversation with an unconfirmed post cannot be closed', () => {
    const client = TestClient.online().enter('/query bob').enter('my confession').enter('/leave');
    expect(names(client)).toContain('@bob');
    expect(client.notices.at(-1)).toContain('your last message to bob is still being sent');
    client.hear({ type: 'error', code: 'not-found', id: '1', message: 'nobody is called bob' });
    expect(names(client.enter('/leave'))).toEqual(['lobby']);
  });

  test('closing a conversation sends nothing', () => {
    const client = TestClient.online().enter('/msg @bob');
    expect(client.current).toBe('@bob');
    client.effects();
    client.enter('/leave');
    expect(client.effects()).toEqual([]);
    expect(names(client)).toEqual(['lobby']);
  });

  test('a room from which the user was kicked can be closed', () => {
    const client = two().enter('/leave');
    expect(names(client)).toEqual(['lobby', 'dev']);
    const effect = client.effects().findLast(({ type }) => type === 'post');
    const id = effect?.type === 'post' ? effect.id : '';
    client.hear({ type: 'error', code: 'not-in-room', id, message: 'you are not in dev; /join it first' });
    expect(names(client)).toEqual(['lobby']);
  });

  test('/msg with a text opens the conversation in the background, and says so', () => {
    const client = two().enter('/msg bob psst');
    expect(names(client)).toEqual(['lobby', 'dev', '@bob']);
    expect(client.notices.at(-1)).toBe('your message goes to bob: /msg bob opens the direct message');
  });
});

test('a room stays open when somebody else leaves it', () => {
  const client = TestClient.online().hear(roomEvent({ nick: 'bob', session: OTHER, event: 'leave', index: 2 }));
  expect(names(client)).toEqual(['lobby']);
});

describe('the topic', () => {
  const answer = (topic: string) =>
    ({
      type: 'answer',
      what: 'rooms',
      args: { room: 'lobby' },
      rows: [{ name: 'lobby', topic, members: 2, private: false }],
    }) as const;
  const lastWords = (client: TestClient) => client.chat.notices.at(-1);

  test('is printed on request, with who set it and when, if that message is loaded', () => {
    const client = TestClient.online().hear(
      roomEvent({ event: 'topic', text: 'The log', index: 2 }),
      answer('The log'),
    );
    expect(lastWords(client)).toMatchObject({
      kind: 'info',
      text: 'the topic of #lobby: The log, set by bob on 2026-11-23 at 09:10',
    });
    expect(lastWords(TestClient.online().hear(answer('')))).toMatchObject({ text: '#lobby has no topic' });
  });
});

describe('a room whose join is confirmed late', () => {
  const joinOf = (room: string) => roomEvent({ room, nick: 'alice', session: OWN, index: 1, position: 90 });

  test('becomes the current room if the user typed /join for it last', () => {
    const client = TestClient.online().enter('/join dev').enter('/join ops').hear(joinOf('dev'), joinOf('ops'));
    expect(client.current).toBe('ops');
  });
});
