/**
 * The offline copy: the rooms and recent messages that the web app shows until it connects. It is for display only. Once the
 * servers respond it is discarded, and the messages come from the log as usual. Pure functions.
 */
import { fold, isConversation } from '../chat/names';
import { List } from '../client/model/list';
import type { Line } from '../client/model/messages';
import type { ChatModel } from '../client/model/model';
import { asPast, isJoined, type RoomModel } from '../client/model/room';
import { changeRoom, changeRooms, findRoom, inOrder, roomsOf } from '../client/model/rooms';

/** Limits of the copy: messages per room, and UTF-16 units in total. Browser storage is small, and unsent posts need it more. */
const MAX_LINES = 30;
const MAX_UNITS = 400_000;
/** The estimated size of a stored message, excluding its text. */
const LINE_UNITS = 100;

interface SeenRoom extends Pick<RoomModel, 'name' | 'topic' | 'isPrivate' | 'level'> {
  readonly lines: readonly Line[];
}

export interface LastSeen {
  readonly nick: string;
  readonly rooms: readonly SeenRoom[];
}

export function lastSeenOf(model: ChatModel): LastSeen {
  const own = roomsOf(model).filter((room) => isJoined(room) || isConversation(room.name));
  const rooms = own.map(({ name, topic, isPrivate, level, lines }) => {
    return { name, topic, isPrivate, level, lines: lastMessages(lines, MAX_UNITS / own.length) };
  });
  return { nick: model.nick, rooms };
}

function lastMessages(lines: List<Line>, units: number): readonly Line[] {
  const last: Line[] = [];
  for (let [at, left] = [lines.length - 1, units]; at >= 0 && last.length < MAX_LINES; at -= 1) {
    const line = lines.at(at);
    if (line?.type !== 'message' || line.deleted) continue;
    left -= LINE_UNITS + line.text.length;
    if (left < 0) break;
    last.unshift(asPast(line));
  }
  return last;
}

/** Adds the offline copy to a model that has not received anything from the servers yet. */
export function withLastSeen(model: ChatModel, { nick, rooms }: LastSeen): ChatModel {
  // If the default room is in the copy, the user has already joined it. Joining again would recreate it if it was deleted since.
  const isDefault = (name: string) => fold(name) === fold(model.defaultRoom ?? '');
  const names = rooms.map(({ name }) => name).filter((name) => !isConversation(name));
  const assumed = names.filter((name) => isDefault(name) || !findRoom(model, name));
  const defaultRoom = names.some(isDefault) ? undefined : model.defaultRoom;
  const filled = rooms.reduce(
    (next, seen) =>
      changeRoom(next, seen.name, (room) => ({ ...room, ...seen, lines: List.of([...seen.lines, ...room.lines]) })),
    { ...model, nick, defaultRoom, assumedRooms: [...model.assumedRooms, ...assumed] } as ChatModel,
  );
  const listed = rooms.flatMap(({ name }) => findRoom(filled, name) ?? []);
  return inOrder(filled, [...new Set([...listed, ...roomsOf(filled)])]);
}

export function withoutLastSeen(model: ChatModel): ChatModel {
  return changeRooms(model, (room) => ({
    ...room,
    lines: List.of([...room.lines].filter(({ type }) => type !== 'past')),
    scrolled: undefined,
  }));
}
