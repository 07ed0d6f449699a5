import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import fc from 'fast-check';
import { withBackup } from '../../src/backup/folder';
import { FIRST_LIMITS } from '../../src/chat/limits';
import { listInvited } from '../../src/chat/listings';
import { nickName, roomName } from '../../src/chat/names';
import { OPEN_TO_ALL } from '../../src/chat/permissions';
import { refuseText } from '../../src/chat/text';
import { thisMachine } from '../../src/lib/machine';
import { linesOf, Sorter } from '../../src/transfer/files';
import { importFiles } from '../../src/transfer/import';
import { Catalogue, NewChat } from '../../src/transfer/new-chat';
import { backupOf, exported, linesIn, newFolder } from '../backup/folders';
import { ALICE, BOB, id, verdicts, World } from '../chat/world';
import { keyFor } from '../people';

const DAY_MS = 86_400_000;
const time = '2024-05-17T09:30:00.000Z';
const me = { key: keyFor(ALICE), nick: undefined };
const OPTIONS = {
  limits: FIRST_LIMITS,
  access: OPEN_TO_ALL,
  me,
  machine: thisMachine,
  volumeBytes: 500,
  tell: () => {},
};

const jsonl = (...records: readonly object[]) => records.map((record) => JSON.stringify(record)).join('\n');
const line = (more: object) => ({ type: 'line', room: 'lobby', time, nick: 'bob', text: 'hi', ...more });

/** Imports a folder with these files. A list is written as JSON. */
async function imported(files: Record<string, string | Buffer | object[]>, nick?: string) {
  const [from, folder] = [newFolder(), newFolder()];
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(from, name)), { recursive: true });
    writeFileSync(path.join(from, name), Array.isArray(content) ? JSON.stringify(content) : content);
  }
  const told: string[] = [];
  const options = { ...OPTIONS, me: { ...me, nick }, tell: (text: string) => told.push(text.replace(`${from}/`, '')) };
  const { chat } = await withBackup(folder, 'write', (backup) => importFiles([from], backup, options));
  const lines = await linesIn(folder);
  const said = lines.map((one) => `${one.room} ${one.kind} ${one.nick}: ${one.text}`);
  return { folder, chat, told, lines, said };
}

