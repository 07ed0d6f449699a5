/** Creating, renaming, archiving and deleting rooms, and the rooms that new people join automatically. */

import type { Command } from '../../../src/chat/api/commands';
import { answerQuery, queryOf } from '../../../src/chat/api/queries';
import { mayRead, missedRanges } from '../../../src/chat/rules/visibility';
import { MAX_AUTO_JOINED, MAX_FORMER_NAMES, type RoomOption } from '../../../src/chat/state/rooms';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { asPerson } from '../../../src/chat/values/actor';
import { keyFor, sender } from '../../support/people';
import { listRooms, runQuery } from './queries';
import { ALICE, audited, BOB, code, id, say, told, verdicts, World } from './world';

const CAROL = id(0xc);
const join = (room: string, create?: boolean): Command => ({ type: 'join', room, create });
const rename = (room: string, name: string): Command => ({ type: 'rename-room', room, name });
const erase = (room: string, confirmed = true): Command => ({ type: 'delete-room', room, confirmed });
const option = (room: string, name: RoomOption, on = true): Command => ({
  type: 'set-room-option',
  room,
  option: name,
  on,
});
const namesOf = (rows: readonly { readonly name: string }[] = []) => rows.map(({ name }) => name);

test('a join can require that the room exists, or that it is new', () => {
  const done = World.withTwo().does(
    BOB,
    join('carol', false),
    join('LOBBY', true),
    join('lobby', false),
    join('new', true),
  );
  expect([verdicts(done), told(done)]).toEqual([['no-such-room', 'room-exists', 'ok', 'ok'], ['join new bob']]);
});

test.each([
  ['alice', ['@alice']],
  ['loby', ['lobby']],
  ['lobyb', ['lobby']],
  ['lob', ['lobby']],
  ['lo', []],
  ['bob', []],
  ['staf', []],
])(
  'a mistyped room name gets similar names of visible rooms as suggestions (typed: %s, suggested: %j)',
  (name, meant) => {
    const world = World.withTwo();
    world.does(ALICE, join('staff'), option('staff', 'invite-only'));
    expect(namesOf(runQuery(world.state, keyFor(BOB), 'similar', { room: name }))).toEqual(meant);
  },
);

