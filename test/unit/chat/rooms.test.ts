import type { Command } from '../../../src/chat/api/commands';
import { mayRead } from '../../../src/chat/rules/visibility';
import { asPerson } from '../../../src/chat/values/actor';
import { keyFor } from '../../support/people';
import { formattedQuery, listMembers, listRooms, runQuery, wasIn } from './queries';
import { ALICE, BOB, id, LIMITS, say, told, verdicts, World } from './world';

const action = (room: string, text: string): Command => ({ type: 'say', room, text, kind: 'action' });
const direct = (nick: string, text: string): Command => ({ type: 'say', room: `@${nick}`, text, kind: 'message' });
const leave = (room: string, text = ''): Command => ({ type: 'leave', room, text });
const topic = (room: string, text: string): Command => ({ type: 'topic', room, text });

describe('a room', () => {
  test("is created by the first person who joins it, and keeps that person's spelling of its name", () => {
    const world = World.withTwo();
    expect(told(world.join(ALICE, '#Garden'))).toEqual(['join garden alice']);
    expect(told(world.join(BOB, 'GARDEN'))).toEqual(['join garden bob']);
    expect(listRooms(world.state, keyFor(ALICE)).map(({ name, members }) => [name, members])).toEqual([
      ['lobby', 2],
      ['Garden', 2],
    ]);
  });

  test('numbers its messages without gaps, and gives other events no number', () => {
    const world = World.withTwo();
    world.join(ALICE, 'garden');
    world.does(
      ALICE,
      say('lobby', 'a'),
      say('garden', 'b'),
      action('lobby', 'waves'),
      topic('lobby', 't'),
      say('lobby', 'c'),
    );
    const messages = world.history.filter(({ room }) => room === 'lobby').map(({ kind, index }) => [kind, index]);
    expect(messages).toEqual([
      ['join', 0],
      ['join', 0],
      ['message', 1],
      ['action', 2],
      ['topic', 2],
      ['message', 3],
    ]);
  });

  test('is joined only once by the same person', () => {
    const world = World.withTwo();
    const again = world.join(ALICE, 'LOBBY');
    expect([verdicts(again), again.events]).toEqual([['ok'], []]);
  });

  test('keeps its messages and its topic when it is empty', () => {
    const world = World.withTwo();
    world.does(ALICE, topic('lobby', 'tea'), say('lobby', 'a'), leave('lobby'));
    world.does(BOB, leave('lobby', 'bye'));
    expect(listRooms(world.state, keyFor(ALICE), 'LOBBY')).toEqual(listRooms(world.state, keyFor(ALICE)));
    expect(listRooms(world.state, keyFor(ALICE), 'other')).toEqual([]);
    expect(listRooms(world.state, keyFor(ALICE))).toEqual([
      { name: 'lobby', topic: 'tea', members: 0, private: false },
    ]);
    world.join(ALICE, 'lobby');
    expect(world.say(ALICE, 'lobby', 'b').events[0]?.index).toBe(2);
  });

  test.each([
    ['a message from a non-member', say('garden', 'x'), 'not-in-room'],
    ['a topic from a non-member', topic('garden', 'x'), 'not-in-room'],
    ['a leave by a non-member', leave('garden'), 'not-in-room'],
    ['an invalid room name', { type: 'join', room: '@bob' }, 'bad-room'],
    ['an empty room name', { type: 'join', room: '#' }, 'bad-room'],
    ['a text that is too long', say('lobby', 'x'.repeat(LIMITS.textBytes + 1)), 'text-too-long'],
    ['a text that is too long in UTF-8', say('lobby', `${'ü'.repeat(LIMITS.textBytes / 2)}x`), 'text-too-long'],
    ['an empty text', say('lobby', ' \n'), 'bad-text'],
    ['a control character', say('lobby', 'a\u001b[2J'), 'bad-text'],
    ['a topic that is too long', topic('lobby', 'x'.repeat(LIMITS.topicBytes + 1)), 'text-too-long'],
    ['a reason that is too long', leave('lobby', 'x'.repeat(LIMITS.topicBytes + 1)), 'text-too-long'],
    ['an away text that is too long', { type: 'away', text: 'x'.repeat(LIMITS.topicBytes + 1) }, 'text-too-long'],
    ['a nick that is taken', { type: 'nick', nick: 'BOB' }, 'nick-in-use'],
    ['an invalid nick', { type: 'nick', nick: '' }, 'bad-nick'],
    ['a message to an unknown nick', direct('carol', 'x'), 'no-such-nick'],
  ] as const)("refuses %s, which changes nothing except the session's sequence number", (_, command, code) => {
    const world = World.withTwo();
    const { position } = world.state;
    const applied = world.does(ALICE, command);
    expect([verdicts(applied), applied.events, world.state.position]).toEqual([[code], [], position]);
    expect(world.state.sessions.get(ALICE)?.lastSeq).toBe(2);
    expect(verdicts(world.say(ALICE, 'lobby', 'next'))).toEqual(['ok']);
  });

  test('accepts texts up to the limit, with line breaks and tabs', () => {
    const world = World.withTwo();
    const text = `a\n\t${'ü'.repeat((LIMITS.textBytes - 4) / 2)}b`;
    expect(verdicts(world.say(ALICE, 'lobby', text))).toEqual(['ok']);
  });

  test('cannot be joined by a person who is already in the maximum number of rooms', () => {
    const world = World.withTwo();
    const rooms = ['a', 'b', 'c'].map((room): Command => ({ type: 'join', room }));
    expect(verdicts(world.does(ALICE, ...rooms))).toEqual(['ok', 'ok', 'too-many-rooms']);
  });

  test("counts toward the cluster's limit on rooms even when it is empty, and so do direct conversations", () => {
    const world = World.withTwo({ rooms: 3 });
    world.does(ALICE, { type: 'join', room: 'garden' }, leave('garden'));
    expect(verdicts(world.does(ALICE, direct('bob', 'hi')))).toEqual(['ok']);
    expect(verdicts(world.does(ALICE, direct('alice', 'note'), { type: 'join', room: 'cellar' }))).toEqual([
      'too-many-rooms',
      'too-many-rooms',
    ]);
    expect(verdicts(world.does(ALICE, direct('bob', 'again'), { type: 'join', room: 'garden' }))).toEqual(['ok', 'ok']);
  });

  test('is the same room for different Unicode normal forms of its name', () => {
    const world = World.withTwo();
    world.join(ALICE, 'Cafe\u0301');
    expect(verdicts(world.join(BOB, 'caf\u00e9'))).toEqual(['ok']);
    expect(listMembers(world.state, 'caf\u00e9')).toHaveLength(2);
  });
});

