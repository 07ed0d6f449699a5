/** Tests groups, urgent messages and the mail setting in backups, exports and imports. */

import { readFileSync } from 'node:fs';
import { MailService } from '../../../../src/chat/features/outbox/mail-state';
import type { ChatMachine } from '../../../../src/chat/machine';
import { allowsUrgent, UrgentMessages } from '../../../../src/chat/rules/escalations';
import { asPerson } from '../../../../src/chat/values/actor';
import { HOUR_MS } from '../../../../src/chat/values/limits';
import { thisMachine } from '../../../../src/lib/machine';
import { resolveTexts } from '../../../../src/server/clients/resolve';
import { runsOf } from '../../../../src/store/history/block';
import { readSegment } from '../../../../src/store/history/segment';
import { finish } from '../../../../src/store/journal/file-tasks';
import { withBackup } from '../../../../src/tools/backup/folder';
import { keyFor } from '../../../support/people';
import { DAVE, post } from '../../chat/on-call';
import { runQuery } from '../../chat/queries';
import { goTo, NOW, onCall, scheduled } from '../../chat/scheduled';
import { ALICE, BOB, World } from '../../chat/world';
import { backupOf, exported, load } from '../backup/folders';
import { imported, jsonl } from './imported';

const groupsIn = async (folder: string) => (await exported(folder)).filter(({ type }) => type === 'group');

/** The events of a room with their stored details, as a server would read them. */
const storedIn = (folder: string, room: string) =>
  withBackup(folder, 'read', async (backup) => {
    const blocks = [];
    for (const segment of (await backup.load()).segments)
      blocks.push(...(await finish(readSegment(segment), backup.files)));
    const runs = blocks.filter((block) => block.room === room).flatMap(runsOf);
    return runs.map(({ kind, nick, author, target, details = '{}' }) => ({
      kind,
      nick,
      author,
      target,
      ...JSON.parse(details),
    }));
  });

/** Creates a chat with three urgent messages to Bob's group: one is acknowledged, one is unanswered, and one is still paging. */
function worldWithEscalations(): World {
  const world = World.withTwo({ sessionTtlMs: 2 * HOUR_MS }).governedBy(ALICE);
  world.does(
    ALICE,
    { type: 'set-group', group: 'oncall', nicks: ['bob'] },
    { type: 'set-group', group: 'leads', nicks: [] },
    { type: 'set-group-managers', group: 'oncall', nicks: ['bob'] },
    { type: 'set-group-fallback', group: 'oncall', fallback: 'leads', afterMinutes: 10 },
  );
  const call = (text: string) => {
    const group = world.group(ALICE, { type: 'say', room: 'lobby', text, kind: 'urgent' });
    const resolved = resolveTexts(world.state, asPerson(keyFor(ALICE)), group);
    world.apply({ type: 'resolved', resolved, group, messages: [], erasedAt: 0 });
  };
  call('@oncall one');
  world.does(
    BOB,
    { type: 'acknowledge', room: 'lobby', index: 1 },
    { type: 'nick', nick: 'rob' },
    { type: 'allow-urgent', on: false },
  );
  call('@oncall two');
  // The message is given up only after its fallback was paged, which takes a sweep of its own.
  for (const afterMs of [HOUR_MS / 6, HOUR_MS]) world.sweep(afterMs);
  call('@oncall three');
  world.sweep(HOUR_MS / 6);
  return world;
}

const listed = (chat: ChatMachine) => runQuery(chat, keyFor(ALICE), 'groups');

test("a backup keeps groups, a person's opt-out from urgent messages, and urgent messages that are still paging", async () => {
  const world = worldWithEscalations();
  const { chat } = await load(await backupOf(world));
  expect(listed(chat)).toEqual(listed(world.state));
  expect(chat.table(UrgentMessages).find('state', 'waiting')).toHaveLength(1);
  expect(allowsUrgent(chat, keyFor(BOB))).toBe(false);
});

test('an export keeps groups, group mentions, opt-outs and the final states of urgent messages, and importing it pages nobody', async () => {
  const { chat, folder, told } = await imported({
    all: jsonl(...(await exported(await backupOf(worldWithEscalations())))),
  });
  expect(await groupsIn(folder)).toEqual([
    {
      type: 'group',
      name: 'oncall',
      members: ['rob'],
      managers: ['rob'],
      fallback: { name: 'leads', afterMinutes: 10 },
    },
    { type: 'group', name: 'leads', members: [], managers: [] },
  ]);
  expect([ALICE, BOB].map((one) => allowsUrgent(chat, keyFor(one)))).toEqual([true, false]);
  expect([told, [...chat.people.values()].map(({ nick }) => nick)]).toEqual([[], ['alice', 'rob']]);
  expect(chat.table(UrgentMessages).size).toBe(0);
  const message = {
    kind: 'message',
    urgent: true,
    mentions: [],
    groups: [{ group: listed(chat)?.[1]?.id, from: 0, to: 7 }],
  };
  const events = await storedIn(folder, 'lobby');
  expect(events).toMatchObject([
    message,
    { target: 1, state: 'acknowledged', nick: 'rob', author: 0, byPerson: chat.personNamed('rob')?.number },
    message,
    { target: 2, state: 'unanswered' },
    { kind: 'message', nick: '_synod', target: 2 },
    message,
    { target: 4, state: 'unanswered' },
  ]);
  expect(JSON.stringify(events)).not.toContain('called');
});

test('the recorded export of 0.4.0 can be imported', async () => {
  const all = readFileSync(require.resolve('../../../e2e/releases/recorded/0.4.0/export.jsonl'));
  expect((await imported({ all })).messages.length).toBeGreaterThan(0);
});

