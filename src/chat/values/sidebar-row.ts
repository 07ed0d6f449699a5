/** A row of the sidebar: one of a person's rooms or direct conversations, with its unread messages (ADR 53). */

import { has, sizeOf, withRange } from '../../lib/range-set';
import { count, flag, listOf, type Of, record, text } from '../../lib/schema';
import { isConversation } from './names';
import { Level } from './notification-levels';

/** Counting stops beyond this many unread messages in a room. */
export const MAX_COUNTED = 999;

const UnreadSet = record({
  /** The indexes of the unread messages that the room shows, as a `RangeSet`. */
  ranges: listOf(count),
  /**
   * The index at which counting stopped. Messages between the read marker and this index were not examined; `ranges`
   * includes them all, because they may be unread.
   */
  uncounted: count,
  /**
   * The indexes of this room's messages in the person's inbox, which reading the room clears. An edit can add a mention
   * that lies before the read marker.
   */
  mentions: listOf(count),
  /** The number of unread replies in followed threads, and how many of them mention or answer the person. Clients never recompute these. */
  replies: count,
  replyMentions: count,
});
export type UnreadSet = Of<typeof UnreadSet>;

export const SIDEBAR_FIELDS = {
  room: text,
  roomId: count,
  topic: text,
  private: flag,
  /** Whether this is an announcements room in which the person may only react and reply in threads. */
  repliesOnly: flag,
  archived: flag,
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
};
export const SidebarRow = record({ ...SIDEBAR_FIELDS, unreadSet: UnreadSet });
export type SidebarRow = Of<typeof SidebarRow>;

/**
 * Counts a room's unread messages and mentions, including those in followed threads. `capped` means that more may be
 * unread. In a direct conversation, every unread message counts as a mention.
 */
export function countUnread(room: string, { ranges, uncounted, mentions, replies, replyMentions }: UnreadSet) {
  const counted = sizeOf(withRange(ranges, 0, uncounted, false));
  const capped = counted < sizeOf(ranges);
  const unread = (capped ? Math.max(1, Math.min(counted, MAX_COUNTED)) : counted) + replies;
  return { unread, replies, capped, mentions: mentions.length + (isConversation(room) ? unread : replyMentions) };
}

/** Converts a sidebar row for API clients, which get plain counts instead of the set of unread messages. */
export function withCounts({ unreadSet, ...row }: SidebarRow) {
  const { ranges, mentions, replyMentions } = unreadSet;
  const otherMentions = mentions.filter((index) => !has(ranges, index)).length;
  const firstUnread = ranges[0] ?? row.messages + 1;
  return { ...row, ...countUnread(row.room, unreadSet), firstUnread, replyMentions, otherMentions };
}

/**
 * Whether a message after the reader's read marker counts as unread in its room. Servers and clients share this rule.
 */
export function canBeUnread(
  message: { readonly deleted?: boolean; readonly threadOnly?: boolean },
  reader: { readonly isAuthor: boolean; readonly ignoresAuthor: boolean },
): boolean {
  return !message.deleted && !message.threadOnly && !reader.isAuthor && !reader.ignoresAuthor;
}
