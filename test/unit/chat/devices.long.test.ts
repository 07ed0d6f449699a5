/** People with several devices, each with a key of its own. */

import type { Command } from '../../../src/chat/api/commands';
import { DEVICE_ALLOWANCE } from '../../../src/chat/state/credentials';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import type { SessionId } from '../../../src/chat/values/ids';
import { keyFor } from '../../support/people';
import { listDevices, listMembers } from './queries';
import { ALICE, BOB, code, id, restored, say, sweepDue, told, verdicts, World } from './world';

const PHONE = id(0xa2);
const TABLET = id(0xa3);
const CODE = code('device');
const MINUTE = 60_000;

const invite = (hash = CODE): Command => ({ type: 'invite', code: hash });
const FOR_ADMINS: Command = { type: 'set-room-option', room: 'lobby', option: 'auto-join', on: false };
const remove = (device: string, stolen = false): Command => ({ type: 'remove-device', device, stolen });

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

describe('a new device with a device code', () => {
  test("signs in as the code's creator, with the same nick, rooms and conversations", () => {
    const world = withPhone();
    const { state } = world;
    expect(listDevices(state, keyFor(ALICE)).map(({ name, key }) => [name, key])).toEqual([
      ['laptop', keyFor(ALICE)],
      ['phone', keyFor(PHONE)],
    ]);
    expect(state.nicks.holderOf('phone')).toBeUndefined();
    expect(told(world.say(PHONE, 'lobby', 'from the bus'))).toEqual(['message lobby alice: from the bus']);
    const direct: Command = { type: 'say', room: '@alice', text: 'hi', kind: 'message' };
    expect(world.does(BOB, direct).audiences).toEqual([[ALICE, BOB].map(keyFor).sort()]);
    expect(state.resolveRoom(state.personOf(keyFor(PHONE)), '@bob')).toBe(state.conversations(keyFor(BOB))[0]);
    // Once added, the device needs no code, even for a new session.
    expect(refused(world, id(5), { key: keyFor(PHONE) })).toBeUndefined();
    expect(state.sessions.get(id(5))?.person).toBe(keyFor(ALICE));
  });

  test('must join within ten minutes', () => {
    const world = World.withTwo();
    world.does(ALICE, invite());
    world.timeMs += 10 * MINUTE + 1;
    expect(refused(world, PHONE, { code: CODE })).toBe('bad-code');
    world.does(ALICE, invite(code('next')));
    world.timeMs += 10 * MINUTE;
    expect(refused(world, PHONE, { code: code('next') })).toBeUndefined();
  });

  test('uses the code up for other devices, but may repeat its own sign-in with that code', () => {
    const world = withPhone();
    expect(refused(world, TABLET, { code: CODE })).toBe('bad-code');
    expect(refused(world, PHONE, { code: CODE })).toBeUndefined();
    expect(listDevices(world.state, keyFor(ALICE))).toHaveLength(2);
  });

  test('is accepted only with the most recently created code', () => {
    const world = World.withTwo();
    world.does(ALICE, invite(code('first')), invite(code('second')));
    expect([refused(world, PHONE, { code: code('first') }), refused(world, PHONE, { code: code('second') })]).toEqual([
      'bad-code',
      undefined,
    ]);
    world.does(ALICE, invite(), invite(''));
    expect(refused(world, TABLET, { code: CODE })).toBe('bad-code');
  });

  test('is refused if it already belongs to another person', () => {
    const world = World.withTwo();
    world.does(ALICE, invite());
    expect(refused(world, id(5), { key: keyFor(BOB), code: CODE })).toBe('other-person');
    expect(verdicts(world.does(BOB, invite()))).toEqual(['bad-code']);
    world.timeMs += 11 * MINUTE;
    expect(verdicts(world.does(BOB, invite()))).toEqual(['bad-code']);
  });

  test("signs in as the code's creator, whichever nick it requests", () => {
    const world = World.withTwo();
    world.does(ALICE, invite());
    expect(refused(world, PHONE, { code: CODE, nick: 'newcomer', named: true })).toBeUndefined();
    expect(told(world.say(PHONE, 'lobby', 'here'))).toEqual(['message lobby alice: here']);
  });

  test('can still join after the state was restored from a snapshot', () => {
    const world = World.withTwo();
    world.does(ALICE, invite());
    const later = Object.assign(new World(), { state: restored(world.state), round: world.round });
    expect(refused(later, PHONE, { code: CODE })).toBeUndefined();
    expect(refused(later, TABLET, { code: CODE })).toBe('bad-code');
  });

  test("makes the whole account an admin if the device's key is configured as the first admin", () => {
    const world = withPhone().governedBy(PHONE);
    expect(verdicts(world.does(ALICE, FOR_ADMINS))).toEqual(['ok']);
  });

  test('cannot be added if the person has the maximum number of devices', () => {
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
  test('loses its sessions, is told why, and needs a new key to come back', () => {
    const world = withPhone();
    world.open(id(5), '', { key: keyFor(PHONE) });
    const { closed, events } = world.does(ALICE, remove('phone'));
    const message = 'alice has removed this device; to sign in again, use /devices add on another device';
    expect([closed, events]).toEqual([
      [PHONE, id(5)].map((session) => ({ session, refusal: { code: 'device-removed', message } })),
      [],
    ]);
    expect(refused(world, PHONE, { resume: true })).toBe('device-removed');
    expect(refused(world, PHONE)).toBe('device-removed');
    world.does(ALICE, invite());
    expect([PHONE, TABLET].map((one) => refused(world, one, { code: CODE }))).toEqual(['bad-code', undefined]);
    expect(told(world.say(TABLET, 'lobby', 'again'))).toEqual(['message lobby alice: again']);
  });

  test("is refused with `other-person` if it asks for a new nick, and with `device-removed` if it asks for its former owner's nick", () => {
    const world = withPhone();
    world.does(ALICE, remove('phone'));
    expect(refused(world, PHONE, { nick: 'carol', named: true })).toBe('other-person');
    expect(refused(world, PHONE, { nick: 'alice', named: true })).toBe('device-removed');
  });

  test("can be the person's first device, in which case its key still serves as the person's ID", () => {
    const world = withPhone();
    expect(verdicts(world.does(PHONE, remove('laptop'), say('lobby', 'still here')))).toEqual(['ok', 'ok']);
    expect(refused(world, ALICE)).toBe('device-removed');
    expect(restored(world.state).personOf(keyFor(PHONE))).toBe(keyFor(ALICE));
  });

  test('can be the device that sends the removal, whose session then ends', () => {
    const world = withPhone();
    expect(verdicts(world.does(PHONE, remove('phone'), say('lobby', 'x')))).toEqual(['ok', 'session-gone']);
  });

  test('cannot sign in again with a device code that it created before its removal', () => {
    const world = withPhone();
    world.does(PHONE, invite());
    world.does(ALICE, remove('phone'));
    expect(refused(world, PHONE, { code: CODE })).toBe('bad-code');
  });

  test("cannot be the person's last device, or another person's device", () => {
    const world = withPhone();
    expect(verdicts(world.does(ALICE, remove('phone'), remove('laptop')))).toEqual(['ok', 'last-device']);
    expect(verdicts(world.does(BOB, remove(keyFor(ALICE))))).toEqual(['no-such-device']);
  });

  test('is selected by its name or by an unambiguous prefix of its key', () => {
    const world = withPhone();
    world.does(ALICE, invite());
    world.open(TABLET, '', { device: 'phone', code: CODE });
    const key = keyFor(TABLET);
    // All keys of these tests begin with `AAAA`.
    const requested = ['phon', 'AAAA', key.slice(0, 3), 'watch', key.slice(0, 12)].map((one) => remove(one));
    expect(verdicts(world.does(ALICE, ...requested))).toEqual([...Array(4).fill('no-such-device'), 'ok']);
    expect(listDevices(world.state, keyFor(ALICE)).map(({ key }) => key)).toEqual([ALICE, PHONE].map(keyFor));
  });

  test('is still refused after many more devices have been removed, and still counts toward the number of devices that an account may ever add', () => {
    const world = withPhone().governedBy(PHONE);
    world.does(ALICE, remove('phone'));
    for (let number = 3; number <= DEVICE_ALLOWANCE; number += 1) {
      world.does(ALICE, invite());
      world.open(id(1000 + number), '', { device: 'other', code: CODE });
      world.does(ALICE, remove('other'));
    }
    expect(verdicts(world.does(ALICE, invite()))).toEqual(['too-many-devices']);
    expect(refused(world, PHONE)).toBe('device-removed');
    expect(restored(world.state).personOf(keyFor(PHONE))).toBe(keyFor(ALICE));
  });

  test("cannot sign in again with another person's code or invitation link, with a link that it created itself, or anonymously", () => {
    const world = withPhone();
    const link = (nick: string): Command => ({ type: 'invite-person', nick, code: code(nick) });
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, anonymousUsers: true } });
    world.does(PHONE, link('thief'));
    world.does(ALICE, remove('phone', true));
    world.does(BOB, invite(), link('eve'));
    const ways = [{ code: CODE }, { code: code('eve') }, { anonymous: true }].map((how) => refused(world, PHONE, how));
    expect(ways).toEqual(['bad-code', 'bad-code', 'device-removed']);
    expect(refused(world, TABLET, { code: code('thief') })).toBe('bad-code');
  });
});

