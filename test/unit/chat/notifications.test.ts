/** Group conversations, notification levels, and the query for absent people. */

import type { Command } from '../../../src/chat/api/commands';
import { answerQuery, formatQueryResult, queryOf } from '../../../src/chat/api/queries';
import { mayRead } from '../../../src/chat/rules/visibility';
import { People } from '../../../src/chat/state/people';
import { asPerson } from '../../../src/chat/values/actor';
import { keyFor, sender } from '../../support/people';
import { runQuery } from './queries';
import { ALICE, BOB, code, id, restored, verdicts, World } from './world';

const direct = (nick: string): Command => ({ type: 'say', room: `@${nick}`, text: 'hi', kind: 'message' });
const CAROL = id(1);

function withThree(): World {
  const world = World.withTwo({ people: 20, sessions: 20 });
  world.open(CAROL, 'carol');
  return world;
}

describe('a group conversation', () => {
  test('is the same for any order of its participants, and nobody else can read it', () => {
    const world = withThree();
    world.open(id(2), 'dora');
    const said = [world.does(ALICE, direct('Carol,bob')), world.does(BOB, direct('carol,bob,alice'))];
    const key = said[0]?.events[0]?.room as string;
    expect(said.map(({ events: [one] }) => [one?.room, one?.index])).toEqual([
      [key, 1],
      [key, 2],
    ]);
    const people = [ALICE, BOB, CAROL, id(2)].map(keyFor);
    expect(people.map((one) => said[0]?.audiences[0]?.includes(one))).toEqual([true, true, true, false]);
    expect(people.map((one) => mayRead(restored(world.state), asPerson(one), key))).toEqual([true, true, true, false]);
    expect(people.slice(0, 3).map((one) => world.state.nameFor(one, key))).toEqual([
      '@bob,carol',
      '@alice,carol',
      '@alice,bob',
    ]);
    expect(world.state.resolveRoom(keyFor(id(2)), '@alice,bob,carol')).toBeUndefined();
  });

  test('is not created with more than eight people or with an unknown nick', () => {
    const world = World.withTwo({ people: 20, sessions: 20 });
    const nicks = ['bob', ...[1, 2, 3, 4, 5, 6, 7].map((number) => `p${'abcdefgh'[number]}`)];
    for (const [at, nick] of nicks.slice(1).entries()) world.open(id(100 + at), nick);
    const before = world.state.roomsByKey.size;
    expect(verdicts(world.does(ALICE, direct(nicks.join()), direct('bob,nobody'), direct('bob,')))).toEqual([
      'too-many-people',
      'no-such-nick',
      'no-such-nick',
    ]);
    expect(world.state.roomsByKey.size).toBe(before);
    expect(world.does(ALICE, direct(nicks.slice(1).join())).audiences[0]).toHaveLength(8);
  });

  test('cannot include anonymous users, and continues when a participant is removed', () => {
    const world = withThree().governedBy(ALICE, { anonymousUsers: true });
    world.open(id(2), 'gus', { anonymous: true });
    expect(verdicts(world.does(ALICE, direct('bob,gus'), direct('bob,carol')))).toEqual(['no-anonymous-users', 'ok']);
    world.does(ALICE, { type: 'remove-person', who: 'carol', text: '' });
    expect(world.does(BOB, direct('alice,carol')).events).toMatchObject([{ index: 2 }]);
  });
});

test("a room's notification level is per person, is sent to their devices, and survives a snapshot", () => {
  const world = World.withTwo();
  const done = world.does(ALICE, { type: 'level', room: 'lobby', level: 'muted' });
  expect(done.events).toEqual([]);
  expect(
    [ALICE, BOB].map(
      (one) =>
        Object(answerQuery(queryOf('levels'), { state: restored(world.state), ...sender(keyFor(one)) }).answer).rows,
    ),
  ).toEqual([[{ room: 'lobby', level: 'muted' }], []]);
  world.does(ALICE, { type: 'level', room: 'lobby', level: 'mentions' });
  expect(world.state.people.get(keyFor(ALICE))?.levels).toEqual([]);
});

test('the `absent` query tells the author of a message which mentioned people are away or not in the room', () => {
  const world = withThree();
  world.does(BOB, { type: 'away', text: 'lunch' });
  const args = { room: 'lobby', nicks: ['alice', 'bob', 'carol', 'nobody'] };
  expect(
    formatQueryResult(
      { what: 'absent', args, rows: runQuery(world.state, keyFor(ALICE), 'absent', args) ?? [] },
      String,
    ),
  ).toEqual([
    '@nobody notified nobody, because nobody has that name',
    "bob's status: lunch",
    'carol is not in #lobby, and is not notified; /invite carol adds them',
  ]);
});

describe('the `absent` query for a colleague who was invited, and has not signed in yet,', () => {
  function withInvitee() {
    const world = new World({ people: 20, sessions: 20 });
    world.open(ALICE, 'alice');
    world.open(BOB, 'bob');
    world.does(BOB, { type: 'join', room: 'launch' });
    world.does(ALICE, { type: 'invite-person', nick: 'ken', code: code('ken') });
    return world;
  }
  const absent = ({ state }: World, sender: string) =>
    runQuery(state, keyFor(sender), 'absent', { room: 'launch', nicks: ['ken'] }) ?? [];

  test('says that they are not in the room, and names them in a way that lets a member add them', () => {
    const world = withInvitee();
    const rows = absent(world, BOB);
    expect(rows).toMatchObject([{ name: 'ken', why: 'outside' }]);
    for (const { person, name } of rows) world.does(BOB, { type: 'add-to-room', room: 'launch', nick: person || name });
    expect([world.state.personNamed('ken')?.rooms.size, absent(world, BOB)]).toEqual([1, []]);
  });

  test('reveals nothing to an anonymous user', () => {
    const world = withInvitee();
    world.state.table(People).update(keyFor(BOB), { role: 'anonymous' });
    expect([absent(world, ALICE).length, absent(world, BOB)]).toEqual([1, []]);
  });
});
