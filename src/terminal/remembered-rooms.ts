/** The user's name and rooms as saved by the previous chat window. They are shown at startup until the servers answer (ADR 89). Pure. */

import { isConversation } from '../chat/values/names';
import { MAX_NAME_UNITS } from '../config/client-limits';
import { count, flag, listOf, type Of, record, textTo } from '../lib/schema';
import { draftOf } from '../ui/drafts';
import type { ChatModel } from '../ui/model';
import { isJoined } from '../ui/room';
import type { RoomModel } from '../ui/room-model';
import { changeRoom, closeRoom, findRoom, notIn, notice, roomsOf, showRoom } from '../ui/rooms';

const MAX_ROOMS = 4096;
const Name = textTo(MAX_NAME_UNITS);

export const Remembered = record({
  nick: Name,
  rooms: listOf(record({ name: Name, rememberedId: count, isPrivate: flag }), MAX_ROOMS),
});
export type Remembered = Of<typeof Remembered>;

export function toRemember(model: ChatModel): Remembered {
  const joined = roomsOf(model).filter((room) => isJoined(room) && !isConversation(room.name) && !room.lostName);
  return { nick: model.nick, rooms: joined.map(({ name, id, isPrivate }) => ({ name, rememberedId: id, isPrivate })) };
}

/**
 * Adds the rooms that the previous chat window saved to a new model. If the user did not ask for a room and was not a member of the
 * default room, the first saved room is shown instead.
 */
export function withRemembered(model: ChatModel, { nick, rooms }: Remembered): ChatModel {
  let next = { ...model, nick };
  for (const room of rooms) next = changeRoom(next, room.name, (same) => ({ ...same, ...room }));
  const { current, defaultRoom, destination } = next;
  if (!rooms[0] || current.rememberedId || !defaultRoom || destination) return next;
  return closeQuietly({ ...showRoom(next, rooms[0].name), previous: 0 }, current);
}

/**
 * Closes the remembered rooms of which the user is no longer a member, once the server's first `welcome` has listed
 * their rooms. A room that the user has already begun to use stays open, with a notice.
 */
export function withoutLostRooms(welcomed: ChatModel): ChatModel {
  const { current, previous, firstRoom } = welcomed;
  // The room that `--room` names does not count as lost, because the client is about to join it.
  const isLost = (room: RoomModel) => room.rememberedId && !isJoined(room) && room !== findRoom(welcomed, firstRoom);
  return roomsOf(welcomed)
    .filter(isLost)
    .reduce((model, room) => {
      const isInUse = room.echoes.length > 0 || (room === current && (previous > 0 || room.id > 0));
      if (!isInUse) return closeQuietly(model, room);
      const marked = changeRoom(model, room.name, (same) => ({ ...same, isPlaceholder: true }));
      return notice(marked, notIn(model, room.name));
    }, welcomed);
}

/** Closes a room without a notice. Its draft is added to the saved drafts, so that it is not lost. */
function closeQuietly(model: ChatModel, room: RoomModel): ChatModel {
  const drafts = room.draft === '' ? model.drafts : [...model.drafts, draftOf(room, room.draft)];
  return { ...closeRoom(model, room.name), drafts };
}
