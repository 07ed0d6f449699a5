import fc from 'fast-check';
import { Pins } from '../../../../src/chat/features/messages/pins';
import { mayRead } from '../../../../src/chat/rules/visibility';
import { asPerson } from '../../../../src/chat/values/actor';
import { inviteEverybody } from '../../../../src/tools/import/build/invitations';
import { runQuery } from '../../chat/queries';
import { ALICE, BOB, code, restored, verdicts, World } from '../../chat/world';
import { exported, newFolder } from '../backup/folders';
import { downloadsWith, imported, jsonl, me } from './imported';

test('imports the people, rooms and messages of a Slack export, and reports what it skipped', async () => {
  const at = (second: number, more: object) => ({ ts: `${1715938200 + second}.001900`, user: 'U1', ...more });
  const files = [{ name: 'a.png', permalink: 'https://example.org/a', url_private: 'https://example.org/a?t=token' }];
  const { said, messages, told, report, folder } = await imported({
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
      at(0, { text: '<@U2> <#C1|> <#G1|staff> <!here> &amp;lt; &lt;@U2&gt;', thread_ts: '1715938200.001900' }),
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
    'café message ann: this (https://example.org?a&b) 🎉 `:tada:`',
    'café notice Build-Bot: passed',
    'café message visitor: [file: a.png] https://example.org/a',
    'ann,bob action ann: nods',
  ]);
  expect(messages[0]?.time).toBe('2024-05-17T09:30:00.001Z');
  expect(messages.slice(0, 3).map(({ target }) => target)).toEqual([undefined, 1, undefined]);
  expect(messages[1]).toMatchObject({ threadOnly: true });
  expect(told).toEqual(['the nick "Build Bot" becomes Build-Bot']);
  expect(report.slice(-8)).toEqual([
    'messages: 8 read, 5 imported, 3 skipped',
    '  1 skipped: in a folder of no listed channel (first: stray/2024-05-17.json)',
    '  1 skipped: joins, leaves and other channel events (first: cafe\u0301/2024-05-17.json)',
    '  1 skipped: deleted, or the record of an edit (first: cafe\u0301/2024-05-17.json)',
    'files: 1 read, 0 imported, 1 skipped',
    '  1 skipped: without an ID (first: cafe\u0301/2024-05-17.json)',
    'other: 1 read, 0 imported, 1 skipped',
    '  1 skipped: the membership of a bot, or of a deactivated or unlisted user (first: "café")',
  ]);
  expect((await exported(folder)).filter(({ type }) => type === 'room')).toMatchObject([
    { name: 'café', topic: 'Q&A', options: [], members: ['ann'], moderators: ['ann'] },
    { name: 'staff', options: ['invite-only'], members: ['bob'], moderators: [] },
  ]);
});

const users = [{ id: 'U1', name: 'ann' }];
const day = (...messages: object[]) =>
  messages.map((more, at) => ({ ts: `${1715938200 + at}.0`, text: 'hi', ...more }));

test('each Slack integration, and each username that it posts under, becomes a separate author', async () => {
  const bot = (bot_id: string, username?: string) => ({ subtype: 'bot_message', bot_id, username });
  const added = (id: string) => ({
    subtype: 'bot_add',
    user: 'U1',
    text: `added <https://x.example/services/${id}|git>`,
  });
  const { messages, chat, folder } = await imported({
    'users.json': [...users, { id: 'U2', name: 'app', is_bot: true, profile: { bot_id: 'B5' } }],
    'channels.json': [{ id: 'C1', name: 'a' }],
    'a/2024-05-17.json': day(
      bot('B1'),
      bot('B1', 'git'),
      bot('B2'),
      bot('B3', 'ci'),
      bot('B3', 'cron'),
      bot('B3', 'ann'),
      bot('B4'),
      { bot_id: 'B6', bot_profile: { name: 'poll' } },
      { bot_id: 'B6', bot_profile: { name: 'lunch' } },
      bot('B5'),
      { user: 'U1', bot_id: 'B5' },
      { user: 'U9' },
      { user: 'U9', user_profile: { name: 'ann' } },
    ),
    'a/2024-05-18.json': day(added('B1'), added('B2')),
  });
  expect(messages.map(({ nick }) => nick).join(' ')).toBe(
    'git git git-2 ci cron ann-2 B4 poll lunch app ann ann-3 ann-3',
  );
  const unmarked = (await exported(folder)).flatMap((one) => (one.type === 'message' && !one.bot ? [one.nick] : []));
  expect(unmarked).toEqual(['ann', 'ann-3', 'ann-3']);
  expect(chat.people.get(chat.nicks.holderOf('app') ?? '')?.role).toBe('bot');
});

