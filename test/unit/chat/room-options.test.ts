/** Tests what the moderators of a room may do there that other members may not. */

import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { Command } from '../../../src/chat/api/commands';
import { mayRead, missedRanges } from '../../../src/chat/rules/visibility';
import { ONGOING } from '../../../src/chat/state/people';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { asPerson } from '../../../src/chat/values/actor';
import { matches } from '../../../src/chat/values/names';
import { keyFor } from '../../support/people';
import { formattedQuery, listInvited, listMembers, listRooms, runQuery } from './queries';
import { ALICE, BOB, code, id, say, told, verdicts, World } from './world';

const CAROL = id(0xc);
const op = (who: string, on = true): Command => ({ type: 'set-moderator', room: 'lobby', who, on });
const quiet = (who: string, on = true): Command => ({ type: 'silence', room: 'lobby', who, on });
const topic: Command = { type: 'topic', room: 'lobby', text: 'tea' };
const kick = (who: string, text = ''): Command => ({ type: 'kick', room: 'lobby', who, text });
const keep: Command = { type: 'retain', room: 'lobby', ageMs: 5000, confirmed: true };

/** Creates a chat in which Alice, Bob and Carol are in the lobby. Alice has created the lobby, and so moderates it. */
function three(): World {
  const world = World.withTwo();
  world.open(CAROL, 'carol');
  world.join(CAROL, 'lobby');
  return world;
}

test('whoever creates a room is its moderator, and others may not change or moderate it', () => {
  const world = three();
  expect(listMembers(world.state, 'lobby').map(({ name, moderator }) => [name, moderator])).toEqual([
    ['alice', true],
    ['bob', false],
    ['carol', false],
  ]);
  const commands = [topic, keep, op('bob'), quiet('alice'), kick('carol')];
  expect(verdicts(world.does(BOB, ...commands))).toEqual(commands.map(() => 'missing-role'));
  const { refusal } = world.does(BOB, topic).outcomes[0] ?? {};
  expect(refusal?.message).toBe('only moderators of #lobby (alice) may set the topic');
  expect(verdicts(world.does(ALICE, topic, keep))).toEqual(['ok', 'ok']);
});

test('a moderator can grant and revoke the moderator role', () => {
  const world = three();
  expect(told(world.does(ALICE, op('BOB')))).toEqual(['moderator lobby bob: 2: alice']);
  expect(told(world.does(ALICE, op('bob')))).toEqual([]);
  expect(verdicts(world.does(BOB, topic))).toEqual(['ok']);
  expect(told(world.does(BOB, op('alice', false)))).toEqual(['no-moderator lobby alice: 1: bob']);
  expect(verdicts(world.does(ALICE, topic))).toEqual(['missing-role']);
  expect(verdicts(world.does(BOB, op('nobody')))).toEqual(['no-such-person']);
});

test('a moderator can mute and kick people only in their own room', () => {
  const world = three();
  world.does(ALICE, { type: 'join', room: 'attic' });
  world.join(BOB, 'attic');
  expect(told(world.does(ALICE, quiet('bob')))).toEqual(['mute lobby bob: 2: alice']);
  const { refusal } = world.say(BOB, 'lobby', 'x').outcomes[0] ?? {};
  expect(refusal).toEqual({ code: 'muted', message: 'a moderator of #lobby has silenced you there' });
  expect(verdicts(world.say(BOB, 'attic', 'x'))).toEqual(['ok']);
  expect(told(world.does(BOB, { type: 'leave', room: 'lobby', text: 'x' }))).toEqual(['leave lobby bob']);
  world.join(BOB, 'lobby');
  expect(verdicts(world.say(BOB, 'lobby', 'x'))).toEqual(['muted']);
  expect(told(world.does(ALICE, quiet('bob', false)))).toEqual(['unmute lobby bob: 2: alice']);
  expect(verdicts(world.say(BOB, 'lobby', 'x'))).toEqual(['ok']);
  expect(told(world.does(ALICE, kick('carol', 'enough')))).toEqual(['kick lobby carol: 4: alice: enough']);
  expect(verdicts(world.does(CAROL, say('lobby', 'x'), { type: 'join', room: 'lobby' }))).toEqual([
    'not-in-room',
    'ok',
  ]);
  // Only the actions of admins are audited.
  expect(world.history.some(({ kind }) => kind === 'audit')).toBe(false);
});

test("a room's full list of moderators or muted people refuses additions, and evicts nobody", () => {
  const world = World.withTwo({ sessions: 100, people: 100 });
  const others = Array.from({ length: 64 }, (_, at) => `anonymous-${at}`);
  for (const [at, nick] of others.entries()) world.open(id(1000 + at), nick);
  const all = (command: (nick: string) => Command) => verdicts(world.does(ALICE, ...others.map(command)));
  expect(all((nick) => op(nick))).toEqual([...others.slice(1).map(() => 'ok'), 'list-full']);
  world.does(ALICE, quiet('bob'));
  expect(all((nick) => quiet(nick))).toEqual([...others.slice(1).map(() => 'ok'), 'list-full']);
  expect(verdicts(world.say(BOB, 'lobby', 'x'))).toEqual(['muted']);
  expect(verdicts(world.does(ALICE, topic))).toEqual(['ok']);
});

