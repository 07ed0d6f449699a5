/** Applies the server's list of the user's rooms and conversations, and decides when a row must be fetched again. Pure. */

import { isConversation } from '../chat/values/names';
import type { WhichRoom } from '../chat/values/room-address';
import { type SidebarRow, withCounts } from '../chat/values/sidebar-row';
import type { MessageEvent, RoomEvent, SidebarRowsEvent } from '../client/session/events';
import { changesText } from '../client/session/log-events';
import { ignoresAllIn, type Viewer } from '../client/text/relevance';
import { type Effect, sendQuery, type Updated } from './effects';
import { firstLoggedEntry, isLoggedEntry, mapEntries, messagesBefore } from './messages';
import type { ChatModel } from './model';
import type { RoomModel } from './room-model';
import { closeRoom, inDisplayOrder, openRoomOf, roomOf, roomsOf, viewerOf } from './rooms';
import { isFavourite } from './settings';
import { advanceRead, hasUnread, lastIndexOf, updateUnread } from './unread';

/** Max open direct conversations. Anybody can open one by messaging the user, so the list could otherwise grow unbounded. */
export const MAX_CONVERSATIONS = 100;

/** Fetches a room's row, or by default all rows. */
export function querySidebar(room?: WhichRoom): Effect {
  return sendQuery({ type: 'sidebar', room, watch: true });
}

/**
 * Refetches a room's sidebar row after a reply, edit or deletion that may change counts which only the server knows,
 * such as unread mentions and replies. A direct conversation that a message reopens needs its row too.
 * @param room the room as it was before the event
 */
export function recountOnServer(room: RoomModel | undefined, event: MessageEvent | RoomEvent): readonly Effect[] {
  return room && outdatesRow(room, event) ? [querySidebar(event.roomId ?? event.room)] : [];
}

function outdatesRow({ name, readThrough, unreadSet }: RoomModel, event: MessageEvent | RoomEvent): boolean {
  if (readThrough === undefined && event.index > 1 && isConversation(name)) return true;
  if (!event.target || (event.type === 'room-event' && !changesText(event))) return false;
  // A change of an alert's state does not affect any unread count.
  if ('alert' in event && event.alert) return false;
  if (unreadSet.mentions.length + unreadSet.replies + unreadSet.replyMentions > 0) return true;
  if ('notifies' in event && event.notifies) return true;
  return event.type === 'room-event' && event.event === 'delete' && event.target > (readThrough ?? 0);
}

export function onSidebar(before: ChatModel, { rows }: SidebarRowsEvent): ChatModel {
  const model = withConversations(
    before,
    rows.filter(({ room }) => isConversation(room)),
  );
  // `replaceRoom` would copy the map for each of several hundred rows.
  const rooms = new Map(model.rooms);
  for (const row of rows) {
    const room = roomOf(model, row);
    if (room) rooms.set(room.key, withRow(room, row, room === model.current, viewerOf(model, room)));
  }
  return inDisplayOrder({ ...model, rooms, current: rooms.get(model.current.key) ?? model.current });
}

/**
 * Opens and closes direct conversations to match the server's sidebar rows. If there are too many, those with unread
 * messages are preferred.
 */
function withConversations(before: ChatModel, rows: readonly SidebarRow[]): ChatModel {
  let model = before;
  let free = MAX_CONVERSATIONS - roomsOf(model).filter(({ name }) => isConversation(name)).length;
  for (const row of rows.map(withCounts).toSorted((a, b) => Math.sign(b.unread) - Math.sign(a.unread))) {
    const room = roomOf(model, row);
    const isUnwanted = row.closed || ignoresAllIn(model.settings.ignored, row.room);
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

/**
 * Refetches the sidebar row of a conversation with ignored people when the user switches away from it, so that it can
 * be closed. It stays open while it is shown.
 */
export function recheckIgnored({ current: left }: ChatModel, model: ChatModel): Updated {
  const hasLeft = left.key !== model.current.key && left.id > 0 && isConversation(left.name);
  return { model, effects: hasLeft && ignoresAllIn(model.settings.ignored, left.name) ? [querySidebar(left.id)] : [] };
}

/** Whether a conversation can be closed without disturbing the user: it is neither shown nor a favourite, and has nothing unsent. */
export function isIdle(model: ChatModel, { key, name, echoes, draft }: RoomModel): boolean {
  return key !== model.current.key && !isFavourite(model, { name }) && echoes.length === 0 && draft === '';
}

function withRow(before: RoomModel, row: SidebarRow, isShown: boolean, viewer: Viewer): RoomModel {
  const { row: old, readThrough = -1, awaitsMarker } = before;
  const wasMarkedUnread = old !== undefined && row.read < Math.min(old.read, readThrough);
  // When an incoming message opens a conversation, the client guesses that all earlier messages were read. The server's
  // read marker replaces that guess.
  const wasGuess = awaitsMarker || (!old && !isShown && hasUnread(before));
  const isAdopted = wasGuess || wasMarkedUnread || row.read > readThrough;
  const sent = { row, unreadSet: row.unreadSet, countedThrough: row.messages, readThrough: row.read };
  const counted = updateUnread({ ...aboveFloor(before, row.floor), ...sent, awaitsMarker: false }, viewer);
  const room = isAdopted ? counted : advanceRead(counted, readThrough);
  const hasMoved = isAdopted || !hasUnread(before);
  const isNew = !hasUnread(before) && hasUnread(room) && old !== undefined;
  return {
    ...room,
    topic: row.topic,
    isPrivate: row.private,
    level: row.level,
    latest: Math.max(room.latest, row.latest),
    deletedThrough: Math.max(room.deletedThrough, row.floor),
    sentMarker: row.read,
    isKeptUnread: room.isKeptUnread || (wasMarkedUnread && isShown),
    opensAtUnread: room.opensAtUnread || isNew,
    // In the room on screen, keep the "new messages" divider even after the messages below it have been read.
    divider: hasUnread(room) ? (hasMoved ? room.readThrough : before.divider) : isShown ? before.divider : undefined,
  };
}

/** Removes from the timeline the messages up to index `floor`, which retention has deleted, and the events between them. */
export function aboveFloor(room: RoomModel, floor: number): RoomModel {
  if (floor <= (room.row?.floor ?? 0)) return room;
  const oldest = firstLoggedEntry(room.entries);
  return {
    ...mapEntries(room, (entry) => (isLoggedEntry(entry) && messagesBefore(entry) < floor ? undefined : entry)),
    earlier: oldest && messagesBefore(oldest) <= floor ? 'none' : room.earlier,
    highlighted: (room.highlighted ?? 0) > floor ? room.highlighted : undefined,
  };
}
