/** Removing people, recovering accounts, roles, and rescuing an admin with a server's key. */

import type { Command, Entry } from '../../../src/chat/api/commands';
import { LINK_MS } from '../../../src/chat/features/accounts/invitations';
import { auditedMessages } from '../../../src/chat/features/accounts/people';
import { DEVICE_ALLOWANCE } from '../../../src/chat/state/credentials';
import { newPerson } from '../../../src/chat/state/people';
import { keyFor } from '../../support/people';
import { listMembers, runQuery } from './queries';
import { ALICE, audited, BOB, code, id, say, told, verdicts, World } from './world';

const PHONE = id(1);
const NEW = id(2);
const LINK = { code: code('link') };
const remove = (who: string, text = ''): Command => ({ type: 'remove-person', who, text });
const recover = (nick: string): Command => ({ type: 'recover', nick, ...LINK });
const role = (who: string, to: 'admin' | 'member'): Command => ({ type: 'role', who, role: to });
const direct = (nick: string): Command => ({ type: 'say', room: `@${nick}`, text: 'psst', kind: 'message' });

/** Creates an invitation-only chat whose admin is Alice. Bob has a second device, a private room, and a conversation with Alice. */
function team(): World {
  const world = World.withTwo({ offlineAfterMs: 1e12 }).governedBy(ALICE, { mode: 'closed' });
  world.does(
    BOB,
    { type: 'join', room: 'staff' },
    { type: 'set-room-option', room: 'staff', option: 'invite-only', on: true },
  );
  world.does(BOB, say('staff', 'plans'), direct('alice'), { type: 'invite', code: code('phone') });
  world.open(PHONE, '', { code: code('phone'), device: 'phone' });
  return world;
}

const roomsOfBob = ({ state }: World) => [...(state.people.get(keyFor(BOB))?.rooms.keys() ?? [])];

describe('a removed person', () => {
  test('loses all sessions and rooms, is told why, and cannot sign in again', () => {
    const world = team();
    const done = world.does(ALICE, remove('BOB', 'has left us'));
    const refusal = { code: 'removed', message: 'alice has removed you from this chat: has left us' };
    expect(done.closed).toEqual([BOB, PHONE].map((session) => ({ session, refusal })));
    expect(told(done)).toEqual([
      'quit lobby bob: was removed by alice',
      'quit staff bob: was removed by alice',
      'audit !audit alice: removed bob: has left us',
    ]);
    expect(listMembers(world.state, 'lobby').map(({ name }) => name)).toEqual(['alice']);
    expect([world.knock(BOB, 'bob'), world.knock(PHONE, '', { resume: true })]).toEqual(['removed', 'removed']);
    expect(world.knock(NEW, 'robert')).toBe('not-invited');
  });

  test('keeps their messages and their name, and cannot be sent direct messages', () => {
    const world = team();
    world.does(ALICE, remove('bob'));
    world.sweep(1e11);
    const commands: readonly Command[] = [
      { type: 'nick', nick: 'b0b' },
      { type: 'invite-person', nick: 'bob', ...LINK },
      direct('bob'),
      { type: 'invite-to-room', room: 'lobby', nick: 'bob' },
      role('bob', 'admin'),
      remove('bob'),
    ];
    expect(verdicts(world.does(ALICE, ...commands))).toEqual([
      ...['nick-in-use', 'nick-in-use', 'no-such-nick'],
      ...Array(3).fill('no-such-person'),
    ]);
    expect(runQuery(world.state, keyFor(ALICE), 'conversations')).toEqual([{ name: '@bob', messages: 1 }]);
  });

  test('has a post accepted if it precedes the removal in the same log round, and refused if it follows the removal', () => {
    const world = team();
    const done = world.apply(
      world.group(BOB, say('lobby', 'before')),
      world.group(ALICE, remove('bob')),
      world.group(BOB, say('lobby', 'after')),
      world.group(PHONE, direct('alice')),
    );
    expect(verdicts(done)).toEqual(['ok', 'ok', 'session-gone', 'session-gone']);
    expect(done.events.filter(({ kind }) => kind === 'message').map(({ text }) => text)).toEqual(['before']);
  });

  test('regains their rooms as an ordinary member after `recover`, while their old devices stay revoked', () => {
    const world = team();
    world.does(ALICE, role('bob', 'admin'), remove('bob'), recover('bob'));
    expect(audited(world).at(-1)).toBe('alice let bob back in');
    expect([world.knock(BOB, 'bob'), world.knock(NEW, '', LINK)]).toEqual(['device-removed', 'in']);
    expect([roomsOfBob(world), world.state.isAdmin(keyFor(BOB))]).toEqual([['lobby', 'staff'], false]);
    expect(told(world.say(NEW, 'staff', 'back'))).toEqual(['message staff bob: back']);
  });

  test('does not return to a deleted room on recovery, or to a new room with the same name', () => {
    const world = team();
    world.join(BOB, 'empty');
    world.does(
      ALICE,
      remove('bob'),
      { type: 'join', room: 'staff' },
      { type: 'delete-room', room: 'staff', confirmed: true },
    );
    world.sweep(11 * 60_000);
    world.does(ALICE, { type: 'join', room: 'empty' }, { type: 'join', room: 'staff' }, recover('bob'));
    expect(roomsOfBob(world)).toEqual(['lobby']);
  });

  test('who had not joined yet loses their invitation link and their nick', () => {
    const world = team();
    world.does(BOB, { type: 'invite-person', nick: 'eve', ...LINK });
    world.does(ALICE, remove('eve'));
    expect([world.knock(NEW, '', LINK), world.state.nicks.holderOf('eve')]).toEqual(['bad-code', undefined]);
  });
});

