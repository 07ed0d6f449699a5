/**
 * A room's read position and unread counts. Other people's messages after the last one displayed are unread, even if they are not
 * loaded. While the read position is unknown, nothing counts as unread. Pure.
 */
import type { MessageEvent } from '../session/events';
import { concerns, isOfOthers, type Viewer } from '../text/relevance';
import { findAfter, lastLoggedEntry } from './messages';
import type { RoomModel } from './room';

type Counts = Pick<RoomModel, 'unread' | 'mentions'>;
type ReadPosition = Counts & Pick<RoomModel, 'readThrough' | 'divider'>;

/** Marks everything in the room as read. The "new messages" divider stays until the user switches rooms. */
export function markAllRead(room: RoomModel): RoomModel {
  const readThrough = Math.max(room.readThrough ?? 0, lastLoggedEntry(room)?.index ?? 0);
  return { ...room, unread: 0, mentions: 0, readThrough };
}

/** Marks everything up to an index as read. */
export function markReadTo(room: RoomModel, index: number, viewer: Viewer): RoomModel {
  const from = room.readThrough ?? 0;
  if (index <= from) return room;
  return { ...room, readThrough: index, ...(room.unread > 0 && countsAfterReading(room, from, index, viewer)) };
}

/** The unread and mention counts that remain after the user has read the messages with indexes in (from, through]. */
function countsAfterReading(room: RoomModel, from: number, through: number, viewer: Viewer): Counts {
  const { entries, unread, mentions } = room;
  let [next, read, readMentions] = [from + 1, 0, 0];
  for (let at = findAfter(entries, from) ?? entries.length; at < entries.length && next <= through; at += 1) {
    const entry = entries.at(at);
    if (entry?.type !== 'message') continue;
    if (entry.index !== next) break;
    next += 1;
    if (!isOfOthers(viewer, entry)) continue;
    read += 1;
    if (concerns(entry)) readMentions += 1;
  }
  const isComplete = next > through && read <= unread && readMentions <= mentions;
  return isComplete ? { unread: unread - read, mentions: mentions - readMentions } : countUnread(room, through, viewer);
}

/**
 * The read position and unread counts after a new message at the end of the room.
 * @param room the room before the message was added
 * @param isSeen whether the user sees the message arrive
 */
export function afterNewMessage(room: RoomModel, event: MessageEvent, viewer: Viewer, isSeen: boolean): ReadPosition {
  const { unread, mentions, divider } = room;
  const { index, earlier } = event;
  // Without a read position, everything before the room's first live message counts as read.
  const readThrough = room.readThrough ?? (earlier === true ? undefined : index - 1);
  const isKnown = readThrough === undefined || index <= readThrough;
  if (isKnown) return { unread, mentions, readThrough, divider };
  if (isSeen) return { unread, mentions, readThrough: Math.max(readThrough, index), divider };
  const last = Math.max(readThrough, lastLoggedEntry(room)?.index ?? 0);
  const missing = Math.max(0, index - 1 - last);
  const countsAsUnread = isOfOthers(viewer, event);
  const unreadNow = unread + missing + (countsAsUnread ? 1 : 0);
  return {
    unread: unreadNow,
    mentions: mentions + (countsAsUnread && concerns(event) ? 1 : 0),
    // The user's own message counts as read, unless there are unread messages before it.
    readThrough: unreadNow === 0 ? Math.max(readThrough, index) : readThrough,
    divider: unread === 0 && unreadNow > 0 ? readThrough : divider,
  };
}

/** Recomputes the unread counts, after messages were inserted or the list of ignored people has changed. */
export function recountUnread(room: RoomModel, viewer: Viewer): RoomModel {
  const { readThrough } = room;
  if (readThrough === undefined || (lastLoggedEntry(room)?.index ?? 0) <= readThrough) return room;
  const counts = countUnread(room, readThrough, viewer);
  return { ...room, ...counts, divider: room.unread === 0 && counts.unread > 0 ? readThrough : room.divider };
}

/**
 * Applies a read marker from the servers, which this device or another one may have set.
 * @param isFirst whether this is the first marker since startup, which replaces the local read position even if it is lower
 * @param isShown whether the room is on screen; if so, its "new messages" divider stays even when nothing is unread any more
 */
export function applyReadMarker(
  room: RoomModel,
  index: number,
  isFirst: boolean,
  isShown: boolean,
  viewer: Viewer,
): RoomModel {
  if (index <= (room.readThrough ?? -1) && !isFirst) return room;
  const counts = countUnread(room, index, viewer);
  const divider = counts.unread > 0 ? index : isShown && !isFirst ? room.divider : undefined;
  return { ...room, ...counts, readThrough: index, divider };
}

/** Whether to draw the "new messages" divider above entry `at`: true for the first new message from somebody else. */
export function isFirstUnread({ entries, divider }: RoomModel, at: number, viewer: Viewer): boolean {
  const entry = entries.at(at);
  if (divider === undefined || entry?.type !== 'message' || entry.index <= divider) return false;
  if (!isOfOthers(viewer, entry)) return false;
  for (let before = at - 1; before >= 0; before -= 1) {
    const earlier = entries.at(before);
    if (earlier?.type !== 'message') continue;
    if (earlier.index <= divider) return true;
    if (isOfOthers(viewer, earlier)) return false;
  }
  return true;
}

/** The index of the first message after `index` that counts as unread: one from somebody else, or one that is not loaded. */
export function firstUnreadAfter({ entries }: RoomModel, index: number, viewer: Viewer): number {
  let next = index + 1;
  for (let at = findAfter(entries, index) ?? entries.length; at < entries.length; at += 1) {
    const entry = entries.at(at);
    if (entry?.type !== 'message') continue;
    if (entry.index !== next || isOfOthers(viewer, entry)) return next;
    next += 1;
  }
  return next;
}

function countUnread(room: RoomModel, readThrough: number, viewer: Viewer): Counts {
  const { entries } = room;
  let [loaded, others, mentions] = [0, 0, 0];
  for (let at = findAfter(entries, readThrough) ?? entries.length; at < entries.length; at += 1) {
    const entry = entries.at(at);
    if (entry?.type !== 'message') continue;
    loaded += 1;
    if (!isOfOthers(viewer, entry)) continue;
    others += 1;
    if (concerns(entry)) mentions += 1;
  }
  const missing = Math.max(0, (lastLoggedEntry(room)?.index ?? 0) - readThrough - loaded);
  return { unread: missing + others, mentions };
}
