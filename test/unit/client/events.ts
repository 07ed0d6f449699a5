/** Builds session events for tests. The client's user is Alice. By default, an event comes from Bob and is in the lobby. */

import type { RowOf } from '../../../src/chat/api/queries';
import { DEFAULT_SETTINGS, type OwnSettings } from '../../../src/chat/features/settings/settings';
import { findMentions } from '../../../src/chat/values/mentions';
import { usualLevel } from '../../../src/chat/values/notification-levels';
import type { SidebarRow, UnreadSet } from '../../../src/chat/values/sidebar-row';
import type { ClientEvent, InboxEvent, InboxItem, MessageEvent, RoomEvent } from '../../../src/client/session/events';
import { withRange } from '../../../src/lib/range-set';
import { idOfRoom, numberOf, personRow } from './rows';

/** 09:10 in the time zone of the tests. */
export const TIME = new Date(2026, 10, 23, 9, 10).getTime();
export const OWN = '00000000000000aa';
export const OTHER = '00000000000000bb';

export function message(fields: Partial<MessageEvent>): MessageEvent {
  const index = fields.index ?? 1;
  // A real server marks the messages that notify the user, so this helper does too.
  const { mentions, everyone } = findMentions(fields.text ?? '', (nick) => (/^alice$/i.test(nick) ? 1 : undefined));
  return {
    type: 'message',
    ...(mentions.length > 0 && { notifies: everyone ? 'everyone' : 'mention' }),
    position: index,
    room: 'lobby',
    roomId: idOfRoom(fields.room ?? 'lobby'),
    index,
    round: index,
    nick: 'bob',
    author: numberOf(fields.nick ?? 'bob'),
    text: 'hello',
    time: TIME,
    session: OTHER,
    seq: index,
    ...fields,
  };
}

/** What the server sends after a change of the person's settings. */
export function settingsNews(changed: Partial<OwnSettings>): ClientEvent {
  return { type: 'answer', what: 'own-settings', args: {}, rows: [{ ...DEFAULT_SETTINGS, ...changed }], isNews: true };
}

/** What the server sends when the members of a room have changed. */
export function members(people: readonly (string | RowOf<'names'>)[], room = 'lobby'): ClientEvent {
  const rows = people.map((one) => (typeof one === 'string' ? personRow(one) : one));
  return { type: 'answer', what: 'names', args: { room, capped: true }, rows, isNews: true };
}

export const ignoring = (...nicks: string[]) =>
  settingsNews({ ignored: nicks.map((nick) => ({ nick, person: numberOf(nick) })) });

export function roomEvent(fields: Partial<RoomEvent>): RoomEvent {
  const index = fields.index ?? 1;
  return {
    type: 'room-event',
    position: index,
    room: 'lobby',
    roomId: idOfRoom(fields.room ?? 'lobby'),
    nick: 'bob',
    author: numberOf(fields.nick ?? 'bob'),
    event: 'join',
    text: '',
    time: TIME,
    session: OTHER,
    index,
    ...fields,
  } as RoomEvent;
}

/** Builds the sidebar's rows. By default a row is for the lobby, and all messages after `read` are unread. */
export function sidebar(
  ...rows: Partial<SidebarRow & Pick<UnreadSet, 'ranges' | 'mentions' | 'replies'>>[]
): ClientEvent {
  const facts = { topic: '', private: false, repliesOnly: false, archived: false, closed: false, latest: 0, floor: 0 };
  return {
    type: 'sidebar-rows',
    rows: rows.map(({ room = 'lobby', read = 0, messages = read, ...given }) => {
      const { ranges = withRange([], read + 1, messages, true), mentions = [], replies = 0, ...fields } = given;
      const unreadSet = { ranges, uncounted: 0, mentions, replies, replyMentions: 0 };
      return { ...facts, room, roomId: idOfRoom(room), level: usualLevel(room), read, messages, unreadSet, ...fields };
    }),
  };
}

type Marked = MessageEvent & { readonly unread?: boolean; readonly remindAt?: number };

/** An inbox, given as the lists that `--json` prints. */
export function inboxEvent(lists: {
  readonly conversations?: readonly { room: string; unread: number; capped?: true; last?: MessageEvent }[];
  readonly threads?: readonly { room: string; root: MessageEvent; unread: number }[];
  readonly later?: readonly Marked[];
  readonly messages?: readonly Marked[];
}): InboxEvent {
  const { conversations = [], threads = [], later = [], messages = [] } = lists;
  const itemOf = (reason: 'saved' | 'notified', { unread, remindAt, ...message }: Marked): InboxItem => {
    return { reason, room: message.room, message, unread: unread ? 1 : 0, ...(remindAt !== undefined && { remindAt }) };
  };
  const items: InboxItem[] = [
    ...conversations.map(({ last, ...one }) => ({ ...one, reason: 'conversation', message: last }) as const),
    ...threads.map(({ root, ...one }) => ({ ...one, reason: 'thread', message: root }) as const),
    ...later.map((one) => itemOf('saved', one)),
    ...messages.toReversed().map((one) => itemOf('notified', one)),
  ];
  return { type: 'inbox', items };
}
