/** Tests who owns a nick, who may connect, and what admins can do. */

import type { Command } from '../../../src/chat/api/commands';
import { LINK_MS } from '../../../src/chat/features/accounts/invitations';
import { ChatMachine } from '../../../src/chat/machine';
import { mayRead } from '../../../src/chat/rules/visibility';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { asPerson } from '../../../src/chat/values/actor';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { keyFor } from '../../support/people';
import { formattedQuery, listMembers, listRooms, runQuery } from './queries';
import { ALICE, audited, BOB, code, id, say, told, verdicts, World } from './world';

const CAROL = id(0xc);
const AUDIT = '!audit';

const mute = (who: string, on = true, text = ''): Command => ({ type: 'mute', who, on, text });

/** Opens a session, and returns why that was refused, or '' if it was accepted. */
function refused(world: World, ...open: Parameters<World['open']>): string {
  return world.open(...open).opened[0]?.refusal?.code ?? '';
}

/** Creates a chat in which the admin Alice and the member Bob are in the lobby. */
function governed(limits = {}): World {
  return World.withTwo(limits).governedBy(ALICE);
}

describe('a nick', () => {
  test('belongs to the first person who takes it, even while offline and after all sessions ended', () => {
    const world = World.withTwo();
    expect(refused(world, CAROL, 'BOB')).toBe('nick-in-use');
    world.unassign(BOB);
    expect(refused(world, CAROL, 'bob')).toBe('nick-in-use');
    world.does(BOB, { type: 'close' });
    expect(refused(world, CAROL, 'bob')).toBe('nick-in-use');
    expect(refused(world, id(1), 'bob', { key: keyFor(BOB) })).toBe('');
  });

  test('that looks like the nick of somebody else is refused, with the reason', () => {
    const world = new World();
    world.open(ALICE, 'alice');
    const { nick, refusal } = world.open(BOB, 'a1ice').opened[0] ?? {};
    expect({ nick, ...refusal }).toEqual({
      nick: 'a1ice',
      code: 'nick-in-use',
      message: 'the username a1ice looks like alice, which belongs to somebody else',
    });
    expect(verdicts(world.does(ALICE, { type: 'nick', nick: 'a1ice' }))).toEqual(['ok']);
  });

  test('is refused if it looks like a public key', () => {
    const world = new World({ nameChars: 64 });
    expect(refused(world, ALICE, keyFor(BOB))).toBe('bad-nick');
  });

  test("of a message's author resolves to their current nick, even if another person took the old one", () => {
    const world = World.withTwo().governedBy(ALICE, { anonymousUsers: true });
    world.open(CAROL, 'carol', { anonymous: true });
    world.join(CAROL, 'lobby');
    const messages = [ALICE, BOB, CAROL].flatMap((who) => world.say(who, 'lobby', 'hi').events);
    const now = () => messages.map((message) => world.state.nickNow(message));
    world.does(ALICE, { type: 'nick', nick: 'ALICE' });
    world.does(CAROL, { type: 'depart', text: '' });
    expect(now()).toEqual([undefined, undefined, undefined]);
    world.does(BOB, { type: 'nick', nick: 'carol' });
    world.does(ALICE, { type: 'nick', nick: 'bob' });
    expect(now()).toEqual(['bob', 'carol', '_carol']);
  });
});

