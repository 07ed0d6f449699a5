import { exported } from '../folders';
import { imported } from './imported';

test('a Slack export', async () => {
  const at = (second: number, more: object) => ({ ts: `${1715938200 + second}.001900`, user: 'U1', ...more });
  const files = [{ name: 'a.png', permalink: 'https://example.org/a', url_private: 'https://example.org/a?t=token' }];
  const { said, messages, told, folder } = await imported({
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
  expect(told).toEqual([
    'stray: left out a folder, as the export lists no such channel, 1 in all',
    'cafe\u0301/2024-05-17.json: left out a join, a leave or another channel event, 1 in all',
    'cafe\u0301/2024-05-17.json: left out a deleted message, or the record of an edit, 1 in all',
    'cafe\u0301/2024-05-17.json: left out the content of a file, 1 in all',
    'the nick "Build Bot" becomes Build-Bot',
  ]);
  expect((await exported(folder)).filter(({ type }) => type === 'room')).toMatchObject([
    { name: 'café', topic: 'Q&A', options: [], members: ['ann'], moderators: ['ann'] },
    { name: 'staff', options: ['invite-only'], members: ['bob'], moderators: [] },
  ]);
});

const users = [{ id: 'U1', name: 'ann' }];
const day = (...messages: object[]) =>
  messages.map((more, at) => ({ ts: `${1715938200 + at}.0`, text: 'hi', ...more }));

test('each integration is an author, and each name under which it writes', async () => {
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

test('people of one name stay apart', async () => {
  const { messages, told } = await imported({
    'users.json': [...users, { id: 'U2', name: 'Ann' }],
    'channels.json': [{ id: 'C1', name: 'a' }],
    'a/2024-05-17.json': day({ user: 'U1' }, { user: 'U2' }),
  });
  expect(messages.map(({ nick }) => nick)).toEqual(['ann', 'Ann-2']);
  expect(told).toEqual(['the nick "Ann" with the id "U2" becomes Ann-2']);
});

test('what only some could read stays so', async () => {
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

test('an odd message or file ends nothing, and is counted', async () => {
  const { said, told } = await imported({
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
  expect(told.map((one) => one.replace(/.*left out /, ''))).toEqual([
    'a file that is not a known part of a Slack export, 1 in all',
    'a message without a time, 1 in all',
    'a message without text, 1 in all',
    'a reaction, 3 in all',
  ]);
});

test('reactions come with their message, and those without a name are counted', async () => {
  const reactions = [
    { name: '+1::skin-tone-3', users: ['U1'], count: 3 },
    { name: 'ourlogo', users: ['U1'], count: 1 },
  ];
  const { folder, told } = await imported({
    'users.json': users,
    'channels.json': [{ id: 'C1', name: 'a' }],
    'a/2024-05-17.json': day({ user: 'U1' }, { user: 'U1', reactions }, { user: 'U1' }),
  });
  expect((await exported(folder)).filter(({ type }) => type === 'event')).toMatchObject([
    { nick: 'ann', target: 2, details: { emoji: '👍🏼', on: true } },
    { nick: 'ann', target: 2, details: { emoji: ':ourlogo:', on: true } },
  ]);
  expect(told).toEqual([expect.stringContaining('a reaction, 2 in all')]);
});
