/** Invitations by link. */

import type { Command } from '../../../src/chat/api/commands';
import { keyFor } from '../../support/people';
import { ALICE, audited, BOB, code, id, told, verdicts, World } from './world';

const DAY = 24 * 3600 * 1000;
const PHONE = id(1);
const LAPTOP = id(2);
const TABLET = id(3);
const invite = (nick = 'eve', link = 'link'): Command => ({ type: 'invite-person', nick, code: code(link) });
const uninvite: Command = { type: 'uninvite', nick: 'eve' };
const visit = (world: World, session: string, link = 'link') => world.knock(session, '', { code: code(link) });

test('an invitation link admits one device, and reserves the nick until then', () => {
  const world = World.withTwo();
  expect(verdicts(world.does(ALICE, invite(), invite('bob', 'other'), invite('tom')))).toEqual([
    'ok',
    'nick-in-use',
    'bad-code',
  ]);
  expect(verdicts(world.does(BOB, { type: 'nick', nick: 'eve' }, invite('eve', 'mine'), uninvite))).toEqual([
    'nick-in-use',
    'nick-in-use',
    'no-such-person',
  ]);
  expect([visit(world, PHONE), visit(world, PHONE), visit(world, LAPTOP)]).toEqual(['in', 'in', 'bad-code']);
  expect(told(world.join(PHONE, 'lobby'))).toEqual(['join lobby eve']);
  // Once Eve has joined, her inviter can neither get a new link to her account nor revoke the invitation.
  expect(verdicts(world.does(ALICE, invite('eve', 'again'), uninvite))).toEqual(['nick-in-use', 'bad-code']);
});

test('if two devices use one invitation link in the same log round, the first is admitted and the second is refused with the reason', () => {
  const world = World.withTwo();
  world.does(ALICE, invite());
  const { opened } = world.apply(...[PHONE, LAPTOP].map((one) => world.opening(one, '', { code: code('link') })));
  expect(opened.map(({ refusal }) => refusal?.message)).toEqual([
    undefined,
    expect.stringContaining('was already used'),
  ]);
  expect([PHONE, LAPTOP].map((one) => world.state.people.has(world.state.personOf(keyFor(one))))).toEqual([
    true,
    false,
  ]);
  expect(audited(world)).toEqual(['alice invited eve', 'eve has joined, invited by alice']);
});

test('a new invitation link for a nick replaces the old link, and inviting the nick again after a revocation creates a new account', () => {
  const world = World.withTwo();
  world.does(ALICE, invite(), invite('eve', 'second'));
  const first = world.state.nicks.holderOf('eve');
  expect(visit(world, PHONE)).toBe('bad-code');
  world.does(ALICE, uninvite);
  expect([visit(world, PHONE, 'second'), world.state.nicks.holderOf('eve')]).toEqual(['bad-code', undefined]);
  world.does(ALICE, invite());
  expect(world.state.nicks.holderOf('eve')).not.toBe(first);
});

test("an admin who re-invites a member's invitee takes the invitation over, and the old link stops working", () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(BOB, invite());
  const again = invite('eve', 'of alice');
  expect(verdicts(world.does(ALICE, again))).toEqual(['ok']);
  expect(verdicts(world.does(BOB, invite('eve', 'of bob'), uninvite))).toEqual(['nick-in-use', 'no-such-person']);
  expect([visit(world, PHONE), visit(world, PHONE, 'of alice')]).toEqual(['bad-code', 'in']);
});

test('an invitee cannot be made an admin while their unused invitation link is known to the ordinary member who created it', () => {
  const world = World.withTwo().governedBy(ALICE);
  const promote: Command = { type: 'role', who: 'eve', role: 'admin' };
  world.does(BOB, invite());
  expect(verdicts(world.does(ALICE, promote, invite('eve', 'of alice'), promote))).toEqual([
    'no-such-person',
    'ok',
    'ok',
  ]);
  expect(world.state.admins.size).toBe(1);
  visit(world, PHONE, 'of alice');
  expect(world.state.admins.size).toBe(2);
});

test('anonymous users and muted people cannot invite', () => {
  const world = World.withTwo().governedBy(ALICE, { anonymousUsers: true });
  world.does(ALICE, { type: 'mute', who: 'bob', on: true, text: '' });
  world.open(PHONE, 'carol', { anonymous: true });
  expect([PHONE, BOB].flatMap((who) => verdicts(world.does(who, invite())))).toEqual(['missing-role', 'muted']);
});

test('an unused link works for a week', () => {
  const world = World.withTwo();
  world.does(ALICE, invite(), invite('tom', 'other'));
  world.timeMs = 6 * DAY;
  expect(visit(world, PHONE)).toBe('in');
  world.timeMs = 8 * DAY;
  expect(visit(world, LAPTOP, 'other')).toBe('bad-code');
});

test("when an invitation link expires, the invitee's account is deleted only if the invitee never joined", () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(ALICE, invite(), invite('tom', 'other'));
  visit(world, PHONE);
  world.sweep(7 * DAY);
  expect(world.state.nicks.holderOf('tom')).toBeDefined();
  world.sweep(1);
  expect([...world.state.people.values()].map(({ nick }) => nick)).toEqual(['alice', 'bob', 'eve']);
  expect([world.state.nicks.size, world.state.inviteesOf(keyFor(ALICE)).size]).toEqual([3, 1]);
});

test('a member has a quota of invitations, and only unused ones are refunded', () => {
  const world = World.withTwo().governedBy(ALICE);
  const four = ['a', 'b', 'eve', 'd'].map((nick) => invite(nick, nick));
  expect(verdicts(world.does(BOB, ...four, invite('b', 'again')))).toEqual(['ok', 'ok', 'ok', 'too-many-people', 'ok']);
  visit(world, PHONE, 'a');
  expect(verdicts(world.does(BOB, invite('d'), uninvite, invite('d')))).toEqual(['too-many-people', 'ok', 'ok']);
});

test.each<[string, Command]>([
  ['removed', { type: 'remove-person', who: 'bob', text: '' }],
  ['recovered after a later theft', { type: 'recover-since', nick: 'bob', code: code('for bob'), since: 1 }],
  ['made a member', { type: 'role', who: 'bob', role: 'member' }],
])('links are revoked when their creator is %s; people who already joined stay', (_, command) => {
  const world = World.withTwo().governedBy(ALICE);
  world.open(id(0xc), 'carol');
  world.does(ALICE, { type: 'role', who: 'bob', role: 'admin' });
  world.does(BOB, invite('used', 'used'), invite(), { type: 'recover', nick: 'carol', code: code('carol') });
  visit(world, PHONE, 'used');
  world.does(ALICE, command);
  expect(['link', 'carol'].map((link) => visit(world, TABLET, link))).toEqual(['bad-code', 'bad-code']);
  expect([...world.state.people.values()].map(({ nick }) => nick)).toEqual(['alice', 'bob', 'carol', 'used']);
  expect(world.state.sessions.has(PHONE)).toBe(true);
});

test('an imported person is kept when their link is revoked or expires', () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(ALICE, invite());
  world.state.editPerson(world.state.nicks.holderOf('eve') ?? '').until = 0;
  expect(verdicts(world.does(ALICE, uninvite, uninvite, invite()))).toEqual(['ok', 'bad-code', 'ok']);
  world.sweep(8 * DAY);
  expect([world.state.nicks.holderOf('eve') !== undefined, world.state.linksOf(keyFor(ALICE))]).toEqual([true, []]);
});