describe('a person', () => {
  test('who changes nick causes an event in each of their rooms, in join order, then in their conversations', () => {
    const world = World.withTwo();
    world.does(ALICE, direct('bob', 'hi'));
    world.join(ALICE, 'garden');
    const { events, audiences } = world.does(ALICE, { type: 'nick', nick: 'Al' });
    const [bobs] = world.state.conversations(keyFor(BOB));
    expect(events.map(({ kind, room, nick, text }) => [kind, room, nick, text])).toEqual(
      ['lobby', 'garden', bobs].map((room) => ['nick', room, 'alice', 'Al']),
    );
    expect(audiences).toEqual([[ALICE, BOB], [ALICE], [ALICE, BOB]].map((sessions) => sessions.map(keyFor)));
  });

  test('can set or clear their away status without causing an event, and others can see it', () => {
    const world = World.withTwo();
    const away = (text: string) => {
      const { events, changed } = world.does(ALICE, { type: 'away', text });
      return [events.length, changed.size, listMembers(world.state, 'lobby')[0]?.away];
    };
    expect(['lunch', 'lunch', '', ''].map(away)).toEqual([
      [0, 1, 'lunch'],
      [0, 0, 'lunch'],
      [0, 1, ''],
      [0, 0, ''],
    ]);
  });

  test('can change the case of their nick', () => {
    const world = World.withTwo();
    expect(told(world.does(ALICE, { type: 'nick', nick: 'ALICE' }))).toEqual(['nick lobby alice: ALICE']);
    expect(told(world.does(ALICE, { type: 'nick', nick: 'ALICE' }))).toEqual([]);
    expect(world.open(id(1), 'alice').opened[0]?.refusal?.code).toBe('nick-in-use');
  });

  test('who changes nick frees the old one at once', () => {
    const world = World.withTwo();
    world.does(ALICE, { type: 'nick', nick: 'al' });
    expect(verdicts(world.does(BOB, { type: 'nick', nick: 'alice' }))).toEqual(['ok']);
    expect(verdicts(world.does(ALICE, { type: 'nick', nick: 'alice' }))).toEqual(['nick-in-use']);
  });
});

