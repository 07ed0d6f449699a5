/** Invitations by link. */

import { OPEN_TO_ALL } from '../../src/chat/access';
import type { Command } from '../../src/chat/commands';
import { keyFor } from '../people';
import { ALICE, BOB, id, told, verdicts, World } from './world';

const DAY = 24 * 3600 * 1000;
const [PHONE, LAPTOP, TABLET] = [id(1), id(2), id(3)];
const invite = (nick = 'eve', code = 'link', forDay = false): Command => ({
  type: 'invite-person',
  nick,
  code,
  forDay,
});
const uninvite: Command = { type: 'uninvite', nick: 'eve' };
const visit = (world: World, session: string, code = 'link') =>
  world.open(session, '', { code }).opened[0]?.refusal?.code ?? 'in';

test('a link lets one device in, and holds the nick until then', () => {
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
  // Whoever invited her can neither become her nor remove her.
  expect(verdicts(world.does(ALICE, invite('eve', 'again'), uninvite))).toEqual(['nick-in-use', 'bad-code']);
});

test.each([
  ['a day is over', (world: World) => Object.assign(world, { timeMs: DAY + 1 })],
  ['it is taken back', (world: World) => world.does(ALICE, uninvite)],
])('a link for a day lets devices in until %s', (_, end) => {
  const world = World.withTwo();
  world.does(ALICE, invite('eve', 'link', true));
  expect([visit(world, PHONE), visit(world, LAPTOP)]).toEqual(['in', 'in']);
  end(world);
  expect([visit(world, TABLET), visit(world, PHONE, '')]).toEqual(['bad-code', 'in']);
});

test('a new link replaces the old one, and after one was taken back the same nick is somebody else', () => {
  const world = World.withTwo();
  world.does(ALICE, invite(), invite('eve', 'second'));
  const first = world.state.claims.of('eve')?.key;
  expect(visit(world, PHONE)).toBe('bad-code');
  world.does(ALICE, uninvite);
  expect([visit(world, PHONE, 'second'), world.state.claims.of('eve')]).toEqual(['bad-code', undefined]);
  world.does(ALICE, invite());
  expect(world.state.claims.of('eve')?.key).not.toBe(first);
});

test('who came by a link cannot invite, and where there is a list only operators can', () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(BOB, invite());
  visit(world, PHONE);
  expect(verdicts(world.does(PHONE, invite('tom', 'next')))).toEqual(['not-operator']);
  world.does(ALICE, { type: 'rule', ruling: 'admit', who: 'bob', text: '' }, { type: 'access', mode: 'listed' });
  expect([BOB, ALICE].flatMap((who) => verdicts(world.does(who, invite('tom', 'next'))))).toEqual([
    'not-operator',
    'ok',
  ]);
  expect(visit(world, LAPTOP, 'next')).toBe('in');
});

test('an operator cannot share an invited person with whoever invited them first', () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(BOB, invite());
  const again = invite('eve', 'of alice');
  expect(verdicts(world.does(ALICE, again, uninvite, again))).toEqual(['nick-in-use', 'ok', 'ok']);
  expect(verdicts(world.does(BOB, invite('eve', 'of bob')))).toEqual(['nick-in-use']);
});

test('guests and muted people cannot invite', () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(ALICE, { type: 'rule', ruling: 'mute', who: 'bob', text: '' });
  world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, guests: true } });
  world.open(PHONE, 'carol', { guest: true });
  expect([PHONE, BOB].flatMap((who) => verdicts(world.does(who, invite())))).toEqual(['not-operator', 'muted']);
});

test('an unused link works for a week', () => {
  const world = World.withTwo();
  world.does(ALICE, invite(), invite('tom', 'other'));
  world.timeMs = 6 * DAY;
  expect(visit(world, PHONE)).toBe('in');
  world.timeMs = 8 * DAY;
  expect(visit(world, LAPTOP, 'other')).toBe('bad-code');
});

test('an unused invitation ends with its link, and leaves nothing; whoever came stays', () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(ALICE, { type: 'access', mode: 'listed' }, invite(), invite('tom', 'other'));
  visit(world, PHONE);
  world.sweep(7 * DAY);
  expect(world.state.claims.of('tom')).toBeDefined();
  world.sweep(1);
  expect([...world.state.people.values()].map(({ nick }) => nick)).toEqual(['alice', 'bob', 'eve']);
  expect([world.state.claims.size, world.state.permissions.size]).toEqual([3, 1]);
});

test('a member has a share of open invitations, which end with a ban', () => {
  const world = World.withTwo({ nicks: 100 }).governedBy(ALICE);
  const four = ['a', 'b', 'c', 'd'].map((nick) => invite(nick, nick));
  expect(verdicts(world.does(BOB, ...four, invite('c', 'again')))).toEqual(['ok', 'ok', 'ok', 'too-many-nicks', 'ok']);
  visit(world, PHONE, 'a');
  expect(verdicts(world.does(BOB, invite('d', 'd', true)))).toEqual(['ok']);
  visit(world, LAPTOP, 'd');
  world.does(ALICE, { type: 'rule', ruling: 'ban', who: 'bob', text: '' });
  expect(['b', 'again', 'd'].map((code) => visit(world, TABLET, code))).toEqual(Array(3).fill('bad-code'));
  expect(['a', 'b', 'c', 'd'].filter((nick) => world.state.claims.of(nick))).toEqual(['a', 'd']);
});

test('an imported person stays when a link for them is taken back or too old', () => {
  const world = World.withTwo();
  world.does(ALICE, invite());
  world.state.editPerson(world.state.claims.of('eve')?.key ?? '').until = 0;
  expect(verdicts(world.does(ALICE, uninvite, uninvite, invite()))).toEqual(['ok', 'bad-code', 'ok']);
  world.sweep(8 * DAY);
  expect([world.state.claims.of('eve')?.nick, world.state.linksOf(keyFor(ALICE))]).toEqual(['eve', []]);
});
