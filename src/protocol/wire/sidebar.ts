/** The sidebar: a person's rooms and direct conversations, with their unread counts (ADR 53). */
import { Level } from '../../chat/notification-levels';
import { count, flag, listOf, type Of, record, text, typed } from '../../lib/schema';

export const SidebarRow = record({
  room: text,
  /** The ID of a direct conversation; 0 for a room. */
  conversation: count,
  topic: text,
  private: flag,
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

/**
 * Requests one room's row, or a page of rows: all for '', and the conversations for '@'. `from`: 0, or the last page's `next`.
 * `watch` subscribes to changes.
 */
export const SidebarRequest = typed('sidebar', { id: count, room: text, from: count, watch: flag });
export type SidebarRequest = Of<typeof SidebarRequest>;

/** Rows in the order in which the memberships began. `next` is 0 on the last page. */
export const SidebarAnswer = typed('sidebar', { id: count, rows: listOf(SidebarRow), next: count });

/** Tells a subscribed client that a room's row is out of date; '' stands for all rooms. */
export const SidebarChanged = typed('sidebar-changed', { room: text });