describe('a conversation', () => {
  test('has the same key for both participants, and nobody else can read it', () => {
    const world = World.withTwo();
    world.open(id(1), 'carol');
    const first = world.does(ALICE, direct('BOB', 'hi'));
    world.does(BOB, direct('alice', 'hello'));
    const [room] = first.events.map((event) => event.room);
    expect(world.history.slice(-2).map(({ room: of, index }) => [of, index])).toEqual([
      [room, 1],
      [room, 2],
    ]);
    const people = [ALICE, BOB, id(1)].map(keyFor);
    const [alice = '', bob = '', carol = ''] = people;
    expect(first.audiences).toEqual([[alice, bob]]);
    expect(people.map((key) => mayRead(world.state, asPerson(key), room as string))).toEqual([true, true, false]);
    expect(people.map((key) => wasIn(world.state, key, room as string, 3))).toEqual([true, true, false]);
    expect(world.state.resolveRoom(alice, '@bob')).toBe(room);
    expect(world.state.resolveRoom(bob, '@Alice')).toBe(room);
    expect(world.state.resolveRoom(carol, '@bob')).toBeUndefined();
    expect(listRooms(world.state, keyFor(ALICE)).map(({ name }) => name)).toEqual(['lobby']);
  });

  test('can be started with oneself, and with somebody who is offline', () => {
    const world = World.withTwo();
    expect(world.does(ALICE, direct('alice', 'note')).audiences).toEqual([[keyFor(ALICE)]]);
    world.does(BOB, { type: 'close' });
    expect(world.does(ALICE, direct('bob', 'later')).audiences).toEqual([[ALICE, BOB].map(keyFor)]);
  });

  test('stays the same when somebody changes nick', () => {
    const world = World.withTwo();
    const [before] = world.does(ALICE, direct('bob', 'hi')).events;
    world.does(BOB, { type: 'nick', nick: 'rob' });
    expect(world.does(ALICE, direct('rob', 'still you')).events[0]?.room).toBe(before?.room);
    const found = ['@rob', '@bob'].map((name) => world.state.resolveRoom(keyFor(ALICE), name));
    expect(found).toEqual([before?.room, undefined]);
  });
});

describe('people can look up', () => {
  test('the members of a room, in the order of joining, with their state', () => {
    const world = World.withTwo();
    world.unassign(ALICE);
    expect(listMembers(world.state, 'lobby')).toEqual([
      {
        name: 'alice',
        online: false,
        away: '',
        moderator: true,
        anonymous: false,
        bot: false,
        person: 1,
      },
      {
        name: 'bob',
        online: true,
        away: '',
        moderator: false,
        anonymous: false,
        bot: false,
        person: 2,
      },
    ]);
    expect(listMembers(world.state, 'nowhere')).toEqual([]);
  });

  test('a person whose away text is "offline", and see that they are online', () => {
    const world = World.withTwo();
    world.unassign(ALICE);
    world.does(BOB, { type: 'away', text: 'offline' });
    expect(listMembers(world.state, 'lobby').map(({ online }) => online)).toEqual([false, true]);
    expect(formattedQuery(world.state, keyFor(BOB), 'names', { room: 'lobby' })).toEqual([
      'alice (moderator) (offline)',
      'bob: offline',
    ]);
  });

  test("a person's key, role, presence and rooms by nick, ignoring case", () => {
    const world = World.withTwo();
    expect(formattedQuery(world.state, keyFor(ALICE), 'whois', { nick: 'BOB' })).toEqual([
      'username: bob',
      `key: ${keyFor(BOB)}`,
      'admin: no',
      'state: here',
      'rooms: lobby',
    ]);
    expect(runQuery(world.state, keyFor(ALICE), 'whois', { nick: 'carol' })).toBeUndefined();
  });

  test('a room by its name', () => {
    const world = World.withTwo();
    expect(world.state.resolveRoom(keyFor(ALICE), '#Lobby')).toBe('lobby');
    expect(world.state.resolveRoom(keyFor(ALICE), 'nowhere')).toBeUndefined();
    expect(world.state.resolveRoom(keyFor(ALICE), 'a b')).toBeUndefined();
  });
});

test('a member list is returned in full or refused, never truncated', () => {
  const world = World.withTwo({ topicBytes: 512 });
  const listOf = (count: number) => {
    Object.assign(world.state.editRoom('lobby'), { members: new Array(count).fill(keyFor(BOB)) });
    const rows = runQuery(world.state, keyFor(BOB), 'names', { room: 'lobby' });
    return rows && [rows.length, rows[0]?.away];
  };
  world.does(BOB, { type: 'away', text: 'lunch' });
  expect(listOf(10_000)).toEqual([10_000, 'lunch']);
  world.does(BOB, { type: 'away', text: 'x'.repeat(512) });
  expect(listOf(10_000)).toEqual([10_000, '…']);
  expect(listOf(103_000)).toBeUndefined();
});