describe('a session', () => {
  test('can be resumed only by its device', () => {
    const world = World.withTwo();
    expect(refused(world, BOB, 'bob', { key: keyFor(ALICE), resume: true })).toBe('session-gone');
    expect(refused(world, BOB, 'bob', { key: keyFor(ALICE) })).toBe('session-gone');
    expect(world.state.sessions.get(BOB)?.assignment).toBe(`${BOB}-1`);
    expect(refused(world, BOB, 'bob', { resume: true })).toBe('');
  });

  test('counts toward a limit per person, unless the configuration exempts that person', () => {
    const world = new World({ sessions: 100 });
    const key = keyFor(ALICE);
    for (const number of [1, 2, 3]) expect(refused(world, id(number), `n${number}`, { key })).toBe('');
    expect(refused(world, id(4), 'n4', { key })).toBe('too-many-sessions');
    // At the limit, a new session replaces one of the person's offline sessions, starting with the one that has been offline the longest.
    world.timeMs += 10;
    world.unassign(id(3));
    world.timeMs += 10;
    world.unassign(id(2));
    const applied = world.open(id(4), 'n4', { key });
    expect(applied.closed.map(({ session }) => session)).toEqual([id(3)]);
    expect(world.state.sessionsOf(key)).toHaveLength(3);
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, unlimited: [key] } });
    expect(refused(world, id(5), 'n5', { key })).toBe('');
    expect(world.state.sessionsOf(key)).toHaveLength(4);
  });
});

test('a cluster at its limit of people still admits its first admin, who can remove others', () => {
  const world = new World({ sessions: 2, people: 2 }).governedBy(CAROL);
  expect([ALICE, BOB, id(1)].map((who, at) => refused(world, who, `n${at}`))).toEqual(['', '', 'too-many-sessions']);
  world.does(BOB, { type: 'close' });
  expect([refused(world, id(1), 'dave'), refused(world, BOB, '')]).toEqual(['too-many-people', '']);
  expect(refused(world, CAROL, 'carol')).toBe('');
  world.does(CAROL, { type: 'remove-person', who: 'n0', text: '' });
  expect([...world.state.sessions.values()].map(({ person }) => person)).toEqual([BOB, CAROL].map(keyFor));
});

describe('an invitation-only cluster', () => {
  const CLOSED = { ...OPEN_TO_ALL, mode: 'closed', firstAdmin: keyFor(ALICE) } as const;

  test('initially admits only the configured first admin', () => {
    const world = Object.assign(new World(), { state: new ChatMachine() });
    const visits = [undefined, 'reading', 'command', 'passer-by'] as const;
    const knocks = visits.map((visit) => world.opening(BOB, 'bob', { visit }));
    const { opened } = world.apply(
      { type: 'log-id', id: id(1), version: PROTOCOL_VERSION, access: CLOSED },
      { type: 'version', version: PROTOCOL_VERSION },
      ...knocks,
      world.opening(ALICE, 'alice'),
    );
    expect(opened.map(({ refusal }) => refusal?.code)).toEqual([...visits.map(() => 'not-invited'), undefined]);
    expect([world.state.isAdmin(keyFor(ALICE)), audited(world)]).toEqual([true, ['alice is the first admin']]);
  });

  test('is not opened to everybody by a duplicate log initialization entry, and refuses an uninvited key even if that key is exempt from limits', () => {
    const world = new World().governedBy(ALICE, { mode: 'closed', unlimited: [keyFor(BOB)] });
    world.apply({ type: 'log-id', id: id(1), version: PROTOCOL_VERSION, access: OPEN_TO_ALL });
    expect(refused(world, BOB, 'bob')).toBe('not-invited');
  });

  test('keeps the members that it had while it was open, and nobody else', () => {
    const world = governed({ sessions: 100 });
    world.open(id(1), '', { visit: 'reading' });
    world.open(id(2), 'passing', { visit: 'passer-by' });
    expect(world.apply({ type: 'access', rules: CLOSED }).closed.map(({ session }) => session)).toEqual([id(1), id(2)]);
    const again = [BOB, id(1), id(2)].map((who) => refused(world, who, 'x'));
    expect(again).toEqual(['', 'not-invited', 'no-anonymous-users']);
  });

  test('ignores the configured first admin once it has an admin', () => {
    const world = governed().governedBy(BOB, { mode: 'closed' }).governedBy(CAROL, { mode: 'closed' });
    expect([world.state.isAdmin(keyFor(BOB)), refused(world, CAROL, 'carol')]).toEqual([false, 'not-invited']);
  });
});

