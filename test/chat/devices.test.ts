/** People with several devices, each with a key of its own. */
import type { Command, SessionId } from '../../src/chat/commands';
import { listDevices, listMembers } from '../../src/chat/listings';
import { ChatState } from '../../src/chat/state';
import { keyFor } from '../people';
import { ALICE, BOB, id, say, told, verdicts, World } from './world';

const PHONE = id(0xa2);
const TABLET = id(0xa3);
const CODE = 'a hash';
const MINUTE = 60_000;

const invite = (code = CODE): Command => ({ type: 'invite', code });
const remove = (device: string): Command => ({ type: 'remove', device });

/** Alice and Bob in the lobby, and Alice's phone, which joined with a code. */
function withPhone(limits = {}): World {
  const world = World.withTwo(limits);
  world.does(ALICE, invite());
  world.open(PHONE, 'phone', { device: 'phone', code: CODE });
  return world;
}

function refused(world: World, session: SessionId, more: Parameters<World['open']>[2] = {}) {
  return world.open(session, 'somebody', more).opened[0]?.refusal?.code;
}

/** The state after a snapshot. */
function restored({ state }: World): ChatState {
  const walk = state.beginSnapshot();
  const chunks: unknown[] = [];
  for (let chunk = walk.next(9); chunk !== undefined; chunk = walk.next(9)) chunks.push(chunk);
  return ChatState.restore(chunks);
}

describe('a device with a code', () => {
  test('is the person who made the code: same nick, rooms and conversations', () => {
    const world = withPhone();
    const { state } = world;
    expect(listDevices(state, keyFor(ALICE)).map(({ name, text }) => [name, text])).toEqual([
      ['laptop', keyFor(ALICE)],
      ['phone', keyFor(PHONE)],
    ]);
    expect(state.claims.of('phone')).toBeUndefined();
    expect(told(world.say(PHONE, 'lobby', 'from the bus'))).toEqual(['message lobby alice: from the bus']);
    const direct: Command = { type: 'direct', nick: 'alice', text: 'hi', kind: 'message' };
    expect(world.does(BOB, direct).audiences).toEqual([[ALICE, BOB].map(keyFor).sort()]);
    expect(state.resolveRoom(state.personOf(keyFor(PHONE)), '@bob')).toBe(state.conversations(keyFor(BOB))[0]);
    // Later it needs no code, also in another session.
    expect(refused(world, id(5), { key: keyFor(PHONE) })).toBeUndefined();
    expect(state.sessions.get(id(5))?.person).toBe(keyFor(ALICE));
  });

  test('joins within ten minutes', () => {
    const world = World.withTwo();
    world.does(ALICE, invite());
    world.timeMs += 10 * MINUTE + 1;
    expect(refused(world, PHONE, { code: CODE })).toBe('bad-code');
    world.does(ALICE, invite());
    world.timeMs += 10 * MINUTE;
    expect(refused(world, PHONE, { code: CODE })).toBeUndefined();
  });

  test('uses it up, but may repeat its request if it got no answer', () => {
    const world = withPhone();
    expect(refused(world, TABLET, { code: CODE })).toBe('bad-code');
    expect(refused(world, PHONE, { code: CODE })).toBeUndefined();
    expect(listDevices(world.state, keyFor(ALICE))).toHaveLength(2);
  });

  test('joins only with the latest code', () => {
    const world = World.withTwo();
    world.does(ALICE, invite('first'), invite('second'));
    expect([refused(world, PHONE, { code: 'first' }), refused(world, PHONE, { code: 'second' })]).toEqual([
      'bad-code',
      undefined,
    ]);
    world.does(ALICE, invite(), invite(''));
    expect(refused(world, TABLET, { code: CODE })).toBe('bad-code');
  });

  test('cannot join somebody else if it belongs to a person already', () => {
    const world = World.withTwo();
    world.does(ALICE, invite());
    expect(refused(world, id(5), { key: keyFor(BOB), code: CODE })).toBe('other-person');
    expect(verdicts(world.does(BOB, invite()))).toEqual(['bad-code']);
    world.timeMs += 11 * MINUTE;
    expect(verdicts(world.does(BOB, invite()))).toEqual(['bad-code']);
  });

  test('may ask for any nick with a code, and is the person who invited it', () => {
    const world = World.withTwo();
    world.does(ALICE, invite());
    expect(refused(world, PHONE, { code: CODE, nick: 'newcomer', named: true })).toBeUndefined();
    expect(told(world.say(PHONE, 'lobby', 'here'))).toEqual(['message lobby alice: here']);
  });

  test('can join after a snapshot', () => {
    const world = World.withTwo();
    world.does(ALICE, invite());
    const later = Object.assign(new World(), { state: restored(world), round: world.round });
    expect(refused(later, PHONE, { code: CODE })).toBeUndefined();
    expect(refused(later, TABLET, { code: CODE })).toBe('bad-code');
  });

  test('may do what the configuration allows any device of its person', () => {
    const world = withPhone().governedBy(PHONE);
    expect(verdicts(world.does(ALICE, { type: 'access', mode: 'listed' }))).toEqual(['ok']);
    expect(world.state.sessions.size).toBe(2);
  });

  test('is refused if the person has as many as allowed', () => {
    const world = World.withTwo({ sessions: 100 });
    for (let number = 1001; number < 1064; number += 1) {
      expect(verdicts(world.does(ALICE, invite()))).toEqual(['ok']);
      world.open(id(number), '', { code: CODE });
      world.does(id(number), { type: 'close' });
    }
    expect(verdicts(world.does(ALICE, invite()))).toEqual(['too-many-devices']);
  });
});

