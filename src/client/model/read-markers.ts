/** Decides what the user has read, opens a room at its first unread message, and sends read markers to the servers. Pure. */

import { isConversation } from '../../chat/names';
import { type Effect, noEffects, sendCommand, type Updated } from './effects';
import { showFirstUnread } from './goto';
import { messageAt, scrollToEnd } from './messages';
import type { ChatModel } from './model';
import { isJoined } from './room';
import type { RoomModel, Scrolled } from './room-model';
import {
  changeCurrent,
  changeRooms,
  errorNotice,
  isLooking,
  isUpToDate,
  roomAsCurrent,
  roomsOf,
  viewerOf,
} from './rooms';
import { advanceRead, firstUnreadAfter, lastIndexOf, loadedThrough, markAllRead, markReadTo } from './unread';

/**
 * Implemented by the view: the indexes of the current room's first and last visible message. It may return undefined if it cannot
 * tell, or if all visible messages are read.
 */
export type VisibleMessages = (model: ChatModel, scrolled: Scrolled) => readonly [number, number] | undefined;

export const AT_END: Scrolled = { below: 0, hidden: 0, notices: [] };

/**
 * Marks messages as read up to the last visible one, unless that would skip an unread one. If the user has just turned to the
 * room and its first unread message is above the view, scrolls there instead.
 */
export function markVisibleRead(before: ChatModel, model: ChatModel, visible: VisibleMessages): Updated {
  const room = model.current;
  const { scrolled, readThrough, unread, opensAtUnread } = room;
  if (readThrough === undefined || room.awaitsMarker || room.isKeptUnread || !isLooking(model)) return noEffects(model);
  if (unread === 0 && room.counted?.otherMentions) {
    const counted = { ...room.counted, mentions: room.counted.mentions - room.counted.otherMentions, otherMentions: 0 };
    return {
      model: changeCurrent(model, (same) => markAllRead({ ...same, counted })),
      effects: readOtherMentions(room),
    };
  }
  if (unread === 0) return noEffects(lastIndexOf(room) > readThrough ? changeCurrent(model, markAllRead) : model);
  // While missed messages are replayed, each one is at the bottom of the screen for too short a time to be read.
  if (!isUpToDate(model) && model.position !== before.position) return noEffects(model);
  if (hasScrolledToEnd(before, model)) return noEffects(changeCurrent(model, markAllRead));
  const viewer = viewerOf(model);
  const firstUnread = firstUnreadAfter(room, readThrough, viewer);
  const [top, bottom] = visible(model, scrolled ?? AT_END) ?? [Number.POSITIVE_INFINITY, 0];
  const seen = top <= firstUnread ? loadedThrough(room, firstUnread - 1, ({ index }) => index <= bottom) : 0;
  const placed = opensAtUnread ? changeCurrent(model, (same) => ({ ...same, opensAtUnread: false })) : model;
  if (seen >= firstUnread) return noEffects(changeCurrent(placed, (same) => advanceRead(same, seen, viewer)));
  if (!opensAtUnread || scrolled) return noEffects(placed);
  // The page that is being fetched may have the first unread message.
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
  if (!message || message.threadOnly)
    return noEffects(errorNotice(model, 'only a message that is shown in the room can be marked unread'));
  const { name, readThrough = index } = model.current;
  const read = Math.min(readThrough, index - 1);
  const next = changeCurrent(model, (room) => ({
    ...markReadTo(room, read, viewerOf(model)),
    divider: read,
    sentMarker: read,
    isKeptUnread: true,
    highlighted: undefined,
  }));
  // The command only moves a marker back, so the servers must first know how far the user had read.
  const catchUp = sendCommand({ type: 'read', room: name, index: readThrough });
  return { model: next, effects: [catchUp, sendCommand({ type: 'mark-unread', room: name, index: read + 1 })] };
}

/** Marks all rooms, conversations and threads as read, up to the last message that this client knows of. */
export function markEverythingRead(before: ChatModel): Updated {
  const model = roomAsCurrent(before);
  const threads = roomsOf(model)
    .filter((room) => hasMarker(room) && (room.counted?.replies || room.counted?.replyMentions))
    .map((room) => sendCommand({ type: 'read-thread', room: room.name, root: 0, index: lastIndexOf(room) }));
  const read = changeRooms(model, (room) => (hasMarker(room) ? { ...markAllRead(room), divider: undefined } : room));
  const flushed = flushReadMarkers(read);
  return {
    model: flushed.model,
    effects: [...flushed.effects, ...threads, ...roomsOf(model).filter(hasMarker).flatMap(readOtherMentions)],
  };
}

/** Queues a read marker for each room in `newlyRead` in which the user has read further than the servers know. */
export function sendReadMarkers(model: ChatModel): Updated {
  const { current, rooms } = model;
  if (model.newlyRead.length === 0) return noEffects(model);
  const effects = [
    ...new Set(model.newlyRead.flatMap(({ key }) => (key === current.key ? current : (rooms.get(key) ?? [])))),
  ]
    .filter(hasUnsentMarker)
    .map(({ name, readThrough = 0 }): Effect => ({ type: 'read', room: name, index: readThrough }));
  return { model: { ...model, newlyRead: [] }, effects };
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

/** Mentions that are not among the unread messages need a `read` command even if the marker does not move. */
function readOtherMentions(room: RoomModel): readonly Effect[] {
  return room.counted?.otherMentions ? [sendCommand({ type: 'read', room: room.name, index: lastIndexOf(room) })] : [];
}

function hasMarker(room: RoomModel): boolean {
  return isJoined(room) && !room.awaitsMarker;
}

function hasUnsentMarker(room: RoomModel): boolean {
  // The marker of a room that was just joined is unknown until its row arrives.
  const isKnown = room.counted !== undefined || isConversation(room.name);
  return isKnown && hasMarker(room) && (room.readThrough ?? 0) > room.sentMarker;
}