test('two people with the same name get different nicks', async () => {
  const { messages, told } = await imported({
    'users.json': [...users, { id: 'U2', name: 'Ann' }],
    'channels.json': [{ id: 'C1', name: 'a' }],
    'a/2024-05-17.json': day({ user: 'U1' }, { user: 'U2' }),
  });
  expect(messages.map(({ nick }) => nick)).toEqual(['ann', 'Ann-2']);
  expect(told).toEqual(['the nick "Ann" with the id "U2" becomes Ann-2']);
});

test('private channels stay private, and previews of their messages and ephemeral messages are dropped', async () => {
  const link = (channel_id: string) => ({
    user: 'U1',
    attachments: [{ is_msg_unfurl: true, channel_id, text: channel_id }],
  });
  const { said, privateRooms } = await imported({
    'users.json': users,
    'channels.json': [
      { id: 'C1', name: 'a' },
      { id: 'C2', name: 'b' },
      { id: 'C3', name: 'c', is_private: true },
    ],
    'groups.json': [{ id: 'G1', name: 'b' }],
    'mpims.json': [{ id: 'G2', name: 'mpdm' }],
    'dms.json': [{ id: 'D1', members: ['U1', 'U2', 'U3'] }],
    'a/2024-05-17.json': day(link('C2'), link('C3'), link('C9'), { user: 'U1', is_ephemeral: true }),
    'b/2024-05-18.json': day({ user: 'U1', ts: 1715999999 }),
  });
  expect(privateRooms).toEqual(['c', 'b-2', 'mpdm']);
  expect(said).toEqual(['a message ann: hi\n> C2', 'a message ann: hi', 'a message ann: hi', 'b-2 message ann: hi']);
});

test('malformed messages and unsupported files are skipped and counted', async () => {
  const { said, report } = await imported({
    'users.json': users,
    'channels.json': [{ id: 'C1', name: 'a' }],
    'lists.json': [],
    'canvases.json': [{ title: 'Plans' }],
    'a/2024-05-17.json': day(
      { ts: null },
      { text: '' },
      { user: 'U1', subtype: 'new', username: 1, reactions: [{ count: 3 }] },
    ),
  });
  expect(said).toEqual(['a message ann: hi']);
  expect(report.filter((line) => line.includes('skipped:'))).toEqual([
    '  1 skipped: without a valid time (first: a/2024-05-17.json)',
    '  1 skipped: without text (first: a/2024-05-17.json)',
    '  3 skipped: the export does not say whose (first: a/2024-05-17.json)',
    '  1 skipped: an unsupported part of the export (first: canvases.json)',
  ]);
});

test('reactions are imported with their message, and those that Slack counts without naming the user are reported as skipped', async () => {
  const reactions = [
    { name: '+1::skin-tone-3', users: ['U1'], count: 3 },
    { name: 'ourlogo', users: ['U1'], count: 1 },
  ];
  const { folder, report } = await imported({
    'users.json': users,
    'channels.json': [{ id: 'C1', name: 'a' }],
    'a/2024-05-17.json': day({ user: 'U1' }, { user: 'U1', reactions }, { user: 'U1' }),
  });
  expect((await exported(folder)).filter(({ type }) => type === 'event')).toMatchObject([
    { nick: 'ann', target: 2, details: { emoji: '👍🏼', on: true } },
    { nick: 'ann', target: 2, details: { emoji: ':ourlogo:', on: true } },
  ]);
  expect(report).toContain('reactions: 4 read, 2 imported, 2 skipped');
});

