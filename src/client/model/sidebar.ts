/** Applies the server's list of the user's rooms and conversations, and decides when a row must be fetched again. Pure. */

import { isConversation, nicksIn } from '../../chat/names';
import { addressOf } from '../../chat/rooms/address';
import type { SidebarRow } from '../../chat/rooms/sidebar-row';
import type { MessageEvent, RoomEvent, SidebarEvent } from '../session/events';
import { isIgnored, type Viewer } from '../text/relevance';
import { type Effect, sendQuery } from './effects';
import { firstLoggedEntry, isLoggedEntry, mapEntries, messagesBefore } from './messages';
import type { ChatModel } from './model';
import type { RoomModel } from './room-model';
import { closeRoom, inDisplayOrder, openRoomOf, roomOf, roomsOf, viewerOf } from './rooms';
import { isFavourite } from './settings';
import { lastIndexOf, markReadTo } from './unread';

/** Max open direct conversations. Anybody can open one by messaging the user, so the list could otherwise grow unbounded. */
export const MAX_CONVERSATIONS = 100;

/** Fetches a room's row, or all rows for ''. */
export function querySidebar(room: string): Effect {
  return sendQuery({ type: 'sidebar', room, watch: true });
}

/** Refetches a room's row if only the server can tell how an event changes its counts. @param room before the event */
export function recountOnServer(room: RoomModel | undefined, event: MessageEvent | RoomEvent): readonly Effect[] {
  if (!room || !needsRecount(room, event)) return [];
  return [querySidebar(addressOf(event))];
}

function needsRecount({ name, readThrough, counted, mentions }: RoomModel, event: MessageEvent | RoomEvent): boolean {
  const notifies = 'notifies' in event && event.notifies !== undefined;
  const hasReplies = counted !== undefined && counted.replies + counted.replyMentions + counted.otherMentions > 0;
  if (event.type === 'message') {
    const isReopened = readThrough === undefined && event.index > 1 && isConversation(name);
    return (
      isReopened ||
      (event.target !== undefined && hasReplies) ||
      (event.threadOnly === true && (notifies || isConversation(name)))
    );
  }
  if (event.event === 'edit') return notifies || hasReplies || mentions > 0;
  return event.event === 'delete' && (hasReplies || (event.target ?? 0) > (readThrough ?? 0));
}

export function onSidebar(before: ChatModel, { rows }: SidebarEvent): ChatModel {
  const model = withConversations(
    before,
    rows.filter(({ room }) => isConversation(room)),
  );
  // `replaceRoom` would copy the map for each of several hundred rows.
  const rooms = new Map(model.rooms);
  const newlyRead = [...model.newlyRead];
  for (const row of rows) {
    const room = roomOf(model, row);
    if (!room) continue;
    rooms.set(room.key, withRow(room, row, room === model.current, viewerOf(model, room)));
    newlyRead.push(room);
  }
  return inDisplayOrder({ ...model, rooms, newlyRead, current: rooms.get(model.current.key) ?? model.current });
}

/** Opens and closes conversations as the rows say. If not all fit, those with unread messages come first. */
function withConversations(before: ChatModel, rows: readonly SidebarRow[]): ChatModel {
  let model = before;
  let free = MAX_CONVERSATIONS - roomsOf(model).filter(({ name }) => isConversation(name)).length;
  for (const row of rows.toSorted((a, b) => Math.sign(b.unread) - Math.sign(a.unread))) {
    const room = roomOf(model, row);
    const isUnwanted = row.closed || nicksIn(row.room).every((nick) => isIgnored(model.settings.ignored, { nick }));
    const isListed = row.unread > 0 || !isUnwanted;
    if (!room && ((isListed && free > 0) || isFavourite(model, { name: row.room }))) {
      model = openRoomOf(model, row);
      free -= 1;
    } else if (room && !isListed && isIdle(model, room) && lastIndexOf(room) <= row.messages) {
      model = closeRoom(model, row.room);
    }
  }
  return model;
}

/** Whether a conversation can be closed without disturbing the user: it is neither shown nor a favourite, and has nothing unsent. */
export function isIdle(model: ChatModel, { key, name, echoes, draft }: RoomModel): boolean {
  return key !== model.current.key && !isFavourite(model, { name }) && echoes.length === 0 && draft === '';
}

function withRow(before: RoomModel, row: SidebarRow, isShown: boolean, viewer: Viewer): RoomModel {
  const { counted, readThrough = -1, awaitsMarker, unread } = before;
  const wasMarkedUnread = counted !== undefined && row.read < Math.min(counted.read, readThrough);
  // A conversation that a live message has opened only guesses that everything before that message was read.
  const wasGuess = awaitsMarker || (!counted && !isShown && unread > 0);
  const isAdopted = wasGuess || wasMarkedUnread || row.read > readThrough;
  const room = markReadTo(
    { ...aboveFloor(before, row.floor), counted: row },
    isAdopted ? row.read : readThrough,
    viewer,
  );
  const hasMoved = isAdopted || unread === 0;
  const isNew = unread === 0 && room.unread > 0 && counted !== undefined;
  return {
    ...room,
    topic: row.topic,
    isPrivate: row.private,
    level: row.level,
    latest: Math.max(room.latest, row.latest),
    deletedThrough: Math.max(room.deletedThrough, row.floor),
    sentMarker: row.read,
    awaitsMarker: false,
    isKeptUnread: room.isKeptUnread || (wasMarkedUnread && isShown),
    opensAtUnread: room.opensAtUnread || isNew,
    // The divider of the room on screen stays when its messages have been read.
    divider: room.unread > 0 ? (hasMoved ? room.readThrough : room.divider) : isShown ? room.divider : undefined,
  };
}

/** Removes the events that retention has deleted together with the messages up to `floor`. */
function aboveFloor(room: RoomModel, floor: number): RoomModel {
  if (floor <= (room.counted?.floor ?? 0)) return room;
  const oldest = firstLoggedEntry(room.entries);
  return {
    ...mapEntries(room, (entry) => (isLoggedEntry(entry) && messagesBefore(entry) < floor ? undefined : entry)),
    earlier: oldest && messagesBefore(oldest) <= floor ? 'none' : room.earlier,
    highlighted: (room.highlighted ?? 0) > floor ? room.highlighted : undefined,
  };
}