describe('a visit (a short-lived session)', () => {
  test.each(['reading', 'command'] as const)(
    'of the kind "%s" creates no account, so that its device can later be added to an existing account',
    (visit) => {
      const world = governed({ sessions: 100 });
      expect(world.open(CAROL, 'root', { visit })).toMatchObject({ events: [], opened: [{ session: CAROL }] });
      const done = world.does(CAROL, { type: 'join', room: 'lobby' }, say('lobby', 'x'), { type: 'close' });
      expect([verdicts(done), world.state.people.size]).toEqual([['not-invited', 'not-invited', 'ok'], 2]);
      world.does(BOB, { type: 'invite', code: code('x') });
      expect(refused(world, CAROL, '', { code: code('x') })).toBe('');
      expect(world.state.personOf(keyFor(CAROL))).toBe(keyFor(BOB));
    },
  );

  test('from a known device acts as the person who owns that device', () => {
    const world = governed();
    world.open(id(1), 'root', { key: keyFor(BOB), visit: 'reading' });
    expect(world.state.sessions.get(id(1))?.person).toBe(keyFor(BOB));
  });

  test('that joins a room to post once is removed from the member list a minute after it closes', () => {
    const world = governed({ offlineAfterMs: 1e9 });
    world.open(CAROL, 'sender', { visit: 'passer-by' });
    world.does(CAROL, { type: 'join', room: 'lobby' }, say('lobby', 'x'), { type: 'close' });
    world.sweep(60_001);
    expect(listMembers(world.state, 'lobby').map(({ name }) => name)).toEqual(['alice', 'bob']);
  });

  test("that runs a command with the key configured as first admin creates the admin's account, whose nick can be chosen later", () => {
    const world = new World({ sessions: 100 }).governedBy(ALICE, { mode: 'closed' });
    const own = { key: keyFor(ALICE), named: true };
    world.open(id(1), 'root', { key: keyFor(ALICE), visit: 'reading' });
    expect(world.state.people.size).toBe(0);
    world.open(ALICE, 'root', { visit: 'command' });
    expect(verdicts(world.does(ALICE, { type: 'invite-person', nick: 'bob', code: code('x') }))).toEqual(['ok']);
    const nicks = ['bob', 'alice', 'other'].map((nick, at) => refused(world, id(at + 2), nick, own));
    expect([nicks, world.state.nickOf(keyFor(ALICE))]).toEqual([['nick-in-use', '', 'other-person'], 'alice']);
  });
});

describe('an anonymous user', () => {
  test('is admitted only if the configuration allows it, and then needs no invitation', () => {
    const world = governed();
    expect(refused(world, CAROL, 'carol', { anonymous: true })).toBe('no-anonymous-users');
    const rules = { ...OPEN_TO_ALL, mode: 'closed', anonymousUsers: true } as const;
    world.apply({ type: 'access', rules });
    expect([refused(world, CAROL, 'carol', { anonymous: true }), refused(world, id(1), 'dave')]).toEqual([
      '',
      'not-invited',
    ]);
    const without = world.apply({ type: 'access', rules: { ...rules, anonymousUsers: false } });
    expect(without.closed.map(({ session }) => session)).toContain(CAROL);
  });

  test('is deleted a minute after leaving, which frees the nick', () => {
    const world = World.withTwo({ offlineAfterMs: 1e9 });
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, anonymousUsers: true } });
    world.open(CAROL, 'carol', { anonymous: true });
    world.join(CAROL, 'lobby');
    world.sweep(100_000);
    expect(world.state.nicks.holderOf('carol')).toBeDefined();
    world.does(CAROL, { type: 'close' });
    expect(told(world.sweep(60_000))).toEqual([]);
    expect(told(world.sweep(1))).toEqual(['quit lobby carol: was away for too long']);
    expect(refused(world, id(1), 'carol')).toBe('');
  });
});