describe('a device', () => {
  const own = ({ state }: World) => listDevices(state, keyFor(ALICE));

  test('gets a unique, single-line name of bounded length', () => {
    const world = withPhone({ sessions: 100, sessionsPerPerson: 100 });
    ['phone', 'phone', ' my\n\u001bpad ', '', 'x'.repeat(500), 'x'.repeat(500)].forEach((device, at) => {
      world.does(ALICE, invite());
      world.open(id(at + 1), '', { device, code: CODE });
    });
    const long = `${'x'.repeat(59)}…`;
    const names = ['laptop', 'phone', 'phone 2', 'phone 3', 'my pad', 'device', long, `${long} 2`];
    expect(own(world).map(({ name }) => name)).toEqual(names);
    expect(world.does(ALICE, remove('phone 2')).closed).toMatchObject([{ session: id(1) }]);
  });

  test('records its last use when it connects or disconnects', () => {
    const world = withPhone();
    const uses = () => own(world).map(({ since, lastUse, online }) => [since, lastUse, online]);
    world.timeMs = 500;
    world.unassign(PHONE);
    expect(uses()).toEqual([
      [0, 0, true],
      [0, 500, false],
    ]);
    world.timeMs = 900;
    world.open(PHONE, '', { resume: true });
    expect(uses()).toEqual([
      [0, 0, true],
      [0, 900, true],
    ]);
  });
});