test('admins are moderators everywhere', () => {
  const world = three().governedBy(CAROL);
  expect(verdicts(world.does(CAROL, topic, op('bob'), quiet('alice')))).toEqual(['ok', 'ok', 'ok']);
});

test('a room without moderators is managed by admins only', () => {
  const world = three().governedBy(ALICE);
  world.does(ALICE, op('alice', false));
  const commands = [
    topic,
    quiet('carol'),
    { type: 'set-room-option', room: 'lobby', option: 'invite-only', on: false } as const,
    op('bob'),
  ];
  expect(verdicts(world.does(BOB, ...commands))).toEqual(commands.map(() => 'missing-role'));
  expect(verdicts(world.does(ALICE, ...commands))).toEqual(commands.map(() => 'ok'));
});

const isPrivate = (on: boolean): Command => ({ type: 'set-room-option', room: 'lobby', option: 'invite-only', on });
const inviteToRoom = (nick: string): Command => ({ type: 'invite-to-room', room: 'lobby', nick });
const joinLobby: Command = { type: 'join', room: 'lobby' };

test('a private room admits only earlier members and invited people, and is hidden from everybody else', () => {
  const world = World.withTwo();
  world.open(CAROL, 'carol');
  const seenBy = (session: string) => {
    const key = keyFor(session);
    const rooms = runQuery(world.state, key, 'whois', { nick: 'alice' })?.[0]?.rooms.join();
    return [listRooms(world.state, key).length, rooms, mayRead(world.state, asPerson(key), 'lobby')];
  };
  expect(verdicts(world.does(BOB, isPrivate(true)))).toEqual(['missing-role']);
  expect(told(world.does(ALICE, isPrivate(true), isPrivate(true)))).toEqual(['option lobby alice: invite-only']);
  expect([seenBy(CAROL), seenBy(BOB)]).toEqual([
    [0, '', false],
    [1, 'lobby', true],
  ]);
  expect(verdicts(world.does(CAROL, joinLobby))).toEqual(['invite-only']);
  expect(verdicts(world.does(BOB, inviteToRoom('carol')))).toEqual(['missing-role']);

  const invited = world.does(ALICE, inviteToRoom('carol'));
  expect(invited.events).toMatchObject([{ kind: 'invitation', nick: 'alice', text: 'lobby', index: 1 }]);
  expect(invited.audiences[0]?.toSorted()).toEqual([ALICE, CAROL].map(keyFor).toSorted());
  expect(seenBy(CAROL)).toEqual([0, '', false]);
  expect(verdicts(world.does(CAROL, joinLobby))).toEqual(['ok']);
  expect(seenBy(CAROL)).toEqual([1, 'lobby', true]);
  expect(verdicts(world.does(ALICE, inviteToRoom('carol'), inviteToRoom('nobody')))).toEqual([
    'already-in-room',
    'no-such-person',
  ]);

  // A person who was kicked needs a new invitation.
  world.does(ALICE, kick('carol'));
  expect(verdicts(world.does(CAROL, joinLobby))).toEqual(['invite-only']);
  expect(told(world.does(ALICE, isPrivate(false)))).toEqual(['no-option lobby alice: invite-only']);
  expect(verdicts(world.does(CAROL, joinLobby))).toEqual(['ok']);
});

describe('a private room', () => {
  const leave: Command = { type: 'leave', room: 'lobby', text: '' };
  const invitedOf = ({ state }: World) => formattedQuery(state, keyFor(ALICE), 'invited', { room: 'lobby' });

  test('lists the people who may join, and a moderator can withdraw their invitations', () => {
    const world = three();
    world.does(ALICE, op('carol'), isPrivate(true));
    for (const who of [BOB, CAROL]) world.does(who, leave);
    expect(verdicts(world.does(BOB, joinLobby))).toEqual(['invite-only']);
    world.does(ALICE, inviteToRoom('bob'));
    expect(invitedOf(world)).toEqual(['carol (moderator)', 'bob']);
    expect(told(world.does(ALICE, kick('bob'), kick('carol')))).toEqual([
      expect.stringMatching(/^uninvited lobby bob: 2: alice/),
      expect.stringMatching(/^uninvited lobby carol: 4: alice/),
    ]);
    expect(invitedOf(world)).toEqual([]);
    for (const who of [BOB, CAROL]) expect(verdicts(world.does(who, joinLobby))).toEqual(['invite-only']);
  });

  test('can be read by exactly its listed members, and joined only by people listed as invited', async () => {
    const nick = fc.constantFrom('alice', 'bob', 'carol');
    const command = fc.oneof(
      fc.constantFrom<Command>(joinLobby, joinLobby, leave, isPrivate(true), isPrivate(false), say('lobby', 'x')),
      nick.chain((who) => fc.constantFrom(inviteToRoom(who), kick(who), op(who), op(who, false))),
      nick.chain((who) =>
        fc.constantFrom<Command>(
          { type: 'remove-person', who, text: '' },
          { type: 'recover', nick: who, code: code(who) },
          { type: 'set-room-option', room: 'lobby', option: 'archived', on: who === 'bob' },
        ),
      ),
    );
    const people = [ALICE, BOB, CAROL];
    await fc.assert(
      fc.property(fc.array(fc.tuple(fc.constantFrom(...people), command), { size: 'medium' }), (steps) => {
        const world = three().governedBy(CAROL);
        const { state } = world;
        world.does(ALICE, isPrivate(true));
        const isClosed = () => state.roomsByKey.get('lobby')?.options.includes('invite-only');
        for (const [who, step] of steps) {
          const isShown = listInvited(state, 'lobby').some(({ name }) => name === state.nickOf(keyFor(who)));
          const mayJoin = !isClosed() || isShown || who === CAROL;
          if (world.does(who, step).events[0]?.kind === 'join') expect(mayJoin).toBe(true);
          const listed = listMembers(state, 'lobby').map(({ name }) => name);
          for (const key of isClosed() ? people.map(keyFor) : []) {
            const isListed = listed.includes(state.nickOf(key));
            const isFollowed = missedRanges(state, key, 0).some(({ room, to }) => room === 'lobby' && to === ONGOING);
            const ways = [
              mayRead(state, asPerson(key), 'lobby'),
              listRooms(state, key, 'lobby').length > 0,
              isFollowed,
            ];
            assert.deepEqual(ways, [isListed, isListed, isListed]);
          }
        }
      }),
    );
  });
});

