/** Groups of people: who may change them, and whom a mention of one notifies. */

import type { Command } from '../../../src/chat/api/commands';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { storedDetails } from '../../../src/chat/values/notified';
import { keyFor, personKey } from '../../support/people';
import { ServerHarness } from '../server/harness';
import { BOT, CAROL, GUEST, nicksOf, post, setFallback, setGroup, team } from './on-call';
import { formattedQuery, runQuery } from './queries';
import { ALICE, audited, BOB, id, restored, say, verdicts, type World } from './world';

const groupsOf = (world: World) => formattedQuery(restored(world.state), keyFor(CAROL), 'groups');

function notifiedBy(world: World, session: string, text: string): string {
  const [message = {}] = post(world, session, say('lobby', text)).events;
  return nicksOf(world, storedDetails(message).notified?.mention);
}

test('a bot that manages a group can replace its members with one command, and repeating that command adds no audit entry', () => {
  const world = team();
  world.does(ALICE, setGroup('oncall', 'bob'));
  expect(verdicts(world.does(BOT, setGroup('oncall', 'carol')))).toEqual(['missing-role']);
  world.does(ALICE, { type: 'set-group-managers', group: 'oncall', nicks: ['rota'] });
  const again = setGroup('@OnCall', 'dave', '@carol', 'carol');
  expect(verdicts(world.does(BOT, again, again, setGroup('other')))).toEqual(['ok', 'ok', 'missing-role']);
  expect(groupsOf(world)).toEqual(['@oncall: dave, carol', 'managed by rota']);
  expect(audited(world).filter((text) => text.startsWith('rota'))).toEqual([
    'rota set the members of @oncall to dave, carol',
  ]);
});

test('single members can be added to or removed from a group, and a removal does not create a missing group', () => {
  const world = team();
  const change = (how: 'add' | 'remove', ...nicks: string[]) =>
    verdicts(world.does(ALICE, { type: 'set-group', group: 'oncall', nicks, change: how }));
  expect([change('remove', 'bob'), change('add', 'bob', 'carol')]).toEqual([['no-such-group'], ['ok']]);
  expect([change('add', 'carol', 'dave'), change('remove', 'bob')]).toEqual([['ok'], ['ok']]);
  expect(groupsOf(world)).toEqual(['@oncall: carol, dave']);
});

test.each<[string, Command, string]>([
  ['an unknown member', setGroup('oncall', 'carol', 'nobody'), 'no-such-person'],
  ['a bot as a member', setGroup('oncall', 'rota'), 'not-allowed'],
  ["a person's name", setGroup('Carol'), 'nick-in-use'],
  ["a look-alike of a group's name", setGroup('onca11'), 'nick-in-use'],
  ['a name for the whole room', setGroup('here'), 'nick-in-use'],
  ['an invalid name', setGroup('on call'), 'bad-nick'],
  ["a group's name as a username", { type: 'nick', nick: 'ONCALL' }, 'nick-in-use'],
  ['a guest as a manager', { type: 'set-group-managers', group: 'oncall', nicks: ['gus'] }, 'not-allowed'],
  ['a group as its own fallback', setFallback('oncall', 'oncall'), 'not-allowed'],
  ['an unknown fallback', setFallback('oncall', 'nobody'), 'no-such-group'],
  ['removing a fallback that is in use', { type: 'remove-group', group: 'leads' }, 'not-allowed'],
])('%s is refused, and changes no group', (_, command, code) => {
  const world = team();
  world.does(ALICE, setGroup('oncall', 'bob'), setGroup('leads'), setFallback('oncall', 'leads'));
  const before = groupsOf(world);
  expect([verdicts(world.does(ALICE, command)), groupsOf(world)]).toEqual([[code], before]);
});

test("a newcomer cannot take a group's name until the group is removed", () => {
  const world = team();
  world.does(ALICE, setGroup('oncall'));
  expect(world.knock(id(0x71), 'oncall')).toBe('nick-in-use');
  world.does(ALICE, { type: 'remove-group', group: 'oncall' });
  expect(world.knock(id(0x72), 'oncall')).toBe('in');
});

test('mentioning a group notifies its current members who are in the room, except the author', () => {
  const world = team();
  world.does(ALICE, setGroup('oncall', 'alice', 'bob', 'outsider', 'gus'));
  expect(notifiedBy(world, ALICE, 'help, @OnCall!')).toBe('bob,gus');
  world.does(ALICE, setGroup('oncall', 'carol', 'dave'), { type: 'remove-person', who: 'dave', text: '' });
  expect([notifiedBy(world, BOT, 'oncall: help'), notifiedBy(world, BOB, '`@oncall`')]).toEqual(['carol', '']);
  expect(groupsOf(world)).toEqual(['@oncall: carol']);
});

test('a message stores its mentions of groups separately from its mentions of people', () => {
  const world = team();
  world.does(ALICE, setGroup('oncall', 'bob'));
  const [message = {}] = post(world, ALICE, say('lobby', '@carol @oncall')).events;
  const [{ id: group } = { id: 0 }] = runQuery(world.state, keyFor(ALICE), 'groups') ?? [];
  expect(storedDetails(message)).toMatchObject({
    mentions: [{ from: 0, to: 6 }],
    groups: [{ group, from: 7, to: 14 }],
  });
});

test("a display name that begins with a group's name does not capture the mentions of that group", () => {
  const world = team();
  world.does(ALICE, setGroup('oncall', 'bob'));
  world.does(CAROL, { type: 'set-profile', name: 'Oncall Please', who: '' });
  expect(notifiedBy(world, ALICE, '@Oncall Please look')).toBe('bob');
});

test('a guest can neither list nor mention groups', () => {
  const world = team();
  world.does(ALICE, setGroup('oncall', 'bob'));
  const guest = world.state.personNamed('gus')?.key ?? '';
  expect([runQuery(world.state, guest, 'groups'), notifiedBy(world, GUEST, '@oncall')]).toEqual([[], '']);
});

test('editing a message does not notify people who have joined the mentioned group since it was posted', () => {
  const server = new ServerHarness({}, undefined, { ...OPEN_TO_ALL, firstAdmin: personKey(1) });
  for (const [number, nick] of ['alice', 'bob', 'carol'].entries()) {
    server.assign(number + 1);
    server.open(number + 1, number + 1, nick);
    server.pass(20);
    server.submit(number + 1, number + 1, 1, [{ type: 'join', room: 'lobby' }]);
  }
  const commands: readonly Command[] = [
    setGroup('oncall', 'bob'),
    say('lobby', '@oncall hlep'),
    setGroup('oncall', 'carol'),
    { type: 'edit', room: 'lobby', index: 1, text: '@oncall help' },
  ];
  for (const [at, command] of commands.entries()) server.submit(1, 1, 2 + at, [command]);
  const inboxes = [2, 3].map((number) => {
    server.request(number, { type: 'query', id: 1, what: 'notifications', args: {} });
    return server.toldTo(number, 'answer').at(-1)?.rows.length;
  });
  expect(inboxes).toEqual([1, 0]);
});