test('people imported from Slack keep their profiles, and gain no rights', async () => {
  const user = (name: string, more: object) => ({ id: name, name, team_id: 'T1', ...more });
  const profile = { display_name: 'annie', real_name: 'Ann Lee', title: 'Cook', email: 'Ann@example.org' };
  const twin = { email: 'twin@example.org' };
  const { folder, chat } = await imported({
    'users.json': [
      user('partner', { team_id: 'T2', is_admin: true }),
      user('old', { deleted: true, is_admin: true, profile }),
      user('ann', { is_owner: true, tz: 'Europe/Paris', profile }),
      user('gwen', { is_restricted: true, tz: 'Nowhere', profile: twin }),
      user('bob', { profile: twin }),
    ],
    'channels.json': [
      { id: 'C1', name: 'general', is_general: true, members: ['ann', 'old'] },
      { id: 'C2', name: 'past', is_archived: true, creator: 'gwen', members: ['ann', 'gwen', 'partner'] },
    ],
    'groups.json': [{ id: 'G1', name: 'secret', is_archived: true, members: ['bob'] }],
    'mpims.json': [{ id: 'G2', name: 'nine', members: ['ann', ...'12345678'] }],
    'dms.json': [{ id: 'D1', members: ['ann', 'stranger'] }],
  });
  const readable = (key: string) => [...chat.namedRooms].filter((room) => mayRead(chat, asPerson(key), room));
  expect(
    [...chat.people.values()].map(
      ({ nick, role, state, key }) => `${nick} ${role} ${state === 'removed' ? state : readable(key)}`,
    ),
  ).toEqual([
    'partner guest past',
    'ann admin general,nine,past',
    'gwen guest past',
    'bob member general,past,secret',
    'old member removed',
    'stranger guest removed',
  ]);
  expect(chat.roomNamed('past')).toMatchObject({ options: ['archived'], moderators: [] });
  expect(chat.roomNamed('secret')?.invited).toEqual([]);
  expect((await exported(folder)).filter((one) => one.type === 'person' && one.email)).toMatchObject([
    {
      nick: 'ann',
      name: 'annie',
      realName: 'Ann Lee',
      title: 'Cook',
      timeZone: 'Europe/Paris',
      email: 'ann@example.org',
    },
  ]);
});

test('imported replies and reactions keep their targets despite missing, repeated or reordered messages', async () => {
  const tsOf = (at: number) => `1715938200.00000${at}`;
  const reactions = [{ name: 'tada', users: ['U1'], count: 1 }];
  // Messages 0 to 2 start threads, and all the others reply.
  const messageOf = (at: number) => ({ user: 'U1', ts: tsOf(at), thread_ts: tsOf(at % 3), text: `${at}`, reactions });
  const property = fc.property(fc.array(fc.nat(9), { minLength: 1 }), async (listed) => {
    const { messages, report, folder } = await imported({
      'users.json': users,
      'channels.json': [{ id: 'C1', name: 'a' }],
      'a/2024-05-17.json': listed.map(messageOf),
    });
    const kept = [...new Set(listed)].sort();
    const all = [...new Set(listed.flatMap((at) => [at, at % 3]))].sort();
    expect(messages.map(({ text, target }) => [text, target])).toEqual(
      all.map((at) => [
        kept.includes(at) ? `${at}` : expect.stringContaining('deleted'),
        at < 3 ? undefined : all.indexOf(at % 3) + 1,
      ]),
    );
    expect((await exported(folder)).flatMap((one) => (one.type === 'event' ? all[one.target - 1] : []))).toEqual(kept);
    expect(report).toContain(
      `messages: ${listed.length} read, ${kept.length} imported, ${listed.length - kept.length} skipped`,
    );
  });
  await fc.assert(property, { numRuns: 15 });
});

test('a room imported from Slack keeps its latest pins', async () => {
  const { chat, report } = await imported({
    'users.json': users,
    'channels.json': [{ id: 'C1', name: 'a', pins: [{ id: '1715938250.0', user: 'U1' }, { id: '1.0' }] }],
    'a/2024-05-17.json': day(...Array(50).fill({ pinned_to: ['C1'] }), {}, { pinned_to: ['C2'] }),
  });
  expect(
    chat
      .table(Pins)
      .ofRoom('a')
      .map(({ index }) => index),
  ).toEqual(Array.from({ length: 50 }, (_, at) => at + 2));
  expect(report).toContain('pins: 52 read, 50 imported, 2 skipped');
});