describe('admins', () => {
  const commands: readonly Command[] = [
    { type: 'role', who: 'bob', role: 'admin' },
    { type: 'recover', nick: 'alice', code: code('x') },
    { type: 'remove-person', who: 'alice', text: '' },
    mute('bob'),
  ];

  test.each(commands)('are the only ones who may send the command $type', (command) => {
    const world = governed();
    const facts = () => [...world.state.people.values(), ...world.state.roomsByKey.values()].map((one) => ({ ...one }));
    const before = JSON.stringify(facts());
    const applied = world.does(BOB, command);
    expect([verdicts(applied), applied.events]).toEqual([['missing-role'], []]);
    expect(JSON.stringify(facts())).toBe(before);
  });

  test('cannot be muted, and a muted member who is promoted to admin is unmuted', () => {
    const world = governed();
    const done = world.does(ALICE, mute('bob'), { type: 'role', who: 'bob', role: 'admin' }, mute('bob'));
    expect(verdicts(done)).toEqual(['ok', 'ok', 'is-admin']);
    expect(verdicts(world.say(BOB, 'lobby', 'x'))).toEqual(['ok']);
  });

  test('can kick somebody from a room, who may then join it again', () => {
    const world = governed();
    const applied = world.does(ALICE, { type: 'kick', room: '#Lobby', who: 'BOB', text: 'cool down' });
    expect(told(applied).slice(0, 1)).toEqual(['kick lobby bob: 2: alice: cool down']);
    expect(applied.audiences[0]).toEqual([ALICE, BOB].map(keyFor));
    expect(verdicts(world.say(BOB, 'lobby', 'hey'))).toEqual(['not-in-room']);
    expect(verdicts(world.join(BOB, 'lobby'))).toEqual(['ok']);
    const nobody: Command = { type: 'kick', room: 'lobby', who: 'carol', text: '' };
    const nowhere: Command = { type: 'kick', room: 'attic', who: 'bob', text: '' };
    expect(verdicts(world.does(ALICE, nobody, nowhere))).toEqual(['no-such-person', 'bad-room']);
  });

  test('can mute a person, who is told so and cannot post anywhere', () => {
    const world = governed();
    expect(told(world.does(ALICE, mute('bob', true, 'enough'))).slice(0, 1)).toEqual([
      'mute lobby bob: 2: alice: enough',
    ]);
    const topic: Command = { type: 'topic', room: 'lobby', text: 'x' };
    const direct: Command = { type: 'say', room: '@alice', text: 'x', kind: 'message' };
    const others: readonly Command[] = [
      { type: 'away', text: 'x' },
      { type: 'nick', nick: 'x' },
      { type: 'retain', room: 'lobby', ageMs: 1, confirmed: true },
    ];
    for (const command of [say('lobby', 'x'), topic, direct, ...others]) {
      expect(verdicts(world.does(BOB, command))).toEqual(['muted']);
    }
    expect(told(world.does(BOB, { type: 'leave', room: 'lobby', text: 'x' }))).toEqual(['leave lobby bob']);
    expect(verdicts(world.join(BOB, 'lobby'))).toEqual(['ok']);
    expect(told(world.does(ALICE, mute('bob', false))).slice(0, 1)).toEqual(['unmute lobby bob: 2: alice']);
    expect(verdicts(world.say(BOB, 'lobby', 'x'))).toEqual(['ok']);
  });

  test('have their commands recorded in an audit room that only admins can read', () => {
    const world = governed();
    world.does(ALICE, { type: 'kick', room: 'lobby', who: 'bob', text: '' }, mute('bob'), mute('nobody'));
    expect(audited(world)).toEqual([
      'configuration access is open, without anonymous users; 0 unlimited',
      'alice is the first admin',
      'alice kicked bob from #lobby',
      'alice silenced bob',
    ]);
    const messages = world.history.filter(({ kind }) => kind === 'audit');
    expect(messages.map(({ index, author }) => [index, author])).toEqual([
      [1, 0],
      [2, 1],
      [3, 1],
      [4, 1],
    ]);
    const { state } = world;
    const alice = keyFor(ALICE);
    const bob = keyFor(BOB);
    expect(state.resolveRoom(alice, AUDIT)).toBe(AUDIT);
    expect([mayRead(state, asPerson(alice), AUDIT), mayRead(state, asPerson(bob), AUDIT)]).toEqual([true, false]);
    expect(listRooms(state, bob).map(({ name }) => name)).toEqual(['lobby']);
    expect(verdicts(world.join(BOB, AUDIT))).toEqual(['bad-room']);
  });
});

