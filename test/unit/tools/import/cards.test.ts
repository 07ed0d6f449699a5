/** Cards and alerts in exports and imports. */

import type { Command } from '../../../../src/chat/api/commands';
import { pagingRoomsOf, trustedGroupOf } from '../../../../src/chat/rules/paging-rights';
import { AlertCards } from '../../../../src/chat/state/alerts';
import { Heartbeats, MAX_HEARTBEATS } from '../../../../src/chat/state/heartbeats';
import { textOfAlert } from '../../../../src/chat/values/alerts';
import { keyFor } from '../../../support/people';
import { VERSION_0_5 } from '../../../support/releases';
import { runQuery } from '../../chat/queries';
import { ALICE, code, World } from '../../chat/world';
import { backupOf, exported } from '../backup/folders';
import { imported, jsonl } from './imported';

const posted = { type: 'message', room: 'ops', time: '2024-05-17T09:30:00Z', nick: 'ci', bot: true };
const card = { title: 'db', url: 'https://example.org' };
const RESOLVED = { state: 'resolved', severity: 'error', since: 0, until: 0, firing: 0, total: 1, reports: 1 } as const;

test('an export keeps the cards of a message and of its edit', async () => {
  const records = [
    { ...posted, id: 1, text: '✓ db (https://example.org)', cards: [{ color: 'green', ...card }] },
    {
      ...posted,
      bot: undefined,
      type: 'event',
      kind: 'edit',
      target: 1,
      text: 'a',
      details: { cards: [{ text: 'a' }] },
    },
  ];
  const again = await exported((await imported({ all: jsonl(...records) })).folder);
  expect(again.slice(-3, -1)).toMatchObject([{ cards: [card] }, { details: { cards: [{ text: 'a' }] } }]);
});

test('an import keeps a resolved alert, and makes a firing one an ordinary card', async () => {
  const world = World.withTwo();
  const report = (key: string, state: 'firing' | 'resolved') => {
    const alerts = [{ key, state, severity: 'error', label: '' }] as const;
    world.does(ALICE, { type: 'alert', room: 'lobby', alerts, card: { title: key }, urgent: false });
  };
  report('db', 'firing');
  report('db', 'resolved');
  report('web', 'firing');
  const records = await exported(await backupOf(world));
  expect(records.at(-2)).toMatchObject({ cards: [{ title: 'web' }], alert: { state: 'firing' } });
  const { chat, folder } = await imported({ all: jsonl(...records) });
  const again = (await exported(folder)).slice(-4, -1);
  expect(again).toMatchObject([
    { kind: 'edit', target: 1, details: { cards: [{ title: 'db' }], alert: { state: 'resolved' } } },
    { target: 1, alertChange: true },
    { text: expect.stringMatching(/web\n.*no longer tracked/), cards: [{ color: 'gray' }] },
  ]);
  expect([JSON.stringify(await exported(folder)).includes('"state":"firing"'), chat.table(AlertCards).size]).toEqual([
    false,
    0,
  ]);
});

const asAlert = (alert: object, cards = [card]) => ({
  text: textOfAlert({ ...RESOLVED, ...alert }, card),
  cards,
  alert: { ...RESOLVED, ...alert },
});

test.each([
  ['a link that is no web link', { text: 'a (javascript:x)', cards: [{ title: 'a', url: 'javascript:x' }] }],
  ['words that the text lacks', { text: 'harmless', cards: [card] }],
  ['a control character', { text: 'a', cards: [{ text: 'a\u001b' }] }],
  ['too much text', { text: 'a'.repeat(9000), cards: [{ text: 'a'.repeat(9000) }] }],
  ['a second card of an alert', asAlert({}, [card, card])],
  ['a time that no date has', asAlert({ until: 2 ** 53 - 1 })],
  ['an endless state', asAlert({ by: 'a'.repeat(9000) })],
])(
  'an import keeps only the plain text of cards with %s, and reports them as skipped',
  async (_, { text, ...details }) => {
    const edit = { ...posted, bot: undefined, type: 'event', kind: 'edit', target: 1, text, details };
    const { folder, report } = await imported({ all: jsonl({ ...posted, id: 1, text, ...details }, edit) });
    expect(JSON.stringify(await exported(folder))).not.toMatch(/"cards"|"alert"/);
    expect(report.join()).toContain('2 skipped: cards that are invalid');
  },
);

test('cards of the wrong shape make the import fail', async () => {
  await expect(imported({ all: jsonl({ ...posted, text: 'a', cards: [{ color: 'pink' }] }) })).rejects.toThrow(/cards/);
});

