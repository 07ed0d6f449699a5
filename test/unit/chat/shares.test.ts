/** Tests each person's quotas on the work in a log round and on the size of the state, and when these quotas are refunded. */

import type { Command, Entry } from '../../../src/chat/api/commands';
import { newPerson } from '../../../src/chat/state/people';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { syntheticKey } from '../../../src/chat/values/ids';
import type { ChatLimits } from '../../../src/chat/values/limits';
import { keyFor, NOTHING_SEEN } from '../../support/people';
import { ALICE, BOB, code, groupOf, id, say, sweepDue, told, verdicts, World } from './world';

const join = (room: string): Command => ({ type: 'join', room });
const leave = (room: string): Command => ({ type: 'leave', room, text: '' });
const direct = (nick: string): Command => ({ type: 'say', room: `@${nick}`, text: 'psst', kind: 'message' });
const TEN_MINUTES = 10 * 60_000;
const LASTING = { sessionTtlMs: 86_400_000 };

describe('a log round', () => {
  const nicks = ['ann', 'alice', 'ann', 'alice'].map((nick): Command => ({ type: 'nick', nick }));

  test("defers a person's commands beyond their share of the work budget, and later applies them once", () => {
    const world = World.withTwo({ roundWork: 64 * 300 });
    world.does(ALICE, join('attic'), join('yard'));
    const group = groupOf(ALICE, 4, 0, nicks);
    const first = world.apply(group, groupOf(BOB, 2, 0, [say('lobby', 'hello')]));
    expect([verdicts(first), [...first.deferred]]).toEqual([['ok', 'ok', 'ok'], [ALICE]]);
    expect(told(first).at(-1)).toBe('message lobby bob: hello');
    expect([...first.work.fanOut.keys()]).toEqual([keyFor(ALICE)]);
    const second = world.apply(group);
    expect([verdicts(second).length, second.events.length, second.deferred.size]).toEqual([4, 6, 0]);
  });

  test('defers all sessions once its work budget is spent, even if spent on refused commands', () => {
    const world = World.withTwo({ roundWork: 1024 });
    const refused = Array.from({ length: 20 }, () => leave('nowhere'));
    const done = world.apply(groupOf(ALICE, 2, 0, refused), groupOf(BOB, 2, 0, [say('lobby', 'hello')]));
    expect([done.outcomes.length, [...done.deferred], done.events]).toEqual([16, [ALICE, BOB], []]);
  });

  test("counts a new person's automatic joins toward its work budget", () => {
    const world = World.withTwo({ roundWork: 6400 }).governedBy(ALICE);
    const start = (room: string): Command => ({ type: 'set-room-option', room, option: 'auto-join', on: true });
    for (const room of ['lobby', 'attic', 'yard']) world.does(ALICE, join(room), start(room));
    const opens = [1, 2].map((at) => opening(id(at), { key: keyFor(id(1)), nick: `carol${at}` }));
    expect(world.apply(...opens).opened.map(({ nick }) => nick)).toEqual(['carol1']);
  });

  test('in which a session is opened and its device is then removed reports to the client that opening the session was refused', () => {
    const world = World.withTwo();
    world.does(ALICE, { type: 'invite', code: code('x') });
    const phone = opening(id(1), { key: keyFor(id(1)), code: code('x'), device: 'phone' });
    const { opened } = world.apply(phone, groupOf(ALICE, 3, 0, [{ type: 'remove-device', device: 'phone' }]));
    expect(opened).toMatchObject([{ session: id(1), refusal: { code: 'device-removed' } }]);
  });

  function opening(session: string, more: Partial<Extract<Entry, { type: 'open' }>>): Entry {
    const fields = { key: keyFor(ALICE), nick: '', device: '', code: '', named: false, anonymous: false };
    return { type: 'open', session, server: 1, assignment: 'a', resume: false, ...NOTHING_SEEN, ...fields, ...more };
  }
});

