/**
 * A room's read position and unread counts, without its threads. The server counts up to some message (`room.counted`). This file
 * subtracts what the user has read since, and adds later messages. While the read position is unknown, nothing is unread. Pure.
 */

import { isConversation } from '../../chat/names';
import { canBeUnread } from '../../chat/rooms/sidebar-row';
import type { MessageEvent } from '../session/events';
import { concerns, isIgnored, isOwn, type Viewer } from '../text/relevance';
import { findAfter, lastLoggedEntry } from './messages';
import type { RoomModel } from './room-model';

type Counts = Pick<RoomModel, 'unread' | 'mentions'>;
type ReadPosition = Partial<Pick<RoomModel, keyof Counts | 'readThrough' | 'divider' | 'opensAtUnread'>>;

function countsAsUnread(message: MessageEvent, viewer: Viewer): boolean {
  return canBeUnread(message, { isAuthor: isOwn(viewer, message), ignoresAuthor: isIgnored(viewer.ignored, message) });
}

/** The index of the room's last message, whether or not it is loaded. */
export function lastIndexOf(room: RoomModel): number {
  return Math.max(room.readThrough ?? 0, room.counted?.messages ?? 0, lastLoggedEntry(room)?.index ?? 0);
}

/** Marks everything in the room as read. The "new messages" divider stays until the user switches rooms. */
export function markAllRead(room: RoomModel): RoomModel {
  return { ...room, unread: 0, mentions: 0, readThrough: lastIndexOf(room), isKeptUnread: false };
}

/** Moves the read position, in either direction. */
export function markReadTo(room: RoomModel, index: number, viewer: Viewer): RoomModel {
  return { ...room, readThrough: index, ...countUnread(room, index, viewer) };
}

/** Moves the read position forward. Where possible it only subtracts, because thousands of unread messages may be loaded. */
export function advanceRead(room: RoomModel, index: number, viewer: Viewer): RoomModel {
  const { readThrough = 0, counted } = room;
  const { missing, unread, mentions } = countLoaded(room, readThrough, index, viewer);
  if (missing > 0 || readThrough < (counted?.messages ?? 0)) return markReadTo(room, index, viewer);
  return { ...room, readThrough: index, unread: room.unread - unread, mentions: room.mentions - mentions };
}

/**
 * The changes to the read position and unread counts after a new message at the end of the room.
 * @param room the room before the message was added
 * @param isSeen whether the user sees the message arrive
 */
export function afterNewMessage(room: RoomModel, event: MessageEvent, viewer: Viewer, isSeen: boolean): ReadPosition {
  const { index, earlier } = event;
  // Without a read position, everything before the room's first live message counts as read.
  const readThrough = room.readThrough ?? (earlier === true ? undefined : index - 1);
  if (readThrough === undefined || room.awaitsMarker) return {};
  const missing = index - 1 - Math.max(readThrough, lastIndexOf(room));
  if (missing < 0) return { readThrough };
  const isNew = countsAsUnread(event, viewer);
  const unread = room.unread + missing + Number(isNew);
  if (isSeen && room.unread === 0) return { readThrough: index };
  const mentions = room.mentions + Number(isNew && concerns(event));
  if (room.unread > 0 || unread === 0) return { unread, mentions, readThrough };
  return { unread, mentions, readThrough, divider: readThrough, opensAtUnread: room.opensAtUnread || !earlier };
}

/** Recomputes the unread counts, after messages were inserted or changed, or the list of ignored people has changed. */
export function recountUnread(room: RoomModel, viewer: Viewer): RoomModel {
  const { readThrough } = room;
  if (readThrough === undefined || room.awaitsMarker || lastIndexOf(room) === readThrough) return room;
  const counts = countUnread(room, readThrough, viewer);
  return { ...room, ...counts, divider: room.unread === 0 && counts.unread > 0 ? readThrough : room.divider };
}

/** Whether to draw the "new messages" divider above entry `at`: true for the first message after it that counts as unread. */
export function isFirstUnread({ entries, divider }: RoomModel, at: number, viewer: Viewer): boolean {
  const entry = entries.at(at);
  if (divider === undefined || entry?.type !== 'message' || entry.index <= divider) return false;
  if (!countsAsUnread(entry, viewer)) return false;
  for (let before = at - 1; before >= 0; before -= 1) {
    const earlier = entries.at(before);
    if (earlier?.type !== 'message') continue;
    if (earlier.index <= divider) return true;
    if (countsAsUnread(earlier, viewer)) return false;
  }
  return true;
}

/** The index of the first message after `index` that counts as unread, or may do so because it is not loaded. */
export function firstUnreadAfter(room: RoomModel, index: number, viewer: Viewer): number {
  const { counted } = room;
  const after = counted && index >= counted.read ? Math.max(index, counted.firstUnread - 1) : index;
  return loadedThrough(room, after, (message) => !countsAsUnread(message, viewer)) + 1;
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

function countUnread(room: RoomModel, readThrough: number, viewer: Viewer): Counts {
  const { counted } = room;
  const isCounted = counted && readThrough >= counted.read && readThrough < counted.messages;
  const later = countLoaded(room, isCounted ? counted.messages : readThrough, lastIndexOf(room), viewer);
  if (!isCounted) return { unread: later.unread + later.missing, mentions: later.mentions };
  const read = countLoaded(room, counted.read, readThrough, viewer);
  const left = countLoaded(room, readThrough, counted.messages, viewer);
  // A capped count is that of the newest messages, so reading older ones does not lower it.
  const expected = counted.unread - counted.replies - (counted.capped ? 0 : read.unread);
  // Loaded messages are more recent than the server's count: some may have been deleted since.
  const unread = Math.min(Math.max(expected, left.unread), left.unread + left.missing);
  const expectedMentions = isConversation(counted.room)
    ? unread
    : counted.mentions - counted.replyMentions - counted.otherMentions - read.mentions;
  const mentions = Math.max(expectedMentions, 0);
  return { unread: unread + later.unread + later.missing, mentions: mentions + later.mentions };
}

/** Counts among the messages with indexes in (after, through]. `missing`: how many of them are not loaded. */
function countLoaded(room: RoomModel, after: number, through: number, viewer: Viewer) {
  let [missing, unread, mentions] = [Math.max(0, through - after), 0, 0];
  for (const message of messagesAfter(room, after)) {
    if (message.index > through) break;
    missing -= 1;
    if (!countsAsUnread(message, viewer)) continue;
    unread += 1;
    if (concerns(message)) mentions += 1;
  }
  return { missing, unread, mentions };
}
