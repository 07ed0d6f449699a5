/** Tests the permissions that admins can set, the queries of the admin page, and what is hidden from rooms that have guests. */

import type { Command } from '../../../src/chat/api/commands';
import { keyFor } from '../../support/people';
import { runQuery } from './queries';
import { ALICE, audited, BOB, code, restored, told, verdicts, World } from './world';

/** Alice is the admin. Bob has created #dev, and has written in it. */
function chat(): World {
  const world = World.withTwo({ invitationsPerMember: 0, roomsPerPerson: 8 }).governedBy(ALICE);
  world.join(BOB, 'dev');
  world.say(BOB, 'dev', 'hello');
  return world;
}

const invite = (nick: string): Command => ({ type: 'invite-person', nick, code: code(nick) });
const GUEST: Command = { type: 'invite-guest', nick: 'gus', room: 'dev', until: 0, code: code('gus') };
const refusalOf = (world: World, by: string, command: Command) => world.does(by, command).outcomes[0]?.refusal?.message;

test.each<Command>([
  { type: 'retain', room: 'dev', ageMs: 1, confirmed: true },
  { type: 'delete-room', room: 'dev', confirmed: true },
])("a moderator's $type command is refused until an admin allows moderators to delete history", (command) => {
  const world = chat();
  const isOffered = () =>
    runQuery(restored(world.state), keyFor(BOB), 'settings', { room: 'dev' })?.[0]?.mayDeleteHistory;
  expect([isOffered(), refusalOf(world, BOB, command)]).toEqual([false, "only admins may delete a room's history"]);
  world.does(ALICE, { type: 'set-permissions', deleteHistory: 'moderators' });
  expect(audited(world).at(-1)).toMatch(/invite: chosen members; who may delete history: moderators/);
  expect([isOffered(), refusalOf(world, BOB, command)]).toEqual([true, undefined]);
});

test('a moderator can delete a room that has no messages', () => {
  const world = chat();
  world.join(BOB, 'typo');
  expect(verdicts(world.does(BOB, { type: 'delete-room', room: 'typo', confirmed: false }))).toEqual(['ok']);
});

test('a member can invite people if the invite permission is `members`, but not if it is `admins`, even if they have invitations left', () => {
  const world = chat();
  const give: Command = { type: 'set-invitations', who: 'bob', count: 5 };
  expect(refusalOf(world, BOB, invite('cat'))).toMatch(/no invitations/);
  world.does(ALICE, { type: 'set-permissions', invite: 'members' });
  expect(refusalOf(world, BOB, invite('cat'))).toBeUndefined();
  world.does(ALICE, give, { type: 'set-permissions', invite: 'admins' });
  for (const command of [invite('dan'), invite('cat'), GUEST])
    expect(refusalOf(world, BOB, command)).toBe('only admins may invite people');
  expect(refusalOf(world, ALICE, give)).toBe('only admins may invite people');
  expect(runQuery(world.state, keyFor(BOB), 'profiles')).toMatchObject([{ mayInvite: false, admin: false }]);
  expect(refusalOf(world, ALICE, invite('dan'))).toBeUndefined();
});

test('the directory can be filtered by state and role, and no filter reveals pending invitees to a member', () => {
  const world = chat();
  world.does(ALICE, invite('cat'));
  expect(runQuery(world.state, keyFor(ALICE), 'directory', { state: 'invited' })).toMatchObject([{ name: 'cat' }]);
  expect(runQuery(world.state, keyFor(ALICE), 'directory', { role: 'admin' })).toMatchObject([{ name: 'alice' }]);
  expect(runQuery(world.state, keyFor(BOB), 'directory', { state: 'invited' })).toEqual([]);
});

test('the health query shows an admin the time of the last backup, and each health notice until it is resolved', () => {
  const world = chat();
  world.timeMs = 5000;
  const health = () => runQuery(world.state, keyFor(ALICE), 'health');
  const alert = { type: 'announce', key: 'disks', after: 0, text: 'full' } as const;
  world.apply({ type: 'backed-up', round: 0 }, { ...alert, announced: [{ name: 'disk 1', isProblem: true }] });
  expect(health()).toEqual([{ lastBackup: 0, alerts: ['full'] }]);
  world.apply({ type: 'backed-up', round: 3 }, { ...alert, after: world.state.monotonicTime, announced: [] });
  world.sweep(1000);
  expect(health()).toEqual([{ lastBackup: 5000, alerts: [] }]);
});

test('a room with a guest is not told that a person was removed, not even by the notice that their webhook has stopped', () => {
  const world = chat();
  world.join(ALICE, 'dev');
  world.does(ALICE, GUEST);
  world.does(BOB, { type: 'add-webhook', nick: 'pager', room: 'dev', renew: false, code: code('pager') });
  const events = told(world.does(ALICE, { type: 'remove-person', who: 'bob', text: 'fired' }));
  expect(events).toContain('quit lobby bob: was removed by alice');
  const inDev = events.filter((line) => line.includes(' dev ')).join('\n');
  expect(inDev).toContain('The webhook pager has stopped working.');
  expect(inDev).not.toMatch(/removed|fired/);
});

test('a room with a guest is not told why somebody was silenced or removed from it', () => {
  const world = chat();
  world.join(ALICE, 'dev');
  world.does(ALICE, GUEST);
  const about = { who: 'bob', text: 'rude' };
  const { events } = world.does(ALICE, { type: 'mute', ...about, on: true }, { type: 'kick', room: 'dev', ...about });
  expect(events.filter(({ room }) => room === 'dev').map(({ text }) => text)).toEqual(['', '']);
});