test('files and photos are taken from the export or downloaded from Slack, and a missing file is replaced by its name', async () => {
  const file = (id: string, size = 3) => ({
    id,
    name: `${id}.txt`,
    size,
    url_private: `https://files.slack.com/${id}`,
  });
  const jpeg = (text: string) => Buffer.from(`\xff\xd8\xff${text}`, 'latin1');
  const place = ' exif:GPSLatitude="48"';
  const { folder, messages, report } = await imported(
    {
      'users.json': users,
      'channels.json': [{ id: 'C1', name: 'a' }],
      'a/2024-05-17.json': day(
        { files: [file('F1'), file('F2'), file('F3'), file('F4', 1e9)] },
        { text: '', files: [file('F1')], thread_ts: '1715938200.0' },
      ),
      '__uploads/F1/F1.txt': 'one',
      'a/attachments/F2-F2.txt': 'two',
      '__avatars/U1/me.jpg': jpeg(place),
    },
    'ann',
    downloadsWith({ token: 'secret', fetch: async () => new Response('three') }),
  );
  expect(messages.map(({ text, file, target }) => [text, file?.name, target])).toEqual([
    ['hi\n[file: F4.txt]', 'F1.txt', undefined],
    ['F2.txt', 'F2.txt', undefined],
    ['F3.txt', 'F3.txt', undefined],
    ['F1.txt', 'F1.txt', 1],
  ]);
  const contents = (await exported(folder)).flatMap((one) => ('data' in one ? atob(one.data) : []));
  expect(contents).toEqual([jpeg(' '.repeat(place.length)).toString('latin1'), 'one', 'two', 'three', 'one']);
  expect(report).toContain('files: 5 read, 4 imported, 1 skipped');
});

test('mentions still point to people and rooms that the import has renamed, and in a name conflict the active person keeps the name', async () => {
  const text = '<@U0> <@U1> <@U2> <@U9> <#C2>';
  const { said, chat } = await imported({
    'users.json': [{ id: 'U0', name: 'ann', deleted: true }, ...users, { id: 'U2', name: 'bob[m]' }],
    'channels.json': [
      { id: 'C1', name: 'a', topic: { value: text } },
      { id: 'C2', name: '_a' },
    ],
    'a/2024-05-17.json': day({ user: 'U1', text }, { user: 'U9', user_profile: { name: 'ann' } }),
  });
  const converted = '@ann-2 @ann @bob-m @ann-3 #a-2';
  expect(said).toEqual([`a message ann: ${converted}`, 'a message ann-3: hi']);
  expect(chat.roomNamed('a')?.topic).toBe(converted);
});

test("a Slack bot's direct messages are assigned to a separate removed account, so that a new bot with its name cannot read them", async () => {
  const { said, chat } = await imported({
    'users.json': [...users, { id: 'U2', name: 'hr', is_bot: true }],
    'channels.json': [{ id: 'C1', name: 'a' }],
    'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
    'a/2024-05-17.json': day({ user: 'U2' }),
    'D1/2024-05-17.json': day({ user: 'U1' }, { user: 'U2' }),
  });
  expect(chat.conversations(chat.nicks.holderOf('hr') ?? '')).toEqual([]);
  expect(said).toEqual(['a message hr: hi', 'ann,hr-slack message ann: hi', 'ann,hr-slack message hr-slack: hi']);
  expect(chat.personNamed('hr-slack')).toMatchObject({ role: 'guest', state: 'removed' });
});

test("the workspaces of an Enterprise Grid are imported without access to each other's rooms", async () => {
  const workspace = (name: string, id: string) => ({
    [`teams/${name}/users.json`]: [{ id, name }],
    [`teams/${name}/channels.json`]: [{ id: `C${id}`, name: 'general', members: [id] }],
    [`teams/${name}/general/2024-05-17.json`]: day({ user: id }),
  });
  const one = {
    'org_users.json': [...users, { id: 'U2', name: 'bob' }],
    'channels.json': [],
    ...workspace('ann', 'U1'),
  };
  const single = await imported(one);
  expect(single.chat.personNamed('bob')?.role).toBe('guest');
  expect(single).toMatchObject({ said: ['general message ann: hi'], privateRooms: [] });
  const { said, privateRooms, report } = await imported({ ...one, ...workspace('bob', 'U2') });
  expect(said).toEqual(['general message ann: hi', 'general-2 message bob: hi']);
  expect(privateRooms).toEqual(['general', 'general-2']);
  expect(report).toContain('  2 as private rooms, since the export has several workspaces');
});