test('after an export and import, a webhook pages the same group, and its heartbeat begins a new interval', async () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(
    ALICE,
    { type: 'set-group', group: 'oncall', nicks: ['bob'] },
    { type: 'add-webhook', nick: 'watchdog', room: 'lobby', code: code('url'), renew: false },
    { type: 'set-alert-group', nick: 'watchdog', group: 'oncall', severity: 'warning' },
    { type: 'set-heartbeat', nick: 'watchdog', seconds: 300 },
  );
  const { chat } = await imported({ all: jsonl(...(await exported(await backupOf(world)))) });
  expect(runQuery(chat, keyFor(ALICE), 'alert-settings', { nick: 'watchdog' })).toEqual([
    { group: 'oncall', severity: 'warning', seconds: 300, lastAt: 0, overdue: false },
  ]);
  expect(chat.table(Heartbeats).rows()).toMatchObject([{ dueAt: chat.monotonicTime + 300_000 }]);
});

/** Creates a chat in which the admin's webhook pages a group, applies these commands, and imports the chat's export. */
async function importedAfter(commands: readonly Command[], version?: number) {
  const world = World.withTwo({}, version).governedBy(ALICE);
  world.does(
    ALICE,
    { type: 'set-group', group: 'oncall', nicks: ['bob'] },
    { type: 'add-webhook', nick: 'monitor', room: 'lobby', code: code('url'), renew: false },
    { type: 'set-alert-group', nick: 'monitor', group: 'oncall', severity: 'error' },
    ...commands,
  );
  return (await imported({ all: jsonl(...(await exported(await backupOf(world)))) })).chat;
}

test("an export and import keep a webhook's expiry, and the group and room of Synod's own problems", async () => {
  const chat = await importedAfter([
    { type: 'set-alert-expiry', nick: 'monitor', minutes: 90 },
    { type: 'set-health-group', group: 'oncall', room: 'lobby' },
  ]);
  expect(runQuery(chat, keyFor(ALICE), 'coverage', { group: 'oncall' })).toMatchObject([
    { sender: 'monitor', expiryMinutes: 90 },
    { sender: '_synod', severity: 'critical' },
  ]);
  expect(pagingRoomsOf(chat, 0).map(({ name }) => name)).toEqual(['lobby']);
});

test.each<[string, boolean, readonly Command[], number?]>([
  ['that was trusted', true, []],
  ['whose own budget was taken away', false, [{ type: 'set-bot-budget', nick: 'monitor', own: false }]],
  ['that an admin has set up in 0.5.0', true, [], VERSION_0_5],
])('an imported webhook %s is trusted: %s', async (...[, isTrusted, commands, version]) => {
  const chat = await importedAfter(commands, version);
  expect(trustedGroupOf(chat, chat.personNamed('monitor')?.number ?? -1) !== undefined).toBe(isTrusted);
});

test.each([
  { name: 'nobody', room: 'ops' },
  { name: 'oncall', room: 'nowhere' },
])('the invalid health group %j makes the import fail', async (healthGroup) => {
  const all = jsonl({ type: 'chat', healthGroup }, { type: 'group', name: 'oncall' }, { type: 'room', name: 'ops' });
  await expect(imported({ all })).rejects.toThrow(/must name a group and a room in the import/);
});

test.each([
  [{ role: 'member', alertExpiryMinutes: 60 }, /only a bot or a webhook/],
  [{ role: 'bot', alertExpiryMinutes: 1 }, /alertExpiryMinutes/],
  [{ role: 'bot', alertGroup: { name: 'nobody', severity: 'error' } }, /must name a group in the import/],
  [{ role: 'member', alertGroup: { name: 'oncall', severity: 'error' } }, /only a bot or a webhook/],
  [{ role: 'bot', heartbeatSeconds: 300 }, /only a webhook/],
  [{ role: 'webhook', heartbeatSeconds: 1 }, /heartbeatSeconds/],
])('the invalid alert settings %j make the import fail', async (settings, error) => {
  const all = jsonl({ type: 'person', nick: 'ci', ...settings }, { type: 'group', name: 'oncall' });
  await expect(imported({ all })).rejects.toThrow(error);
});

test('an import fails if it has more webhook heartbeats than a chat allows', async () => {
  const webhook = { type: 'person', role: 'webhook', heartbeatSeconds: 300 };
  const webhooks = Array.from({ length: MAX_HEARTBEATS.ofAll + 1 }, (_, at) => ({ ...webhook, nick: `job${at}` }));
  await expect(imported({ all: jsonl(...webhooks) })).rejects.toThrow(/at most 2000 heartbeats/);
});
