/** Decides what the user has read, opens a room at its first unread message, and sends read markers to the servers. Pure. */

import { isConversation } from '../chat/values/names';
import type { ClientEvent } from '../client/session/events';
import { type Effect, noEffects, sendCommand, type Updated } from './effects';
import { showFirstUnread } from './goto';
import { messageAt, scrollToEnd } from './messages';
import type { ChatModel } from './model';
import { isJoined } from './room';
import type { RoomModel, Scrolled } from './room-model';
import { changeCurrent, changeRooms, isLooking, isUpToDate, roomAsCurrent, roomOf, roomsOf, viewerOf } from './rooms';
import { advanceRead, lastIndexOf, loadedThrough, markAllRead, updateUnread } from './unread';

/**
 * Implemented by the view: the indexes of the current room's first and last visible message. It may return undefined if it cannot
 * tell, or if all visible messages are read.
 */
export type VisibleMessages = (model: ChatModel, scrolled: Scrolled) => readonly [number, number] | undefined;

export const AT_END: Scrolled = { below: 0, hidden: 0 };

/**
 * Marks messages as read up to the last visible one, unless that would skip an unread one. If the user has just turned to the
 * room and its first unread message is above the view, scrolls there instead.
 */
export function markVisibleRead(before: ChatModel, model: ChatModel, visible: VisibleMessages): Updated {
  const room = model.current;
  const { scrolled, readThrough, unreadSet, opensAtUnread } = room;
  if (readThrough === undefined || room.awaitsMarker || room.isKeptUnread || !isLooking(model)) return noEffects(model);
  const [firstUnread] = unreadSet.ranges;
  if (!firstUnread) {
    if (unreadSet.mentions.length === 0 && lastIndexOf(room) === readThrough) return noEffects(model);
    const read = markAllRead({ ...room, unreadSet: { ...unreadSet, mentions: [] } });
    return { model: changeCurrent(model, () => read), effects: readMentions(room) };
  }
  // Mark nothing as read while missed messages are being replayed after a reconnect. They scroll by too fast to be read.
  if (!isUpToDate(model) && model.position !== before.position) return noEffects(model);
  if (hasScrolledToEnd(before, model)) return noEffects(changeCurrent(model, markAllRead));
  const [top, bottom] = visible(model, scrolled ?? AT_END) ?? [Number.POSITIVE_INFINITY, 0];
  const seen = top <= firstUnread ? loadedThrough(room, firstUnread - 1, ({ index }) => index <= bottom) : 0;
  const placed = opensAtUnread ? changeCurrent(model, (same) => ({ ...same, opensAtUnread: false })) : model;
  if (seen >= firstUnread) return noEffects(changeCurrent(placed, (same) => advanceRead(same, seen)));
  if (!opensAtUnread || scrolled) return noEffects(placed);
  // Wait for a page of history that is in flight, because it may contain the first unread message.
  const waits = !messageAt(room, firstUnread) && (room.earlier === 'requested' || !isUpToDate(model));
  return waits ? noEffects(model) : showFirstUnread(placed, firstUnread);
}

/** Whether the user went to the end of the room on purpose, and not by jumping to a message there or by posting. */
export function hasScrolledToEnd({ current: was, posts }: ChatModel, model: ChatModel): boolean {
  const { key, scrolled, highlighted } = model.current;
  return was.key === key && was.scrolled !== undefined && !scrolled && !highlighted && posts === model.posts;
}

/** Scrolls to the end of the current room, and marks it as read. */
export function jumpToLatest(model: ChatModel): Updated {
  const toEnd = (room: RoomModel) => scrollToEnd(hasMarker(room) ? markAllRead(room) : room);
  return noEffects(changeCurrent(roomAsCurrent(model), toEnd));
}

/** Marks a message of the current room as unread, with all later ones. They stay unread until the user returns to the room. */
export function markUnread(before: ChatModel, index: number): Updated {
  const model = roomAsCurrent(before);
  const message = messageAt(model.current, index);
  if (!message || message.threadOnly) return markReplyUnread(model, index);
  const { name, readThrough = index } = model.current;
  const read = Math.min(readThrough, index - 1);
  const next = changeCurrent(model, (room) => ({
    ...updateUnread({ ...room, readThrough: read, countedThrough: read }, viewerOf(model)),
    divider: read,
    sentMarker: read,
    isKeptUnread: true,
    highlighted: undefined,
  }));
  // `mark-unread` can only move a marker back, so first tell the servers how far the user had read.
  const catchUp = sendCommand({ type: 'read', room: name, index: readThrough });
  return { model: next, effects: [catchUp, sendCommand({ type: 'mark-unread', room: name, index })] };
}

