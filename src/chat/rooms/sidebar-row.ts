/** A row of the sidebar: one of a person's rooms or direct conversations, with its unread counts (ADR 53). */

import { count, flag, type Of, record, text } from '../../lib/schema';
import { Level } from '../notifications/notification-levels';

export const SidebarRow = record({
  room: text,
  roomId: count,
  topic: text,
  private: flag,
  /** Whether this is an announcements room in which the person may only react and reply in threads. */
  repliesOnly: flag,
  level: Level,
  /** Whether the person has closed this conversation since its last message. */
  closed: flag,
  /** The position of a conversation's last message; 0 for a room. */
  latest: count,
  /** Retention has deleted the messages up to this index. */
  floor: count,
  /** The index of the last message. The counts include no later one. */
  messages: count,
  /** The index of the last message read. */
  read: count,
  /** No message before this index is unread, except in threads. */
  firstUnread: count,
  /** Unread messages, including `replies`. They are counted in a muted room too. */
  unread: count,
  /** Whether counting stopped early, so that more messages may be unread. */
  capped: flag,
  /** The room's unread messages that notify the person, plus `replyMentions` and `otherMentions`. In a conversation, all count. */
  mentions: count,
  /** Unread replies that are shown only in threads which the person follows. Reading the room leaves them unread. */
  replies: count,
  /** The `replies` that name the person or answer one of their messages. */
  replyMentions: count,
  /** The `mentions` that an edit has added to read messages, or that are in threads which the person does not follow. */
  otherMentions: count,
});
export type SidebarRow = Of<typeof SidebarRow>;

/** Whether a posted message after the reader's marker is unread in its room. Servers and clients both count with this. */
export function canBeUnread(
  message: { readonly deleted?: boolean; readonly threadOnly?: boolean },
  reader: { readonly isAuthor: boolean; readonly ignoresAuthor: boolean },
): boolean {
  return !message.deleted && !message.threadOnly && !reader.isAuthor && !reader.ignoresAuthor;
}