test('a repeated Slack import reuses the finished downloads, even without a token', async () => {
  const files = {
    'users.json': users,
    'channels.json': [{ id: 'C1', name: 'a' }],
    'a/2024-05-17.json': day({ files: [{ id: 'F1', url_private: 'https://files.slack.com/F1' }] }),
  };
  const folder = newFolder();
  await imported(files, 'ann', downloadsWith({ folder, token: 'secret', fetch: async () => new Response('one') }));
  const { report } = await imported(files, 'ann', downloadsWith({ folder }));
  expect(report).toContain('files: 1 read, 1 imported, 0 skipped');
});

const skippedIn = (report: readonly string[]) =>
  report.filter((line) => line.includes('skipped:')).map((line) => line.replace(/^ +| skipped:| \(first.*/g, ''));

function worldOf(state: World['state']): World {
  const world = Object.assign(new World(), { state, timeMs: state.monotonicTime });
  world.open(ALICE, 'ann', { named: true });
  return world;
}

test('an intact copy of a file is found in any attachments folder, and a file with only broken copies is downloaded or reported', async () => {
  const page = '\n<!DOCTYPE html><p>Sign in';
  const file = (size: number, at: number) => ({
    id: `F${at}`,
    name: `F${at}`,
    size,
    url_private: 'https://files.slack.com/F',
  });
  const files = {
    'users.json': users,
    'channels.json': [{ id: 'C1', name: 'a' }],
    'a/2024-05-17.json': day({ files: [3, 3, 3, page.length, 9].map(file) }),
    'a/attachments/F0-x': page,
    'attachments/F0-x': 'one',
    'attachments/F1-x': page,
    'attachments/F2-x': '',
    'attachments/F3-x': page,
    'attachments/F4-x': 'cut',
  };
  const contents = async (folder: string) =>
    (await exported(folder)).flatMap((one) => ('data' in one ? atob(one.data) : []));
  const { folder, report } = await imported(files);
  expect(await contents(folder)).toEqual(['one', page, 'cut']);
  expect(skippedIn(report)).toEqual([expect.stringMatching(/^1 the export has a web page/), '1 empty in the export']);
  expect(report).toContain('  1 smaller than at Slack, so perhaps cut off');
  const online = await imported(files, 'ann', downloadsWith({ token: 't', fetch: async () => new Response('new') }));
  expect(await contents(online.folder)).toEqual(['one', 'new', 'new', page, 'cut']);
});

test('imported guests keep their end dates, and a guest whose date has passed gets no invitation link', async () => {
  const guest = (id: string, guest_expiration_ts: number) => ({
    id,
    is_restricted: true,
    profile: { guest_expiration_ts },
  });
  const guests = [guest('gus', 1e10), guest('past', 1e9), guest('ever', 0)];
  const { chat } = await imported({ 'users.json': [...users, ...guests], 'channels.json': [] }, 'ann');
  expect(runQuery(chat, chat.personOf(me.key), 'guests')).toMatchObject([
    { until: 1e13 },
    { until: 1e12 },
    { until: 0 },
  ]);
  const { csv, lines } = inviteEverybody(chat, { device: me.key, baseLink: 'https://x/#', file: '', oidc: undefined });
  expect(csv.match(/^\w+/gm)).toEqual(['username', 'ann', 'gus', 'ever']);
  expect(lines[0]).toMatch(/end date has passed: past$/);
});

test('Slack links to imported messages are converted without disclosing private room names, and other Slack links are counted in the report', async () => {
  const link = (channel: string, at: number) => `https://x.slack.com/archives/${channel}/p171593820${at}000000`;
  const post = (at: number, text: string) => ({ user: 'U1', ts: `171593820${at}.000000`, text });
  const { messages, folder, chat, report } = await imported(
    {
      'users.json': [...users, { id: 'U2', name: 'eve' }],
      'channels.json': [{ id: 'C1', name: 'a', topic: { value: link('a', 4) } }],
      'groups.json': [{ id: 'G1', name: 'secret', members: ['U1'] }],
      'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
      'secret/2024-05-17.json': [post(1, `later: ${link('C1', 4)}.`)],
      'D1/2024-05-17.json': [post(2, 'hi'), post(3, link('D1', 2))],
      'a/2024-05-17.json': [
        post(4, `<${link('G1', 1)}?thread_ts=1.2&amp;cid=G1|see>`),
        post(5, link('D1', 2)),
        post(6, link('C1', 9)),
      ],
    },
    'ann',
  );
  expect(messages.slice(2).map(({ text }) => text)).toEqual([
    'synod://ann+eve/2',
    'see (synod://G1/1)',
    link('D1', 2),
    link('C1', 9),
  ]);
  expect((await exported(folder)).filter(({ type }) => type === 'event')).toMatchObject([
    { kind: 'edit', room: 'secret', target: 1, text: 'later: synod://a/4.' },
  ]);
  expect(chat.roomNamed('a')?.topic).toBe('synod://a/4');
  expect(report).toContain('links: 6 read, 4 imported, 2 skipped');
  const seenBy = (nick: string) =>
    runQuery(restored(chat), chat.nicks.holderOf(nick) ?? '', 'rooms', { room: 'G1', position: 1 });
  expect([seenBy('ann'), seenBy('eve')]).toMatchObject([[{ name: 'secret' }], []]);
  const world = worldOf(chat);
  world.open(BOB, 'bob');
  expect(JSON.stringify(world.join(BOB, 'G1'))).not.toContain('secret');
});

describe('for authors in a Slack export who get no active account,', () => {
  const files = {
    'users.json': [...users, { id: 'U2', name: 'gone', deleted: true }, { id: 'U3', name: 'app', is_bot: true }],
    'channels.json': [{ id: 'C1', name: 'a', members: ['U1'] }],
    'a/2024-05-17.json': day(
      { user: 'U2', reactions: [{ name: 'tada', users: ['U9'] }] },
      { user: 'U3' },
      { bot_id: 'B1', username: 'hook' },
      { user: 'U8', user_profile: { name: 'visitor', real_name: 'Vi Sitor' } },
    ),
  };

  test('each can be ignored and erased, even after another export and import', async () => {
    const first = await imported(files, 'ann');
    const records = await exported(first.folder);
    expect(records).toContainEqual(expect.objectContaining({ realName: 'Vi Sitor', role: 'guest', removed: true }));
    for (const { chat } of [first, await imported({ all: jsonl(...records) })]) {
      const world = worldOf(chat);
      for (const nick of ['gone', 'app', 'hook', 'visitor', 'U9']) {
        expect(chat.personNamed(nick)).toMatchObject({ state: 'removed', messages: nick === 'U9' ? 0 : 1 });
        expect(verdicts(world.does(ALICE, { type: 'ignore', nick, on: true }))).toEqual(['ok']);
        expect(verdicts(world.does(ALICE, { type: 'erase-person', who: nick, confirmed: true }))).toEqual(['ok']);
      }
    }
  });

  test('retention deletes their old messages', async () => {
    const world = worldOf((await imported(files, 'ann')).chat);
    world.does(ALICE, { type: 'retain', room: 'a', ageMs: 86_400_000, confirmed: true });
    world.sweep(1);
    expect(world.state.roomNamed('a')?.floor.index).toBe(4);
  });

  test('only an integration can be turned into a webhook', async () => {
    const world = worldOf((await imported(files, 'ann')).chat);
    const add = (nick: string) =>
      verdicts(world.does(ALICE, { type: 'add-webhook', nick, room: 'a', renew: false, code: code(nick) }));
    expect(['hook', 'visitor'].flatMap(add)).toEqual(['ok', 'nick-in-use']);
    expect(world.state.personNamed('hook')).toMatchObject({ role: 'webhook', state: 'active', messages: 1 });
  });
});

test('the reactions to a file in an old export are kept, and details that Synod has no place for are counted', async () => {
  const file = { id: 'F1', name: 'a.txt', title: 'Plan', reactions: [{ name: 'tada', users: ['U1'] }] };
  const properties = { posting_restricted_to: { type: ['admin'] } };
  const { report } = await imported({
    'users.json': [{ id: 'U1', tz: 'Nowhere', profile: { phone: '1', skype: '', fields: { X: {} } } }],
    'channels.json': [{ id: 'C1', name: 'a', is_archived: true, members: ['U1'], properties }],
    'dms.json': [{ id: 'D1', members: ['U1'], topic: { value: 'notes' } }],
    'a/2024-05-17.json': day({ file, edited: {}, text: 'a\x07', thread_ts: '1815938200.0' }),
    'attachments/F1-a.txt': 'one',
  });
  expect(report).toContain('reactions: 1 read, 1 imported, 0 skipped');
  expect(skippedIn(report)).toEqual([
    '1 an unknown time zone',
    '2 a status, phone number or other field of a profile',
    '1 a membership in an archived public channel',
    "1 a channel's canvas, tabs or posting permissions",
    '1 the mark that a message was edited',
    '1 the control characters of a text',
    '1 the thread of a reply that is older than it',
    "1 a file's title, as its message has a text",
    '1 the topic of a direct message',
  ]);
});

describe('a link to a message of a private channel', () => {
  const linkTo = (id: string) => `https://x.slack.com/archives/${id}/p1715938200000000`;
  const importWith = (id: string, text: string) =>
    imported({
      'users.json': users,
      'channels.json': [{ id: 'C1', name: 'g1' }],
      'groups.json': [{ id, name: 'secret' }],
      'secret/2024-05-17.json': day({}),
      'g1/2024-05-17.json': day({ ts: '1715938201.0', text }, { ts: '1715938202.0', text }),
    });

  test.each([
    ['the name of another room', 'G1'],
    ['too long for a name', 'G'.repeat(300)],
  ])("still leads to the message if the channel's ID is %s", async (_, id) => {
    const { messages, chat } = await importWith(id, linkTo(id));
    const rooms = messages.slice(1).map(({ text }) => restored(chat).roomNamed(text.split('/')[2] ?? '')?.name);
    expect(rooms).toEqual(['secret', 'secret']);
  });

  test('stays unchanged inside another URL', async () => {
    const text = `https://example.org/2024/${linkTo('G2')} https://example.org/?q=${linkTo('G2')}&a=b`;
    expect((await importWith('G2', text)).messages[1]?.text).toBe(text);
  });
});

test('an author who is missing from users.json becomes a guest even if they also posted through an app, and a bot stays a bot even if it reacted', async () => {
  const visitor = { user: 'U8', user_profile: { name: 'visitor' } };
  const { chat } = await imported({
    'users.json': users,
    'channels.json': [{ id: 'C1', name: 'a' }],
    'a/2024-05-17.json': day(
      { ...visitor, bot_id: 'B1' },
      { ...visitor, reactions: [{ name: 'tada', users: ['USLACKBOT'] }] },
      { ...visitor, bot_id: 'B1' },
      { user: 'USLACKBOT' },
    ),
  });
  expect(['visitor', 'slackbot'].map((nick) => chat.personNamed(nick)?.role)).toEqual(['guest', 'bot']);
});

test("an uploaded file that is named like a day's message file is imported as a file, not as messages", async () => {
  const { report } = await imported({
    'users.json': users,
    'channels.json': [{ id: 'C1', name: 'a' }],
    'a/2024-05-17.json': day({ files: [{ id: 'F1', name: '2024-01-01.json' }] }),
    '__uploads/F1/2024-01-01.json': '{"sales":1}',
    'attachments/2024-05-17.json': day({}),
  });
  expect(report).toContain('files: 1 read, 1 imported, 0 skipped');
  expect(skippedIn(report)).toEqual(['1 in a folder of no listed channel']);
});

test("the import report contains no control characters from a channel's ID", async () => {
  const topic = { value: 'https://x.slack.com/archives/C9/p1715938200000000' };
  const { report } = await imported({
    'users.json': users,
    'channels.json': [{ id: 'C\x1b[2J', name: 'a', topic }],
    'dms.json': [{ id: 'D\x1b[2J', members: ['U1'], topic }],
  });
  expect(skippedIn(report)).toHaveLength(2);
  expect(report.join()).not.toContain('\x1b');
});
