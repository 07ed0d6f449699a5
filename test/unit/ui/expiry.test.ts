/** Tests what the UI model shows for a thread or a reminder whose message has expired, was erased or is ignored (ADR 90). */

import { foundParts } from '../../../src/client/text/events';
import { inboxItems } from '../../../src/ui/inbox';
import { List } from '../../../src/ui/list';
import { appendEntry, isThreadOnly, messagesIn } from '../../../src/ui/messages';
import { showHeadlessThreads } from '../../../src/ui/thread';
import { ignoring, inboxEvent, message, sidebar } from '../client/events';
import { TestClient } from './driver';

const ROOT = message({ index: 2, nick: 'carol' });
const reply = (index: number) => message({ index, target: 2, threadOnly: true });
/** The index of each message that is not hidden in a thread, and its number of replies. */
const shown = ({ room }: TestClient) =>
  messagesIn(room.entries).flatMap((one) => (isThreadOnly(one) ? [] : `${one.index}+${one.thread?.count ?? 0}`));
const withThread = () => TestClient.online().hear(ROOT, reply(3), reply(4), reply(5));

test('a thread whose first message has expired is represented in the room by its oldest reply, from which it can be opened', () => {
  const client = withThread();
  expect(shown(client)).toEqual(['2+3']);
  expect(shown(client.hear(sidebar({ floor: 2, read: 5 })))).toEqual(['3+2']);
  expect(shown(client.hear(reply(6)))).toEqual(['3+3']);
  expect(shown(client.hear(sidebar({ floor: 3, read: 6 })))).toEqual(['4+2']);
  expect(client.enter('/thread #4').chat.thread?.root).toBe(2);
});

test('a thread is represented in the room by its oldest reply while the author of its first message is ignored', () => {
  const client = withThread();
  expect(shown(client.hear(ignoring('carol')))).toEqual(['2+3', '3+2']);
  expect(shown(client.hear(ignoring()))).toEqual(['2+3']);
});

test('a thread keeps its position in the room when the author of its first message is erased', () => {
  const rows = [{ person: ROOT.author as number, position: 9000 }];
  expect(shown(withThread().hear({ type: 'answer', what: 'erasures', args: {}, rows, isNews: true }))).toEqual(['2+3']);
});

test('a thread and a saved message stay in the open inbox, and say that their message has expired', () => {
  const client = withThread().change({ list: 'inbox' });
  client.hear(inboxEvent({ threads: [{ room: 'lobby', root: ROOT, unread: 1 }], later: [ROOT] }));
  const items = inboxItems(client.hear(sidebar({ floor: 2, read: 5 })).chat);
  expect(items.map((item) => `${item.reason}: ${item.message?.text}`).sort()).toEqual([
    'saved: This message has expired.',
    'thread: This message has expired.',
  ]);
});

test('a saved message stays in the open inbox when it is erased', () => {
  const client = withThread().change({ list: 'inbox' });
  client.hear(inboxEvent({ later: [ROOT] }));
  const rows = [{ person: ROOT.author as number, position: 9000 }];
  client.hear({ type: 'answer', what: 'erasures', args: {}, rows, isNews: true });
  expect(inboxItems(client.chat).map((item) => item.message && foundParts(item.message))).toEqual([['(deleted)']]);
});

test('a new message does not cause a scan of all loaded messages, unless it evicts the reply that represents a thread whose first message has expired', () => {
  const client = withThread().hear(sidebar({ floor: 2, read: 5 }));
  const scans = jest.spyOn(List.prototype, Symbol.iterator);
  const before = client.chat;
  const cause = message({ index: 6 });
  const appended = { ...before, current: appendEntry(before.current, cause) };
  expect(showHeadlessThreads(before, appended, cause)).toBe(appended);
  expect(scans).not.toHaveBeenCalled();
  scans.mockRestore();
  const current = { ...appended.current, entries: appended.current.entries.last(3) };
  const { entries } = showHeadlessThreads(before, { ...appended, current }, cause).current;
  expect(entries.at(0)).toMatchObject({ index: 4, headsThread: true });
});

test('a reminder that comes due notifies although its message has expired', () => {
  const rows = (due: boolean) =>
    ({
      type: 'answer',
      what: 'reminders',
      args: {},
      rows: [{ room: 'lobby', index: 2, at: 5, due }],
      isNews: true,
    }) as const;
  const client = TestClient.online().hear(rows(false), rows(true));
  // The session requests the message by room ID, so the history page that answers has no room name.
  client.answer('due', { type: 'history', room: '', messages: [], more: false });
  expect(client.effects()).toContainEqual(
    expect.objectContaining({
      type: 'notify',
      title: 'Reminder: _synod in #lobby',
      text: 'This message has expired.',
      note: expect.objectContaining({ room: 'lobby', link: '' }),
    }),
  );
});

test('/retain all confirms the new chat-wide retention limit with a notice, because no room gets an event about the change', () => {
  const client = TestClient.online().enter('/retain all 90d');
  client.hear({ type: 'ack', id: String(client.chat.posts), seq: 1, position: 2, round: 2 });
  expect(client.notices.at(-1)).toContain('the retention of the whole chat is now: 90 days');
});