test('an imported group is renamed if its name is not available, and loses members that a group cannot have, such as bots', async () => {
  const { folder, report } = await imported({
    all: jsonl(
      { type: 'person', nick: 'ci', role: 'bot' },
      {
        type: 'group',
        name: 'b0b',
        members: ['bob', 'ci'],
        managers: ['ci'],
        fallback: { name: 'all', afterMinutes: 5 },
      },
      { type: 'group', name: 'all' },
    ),
  });
  expect(await groupsIn(folder)).toMatchObject([
    { name: 'b0b-2', members: ['bob'], managers: ['ci'], fallback: { name: 'all-2' } },
    { name: 'all-2' },
  ]);
  expect(report.join()).toContain('1 skipped: a member or manager whom a group cannot have');
});

const many = (length: number) => Array.from({ length }, (_, at) => `n${at}`);

test.each([
  [[{ name: 'a', fallback: { name: 'a', afterMinutes: 5 } }], /another group/],
  [[{ name: 'a', fallback: { name: 'b', afterMinutes: 5 } }], /another group/],
  [[{ name: 'a', managers: many(17) }], /more than 16/],
  [many(257).map((name) => ({ name })), /at most 256/],
])(
  'an import fails if it has too many groups, or a group with an invalid fallback or too many managers (case %#)',
  async (groups, error) => {
    const all = jsonl({ type: 'person', nick: 'ann' }, ...groups.map((one) => ({ type: 'group', ...one })));
    await expect(imported({ all })).rejects.toThrow(error);
  },
);

test('a Slack import converts group mentions to handles, creates the groups in usergroups.json, and reports the other groups', async () => {
  const element = { type: 'rich_text_section', elements: [{ type: 'usergroup', usergroup_id: 'S2' }] };
  const { said, told, report, folder } = await imported({
    'users.json': [
      { id: 'U1', name: 'ann' },
      { id: 'U2', name: 'gone', deleted: true },
    ],
    'usergroups.json': [
      { id: 'S1', handle: 'oncall', users: ['U1', 'U2', 'U9'], date_delete: 0 },
      { id: 'S3', handle: 'old', users: [], date_delete: 1700000000 },
    ],
    'channels.json': [{ id: 'C1', name: 'ops' }],
    'ops/2024-05-17.json': [
      { text: '<!subteam^S1> <!subteam^S1|@former> <!subteam^S2> <!subteam^S3> <!subteam^S4>' },
      { blocks: [{ type: 'rich_text', elements: [element] }] },
      { text: '<!subteam^S2|@devs>', user: null, bot_id: 'B1', username: 'oncall' },
    ].map((more, at) => ({ ts: `${1715938200 + at}.0`, user: 'U1', ...more })),
  });
  expect(said).toEqual([
    'ops message ann: @oncall @oncall @devs @old @S4',
    'ops message ann: @devs',
    'ops message oncall-2: @devs',
  ]);
  expect(await groupsIn(folder)).toEqual([{ type: 'group', name: 'oncall', members: ['ann'], managers: [] }]);
  expect(report).toContain('groups: 4 read, 1 imported, 3 skipped');
  expect(told).toContain('the group "devs" is not created, as the export does not list its members');
});

test.each([true, false])(
  'the setting for including message texts in mails survives an export and import (on: %s)',
  async (on) => {
    const world = World.withTwo().governedBy(ALICE);
    world.does(ALICE, { type: 'mail-texts', on });
    const { chat } = await imported({ all: jsonl(...(await exported(await backupOf(world)))) });
    expect(chat.table(MailService).of().withTexts).toBe(on);
  },
);

describe('a schedule', () => {
  const importedAt = (time: string, ...records: readonly object[]) => {
    const clock = jest.spyOn(thisMachine.clock, 'wallMs').mockReturnValue(Date.parse(time));
    return imported({ all: jsonl(...records) }).finally(() => clock.mockRestore());
  };
  const shiftsIn = (chat: ChatMachine) => runQuery(chat, keyFor(ALICE), 'shifts', { group: 'oncall' });

  async function withOverride() {
    const world = scheduled();
    post(world, DAVE, { type: 'add-override', group: 'oncall', from: '2027-01-06T18:00Z' });
    return { world, records: await exported(await backupOf(world)) };
  }

  test('has the same shifts after an export and an import, and a member can still cancel their override', async () => {
    const { world, records } = await withOverride();
    const { chat } = await importedAt(NOW, ...records);
    expect(shiftsIn(chat)).toEqual(shiftsIn(world.state));
    expect(runQuery(chat, keyFor(DAVE), 'on-call')?.[0]?.overrides).toMatchObject([{ nick: 'dave', mayCancel: true }]);
  });

  test('that is imported a year later has the person on call whose turn it is then', async () => {
    const { world, records } = await withOverride();
    goTo(world, '2028-01-20T00:00Z');
    const { chat } = await importedAt('2028-01-20T00:00Z', ...records);
    expect(shiftsIn(chat)?.slice(1, 4)).toEqual(shiftsIn(world.state)?.slice(1, 4));
    expect(listed(chat)?.[0]?.members.map(({ nick }) => nick)).toEqual([onCall(world)]);
  });

  test('names nobody who was erased', async () => {
    const { world } = await withOverride();
    world.does(ALICE, { type: 'erase-person', who: 'dave', confirmed: true });
    expect(await groupsIn(await backupOf(world))).toMatchObject([
      { schedule: { people: ['carol', 'bob'], overrides: [] } },
    ]);
  });

  test('with an unknown zone stops the import', async () => {
    const schedule = { people: ['ann'], days: 7, start: '2027-01-11T09:00', timeZone: 'Europe/Atlantis' };
    await expect(importedAt(NOW, { type: 'group', name: 'oncall', schedule })).rejects.toThrow('knows no time zone');
  });
});