describe('rooms and conversations', () => {
  test("count against their creator's quota", () => {
    const world = World.withTwo({ foundedPerPerson: 2 });
    const done = world.does(ALICE, direct('bob'), join('attic'), direct('alice'), direct('bob'));
    expect(verdicts(done)).toEqual(['ok', 'too-many-rooms', 'too-many-rooms', 'ok']);
    expect(verdicts(world.join(BOB, 'attic'))).toEqual(['ok']);
    expect(verdicts(world.join(ALICE, 'attic'))).toEqual(['ok']);
  });

  test('can be created by anonymous users only while the cluster is below half of its room limit, and by admins even above the limit', () => {
    const world = World.withTwo({ rooms: 4, sessions: 100 });
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, firstAdmin: keyFor(ALICE), anonymousUsers: true } });
    world.open(id(1), 'anonymous', { anonymous: true });
    expect(verdicts(world.join(id(1), 'third'))).toEqual(['too-many-rooms']);
    expect(verdicts(world.does(BOB, join('a'), join('b'), direct('bob')))).toEqual(['ok', 'ok', 'too-many-rooms']);
    expect(verdicts(world.does(ALICE, direct('bob')))).toEqual(['ok']);
  });

  test('are removed when they have no members and no messages, which refunds the quota', () => {
    const world = World.withTwo({ ...LASTING, foundedPerPerson: 4 });
    world.does(ALICE, join('empty'), leave('empty'), join('used'), say('used', 'stays'), leave('used'));
    world.does(ALICE, { type: 'tags', room: '@bob', text: '+typing=active' });
    expect(verdicts(world.join(ALICE, 'more'))).toEqual(['too-many-rooms']);
    world.sweep(TEN_MINUTES);
    expect(world.state.roomsByKey.size).toBe(4);
    expect(sweepDue(world.state, world.timeMs + 1)).toBe(true);
    world.sweep(1);
    expect([[...world.state.roomsByKey.keys()], world.state.conversations(keyFor(BOB))]).toEqual([
      ['lobby', 'used'],
      [],
    ]);
    expect(verdicts(world.join(ALICE, 'more'))).toEqual(['ok']);
  });

  test('are kept although they are empty if they are among the rooms that new people join automatically', () => {
    const world = World.withTwo(LASTING).governedBy(ALICE);
    world.does(
      ALICE,
      join('hall'),
      { type: 'set-room-option', room: 'hall', option: 'auto-join', on: true },
      leave('hall'),
    );
    world.sweep(TEN_MINUTES + 1);
    expect(told(world.open(id(1), 'carol'))).toEqual(['join hall carol']);
  });

  test('inherit nothing from an earlier room with the same name', () => {
    const world = World.withTwo(LASTING);
    world.does(ALICE, join('board'), { type: 'topic', room: 'board', text: 'secret' }, leave('board'));
    const { position } = world.state;
    world.sweep(TEN_MINUTES + 1);
    world.join(BOB, 'board');
    expect(world.state.roomsByKey.get('board')).toMatchObject({ topic: '', moderators: [keyFor(BOB)] });
    expect(world.state.floorOf('board')).toBe(position);
  });
});

test("when a person's clients have left too many command outcomes unconfirmed, the session with the most such outcomes is closed", () => {
  const world = World.withTwo({ sessionWindow: 100, outcomesPerPerson: 30 });
  world.open(id(1), '', { key: keyFor(ALICE) });
  const refused = (count: number) => Array.from({ length: count }, () => leave('nowhere'));
  expect(world.does(id(1), ...refused(18)).closed).toEqual([]);
  expect(world.does(ALICE, ...refused(11)).closed).toEqual([]);
  expect(world.does(ALICE, ...refused(1)).closed).toMatchObject([
    { session: id(1), refusal: { code: 'session-gone' } },
  ]);
});

test.each(['x'.repeat(32), 'a'.repeat(33), 'a'.repeat(31), 'A'.repeat(32)])(
  'invitations, passwords and recoveries refuse the malformed code hash %s',
  (hash) => {
    const world = World.withTwo().governedBy(ALICE);
    const done = world.does(
      ALICE,
      { type: 'invite', code: hash },
      { type: 'add-password', name: '', code: hash },
      { type: 'invite-person', nick: 'carol', code: hash },
      { type: 'recover', nick: 'bob', code: hash },
    );
    expect(verdicts(done)).toEqual(Array(4).fill('bad-code'));
  },
);

describe('anonymous users', () => {
  const withAnonymousUsers = (limits: Partial<ChatLimits>) => {
    const world = World.withTwo({ people: 100, ...limits });
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, anonymousUsers: true } });
    return world;
  };

  test('share one quota for creating rooms', () => {
    const world = withAnonymousUsers({ foundedPerPerson: 2, sessions: 100 });
    const joins = [1, 2, 3].map((number) => {
      world.open(id(number), `anonymous${number}`, { anonymous: true });
      return verdicts(world.join(id(number), `room${number}`))[0];
    });
    expect(joins).toEqual(['ok', 'ok', 'too-many-rooms']);
    expect(verdicts(world.does(id(3), direct('bob')))).toEqual(['ok']);
  });

  test("can use at most half of the cluster's sessions", () => {
    const world = withAnonymousUsers({ sessions: 6 });
    const opens = [true, true, false].map(
      (anonymous, at) => world.open(id(at + 1), `new${at}`, { anonymous }).opened[0],
    );
    expect(opens.map((opened) => opened?.refusal?.code)).toEqual([undefined, 'too-many-sessions', undefined]);
  });

  test('are refused if they use the device or code of a removed person', () => {
    const world = World.withTwo().governedBy(ALICE, { anonymousUsers: true });
    world.does(BOB, { type: 'invite', code: code('x') });
    world.does(ALICE, { type: 'remove-person', who: 'bob', text: '' });
    expect(world.knock(id(1), '', { code: code('x'), anonymous: true })).toBe('bad-code');
    expect(world.knock(BOB, 'other', { anonymous: true })).toBe('removed');
  });
});

test('an invitation is refused if the key generated for the invitee already belongs to a person who was carried over from an earlier log', () => {
  const world = World.withTwo();
  const key = syntheticKey('link', ALICE, world.round, 2);
  world.state.addPerson(newPerson(key, 'carol'));
  const invite: Command = { type: 'invite-person', nick: 'dave', code: code('x') };
  expect([verdicts(world.does(ALICE, invite)), world.state.nickOf(key)]).toEqual([['bad-code'], 'carol']);
});

test('two deleted people who were invited by the same session are shown under different placeholder names', () => {
  const { state } = new World();
  expect(state.nickOf(syntheticKey('link', ALICE, 1, 1))).not.toBe(state.nickOf(syntheticKey('link', ALICE, 1, 2)));
});