describe('a recovered account', () => {
  test('loses all devices, and the recovery link signs in as the same person, who gets a notice', () => {
    const world = team();
    const { closed } = world.does(ALICE, recover('bob'));
    expect(closed.map(({ session, refusal }) => [session, refusal.code])).toEqual([
      [BOB, 'device-removed'],
      [PHONE, 'device-removed'],
    ]);
    expect(audited(world).at(-1)).toBe('alice recovered the account of bob');
    expect([world.knock(PHONE, ''), world.knock(NEW, '', LINK)]).toEqual(['device-removed', 'in']);
    expect([world.state.personOf(keyFor(NEW)), roomsOfBob(world)]).toEqual([keyFor(BOB), ['lobby', 'staff']]);
    const conversation = world.state.resolveRoom(keyFor(BOB), '@alice');
    expect(world.history.filter(({ room }) => room === conversation).map(({ text }) => text)).toEqual([
      'psst',
      'alice has recovered the account of bob: all earlier devices and passwords have stopped working',
    ]);
  });

  test('refuses a device code that was created on a lost device', () => {
    const world = team();
    world.does(PHONE, { type: 'invite', code: code('finder') });
    world.does(ALICE, recover('bob'));
    expect(world.knock(NEW, '', { code: code('finder') })).toBe('bad-code');
  });

  test('still exists after its recovery link has expired, and can get a new link', () => {
    const world = team();
    world.does(ALICE, recover('bob'));
    world.sweep(LINK_MS + 1);
    expect([world.knock(NEW, '', LINK), roomsOfBob(world)]).toEqual(['bad-code', ['lobby', 'staff']]);
    world.does(ALICE, recover('bob'));
    expect(world.knock(NEW, '', LINK)).toBe('in');
  });

  test("cannot be the requesting admin's own account", () => {
    expect(verdicts(team().does(ALICE, recover('alice')))).toEqual(['last-device']);
  });
});

describe('the last admin', () => {
  test('can neither leave nor step down until another admin has joined', () => {
    const world = team();
    world.does(ALICE, { type: 'invite-person', nick: 'eve', ...LINK }, role('eve', 'admin'));
    const done = world.does(ALICE, remove('alice'), role('alice', 'member'));
    const refusal = {
      code: 'last-admin',
      message: 'alice is the last admin; give somebody else that role first',
    };
    expect(done.outcomes.map((one) => one.refusal)).toEqual([refusal, refusal]);
    expect(verdicts(world.does(ALICE, role('bob', 'admin'), remove('alice')))).toEqual(['ok', 'ok']);
    expect([world.knock(ALICE, ''), world.state.admins.size]).toEqual(['removed', 1]);
  });

  test('cannot leave if the only other admin has no device', () => {
    const done = team().does(ALICE, role('bob', 'admin'), recover('bob'), remove('alice'));
    expect(verdicts(done)).toEqual(['ok', 'ok', 'last-admin']);
  });

  test.each([
    ['remove', remove, 'session-gone'],
    ['recover', recover, 'session-gone'],
    ['demote', (who: string) => role(who, 'member'), 'missing-role'],
  ])(
    'is the sender of the command that reaches the log first, if the only two admins try to %s each other at the same time',
    (_, against, second) => {
      const world = team();
      world.does(ALICE, role('bob', 'admin'));
      const done = world.apply(world.group(BOB, against('alice')), world.group(ALICE, against('bob')));
      expect(verdicts(done)).toEqual(['ok', second]);
      expect([world.state.isAdmin(keyFor(BOB)), world.state.sessions.has(BOB)]).toEqual([true, true]);
    },
  );
});

