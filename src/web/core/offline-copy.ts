/**
 * The offline copy: the rooms and recent messages that the web app shows at its start. It is for display only. Once the
 * history has arrived it is discarded, and the messages come from the log as usual. Pure functions.
 */

import type { Profile } from '../../chat/features/profiles/profiles';
import { fold, isConversation, nicksIn } from '../../chat/values/names';
import { isIgnored } from '../../client/text/relevance';
import { List } from '../../ui/list';
import { mapEntries, viewEnd } from '../../ui/messages';
import type { ChatModel } from '../../ui/model';
import { asPast, isJoined } from '../../ui/room';
import type { RoomEntry, RoomModel } from '../../ui/room-model';
import { changeRoom, changeRooms, findRoom, inOrder, roomsOf } from '../../ui/rooms';

/** Max messages per room that are saved for offline display. */
const MAX_MESSAGES = 30;
/** Max total size of the messages saved for offline display, in UTF-16 units. It leaves browser storage for unsent posts. */
const MAX_UNITS = 400_000;
/** The estimated size of a stored message without its text, in UTF-16 units. */
const MESSAGE_UNITS = 100;

interface SeenRoom extends Pick<RoomModel, 'name' | 'rememberedId' | 'topic' | 'isPrivate' | 'level'> {
  readonly entries: readonly RoomEntry[];
}

export interface OfflineCopy {
  readonly nick: string;
  readonly rooms: readonly SeenRoom[];
  /** The profiles of the people in the sidebar. Authors need none here, because each saved message contains its `fullName`. */
  readonly people?: readonly Profile[];
}

/** Builds the offline copy from the model. `keptMs` gives each room's retention period, or infinity for no limit. */
export function offlineCopyOf(model: ChatModel, keptMs: (room: RoomModel) => number): OfflineCopy {
  const joined = roomsOf(model).filter((room) => isJoined(room) || isConversation(room.name));
  const loaded = joined.filter(({ entries }) => entries.length > 0).length;
  const rooms = joined.map((room) => ({
    name: room.name,
    rememberedId: room.id,
    topic: room.topic,
    isPrivate: room.isPrivate,
    level: room.level,
    entries: lastMessages(model, room, MAX_UNITS / loaded, keptMs(room)),
  }));
  const nicks = new Set([model.nick, ...rooms.flatMap(({ name }) => (isConversation(name) ? nicksIn(name) : []))]);
  return {
    nick: model.nick,
    rooms,
    people: [...nicks].flatMap((nick) => model.profiles?.search().get(fold(nick)) ?? []),
  };
}

function lastMessages({ settings, time }: ChatModel, { entries }: RoomModel, units: number, keptMs: number) {
  if (keptMs === 0) return [];
  const last: RoomEntry[] = [];
  for (let at = entries.length - 1, left = units; at >= 0 && last.length < MAX_MESSAGES; at -= 1) {
    const entry = entries.at(at);
    if (entry?.type !== 'message' || entry.deleted || entry.threadOnly || isIgnored(settings.ignored, entry)) continue;
    left -= MESSAGE_UNITS + entry.text.length + JSON.stringify(entry.cards ?? []).length;
    if (left < 0) break;
    last.unshift({ ...asPast(entry), ...(Number.isFinite(keptMs) && { expiresAt: entry.time + keptMs }) });
  }
  return last.filter((entry) => !isExpired(entry, time));
}

export function isExpired(entry: RoomEntry, now: number): boolean {
  return entry.type === 'past' && entry.expiresAt !== undefined && entry.expiresAt <= now;
}

/** Adds the offline copy to a model that has not received anything from the servers yet. */
export function withOfflineCopy(model: ChatModel, { nick, rooms, people = [] }: OfflineCopy): ChatModel {
  const byNick = new Map(people.map((one) => [fold(one.nick), one]));
  const profiles = {
    of: (who: unknown) => (typeof who === 'string' ? byNick.get(fold(who)) : undefined),
    search: () => byNick,
  };
  // Do not auto-join the default room if the offline copy has it: if the room was deleted since, the join would recreate it.
  const isDefault = (name: string) => fold(name) === fold(model.defaultRoom ?? '');
  const names = rooms.map(({ name }) => name).filter((name) => !isConversation(name));
  const assumed = names.filter((name) => isDefault(name) || !findRoom(model, name));
  const defaultRoom = names.some(isDefault) ? undefined : model.defaultRoom;
  const filled = rooms.reduce(
    (next, seen) =>
      changeRoom(next, seen.name, (room) => ({
        ...room,
        ...seen,
        entries: List.of([...seen.entries, ...room.entries]),
      })),
    { ...model, nick, profiles, defaultRoom, assumedRooms: [...model.assumedRooms, ...assumed] } as ChatModel,
  );
  const listed = rooms.flatMap(({ name }) => findRoom(filled, name) ?? []);
  return inOrder(filled, [...new Set([...listed, ...roomsOf(filled)])]);
}

/** Removes the offline copy's messages for which `isDropped` is true from the model. */
export function withoutOfflineCopy(model: ChatModel, isDropped: (entry: RoomEntry) => boolean): ChatModel {
  const change = (entry?: RoomEntry) => (entry?.type === 'past' && isDropped(entry) ? undefined : entry);
  return changeRooms(model, (room) => {
    // If the message that the room was scrolled to is removed, reset the scroll position, as for a newly opened room.
    const scrolled = change(room.entries.at(viewEnd(room) - 1)) && room.scrolled;
    return mapEntries({ ...room, scrolled }, change);
  });
}
