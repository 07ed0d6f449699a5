/**
 * A room's read position and unread counts. Other people's messages after the last one displayed are unread, even if they are not
 * loaded. While the read position is unknown, nothing counts as unread. Pure.
 */
import type { MessageEvent } from '../session/events';
import { concerns, isOfOthers, type Viewer } from '../text/relevance';
import { findAfter, lastLogLine } from './messages';
import type { RoomModel } from './room';

type Counts = Pick<RoomModel, 'unread' | 'mentions'>;
type ReadPosition = Counts & Pick<RoomModel, 'readThrough' | 'divider'>;

/** Marks everything in the room as read. The divider stays where it is until the person leaves the room. */
export function markAllRead(room: RoomModel): RoomModel {
  const readThrough = Math.max(room.readThrough ?? 0, lastLogLine(room)?.index ?? 0);
  return { ...room, unread: 0, mentions: 0, readThrough };
}

/** Marks everything up to an index as read. */
export function markReadTo(room: RoomModel, index: number, viewer: Viewer): RoomModel {
  const from = room.readThrough ?? 0;
  if (index <= from) return room;
  return { ...room, readThrough: index, ...(room.unread > 0 && countsAfterReading(room, from, index, viewer)) };
}

/** The unread counts after reading the messages in (from, through]. Subtracts them if all are loaded, and recounts otherwise. */
function countsAfterReading(room: RoomModel, from: number, through: number, viewer: Viewer): Counts {
  const { lines, unread, mentions } = room;
  let [next, read, readMentions] = [from + 1, 0, 0];
  for (let at = findAfter(lines, from) ?? lines.length; at < lines.length && next <= through; at += 1) {
    const line = lines.at(at);
    if (line?.type !== 'message') continue;
    if (line.index !== next) break;
    next += 1;
    if (!isOfOthers(viewer, line)) continue;
    read += 1;
    if (concerns(line, viewer)) readMentions += 1;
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
  const last = Math.max(readThrough, lastLogLine(room)?.index ?? 0);
  const missing = Math.max(0, index - 1 - last);
  const isNews = isOfOthers(viewer, event);
  const unreadNow = unread + missing + (isNews ? 1 : 0);
  return {
    unread: unreadNow,
    mentions: mentions + (isNews && concerns(event, viewer) ? 1 : 0),
    // An own message counts as read, unless there are unread messages before it.
    readThrough: unreadNow === 0 ? Math.max(readThrough, index) : readThrough,
    divider: unread === 0 && unreadNow > 0 ? readThrough : divider,
  };
}

/** Recomputes the unread counts, after messages were inserted or the list of ignored people has changed. */
export function recountUnread(room: RoomModel, viewer: Viewer): RoomModel {
  const { readThrough } = room;
  if (readThrough === undefined || (lastLogLine(room)?.index ?? 0) <= readThrough) return room;
  const counts = countUnread(room, readThrough, viewer);
  return { ...room, ...counts, divider: room.unread === 0 && counts.unread > 0 ? readThrough : room.divider };
}

/**
 * Applies a read marker from the servers, which this device or another one may have set.
 * @param isFirst whether this is the first marker since startup, which replaces the local read position even if it is lower
 * @param isShown whether the room is on the screen, where the divider must not vanish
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

/** Whether the divider belongs before the entry at offset `at`: it is the first message of others after the divider's index. */
export function isFirstUnread({ lines, divider }: RoomModel, at: number, viewer: Viewer): boolean {
  const line = lines.at(at);
  if (divider === undefined || line?.type !== 'message' || line.index <= divider) return false;
  if (!isOfOthers(viewer, line)) return false;
  for (let before = at - 1; before >= 0; before -= 1) {
    const earlier = lines.at(before);
    if (earlier?.type !== 'message') continue;
    if (earlier.index <= divider) return true;
    if (isOfOthers(viewer, earlier)) return false;
  }
  return true;
}

/** The index of the first message after `index` that is from others or not loaded. */
export function firstUnreadAfter({ lines }: RoomModel, index: number, viewer: Viewer): number {
  let next = index + 1;
  for (let at = findAfter(lines, index) ?? lines.length; at < lines.length; at += 1) {
    const line = lines.at(at);
    if (line?.type !== 'message') continue;
    if (line.index !== next || isOfOthers(viewer, line)) return next;
    next += 1;
  }
  return next;
}

function countUnread(room: RoomModel, readThrough: number, viewer: Viewer): Counts {
  const { lines } = room;
  let [loaded, others, mentions] = [0, 0, 0];
  for (let at = findAfter(lines, readThrough) ?? lines.length; at < lines.length; at += 1) {
    const line = lines.at(at);
    if (line?.type !== 'message') continue;
    loaded += 1;
    if (!isOfOthers(viewer, line)) continue;
    others += 1;
    if (concerns(line, viewer)) mentions += 1;
  }
  const missing = Math.max(0, (lastLogLine(room)?.index ?? 0) - readThrough - loaded);
  return { unread: missing + others, mentions };
}