describe('JSON Lines', () => {
  test('an imported export gives the same export, which lacks deleted lines', async () => {
    const world = World.withTwo().governedBy(ALICE);
    world.open(id(3), 'mallory');
    world.join(ALICE, 'Secret');
    world.does(
      ALICE,
      { type: 'set-rule', room: 'secret', rule: 'invite-only', on: true },
      { type: 'ask-in', room: 'secret', nick: 'bob' },
      { type: 'topic', room: 'lobby', text: 'welcome' },
      { type: 'retain', room: 'secret', ageMs: 0, count: 1, bytes: 0, confirmed: true },
      { type: 'rule', ruling: 'ban', who: 'mallory', text: 'spam' },
      { type: 'invite-person', nick: 'carol', code: 'code', forDay: false },
    );
    for (const text of ['deleted', 'kept']) world.say(ALICE, 'secret', text);
    world.sweep(5);
    world.say(BOB, 'lobby', ' two\nlines ✓');
    world.does(BOB, { type: 'nick', nick: 'robert' }, { type: 'direct', nick: 'alice', text: 'waves', kind: 'action' });
    world.does(ALICE, { type: 'silence', room: 'lobby', who: 'bob', on: true }, { type: 'access', mode: 'listed' });
    const records = await exported(await backupOf(world));
    const { folder, said, told, chat } = await imported({ all: jsonl(...records) });
    expect(await exported(folder)).toEqual(records);
    expect(said.filter((one) => !one.startsWith('!audit'))).toEqual([
      'alice,robert invitation alice: Secret',
      'Secret message alice: kept',
      'lobby message bob:  two\nlines ✓',
      'alice,robert action robert: waves',
    ]);
    expect(told).toEqual([]);
    expect(listInvited(chat, 'secret').map(({ name }) => name)).toEqual(['robert']);
    expect(chat.canRead(keyFor(id(4)), 'secret')).toBe(false);
    expect(chat.permissions.image()).toMatchObject({ mode: 'listed', rulings: [{ kind: 'ban', key: keyFor(id(3)) }] });
    expect(readdirSync(folder)).toEqual(['backup.json', 'history', 'lock', 'snapshots']);
  });

  test('only whoever imported can hand over a person, with rooms and conversations, also months later', async () => {
    const room = { type: 'room', name: 'staff', rules: ['invite-only'], members: ['bob'] };
    const { chat } = await imported({ all: jsonl(room, line({ room: ['ann', 'bob'] })) }, 'ann');
    const world = Object.assign(new World(), { state: chat, timeMs: chat.steady });
    const invite = { type: 'invite-person', nick: 'bob', code: 'code', forDay: false } as const;
    world.sweep(300 * DAY_MS);
    expect(world.open(BOB, 'bob').opened[0]?.refusal?.code).toBe('nick-in-use');
    world.open(id(3), 'mallory');
    expect(verdicts(world.does(id(3), invite))).toEqual(['nick-in-use']);
    world.open(ALICE, 'ann', { named: true });
    expect(verdicts(world.does(ALICE, invite))).toEqual(['ok']);
    world.open(BOB, 'anything', { code: 'code' });
    expect(world.say(BOB, 'staff', 'back').events).toMatchObject([{ nick: 'bob' }]);
    expect(chat.resolveRoom(chat.personOf(keyFor(BOB)), '@ann')).toBeDefined();
  });

  test('files are merged by time, and each keeps the order of its rooms', async () => {
    const at = (...days: number[]) =>
      jsonl(...days.map((day) => line({ time: new Date(day * DAY_MS), text: `${day}` })));
    const { lines } = await imported({ a: at(2, 5, 4), b: at(1, 3, 6) });
    expect(lines.map(({ text }) => text).join('')).toBe('123546');
  });

  test('names are made valid without merging people or rooms, and long texts are split', async () => {
    const people = ['_bob', 'bob', 'b0b', '[]'].map((nick) => ({ type: 'person', nick }));
    const text = 'ä'.repeat(3000);
    const all = jsonl(...people, line({ room: 'c++', nick: '_bob' }), line({ room: 'c', text }), line({ text: ' ' }));
    const { told, said, lines } = await imported({ all });
    expect(told).toEqual([
      'the nick "b0b" becomes b0b-2',
      'the nick "_bob" becomes bob-3',
      'the nick "[]" becomes unnamed',
      'the room "c++" becomes c-2',
    ]);
    expect(said[0]).toBe('c-2 message bob-3: hi');
    expect(lines.map((one) => one.text.length)).toEqual([2, 2048, 952]);
  });

  test('whatever names and texts come in, the chat gets only valid ones', () => {
    const any = fc.oneof(fc.string({ unit: 'binary', minLength: 1 }), fc.string({ minLength: 1, size: 'medium' }));
    const property = fc.property(any, any, any, (room, nick, text) => {
      const record = { type: 'line', room, nick, text, time: 0, kind: 'message' } as const;
      const catalogue = new Catalogue(FIRST_LIMITS);
      catalogue.add(record, '');
      for (const run of new NewChat(catalogue, OPTIONS).addLine(record, 0)) {
        expect(nickName(run.nick, FIRST_LIMITS)).toBe(run.nick);
        expect(roomName(run.room, FIRST_LIMITS)).toBeDefined();
        expect(refuseText(run.texts.at(0), FIRST_LIMITS)).toBeUndefined();
      }
    });
    fc.assert(property);
  });

  const room = { type: 'room', name: 'a', members: [] };
  test.each([
    ['all:2: not valid JSON', `${jsonl(room)}\n{"type`],
    ['all:1: time: expected a time like', jsonl(line({ time: '2024-05-17T09:30:00' }))],
    ['all:1: Unrecognized key: "private"', jsonl({ ...room, private: true })],
    ['all:1: version', jsonl({ type: 'synod', version: 2 })],
    ['the export is cut off', jsonl({ type: 'synod', version: 1 }, room)],
    ['is cut off', jsonl({ type: 'synod', version: 1 }, room, { type: 'synod', version: 1 }, { type: 'end' })],
    ['the room "a" is there twice', jsonl(room, room)],
    ['a key that is there twice', jsonl(...['a', 'b'].map((nick) => ({ type: 'person', nick, key: me.key })))],
    ['neither JSON Lines nor a log', 'hello'],
    ['found nothing to import', ''],
  ])('refused: %s', async (what, all) => {
    await expect(imported({ all })).rejects.toMatchObject({ status: 65, message: expect.stringContaining(what) });
  });

  test('an import does not replace a backup', async () => {
    const again = withBackup(await backupOf(new World()), 'write', (backup) => importFiles([], backup, OPTIONS));
    await expect(again).rejects.toThrow('holds a backup already');
  });
});