describe('a removed device', () => {
  test('loses its sessions, is told why, and needs a code to come back', () => {
    const world = withPhone();
    world.open(id(5), '', { key: keyFor(PHONE) });
    const { closed, events } = world.does(ALICE, remove('phone'));
    const message = 'alice has removed this device; /devices add lets it in again';
    expect([closed, events]).toEqual([
      [PHONE, id(5)].map((session) => ({ session, refusal: { code: 'device-removed', message } })),
      [],
    ]);
    expect(refused(world, PHONE, { resume: true })).toBe('device-removed');
    expect(refused(world, PHONE)).toBe('device-removed');
    world.does(ALICE, invite());
    expect(refused(world, PHONE, { code: CODE })).toBeUndefined();
    expect(told(world.say(PHONE, 'lobby', 'again'))).toEqual(['message lobby alice: again']);
  });

  test('can still be used by somebody with another nick, who gets another key', () => {
    const world = withPhone();
    world.does(ALICE, remove('phone'));
    expect(refused(world, PHONE, { nick: 'carol', named: true })).toBe('other-person');
    expect(refused(world, PHONE, { nick: 'alice', named: true })).toBe('device-removed');
  });

  test('can be the first one, by which the person stays known', () => {
    const world = withPhone();
    expect(verdicts(world.does(PHONE, remove('laptop'), say('lobby', 'still here')))).toEqual(['ok', 'ok']);
    expect(refused(world, ALICE)).toBe('device-removed');
    expect(restored(world).personOf(keyFor(PHONE))).toBe(keyFor(ALICE));
  });

  test('can be the one that asks', () => {
    const world = withPhone();
    expect(verdicts(world.does(PHONE, remove('phone'), say('lobby', 'x')))).toEqual(['ok', 'session-gone']);
  });

  test('cannot use a code that it made before', () => {
    const world = withPhone();
    world.does(PHONE, invite());
    world.does(ALICE, remove('phone'));
    expect(refused(world, PHONE, { code: CODE })).toBe('bad-code');
  });

  test('cannot be the last one', () => {
    const world = withPhone();
    expect(verdicts(world.does(ALICE, remove('phone'), remove('laptop')))).toEqual(['ok', 'last-device']);
    expect(verdicts(world.does(BOB, remove(keyFor(ALICE))))).toEqual(['no-such-device']);
  });

  test('is named by its name or the beginning of its key, if no other one fits', () => {
    const world = withPhone();
    world.does(ALICE, invite());
    world.open(TABLET, '', { device: 'phone', code: CODE });
    const key = keyFor(TABLET);
    // All keys of these tests begin with `AAAA`.
    const asked = ['phone', 'AAAA', key.slice(0, 3), 'watch', key.slice(0, 12)].map(remove);
    expect(verdicts(world.does(ALICE, ...asked))).toEqual([...Array(4).fill('no-such-device'), 'ok']);
    expect(listDevices(world.state, keyFor(ALICE)).map(({ text }) => text)).toEqual([ALICE, PHONE].map(keyFor));
  });

  test('is forgotten after 64 others, in the same way as after a snapshot', () => {
    const world = withPhone({ sessions: 100 });
    world.does(ALICE, remove('phone'));
    for (let number = 1001; number <= 1064; number += 1) {
      world.does(ALICE, invite());
      world.open(id(number), '', { device: 'other', code: CODE });
      world.does(ALICE, remove('other'));
    }
    expect(world.state.personOf(keyFor(id(1001)))).toBe(keyFor(ALICE));
    for (const state of [world.state, restored(world)]) expect(state.personOf(keyFor(PHONE))).toBe(keyFor(PHONE));
  });
});