/** Marks a thread reply as unread. If its thread is open, nothing more in it is marked as read until it is reopened. */
function markReplyUnread(model: ChatModel, index: number): Updated {
  const { thread, current, time } = model;
  const mark = sendCommand({ type: 'mark-unread', room: current.name, index });
  if (!thread || !messageAt(thread, index)) return { model, effects: [mark] };
  const { root, readThrough = root } = thread;
  const kept = { ...thread, isKeptUnread: true, divider: index - 1, marked: { index: readThrough, time } };
  const catchUp = sendCommand({ type: 'read-thread', room: current.name, root, index: readThrough });
  return { model: { ...model, thread: kept }, effects: [catchUp, mark] };
}

/** Marks all rooms, conversations and threads as read, up to the last message that this client knows of. */
export function markEverythingRead(before: ChatModel): Updated {
  const model = roomAsCurrent(before);
  const threads = roomsOf(model)
    .filter((room) => hasMarker(room) && (room.unreadSet.replies || room.unreadSet.replyMentions))
    .map((room) => sendCommand({ type: 'read-thread', room: room.name, root: 0, index: lastIndexOf(room) }));
  const read = changeRooms(model, (room) => (hasMarker(room) ? { ...markAllRead(room), divider: undefined } : room));
  const flushed = flushReadMarkers(read);
  return {
    model: flushed.model,
    effects: [...flushed.effects, ...threads, ...roomsOf(model).filter(hasMarker).flatMap(readMentions)],
  };
}

/**
 * Queues the current room's read marker if it has moved. When new sidebar rows arrive, also queues the marker of each
 * room for which the servers have an older marker than this client.
 */
export function sendReadMarkers(before: ChatModel, model: ChatModel, cause?: ClientEvent): Updated {
  const { current } = model;
  const was = before.current.key === current.key ? before.current : before.rooms.get(current.key);
  const moved = current.readThrough === was?.readThrough ? [] : [current];
  const listed = cause?.type === 'sidebar-rows' ? cause.rows.flatMap((row) => roomOf(model, row) ?? []) : [];
  const effects = [...new Set([...moved, ...listed])]
    .filter(hasUnsentMarker)
    .map(({ name, readThrough = 0 }): Effect => ({ type: 'read', room: name, index: readThrough }));
  return { model, effects };
}

/** Posts read markers immediately. The session's periodic batch would be too late for a user who is switching devices. */
export function flushReadMarkers(model: ChatModel): Updated {
  if (model.connection.state !== 'online' || model.quitting) return noEffects(model);
  const effects = roomsOf(model)
    .filter(hasUnsentMarker)
    .map(({ name, readThrough = 0 }) => sendCommand({ type: 'read', room: name, index: readThrough }));
  const next = changeRooms(model, (room) =>
    hasUnsentMarker(room) ? { ...room, sentMarker: room.readThrough ?? 0 } : room,
  );
  return { model: next, effects };
}

/**
 * Returns a `read` command if the room has an unread mention before the read marker, which happens when an edit adds a mention to a message
 * that was already read. The servers clear that mention only on a `read` command, although the marker does not move.
 */
function readMentions(room: RoomModel): readonly Effect[] {
  const isNeeded = room.unreadSet.mentions.some((index) => index <= (room.readThrough ?? 0));
  return isNeeded ? [sendCommand({ type: 'read', room: room.name, index: lastIndexOf(room) })] : [];
}

function hasMarker(room: RoomModel): boolean {
  return isJoined(room) && !room.awaitsMarker;
}

function hasUnsentMarker(room: RoomModel): boolean {
  // The marker of a room that was just joined is unknown until its row arrives.
  const isKnown = room.row !== undefined || isConversation(room.name);
  return isKnown && hasMarker(room) && (room.readThrough ?? 0) > room.sentMarker;
}