describe('logs of IRC clients', () => {
  // One session, as irssi 1.4.3 and WeeChat 3.8 wrote it.
  const IRSSI = `--- Log opened Fri Dec 25 05:42:02 2026
05:42 -!- me [u@h] has joined #Node.js
05:42 -!- Irssi: #Node.js: Total of 5 nicks [2 ops, 0 halfops, 1 voices, 2 normal]
05:42 <@alice> hello
05:42 <+bob[m]> bold red italic a\tb
05:42 < _carol_>   <x> grüße
05:42 <~own> me: hi
05:42  * alice waves
05:42 <@alice>\x20
05:42 <@alice> café
05:42 -alice:#Node.js- a notice
05:42 <@alice:@#Node.js> to ops
05:42 -alice:@#Node.js- ops notice
--- Day changed Thu Jan 02 2020
03:04 <@alice> replayed
--- Day changed Fri Dec 25 2026
05:42 <@alice> after
05:42 -!- alice changed the topic of #Node.js to: new topic
05:42 -!- dan [u@h] has joined #Node.js
05:42 -!- dan is now known as dave
05:42 -!- dave [u@h] has left #Node.js [bye]
--- Log closed Fri Dec 25 05:42:05 2026
`;
  const WEECHAT = `2026-12-25 05:42:02\t-->\tme (u@h) has joined #Node.js
2026-12-25 05:42:02\t--\tTopic for #Node.js is "old topic"
2026-12-25 05:42:02\t--\tChannel #Node.js: 5 nicks (2 ops, 1 voice, 2 normals)
2026-12-25 05:42:02\t@alice\thello
2026-12-25 05:42:02\t+bob[m]\tbold red italic a\tb
2026-12-25 05:42:02\t_carol_\t  <x> grüße
2026-12-25 05:42:02\t~own\tme: hi
2026-12-25 05:42:02\t *\talice waves
2026-12-25 05:42:02\t *\talice
2026-12-25 05:42:02\t@alice\t
2026-12-25 05:42:02\t@alice\tcafé
2026-12-25 05:42:02\t--\tNotice(alice): a notice
2026-12-25 05:42:02\t--\tMsg:@(alice): to ops
2026-12-25 05:42:02\t--\tNotice:@(alice): ops notice
2020-01-02 03:04:05\t@alice\treplayed
2026-12-25 05:42:02\t@alice\tafter
2026-12-25 05:42:02\t--\talice has changed topic for #Node.js from "old topic" to "new topic"
2026-12-25 05:42:02\t-->\tdan (u@h) has joined #Node.js
2026-12-25 05:42:02\t--\tdan is now known as dave
2026-12-25 05:42:02\t<--\tdave (u@h) has left #Node.js (bye)
`;

  test.each([
    ['net/#node.js.log', IRSSI, 0],
    ['#node.js.2026-12.log', IRSSI.replaceAll('\n', '\r\n'), 0],
    ['#node.js/2026-12-25.log', Buffer.from(IRSSI, 'latin1'), 0],
    ['irc.my.net.#node.js.weechatlog', WEECHAT, 5],
  ])('%s', async (name, content, seconds) => {
    const { said, told, lines } = await imported({ [name]: content });
    expect(said).toEqual([
      'node.js message alice: hello',
      'node.js message bob-m: bold red italic a\tb',
      'node.js message carol_:   <x> grüße',
      'node.js message own: me: hi',
      'node.js action alice: waves',
      'node.js message alice: café',
      'node.js notice alice: a notice',
      'node.js message alice: replayed',
      'node.js message alice: after',
    ]);
    expect(lines.at(-2)?.time).toBe(new Date(2020, 0, 2, 3, 4, seconds).toISOString());
    expect(told).toEqual(['the nick "bob[m]" becomes bob-m', 'the nick "_carol_" becomes carol_']);
  });

  test('a private conversation never becomes a room', async () => {
    const files = { '#a.log': IRSSI, 'irc.my.net.alice.weechatlog': '2027-01-01 10:00:00\talice\tsecret\n' };
    const without = await imported(files);
    expect(without.said.join()).not.toContain('secret');
    expect(without.told[0]).toContain('alice.weechatlog: left out');
    expect((await imported(files, 'me')).said.at(-1)).toBe('alice,me message alice: secret');
  });

  test('lines of another theme are counted, and an unknown month is refused', async () => {
    const { told } = await imported({ '#a.log': `${IRSSI}10:00 bob | hi\nwhat\n` });
    expect(told[0]).toMatch(/^#a.log:\d+: left out a line of an unknown form, 2 in this file$/);
    await expect(imported({ '#a.log': IRSSI.replace('Dec', 'Xyz') })).rejects.toThrow('log:1: the month is unknown');
  });
});

test('a Slack export', async () => {
  const at = (second: number, more: object) => ({ ts: `${1715938200 + second}.001900`, user: 'U1', ...more });
  const files = [{ name: 'a.png', permalink: 'https://example.org/a', url_private: 'https://example.org/a?t=token' }];
  const { said, lines, told, folder } = await imported({
    'users.json': [
      { id: 'U1', name: 'ann' },
      { id: 'U2', name: 'bob' },
      { id: 'U3', name: 'gone', deleted: true },
    ],
    'channels.json': [{ id: 'C1', name: 'café', creator: 'U1', members: ['U1', 'U3'], purpose: { value: 'Q&amp;A' } }],
    'groups.json': [{ id: 'G1', name: 'staff', creator: 'U1', members: ['U2'] }],
    'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
    'cafe\u0301/2024-05-17.json': [
      at(1, { text: '<https://example.org?a&amp;b|this> :tada: `:tada:`', thread_ts: '1715938200.001900' }),
      at(0, { text: '<@U2> <#C1|> <#G1> <!here> &amp;lt; &lt;@U2&gt;', thread_ts: '1715938200.001900' }),
      at(2, { subtype: 'channel_join', text: '<@U1> has joined the channel' }),
      at(3, { subtype: 'message_deleted', text: 'oops' }),
      at(4, { subtype: 'bot_message', user: null, username: 'Build Bot', attachments: [{ fallback: 'passed' }] }),
      at(5, { text: '', files, user: 'U9', user_profile: { name: 'visitor' } }),
    ],
    'D1/2024-05-17.json': [at(6, { subtype: 'me_message', text: 'nods' })],
    'stray/2024-05-17.json': [at(7, { text: 'maybe private' })],
  });
  expect(said).toEqual([
    'café message ann: @bob #café #G1 @here &lt; <@U2>',
    'café message ann: ↳ this (https://example.org?a&b) 🎉 `:tada:`',
    'café notice Build-Bot: passed',
    'café message visitor: [file: a.png] https://example.org/a',
    'ann,bob action ann: nods',
  ]);
  expect(lines[0]?.time).toBe('2024-05-17T09:30:00.001Z');
  expect(told).toEqual(['stray: left out, as the export lists no such channel']);
  expect((await exported(folder)).filter(({ type }) => type === 'room')).toMatchObject([
    { name: 'café', topic: 'Q&A', rules: [], members: ['ann'], operators: ['ann'] },
    { name: 'staff', rules: ['invite-only'], members: ['bob'], operators: [] },
  ]);
});

test('sorting on disk gives what a stable sort in memory gives', () => {
  const items = Array.from({ length: 500 }, (_, item) => ({ key: (item * 7919) % 23, item }));
  const folder = newFolder();
  const sorter = new Sorter<number>(folder, 400);
  for (const { key, item } of items) sorter.add(key, item);
  expect(readdirSync(folder).length).toBeGreaterThan(5);
  expect([...sorter.sorted()]).toMatchObject(items.sort((a, b) => a.key - b.key));
});

test('a line may be longer than what is read at once, but not endless', () => {
  const file = path.join(newFolder(), 'file');
  const lines = ['a', '€'.repeat(100_000), '', 'b'];
  writeFileSync(file, lines.join('\n'));
  expect([...linesOf(file)]).toEqual(lines);
  expect(() => [...linesOf(file, 1000)]).toThrow('has a line of more than 1000 bytes');
});