test('any member of a public room may invite others to it, but only a moderator may set its topic', () => {
  const world = World.withTwo();
  world.open(CAROL, 'carol');
  expect(verdicts(world.does(BOB, inviteToRoom('carol'), topic))).toEqual(['ok', 'missing-role']);
  expect(verdicts(world.does(CAROL, inviteToRoom('bob')))).toEqual(['not-in-room']);
});

test("`depart` deletes an anonymous user at once, but only closes a member's session", () => {
  const world = World.withTwo();
  world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, anonymousUsers: true } });
  world.open(CAROL, 'carol', { anonymous: true });
  world.join(CAROL, 'lobby');
  const anonymous = world.state.personOf(keyFor(CAROL));
  world.does(CAROL, { type: 'nick', nick: 'caro' });
  expect(world.state.nicks.holderOf('carol')).toBeUndefined();
  expect(told(world.does(CAROL, { type: 'depart', text: 'bye' }))).toEqual(['quit lobby caro: bye']);
  expect([world.state.nicks.holderOf('caro'), world.state.people.has(anonymous)]).toEqual([undefined, false]);
  expect(told(world.does(BOB, { type: 'depart', text: 'bye' }))).toEqual([]);
  expect([world.state.sessions.has(BOB), listMembers(world.state, 'lobby').length]).toEqual([false, 2]);
});

test('IRC message tags are validated, and tags that are sent without a text get no message number', () => {
  const world = World.withTwo();
  const tags = (room: string): Command => ({ type: 'tags', room, text: '+x=1' });
  const tagged = (text: string, written = '+x=1'): Command => ({
    type: 'say',
    room: 'lobby',
    text,
    kind: 'message',
    tags: written,
  });
  const done = world.does(ALICE, tagged('a'), say('lobby', 'b'), tags('@bob'));
  expect(done.events.map(({ kind, index }) => `${kind} ${index}`)).toEqual(['message 1', 'message 2', 'tags 0']);
  expect(told(done).slice(0, 2)).toEqual(['message lobby alice: +x=1: a', 'message lobby alice: b']);
  expect(verdicts(world.does(ALICE, tagged('c', 'x'.repeat(101)), tagged('d', '\u001b')))).toEqual([
    'text-too-long',
    'bad-text',
  ]);
  expect(verdicts(world.does(ALICE, tags('attic'), tags('@nobody')))).toEqual(['not-in-room', 'no-such-nick']);
});

test('a wildcard mask finds online people by nick', () => {
  const world = World.withTwo();
  world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, anonymousUsers: true } });
  world.open(CAROL, 'carol', { anonymous: true });
  const found = (mask: string) => formattedQuery(world.state, keyFor(BOB), 'people', { mask });
  expect(found('')).toEqual(['alice', 'bob', 'carol (anonymous)']);
  expect([found('*L*'), found('?ob'), found('o*')]).toEqual([['alice', 'carol (anonymous)'], ['bob'], []]);
  world.unassign(ALICE);
  expect(found('alice')).toEqual([]);
});

test.each([
  ['', '', true],
  ['*', '', true],
  ['a*b*c', 'a-b-b-c', true],
  ['a*b*c', 'a-b-b', false],
  ['*ab', 'aab', true],
  ['a?', 'a', false],
  ['a', 'ab', false],
])(
  'in a wildcard mask, * matches any number of characters and ? exactly one (mask: %j, text: %j, matches: %s)',
  (mask, text, fits) => expect(matches(mask, text)).toBe(fits),
);