test('looking up a nick finds only the person with exactly that nick, and not a person with a similar nick', () => {
  const world = governed();
  expect(verdicts(world.does(ALICE, mute('b0b')))).toEqual(['no-such-person']);
  world.does(BOB, { type: 'close' });
  expect(verdicts(world.does(ALICE, mute('Bob')))).toEqual(['ok']);
});

test('ending thousands of anonymous sessions in one room at once does not create a room event for each session', () => {
  const many = { sessions: 10_000, people: 10_000, roomsPerPerson: 3 };
  const world = new World(many).governedBy(ALICE, { anonymousUsers: true });
  world.open(ALICE, 'alice');
  for (let number = 1; number <= 3000; number += 1) {
    world.open(id(number + 100), `n${number}`, { anonymous: true });
    world.join(id(number + 100), 'lobby');
  }
  const done = world.apply({ type: 'access', rules: OPEN_TO_ALL });
  expect(done.closed).toHaveLength(3000);
  expect(done.events.map(({ kind }) => kind)).toEqual(['audit']);
});

test("`whois`, `accounts` and `account` report a person's key, status, invitees and former nicks", () => {
  const world = governed();
  world.timeMs = 5;
  world.does(BOB, { type: 'nick', nick: 'robert' }, { type: 'invite-person', nick: 'eve', code: code('x') });
  world.does(ALICE, mute('robert'));
  const { state } = world;
  expect(formattedQuery(state, keyFor(ALICE), 'whois', { nick: 'ROBERT' }).slice(0, 2)).toEqual([
    'username: robert',
    `key: ${keyFor(BOB)}`,
  ]);
  expect(formattedQuery(state, keyFor(ALICE), 'accounts')).toEqual([
    'alice: admin, here',
    `eve: member, has not joined, link open until ${5 + LINK_MS}, invited by robert`,
    'robert: member, silenced, here',
  ]);
  expect(runQuery(state, keyFor(ALICE), 'accounts', { after: 'Eve' })).toMatchObject([{ name: 'robert' }]);
  expect(runQuery(state, keyFor(ALICE), 'account', { nick: 'robert' })).toMatchObject([
    { formerNicks: ['bob'], invited: ['eve'], devices: [{ name: 'laptop', online: true }] },
  ]);
});

describe("an event's author ID", () => {
  const authorsIn = (world: World) => world.history.filter(({ room }) => room !== AUDIT).map(({ author }) => author);

  test('stays the same after a nick change, and in a kick event identifies the person who kicks', () => {
    const world = World.withTwo();
    world.does(ALICE, { type: 'nick', nick: 'alicia' }, say('lobby', 'hi'));
    world.does(ALICE, { type: 'kick', room: 'lobby', who: 'bob', text: '' });
    expect(authorsIn(world)).toEqual([1, 2, 1, 1, 1]);
  });

  test('is not reused after an anonymous user leaves, or after the log is rolled back', () => {
    const world = World.withTwo();
    const older = World.withTwo();
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, anonymousUsers: true } });
    for (const anonymous of [CAROL, id(0xd)]) {
      world.open(anonymous, 'carol', { anonymous: true });
      world.does(anonymous, { type: 'join', room: 'lobby' }, { type: 'depart', text: '' });
    }
    older.sweep(1000);
    older.open(CAROL, 'carol');
    older.join(CAROL, 'lobby');
    expect([authorsIn(world), authorsIn(older)]).toEqual([
      [1, 2, 5, 5, 6, 6],
      [1, 2, 1000],
    ]);
  });
});