describe('a password', () => {
  const IRC = id(0xa4);
  const PASSWORD = code('password');
  const add: Command = { type: 'add-password', name: '', code: PASSWORD };

  test('does not expire before its first use, and is then bound to the key that used it', () => {
    const world = World.withTwo({ offlineAfterMs: 1e12 });
    world.does(ALICE, add);
    expect(listDevices(world.state, keyFor(ALICE))[1]).toMatchObject({ name: 'IRC password', lastUse: 0 });
    world.sweep(1e10);
    expect([IRC, IRC, TABLET].map((who) => world.knock(who, 'x', { code: PASSWORD }))).toEqual([
      'in',
      'in',
      'bad-code',
    ]);
    expect(told(world.say(IRC, 'lobby', 'hi'))).toEqual(['message lobby alice: hi']);
    expect(listDevices(world.state, keyFor(ALICE)).slice(1)).toMatchObject([
      { name: 'IRC password', key: keyFor(IRC), since: 0, lastUse: 1e10 },
    ]);
  });

  test("does not replace a pending device code, and cannot equal another person's password", () => {
    const world = World.withTwo();
    world.does(ALICE, invite(), add);
    expect(verdicts(world.does(BOB, add, invite(PASSWORD)))).toEqual(['bad-code', 'bad-code']);
    expect([world.knock(IRC, '', { code: PASSWORD }), world.knock(PHONE, '', { code: CODE })]).toEqual(['in', 'in']);
  });

  describe.each([
    ['it is removed', ALICE, remove('IRC password')],
    ['the account is recovered', BOB, { type: 'recover', nick: 'alice', code: CODE }],
    ['its owner is removed', BOB, { type: 'remove-person', who: 'alice', text: '' }],
  ] as const)('is revoked when %s:', (_, who, command) => {
    test.each([true, false])(
      'any session opened with it ends, and it can no longer be used to sign in (password used before: %s)',
      (isUsed) => {
        const world = World.withTwo().governedBy(BOB);
        world.does(ALICE, add);
        if (isUsed) world.open(IRC, '', { code: PASSWORD });
        expect(verdicts(world.does(who, command))).toEqual(['ok']);
        expect([world.state.sessions.has(IRC), world.knock(IRC, '', { code: PASSWORD })]).toEqual([false, 'bad-code']);
      },
    );
  });
});

test('when two devices of one person both join or both leave a room, only the first of the two commands causes an event', () => {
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

test('after years offline, a member has the same nick, rooms and rights, and their removed device is still refused', () => {
  const world = withPhone().governedBy(ALICE);
  world.does(PHONE, { type: 'nick', nick: 'ann' }, remove('laptop'), { type: 'close' });
  for (const { id, assignment } of world.state.sessions.values())
    world.apply({ type: 'unassign', session: id, assignment });
  for (const years of [0, 1, 30]) world.sweep(years * 365 * 24 * 60 * MINUTE);
  expect([world.state.sessions.size, sweepDue(world.state, 1e13)]).toEqual([0, false]);
  expect([refused(world, ALICE), refused(world, PHONE)]).toEqual(['device-removed', undefined]);
  expect(verdicts(world.does(PHONE, say('lobby', 'back'), FOR_ADMINS))).toEqual(['ok', 'ok']);
  expect(world.state.nicks.holderOf('ann')).toBe(keyFor(ALICE));
});
