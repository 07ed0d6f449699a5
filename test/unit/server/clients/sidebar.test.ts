/** Tests the unread counts that a server computes for the sidebar, and which clients it notifies when they change. */

import type { Command } from '../../../../src/chat/api/commands';
import { MAX_COUNTED, withCounts } from '../../../../src/chat/values/sidebar-row';
import type { SidebarRequest } from '../../../../src/protocol/wire/client';
import { ServerHarness, say } from '../harness';

const ALICE = 1;
const BOB = 2;
const CLEO = 3;
const direct = (nick: string): Command => ({ type: 'say', room: `@${nick}`, text: 'psst', kind: 'message' });
const reply = (target: number) => ({ ...say('reply'), target }) as Command;

function team(limits = {}) {
  const server = new ServerHarness(limits);
  const sent = [0, 1, 1, 1];
  for (const [at, nick] of ['alice', 'bob', 'cleo'].entries()) server.enter(at + 1, at + 1, nick);
  const does = (who: number, ...commands: readonly Command[]) => {
    const before = sent[who] ?? 0;
    server.submit(who, who, before + 1, commands);
    sent[who] = before + commands.length;
    expect(server.toldTo(who, 'failed')).toEqual([]);
  };
  const page = (which: Partial<SidebarRequest> = {}) => {
    server.request(ALICE, { type: 'sidebar', id: 1, from: 0, watch: true, ...which });
    return server.toldTo(ALICE, 'sidebar').at(-1);
  };
  return { server, does, page, row: (room = 'lobby') => page({ room })?.rows.map(withCounts)[0] };
}

test('the unread count excludes own, deleted and ignored messages, room events, and replies in threads that are not followed', () => {
  const { does, row } = team();
  does(ALICE, say('own'), { type: 'ignore', nick: 'cleo', on: true });
  does(CLEO, say('ignored'));
  does(BOB, say('@alice deleted'), say('plain'), say('@alice look'));
  does(BOB, { type: 'delete', room: 'lobby', index: 3 }, { type: 'nick', nick: 'rob' }, reply(4), reply(1));
  expect(row()).toMatchObject({ messages: 7, read: 0, firstUnread: 4, unread: 3, replies: 1, capped: false });
  does(ALICE, { type: 'read', room: 'lobby', index: 7 });
  expect(row()).toMatchObject({ unread: 1, mentions: 1, replyMentions: 1 });
  does(ALICE, { type: 'mark-unread', room: 'lobby', index: 5 }, { type: 'mark-unread', room: 'lobby', index: 7 });
  expect(row()).toMatchObject({ read: 4, unread: 2, mentions: 2 });
});

test('the unread count covers only messages posted after the person joined, and is flagged as capped above its maximum', () => {
  const { does, row } = team();
  does(BOB, { type: 'join', room: 'dev' }, say('before', 'dev'));
  does(ALICE, { type: 'join', room: 'dev' });
  for (let batch = 0; batch < 9; batch += 1) does(BOB, ...Array(MAX_COUNTED / 9).fill(say('x', 'dev')));
  expect(row('dev')).toMatchObject({ read: 1, unread: MAX_COUNTED, capped: false });
  does(BOB, say('x', 'dev'));
  expect(row('dev')).toMatchObject({ firstUnread: 2, unread: MAX_COUNTED, capped: true });
});

test('paging through the sidebar skips no room when the person leaves a room between pages', () => {
  const { does, page } = team({ pageEvents: 2 });
  does(ALICE, direct('bob'), { type: 'join', room: 'dev' }, direct('cleo'));
  expect(page({ onlyConversations: true })?.rows).toMatchObject([{ room: '@bob' }, { room: '@cleo' }]);
  const first = page();
  does(ALICE, { type: 'leave', room: 'lobby', text: '' });
  expect([first, page({ from: first?.next ?? 0 })]).toMatchObject([
    { rows: [{ room: 'lobby' }, { room: '@bob' }] },
    { rows: [{ room: 'dev' }, { room: '@cleo' }], next: 0 },
  ]);
});

test('only a new message moves a direct conversation up in the sidebar, or reopens it', () => {
  const { does, row } = team();
  does(BOB, direct('alice'));
  const latest = row('@bob')?.latest ?? 0;
  does(ALICE, { type: 'close-conversation', room: '@bob', index: 1 }, { type: 'nick', nick: 'al' });
  expect(row('@bob')).toMatchObject({ latest, closed: true, unread: 0 });
  does(BOB, direct('al'));
  expect(row('@bob')).toMatchObject({ closed: false, unread: 1, mentions: 1 });
  expect(row('@bob')?.latest).toBeGreaterThan(latest);
});

test("a changed read marker is sent only to its owner's subscribed clients", () => {
  const { server, does, page, row } = team();
  does(CLEO, say('hi'));
  page();
  for (const who of [ALICE, BOB]) does(who, { type: 'read', room: 'lobby', index: 1 });
  expect([ALICE, BOB].map((who) => server.toldTo(who, 'sidebar-changed'))).toMatchObject([
    [{ room: row('lobby')?.roomId }],
    [],
  ]);
});