describe('a renamed room', () => {
  test('keeps its messages and members, and can still be reached by its old name', () => {
    const world = World.withTwo();
    world.does(ALICE, say('lobby', 'one'), rename('lobby', '#Hall'));
    expect(world.does(BOB, say('hall', 'two'), say('lobby', 'three')).events).toMatchObject([
      { room: 'lobby', index: 2 },
      { room: 'lobby', index: 3 },
    ]);
    expect([namesOf(listRooms(world.state, keyFor(BOB))), audited(world)]).toEqual([
      ['Hall'],
      ['alice renamed #lobby to #Hall'],
    ]);
    world.open(CAROL, 'carol');
    const { outcomes } = world.does(CAROL, join('lobby'), join('hall'));
    expect(outcomes.map(({ refusal }) => refusal?.message)).toEqual(['#lobby is now called #Hall', undefined]);
  });

  test('can be joined under its old name by its members, and old message links still lead to it after a new room has taken that name', () => {
    const world = World.withTwo();
    const { position } = world.state;
    const linked = (at: number) =>
      answerQuery(queryOf('rooms', { room: 'lobby', position: at }), {
        state: world.state,
        ...sender(keyFor(BOB)),
      }).answer;
    world.does(ALICE, rename('lobby', 'hall'));
    expect(world.join(BOB, 'lobby')).toMatchObject({ events: [], outcomes: [{ refusal: undefined }] });
    world.does(ALICE, { type: 'join', room: 'lobby', create: true });
    expect([position, world.state.position].map(linked)).toMatchObject([
      { rows: [{ name: 'hall' }] },
      { rows: [{ name: 'lobby' }] },
    ]);
  });

  test('is still found by old message links after an older room has taken its former name, because the lookup returns both rooms', () => {
    const world = World.withTwo();
    world.does(ALICE, { type: 'join', room: 'dev', create: true });
    world.join(BOB, 'dev');
    const query = queryOf('rooms', { room: 'dev', position: world.state.position });
    world.does(ALICE, rename('dev', 'attic'), rename('lobby', 'dev'));
    expect(answerQuery(query, { state: world.state, ...sender(keyFor(BOB)) }).answer).toMatchObject({
      rows: [{ name: 'dev' }, { name: 'attic' }],
    });
  });

  test('does not reveal its new name to people who may not join it', () => {
    const world = World.withTwo();
    world.does(ALICE, join('staff'), option('staff', 'invite-only'), rename('staff', 'layoffs'));
    expect(world.join(BOB, 'staff').outcomes[0]?.refusal?.message).toBe('#staff is only for people who were invited');
  });

  test("cannot take another room's name, but can change its letter case or return to its old name", () => {
    const world = World.withTwo();
    world.join(BOB, 'attic');
    const done = world.does(ALICE, ...['ATTIC', 'a b', 'Lobby', 'hall', 'lobby'].map((name) => rename('lobby', name)));
    expect(verdicts(done)).toEqual(['room-exists', 'bad-room', 'ok', 'ok', 'ok']);
    expect(['lobby', 'hall'].map((name) => world.state.roomNamed(name)?.name)).toEqual(['lobby', 'lobby']);
  });

  test.each([
    ['a new room', join('lobby', true)],
    ['another renamed one', rename('attic', 'lobby')],
  ])('keeps its former name reserved, unless one of its moderators reuses that name (for %s)', (_, takeOver) => {
    const world = World.withTwo();
    world.does(BOB, join('attic'), { type: 'set-moderator', room: 'attic', who: 'alice', on: true });
    world.does(ALICE, join('attic'), say('lobby', 'old'), rename('lobby', 'hall'));
    expect([BOB, ALICE].flatMap((who) => verdicts(world.does(who, takeOver)))).toEqual(['room-exists', 'ok']);
    expect(world.say(ALICE, 'lobby', 'new').events).toMatchObject([
      { room: expect.not.stringMatching(/^lobby$/), index: 1 },
    ]);
    expect(world.state.roomNamed('hall')?.messages).toBe(1);
  });

  test('reserves only its last few former names', () => {
    const world = World.withTwo();
    for (let at = 0; at <= MAX_FORMER_NAMES; at += 1) world.does(ALICE, rename('lobby', `name${at}`));
    expect([world.state.roomNamed('lobby'), world.state.roomNamed('name0')?.key]).toEqual([undefined, 'lobby']);
    expect(world.join(BOB, 'lobby').events).toMatchObject([{ room: expect.stringMatching(/^lobby#/) }]);
  });
});

test('an archived room can be read and joined, is listed separately, and accepts no posts, not even from an admin', () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(ALICE, say('lobby', 'last'), option('lobby', 'archived'));
  const posts: readonly Command[] = [
    say('lobby', 'x'),
    { type: 'topic', room: 'lobby', text: 'x' },
    { type: 'tags', room: 'lobby', text: '+x=1' },
    { type: 'react', room: 'lobby', index: 1, emoji: 'x', on: true },
  ];
  expect(verdicts(world.does(ALICE, ...posts))).toEqual(posts.map(() => 'archived'));
  const lists = () => (['rooms', 'archived'] as const).map((what) => namesOf(runQuery(world.state, keyFor(BOB), what)));
  expect([lists(), mayRead(world.state, asPerson(keyFor(CAROL)), 'lobby')]).toEqual([[[], ['lobby']], true]);
  world.open(CAROL, 'carol');
  expect(verdicts(world.join(CAROL, 'lobby'))).toEqual(['ok']);
  world.does(ALICE, option('lobby', 'archived', false));
  expect([lists(), verdicts(world.say(BOB, 'lobby', 'x'))]).toEqual([[['lobby'], []], ['ok']]);
});

test("in a room without moderators, a member can neither make themselves moderator nor delete the room's messages", () => {
  const world = World.withTwo();
  world.does(ALICE, say('lobby', 'hi'), { type: 'set-moderator', room: 'lobby', who: 'alice', on: false });
  const retain: Command = { type: 'retain', room: 'lobby', ageMs: 1, confirmed: true };
  const done = world.does(BOB, { type: 'set-moderator', room: 'lobby', who: 'bob', on: true }, erase('lobby'), retain);
  expect(verdicts(done)).toEqual(['missing-role', 'missing-role', 'missing-role']);
});

describe('a deleted room', () => {
  test('that was private is not recreated by a plain join, which would make it public', () => {
    const world = World.withTwo();
    world.does(
      BOB,
      join('keys'),
      option('keys', 'invite-only'),
      say('keys', 'x'),
      rename('keys', 'safe'),
      erase('safe'),
    );
    const done = world.does(BOB, join('keys'), join('safe'), join('safe', true), join('safe'));
    expect(verdicts(done)).toEqual(['no-such-room', 'no-such-room', 'ok', 'ok']);
  });

  test('needs a confirmation if it has messages, and leaves only a room-deleted event', () => {
    const world = World.withTwo();
    world.does(ALICE, { type: 'topic', room: 'lobby', text: 'secret' }, say('lobby', 'secret'));
    const requested = world.does(ALICE, erase('lobby', false)).outcomes[0]?.refusal;
    expect(requested).toEqual({
      code: 'deletes-messages',
      message: 'this would delete #lobby with 1 message for everybody',
    });
    const { audiences } = world.does(ALICE, erase('lobby'));
    const { state } = world;
    expect([audiences[0], audited(world)]).toEqual([[ALICE, BOB].map(keyFor), ['alice deleted #lobby with 1 message']]);
    const left = world.history.filter((event) => event.room === 'lobby' && state.keeps(event));
    expect(left.map(({ kind }) => kind)).toEqual(['room-deleted']);
    expect(missedRanges(state, keyFor(BOB), 0)).toEqual([
      { room: 'lobby', from: left[0]?.position, to: left[0]?.position },
    ]);
    expect([mayRead(state, asPerson(keyFor(ALICE)), 'lobby'), listRooms(state, keyFor(ALICE))]).toEqual([false, []]);
    expect(state.roomsByKey.get('lobby')?.topic).toBe('');
    expect(verdicts(world.does(BOB, say('lobby', 'x'), join('lobby', false)))).toEqual(['not-in-room', 'no-such-room']);
  });

  test('frees its current and former names, and new rooms with them inherit nothing', () => {
    const world = World.withTwo();
    world.does(ALICE, say('lobby', 'secret'), rename('lobby', 'hall'), erase('hall'));
    expect(verdicts(world.does(BOB, join('lobby', true), join('hall', true)))).toEqual(['ok', 'ok']);
    expect(world.state.roomNamed('lobby')).toMatchObject({
      messages: 0,
      members: [keyFor(BOB)],
      moderators: [keyFor(BOB)],
    });
    expect(world.say(BOB, 'lobby', 'first').events).toMatchObject([{ index: 1 }]);
  });
});

test.each([
  ['has no moderators', { type: 'set-moderator', room: 'lobby', who: 'alice', on: false }],
  ['new people start in', option('lobby', 'auto-join')],
] as const)('only admins rename, archive or delete a room that %s', (_, command) => {
  const world = World.withTwo().governedBy(BOB);
  world.does(BOB, command);
  const done = world.does(ALICE, rename('lobby', 'hall'), option('lobby', 'archived'), erase('lobby'));
  expect(verdicts(done)).toEqual(Array(3).fill('missing-role'));
  expect(verdicts(world.does(BOB, rename('lobby', 'hall'), erase('hall')))).toEqual(['ok', 'ok']);
  expect(world.state.autoJoinRooms).toEqual([]);
});

describe('the rooms that new people start in', () => {
  test("are joined when a member's first device signs in, but not by anonymous users", () => {
    const world = World.withTwo({ sessions: 100 }).governedBy(ALICE, { anonymousUsers: true });
    world.does(ALICE, option('lobby', 'auto-join'), { type: 'invite-person', nick: 'eve', code: code('eve') });
    const joins = (...open: Parameters<World['open']>) =>
      told(world.open(...open)).filter((one) => one.startsWith('join'));
    expect(joins(id(1), '', { code: code('eve') })).toEqual(['join lobby eve']);
    expect([joins(id(2), 'sam'), joins(id(3), 'gus', { anonymous: true })]).toEqual([['join lobby sam'], []]);
    world.does(id(1), { type: 'leave', room: 'lobby', text: '' }, { type: 'invite', code: code('phone') });
    expect(joins(id(4), '', { code: code('phone') })).toEqual([]);
  });

  test('cannot be private or archived, and are limited in number', () => {
    const world = World.withTwo({ roomsPerPerson: 100, rooms: 100 }).governedBy(ALICE);
    const closed = option('lobby', 'invite-only');
    const start = option('lobby', 'auto-join');
    const done = world.does(
      ALICE,
      closed,
      start,
      option('lobby', 'invite-only', false),
      start,
      closed,
      option('lobby', 'archived'),
    );
    expect(verdicts(done)).toEqual(['ok', 'bad-room', 'ok', 'ok', 'bad-room', 'bad-room']);
    const more = Array.from(
      { length: MAX_AUTO_JOINED },
      (_, at) => verdicts(world.does(ALICE, join(`r${at}`), option(`r${at}`, 'auto-join')))[1],
    );
    expect(more).toEqual([...Array(MAX_AUTO_JOINED - 1).fill('ok'), 'list-full']);
  });
});

describe('a room ID', () => {
  const idOf = ({ state }: World, name: string) =>
    state.roomsByKey.get(state.resolveRoom(keyFor(ALICE), name) ?? '')?.id as number;
  const sayIn = (room: string | number): Command => ({ type: 'say', room, text: 'secret', kind: 'message' });

  test('of a deleted room does not refer to a new room with the same name, and the refusal does not show the ID', () => {
    const world = World.withTwo();
    world.does(ALICE, join('dev'));
    const post = sayIn(idOf(world, 'dev'));
    const done = world.does(ALICE, post, erase('dev'), join('dev', true), post);
    expect(verdicts(done)).toEqual(['ok', 'ok', 'ok', 'not-in-room']);
    expect(done.outcomes.at(-1)?.refusal?.message).toMatch(/^you are no longer in this room\D+$/);
  });

  test('cannot be used by somebody outside the room or conversation, even if the room is public', () => {
    const world = World.withTwo();
    world.does(ALICE, join('dev'), { type: 'say', room: '@alice', text: 'note', kind: 'message' });
    const ids = ['dev', '@alice'].map((name) => idOf(world, name));
    const all = [...ids, ...ids.map((one) => `@#${one}`)];
    const finds = (who: string) => all.map((one) => world.state.resolveRoom(keyFor(who), one) !== undefined);
    expect(finds(ALICE)).toEqual([true, true, false, true]);
    expect(finds(BOB)).toEqual([false, false, false, false]);
    const refusalOf = (room: number) => world.does(BOB, sayIn(room)).outcomes[0]?.refusal;
    for (const one of ids) expect(refusalOf(one)).toEqual({ ...refusalOf(0), code: 'not-in-room' });
  });

  test("in a queued direct message keeps the message from reaching a later anonymous user who has taken the recipient's nick", () => {
    const world = World.withTwo();
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, anonymousUsers: true } });
    world.open(CAROL, 'gus', { anonymous: true });
    world.does(ALICE, sayIn('@gus'));
    const queued = sayIn(idOf(world, '@gus'));
    world.does(CAROL, { type: 'depart', text: '' });
    expect(verdicts(world.does(ALICE, queued))).toEqual(['conversation-ended']);
    world.open(id(0xd), 'gus', { anonymous: true });
    expect(verdicts(world.does(ALICE, queued, sayIn('@gus')))).toEqual(['conversation-ended', 'ok']);
  });
});

describe('a first direct message that identifies its recipients by person number', () => {
  const file = { type: 'share', file: '0'.repeat(32), name: 'link', text: 'secret', isLink: true } as const;

  test.each([{ type: 'say', kind: 'message', text: 'secret' } as const, file])(
    "is refused if a recipient's nick now belongs to somebody else, for the command $type",
    (post) => {
      const world = World.withTwo();
      world.open(CAROL, 'carol');
      const recipients = [world.state.personNamed('bob')?.number ?? 0];
      world.does(BOB, { type: 'nick', nick: 'rob' });
      world.does(CAROL, { type: 'nick', nick: 'bob' });
      const posts = ['@bob', '@bob,rob', '@rob'].map((room) => ({ ...post, room, recipients }));
      const done = world.does(ALICE, ...posts);
      expect(verdicts(done)).toEqual(['recipient-changed', 'recipient-changed', 'ok']);
      expect(world.state.conversations(keyFor(CAROL))).toEqual([]);
      const withUnknown = [recipients, [999_999]].map((known) => ({
        ...post,
        room: '@bob,rob',
        recipients: [...known, 0],
      }));
      expect(verdicts(world.does(ALICE, ...withUnknown))).toEqual(['ok', 'recipient-changed']);
    },
  );
});