test('two devices that join and leave a room at once are there once, and together', () => {
  const world = withPhone();
  const both = (command: Command) => [world.does(ALICE, command), world.does(PHONE, command)];
  const names = () => listMembers(world.state, 'garden').map(({ name }) => name);
  expect(both({ type: 'join', room: 'garden' }).map((done) => [verdicts(done), told(done)])).toEqual([
    [['ok'], ['join garden alice']],
    [['ok'], []],
  ]);
  expect(names()).toEqual(['alice']);
  expect(both({ type: 'leave', room: 'garden', text: '' }).map((done) => [verdicts(done), told(done)])).toEqual([
    [['ok'], ['leave garden alice']],
    [['not-in-room'], []],
  ]);
  expect(names()).toEqual([]);
});

describe('a person who was away for too long', () => {
  const day = 24 * 3_600_000;
  const direct = (nick: string): Command => ({ type: 'direct', nick, text: 'are you there?', kind: 'message' });

  /** Alice has written to Bob, who was then forgotten. */
  function withoutBob(): World {
    const world = World.withTwo({ nickTtlMs: 30 * day });
    world.does(ALICE, direct('bob'));
    world.does(BOB, { type: 'close' });
    world.timeMs += 14 * day;
    world.apply({ type: 'touch', server: 1, sessions: [ALICE] }, { type: 'sweep' });
    expect(listMembers(world.state, 'lobby')).toHaveLength(2);
    world.timeMs += 1;
    expect(told(world.apply({ type: 'touch', server: 1, sessions: [ALICE] }, { type: 'sweep' }))).toEqual([
      'quit lobby bob: was away for too long',
    ]);
    return world;
  }

  test('is forgotten, and others can take the nick, but not the conversation', () => {
    const world = withoutBob();
    const { state } = world;
    expect([state.people.has(keyFor(BOB)), refused(world, id(5))]).toEqual([false, undefined]);
    const [room = ''] = state.conversations(keyFor(ALICE));
    world.does(id(5), { type: 'nick', nick: 'bob' });
    expect(world.does(ALICE, direct('bob')).events[0]?.room).not.toBe(room);
    expect(state.canRead(keyFor(id(5)), room)).toBe(false);
  });

  test('can still be written to, and finds everything after returning', () => {
    const world = withoutBob();
    const { state } = world;
    const [room = ''] = state.conversations(keyFor(ALICE));
    const name = state.nameFor(keyFor(ALICE), room);
    expect(name).toBe(`@_${keyFor(BOB).slice(0, 8)}`);
    expect(state.resolveRoom(keyFor(ALICE), name)).toBe(room);
    expect(world.does(ALICE, direct(name.slice(1))).events.map((event) => [event.room, event.index])).toEqual([
      [room, 2],
    ]);
    // No nick can be like that name.
    expect(verdicts(world.does(ALICE, { type: 'nick', nick: name.slice(1) }))).toEqual(['bad-nick']);
    world.open(BOB, 'robert');
    expect(state.nameFor(keyFor(ALICE), room)).toBe('@robert');
    expect(state.readableRanges(keyFor(BOB), 0)).toEqual([{ room, from: 3, to: Number.MAX_SAFE_INTEGER }]);
  });

  test('is kept for as long as an earlier nick, so that a new nick before a holiday does no harm', () => {
    const world = World.withTwo({ nickTtlMs: 300 * day, offlineAfterMs: 1e12 });
    world.timeMs += 10 * day;
    world.does(BOB, { type: 'nick', nick: 'robert' }, { type: 'close' });
    world.sweep(100 * day);
    expect(world.state.people.get(keyFor(BOB))?.nick).toBe('robert');
    world.sweep(1);
    expect(world.state.claims.of('bob')).toBeUndefined();
    expect(told(world.sweep(0))).toEqual(['quit lobby robert: was away for too long']);
  });

  test('loses with the others what the configuration allowed a second device', () => {
    const world = withPhone({ nickTtlMs: 30 * day }).governedBy(PHONE);
    world.does(ALICE, { type: 'close' });
    world.does(PHONE, { type: 'close' });
    world.sweep(31 * day);
    expect(world.state.people.has(keyFor(ALICE))).toBe(false);
    for (const state of [world.state, restored(world)]) {
      expect([ALICE, PHONE].map((who) => state.permissions.isOperator(keyFor(who)))).toEqual([false, true]);
    }
  });
});

test('a sweep forgets at most 100 people, and the next ones the others', () => {
  const world = new World({ sessions: 1000, nicks: 1000 });
  for (let number = 1; number <= 250; number += 1) world.open(id(number), `n${number}`);
  world.sweep(2000);
  const left = [15 * 24 * 3_600_000, 0, 0].map((ms) => {
    world.sweep(ms);
    return world.state.people.size;
  });
  expect([left, world.state.sweepDue(world.timeMs)]).toEqual([[150, 50, 0], false]);
});