describe("admin rescue with a server's key", () => {
  const rescue = ({ state }: World, nick: string): Entry => ({
    type: 'rescue',
    rescue: { nick, ...LINK },
    audited: auditedMessages(state),
  });

  test.each([
    ['alice', 'recovered the account of alice'],
    ['bob', 'let bob back in'],
    ['root', 'invited root'],
  ])('creates an admin sign-in link for an existing, a removed or a new account (%s)', (nick, done) => {
    const world = team();
    world.does(ALICE, remove('bob'));
    world.apply(rescue(world, nick));
    expect(audited(world).at(-1)).toBe(`server-key ${done} as an admin`);
    expect([world.state.sessions.has(ALICE), world.knock(NEW, '', LINK)]).toEqual([nick !== 'alice', 'in']);
    const key = world.state.personOf(keyFor(NEW));
    expect([world.state.nickOf(key), world.state.isAdmin(key)]).toEqual([nick, true]);
  });

  test('ignores a late duplicate of the request, which would lock out the new device', () => {
    const world = team();
    const entry = rescue(world, 'alice');
    world.apply(entry, entry);
    world.open(NEW, '', LINK);
    expect(world.apply(entry)).toMatchObject({ events: [], closed: [] });
    expect(audited(world).filter((line) => line.startsWith('server-key'))).toHaveLength(1);
    expect(world.knock(id(3), '', LINK)).toBe('bad-code');
  });

  test('can bootstrap a first admin only while no admin has joined, and cannot use an existing account for that', () => {
    const first = (world: World, nick: string, link = LINK) =>
      world.apply({ type: 'rescue', rescue: { nick, ...link, isFirst: true }, audited: auditedMessages(world.state) });
    const world = new World();
    world.open(BOB, 'bob');
    expect(first(world, 'bob')).toMatchObject({ events: [], closed: [] });
    first(world, 'ann', { code: code('earlier') });
    first(world, 'ann');
    expect([world.knock(id(4), '', { code: code('earlier') }), world.knock(NEW, '', LINK)]).toEqual(['bad-code', 'in']);
    for (const nick of ['ann', 'eve']) expect(first(world, nick, { code: code('later') }).events).toEqual([]);
  });

  test.each<[string, (world: World) => unknown]>([
    ['by another link', (world) => [world.apply(rescue(world, 'ann')), world.open(NEW, '', LINK)]],
    ["from a member's account", (world) => world.apply(rescue(world, 'bob'))],
    ['by the configuration', (world) => world.governedBy(BOB)],
  ])('revokes the first-admin link once an admin was created %s', (_, makeAdmin) => {
    const world = new World();
    const logged = { code: code('logged') };
    world.open(BOB, 'bob');
    world.apply({ type: 'rescue', rescue: { nick: 'admin', ...logged, isFirst: true }, audited: 0 });
    expect(verdicts(world.does(BOB, { type: 'invite-person', nick: 'admin', ...LINK }))).toEqual(['nick-in-use']);
    makeAdmin(world);
    expect([world.state.admins.size, world.knock(id(4), '', logged)]).toEqual([1, 'bad-code']);
  });

  test.each(['a1ice', 'no nick', ''])('creates no account for the invalid or lookalike nick %j', (nick) => {
    const world = team();
    expect([world.apply(rescue(world, nick)).events, world.state.people.size]).toEqual([[], 2]);
  });
});

test('restoring a removed person does not return them to a former room that has since become private', () => {
  const world = team();
  world.does(
    ALICE,
    remove('bob'),
    { type: 'set-room-option', room: 'lobby', option: 'invite-only', on: true },
    recover('bob'),
  );
  expect(roomsOfBob(world)).toEqual(['staff']);
});

test("a recovered account can add devices, even if a thief had reached the account's device limit by adding and removing devices", () => {
  const world = team();
  for (let number = 0; number < DEVICE_ALLOWANCE; number += 1) {
    const device = id(0x100 + number);
    world.does(BOB, { type: 'invite', code: code(`${number}`) });
    world.open(device, '', { code: code(`${number}`), device: 'one more' });
    world.does(BOB, { type: 'remove-device', device: 'one more' });
  }
  expect(verdicts(world.does(BOB, { type: 'invite', code: code('more') }))).toEqual(['too-many-devices']);
  world.does(ALICE, recover('bob'));
  world.open(NEW, '', LINK);
  expect(verdicts(world.does(NEW, { type: 'invite', code: code('more') }))).toEqual(['ok']);
  expect(world.knock(BOB, '')).toBe('device-removed');
});

test('an admin who has invited an imported person cannot renew that invitation link after being demoted', () => {
  const world = team();
  world.state.addPerson(newPerson(keyFor(NEW), 'boss'));
  const invite: Command = { type: 'invite-person', nick: 'boss', ...LINK };
  world.does(ALICE, role('bob', 'admin'));
  expect(verdicts(world.does(BOB, invite, role('bob', 'member'), invite))).toEqual(['ok', 'ok', 'nick-in-use']);
});

test('a closed cluster ends read-only sessions without an account when its first admin joins', () => {
  const world = new World().governedBy(ALICE, { mode: 'closed' });
  world.open(PHONE, '', { key: keyFor(ALICE), visit: 'reading' });
  expect(world.open(ALICE, 'alice').closed.map(({ session }) => session)).toEqual([PHONE]);
});
