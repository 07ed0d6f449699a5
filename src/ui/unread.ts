/**
 * Tracks a room's read position and its set of unread messages. The server sends the set, and the client updates it for
 * loaded messages with the same rule as the server. A message that is not loaded counts as unread. While the read
 * position is unknown, nothing is unread. Pure.
 */

import { isConversation } from '../chat/values/names';
import { canBeUnread, MAX_COUNTED } from '../chat/values/sidebar-row';
import type { MessageEvent } from '../client/session/events';
import { isIgnored, isOwn, type Viewer } from '../client/text/relevance';
import { has, withRange } from '../lib/range-set';
import { findAfter, lastLoggedEntry } from './messages';
import type { RoomEntry, RoomModel } from './room-model';

const MAX_BOUNDS = 2 * (MAX_COUNTED + 1);

function countsAsUnread(message: MessageEvent, viewer: Viewer): boolean {
  return canBeUnread(message, { isAuthor: isOwn(viewer, message), ignoresAuthor: isIgnored(viewer.ignored, message) });
}

export function hasUnread({ unreadSet }: RoomModel): boolean {
  return unreadSet.ranges.length > 0;
}

/** The index of the room's last message, whether or not it is loaded. */
export function lastIndexOf(room: RoomModel): number {
  return Math.max(room.readThrough ?? 0, room.countedThrough, lastLoggedEntry(room)?.index ?? 0);
}

/** Marks everything in the room as read. The "new messages" divider stays until the user switches rooms. */
export function markAllRead(room: RoomModel): RoomModel {
  return { ...advanceRead(room, lastIndexOf(room)), isKeptUnread: false };
}

export function advanceRead(room: RoomModel, index: number): RoomModel {
  if (index === room.readThrough) return room;
  const ranges = withRange(room.unreadSet.ranges, 0, index, false);
  const mentions = room.unreadSet.mentions.filter((one) => one > index);
  return { ...room, readThrough: index, unreadSet: { ...room.unreadSet, ranges, mentions } };
}

/** Recomputes which of `messages` are unread. By default, these are the loaded messages after the read position. */
export function updateUnread(room: RoomModel, viewer: Viewer, messages?: readonly MessageEvent[]): RoomModel {
  const { readThrough, row } = room;
  if (readThrough === undefined || room.awaitsMarker) return room;
  let { ranges, mentions, uncounted } = room.unreadSet;
  const countedThrough = lastIndexOf(room);
  ranges = withRange(ranges, Math.max(room.countedThrough, readThrough) + 1, countedThrough, true);
  for (const message of messages ?? messagesAfter(room, readThrough)) {
    const { index, notifies } = message;
    const isUnread = index > readThrough && countsAsUnread(message, viewer);
    if (has(ranges, index) !== isUnread) ranges = withRange(ranges, index, index, isUnread);
    // The server's sidebar row already includes the mentions up to its last message.
    if (!notifies || index <= (row?.messages ?? 0) || isConversation(room.name)) continue;
    mentions = [...mentions.filter((one) => one !== index), ...(isUnread ? [index] : [])].slice(-MAX_COUNTED);
  }
  // Merge the oldest ranges of unread messages into one, so that the list stays bounded in a room that the user never reads.
  uncounted = Math.max(uncounted, ranges.at(-MAX_BOUNDS) ?? 0);
  ranges = ranges.toSpliced(1, ranges.length - MAX_BOUNDS);
  const divider = !hasUnread(room) && ranges.length > 0 ? readThrough : room.divider;
  return { ...room, unreadSet: { ...room.unreadSet, ranges, mentions, uncounted }, countedThrough, divider };
}

/** Updates the unread counts for a message that was just added to the timeline. `isSeen` says whether the user sees it arrive. */
export function afterNewMessage(room: RoomModel, event: MessageEvent, viewer: Viewer, isSeen: boolean): RoomModel {
  const { index, earlier } = event;
  // Without a read position, everything before the room's first live message counts as read.
  const readThrough = room.readThrough ?? (earlier ? index : index - 1);
  if (index <= readThrough || room.awaitsMarker) return room;
  if (isSeen && !hasUnread(room)) return { ...room, readThrough: index };
  const next = updateUnread({ ...room, readThrough }, viewer, [event]);
  return hasUnread(next) && !hasUnread(room) && !earlier ? { ...next, opensAtUnread: true } : next;
}

/**
 * Whether to draw the "new messages" divider above the entry at offset `at`: true for the first message after the
 * divider's index that can count as unread.
 */
export function isFirstUnread({ entries, divider }: RoomModel, at: number, viewer: Viewer): boolean {
  const entry = entries.at(at);
  if (divider === undefined || entry?.type !== 'message' || entry.index <= divider) return false;
  const isOldOrUnread = (one: RoomEntry): one is MessageEvent =>
    one.type === 'message' && (one.index <= divider || countsAsUnread(one, viewer));
  return countsAsUnread(entry, viewer) && (entries.findLast(isOldOrUnread, at)?.index ?? 0) <= divider;
}

/** The index of the first unread message. If everything has been read, the index of the first message below the "new messages" divider. */
export function firstUnreadOf(room: RoomModel, viewer: Viewer): number {
  return room.unreadSet.ranges[0] ?? loadedThrough(room, room.divider ?? 0, (one) => !countsAsUnread(one, viewer)) + 1;
}

/** The index up to which all messages after `index` are loaded and pass a test. */
export function loadedThrough(room: RoomModel, index: number, passes: (message: MessageEvent) => boolean): number {
  let last = index;
  for (const message of messagesAfter(room, index)) {
    if (message.index !== last + 1 || !passes(message)) break;
    last += 1;
  }
  return last;
}

function* messagesAfter({ entries }: RoomModel, index: number): Generator<MessageEvent> {
  for (let at = findAfter(entries, index) ?? entries.length; at < entries.length; at += 1) {
    const entry = entries.at(at);
    if (entry?.type === 'message') yield entry;
  }
}
