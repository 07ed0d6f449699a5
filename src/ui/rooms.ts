/** Operations on the set of open rooms: find, update, open, close and show. Pure. */

import { conversationName, fold, isConversation, nicksIn } from '../chat/values/names';
import type { Recipients, RoomRef, WhichRoom } from '../chat/values/room-address';
import type { RoomEvent } from '../client/session/events';
import { sanitizeWithTabs } from '../client/text/sanitize';
import { ATTENDED_MS } from '../config/client-limits';
import { entryAt } from './messages';
import type { ChatModel, Notice } from './model';
import { newRoom, type RoomViewer, withoutOldDivider } from './room';
import type { RoomModel } from './room-model';

/** The name of the placeholder room that is shown while the user is in no room. */
export const NO_ROOM = '';
const MAX_NOTICES = 50;

/** The open rooms, in display order. */
export function roomsOf({ rooms }: ChatModel): readonly RoomModel[] {
  return [...rooms.values()];
}

/** Finds an open room by its key or its name. */
export function findRoom({ rooms, roomKeys }: ChatModel, which: number | string): RoomModel | undefined {
  return rooms.get(typeof which === 'number' ? which : (roomKeys.get(fold(which)) ?? -1));
}

/** The open room that an event or a row is about. */
export function roomOf(model: ChatModel, { room, roomId }: RoomRef): RoomModel | undefined {
  return requestedRoom(model, roomId || room);
}

/** The open room that a command or query is about. */
export function requestedRoom(model: ChatModel, which: WhichRoom): RoomModel | undefined {
  return findRoom(model, typeof which === 'string' ? which : (model.roomKeys.get(which) ?? -1));
}

/**
 * How to identify a room to the servers: by its ID if the user is a member, and otherwise as given, because only
 * members may use the ID.
 */
export function idOrName(model: ChatModel, which: WhichRoom): WhichRoom {
  const room = requestedRoom(model, which);
  return (room && !room.isKicked && !room.preview && room.id) || which;
}

/**
 * The `recipients` field with which the servers check that a direct message reaches the intended people
 * (recipients.ts). Omitted if none of them is known yet.
 */
export function recipientsOf(model: ChatModel, which: WhichRoom): { readonly recipients?: Recipients } {
  const { recipients } = requestedRoom(model, which) ?? {};
  return recipients?.some((number) => number > 0) ? { recipients } : {};
}

/** Builds a room's initial state from its saved draft and notification level. Does not add it to the model. */
export function roomToOpen({ current, drafts, draftIds, levels }: ChatModel, name: string, id = 0): RoomModel {
  if (name === current.name) return current;
  const room = newRoom(name, draftIds);
  const saved = drafts.find((each) => !each.thread && fold(each.name) === fold(name));
  const { text = '', recipients, isUrgent } = saved ?? {};
  const draft = sanitizeWithTabs(text);
  const level = levels.get(fold(name)) ?? room.level;
  return { ...room, id, recipients, isUrgent, draft, cursor: draft.length, level };
}

/** Stores an updated room in the model, and opens it if necessary. */
export function replaceRoom(model: ChatModel, before: RoomModel, room: RoomModel): ChatModel {
  if (!model.rooms.has(room.key) || room.id !== before.id || room.name !== before.name) return putRooms(model, [room]);
  const current = room.key === model.current.key ? room : model.current;
  return { ...model, rooms: new Map(model.rooms).set(room.key, room), current };
}

/** Stores or opens any number of rooms, and builds the index once. New rooms must have consecutive keys from `draftIds`. */
export function putRooms(model: ChatModel, changed: readonly RoomModel[]): ChatModel {
  const rooms = new Map(model.rooms);
  for (const room of changed) rooms.set(room.key, room);
  const roomKeys = new Map<number | string, number>();
  for (const { key, id, name } of rooms.values()) roomKeys.set(id, key).set(fold(name), key);
  const opened = changed.filter(({ key }) => !model.rooms.has(key)).map(({ name }) => fold(name));
  const drafts = model.drafts.filter(({ name, thread }) => thread || !opened.includes(fold(name)));
  const current = changed.find(({ key }) => key === model.current.key) ?? model.current;
  return { ...model, rooms, roomKeys, current, drafts, draftIds: model.draftIds + opened.length };
}

/** Changes a room, and opens it first if necessary. */
export function changeRoom(model: ChatModel, name: string, change: (room: RoomModel) => RoomModel): ChatModel {
  const room = findRoom(model, name) ?? roomToOpen(model, name);
  return replaceRoom(model, room, change(room));
}

export function changeCurrent(model: ChatModel, change: (room: RoomModel) => RoomModel): ChatModel {
  return replaceRoom(model, model.current, change(model.current));
}

/** Applies `change` to every open room. It should return the same object for a room that it does not affect. */
export function changeRooms(model: ChatModel, change: (room: RoomModel) => RoomModel): ChatModel {
  return roomsOf(model).reduce((next, room) => {
    const changed = change(room);
    return changed === room ? next : replaceRoom(next, room, changed);
  }, model);
}

/**
 * Makes the room `current` again after `threadAsCurrent` has put the open thread in its place. Use it for a change that
 * affects the room even if the user requested it in the thread.
 */
export function roomAsCurrent(model: ChatModel): ChatModel {
  const { roomOfThread: room, rooms, current } = model;
  if (!room) return model;
  const thread = rooms.get(room.key) as ChatModel['thread'];
  const restored = thread && { rooms: new Map(rooms).set(room.key, room), current: current.root ? room : current };
  return { ...model, ...restored, thread, roomOfThread: undefined };
}

/** Applies `change` to the open thread, if there is one. */
export function changeOpenThread(model: ChatModel, change: (thread: RoomModel) => RoomModel): ChatModel {
  const changed = model.thread && change(model.thread);
  return model.thread && changed !== model.thread ? { ...model, thread: { ...model.thread, ...changed } } : model;
}

/** Opens a room. Does nothing if the room is already open. */
export function openRoom(model: ChatModel, name: string): ChatModel {
  return changeRoom(model, name, (room) => room);
}

export function openRoomOf(model: ChatModel, place: RoomRef, change = (room: RoomModel) => room): ChatModel {
  return changeRoom(nameRoom(model, place), place.room, (room) => change({ ...room, id: place.roomId ?? room.id }));
}

/** Replaces the open rooms with these, in this display order. */
export function inOrder(model: ChatModel, rooms: readonly RoomModel[]): ChatModel {
  return { ...model, rooms: new Map(rooms.map((room) => [room.key, room])) };
}

/** Sorts the list as on all the user's devices: rooms first, then conversations with the latest message first. */
export function inDisplayOrder(model: ChatModel): ChatModel {
  const isDirect = ({ name }: RoomModel) => Number(isConversation(name));
  return inOrder(
    model,
    roomsOf(model).toSorted((a, b) => isDirect(a) - isDirect(b) || b.latest - a.latest),
  );
}

/**
 * Records the current name of the room with this ID, and resolves clashes with other open rooms. Called first for each
 * event and sidebar row.
 */
export function nameRoom(model: ChatModel, { room: name, roomId: id }: RoomRef): ChatModel {
  const known = roomOf(model, { room: name, roomId: id });
  if (!id || known?.name === name) return model;
  const namesake = findRoom(model, name);
  if (namesake?.id && namesake !== known) return nameRoom(releaseName(model, namesake), { room: name, roomId: id });
  const room = known ?? namesake;
  if (!room) return model;
  const named = { ...room, id, name, lostName: undefined };
  return namesake && namesake !== room ? absorb(model, named, namesake) : replaceRoom(model, room, named);
}

/**
 * After a nick change, renames the open conversations with that person that have no messages, and therefore no ID, yet.
 */
export function followNick(before: ChatModel, { author, nick: oldNick, text: newNick }: RoomEvent): ChatModel {
  const isRenamed = (nick: string) => fold(nick) === fold(oldNick);
  return roomsOf(before)
    .filter(({ id, name }) => id === 0 && isConversation(name) && nicksIn(name).some(isRenamed))
    .filter(({ recipients = [0] }) => recipients.some((number) => number === author || number === 0))
    .reduce((model, room) => {
      const name = conversationName(nicksIn(room.name).map((nick) => (isRenamed(nick) ? newNick : nick)));
      const isTaken = (findRoom(model, name) ?? room) !== room;
      return isTaken ? releaseName(model, room) : replaceRoom(model, room, { ...room, name });
    }, before);
}

/**
 * Relabels a room as, for example, "dev (old)", because its name may now belong to another room and its new name is not
 * known yet.
 */
export function releaseName(model: ChatModel, room: RoomModel): ChatModel {
  const { lostName = room.name } = room;
  let name = `${lostName} (old)`;
  for (let count = 2; (findRoom(model, name) ?? room).key !== room.key; count += 1) name = `${lostName} (old ${count})`;
  return replaceRoom(model, room, { ...room, name, lostName });
}

/** Closes `duplicate`, which is the same room as `room` but was opened under another name, and keeps what the user has written there. */
function absorb(model: ChatModel, room: RoomModel, duplicate: RoomModel): ChatModel {
  const draft = [...new Set([room.draft, duplicate.draft])].filter(Boolean).join('\n');
  const echoes = [...room.echoes, ...duplicate.echoes].filter(({ position }) => !entryAt(room, position));
  const merged = { ...room, draft, cursor: draft.length, echoes, failed: [...room.failed, ...duplicate.failed] };
  const shown = model.current === duplicate ? { ...model, current: room } : model;
  return putRooms(closeRoom(shown, duplicate.name), [merged]);
}

/** Closes a room. If it was shown, the one before it is shown instead. */
export function closeRoom(model: ChatModel, name: string): ChatModel {
  const closed = findRoom(model, name);
  if (!closed) return model;
  const all = roomsOf(model);
  const others = all.filter((room) => room !== closed);
  const { draftIds } = model;
  const without = inOrder(model, others);
  if (model.current !== closed) return without;
  const next = others[Math.max(0, all.indexOf(closed) - 1)];
  return { ...without, current: next ?? newRoom(NO_ROOM, draftIds), draftIds: draftIds + 1 };
}

/** Shows a room if it is open. */
export function showRoom(model: ChatModel, which: number | string): ChatModel {
  const room = findRoom(model, which);
  const { key } = model.current;
  if (!room || room.key === key) return model;
  if (!model.rooms.has(key)) return { ...model, current: room };
  const left = changeCurrent(model, (same) => ({
    ...withoutOldDivider(same),
    highlighted: undefined,
    opensAtUnread: true,
    isKeptUnread: false,
  }));
  return { ...left, current: room, previous: key };
}

/**
 * Shows the room that the user has chosen at once, without waiting for the servers, so that their next message cannot go to another room.
 */
export function chooseRoom(model: ChatModel, name: string): ChatModel {
  const isPlaceholder = !isConversation(name);
  const open = findRoom(model, name) ? model : changeRoom(model, name, (room) => ({ ...room, isPlaceholder }));
  return showRoom(open, name);
}

export function notice(model: ChatModel, ...lines: readonly string[]): ChatModel {
  return lines.length === 0 ? model : addNotice(model, 'info', lines.join('\n'));
}

/** Adds a notice that something was refused or has failed. Views make it stand out. */
export function errorNotice(model: ChatModel, message: string): ChatModel {
  return addNotice(model, 'error', message);
}

/**
 * Adds a notice, and removes an earlier one with the same text. Each kind has its own limit, so that hints never evict
 * an error or a secret.
 */
export function addNotice(model: ChatModel, kind: Notice['kind'], text: string): ChatModel {
  const evicted = model.notices.filter((one) => one.kind === kind).at(-MAX_NOTICES);
  const kept = model.notices.filter((one) => one.text !== text && one !== evicted);
  return { ...model, notices: [...kept, { kind, text, time: model.time }] };
}

/** Returns a hint about a command to type, for the end of a notice; '' if such hints are hidden for this user. */
export function hint({ hidesHints }: ChatModel, text: string): string {
  return hidesHints ? '' : text;
}

export function notIn(model: ChatModel, name: string): string {
  const room = findRoom(model, name)?.lostName ?? name;
  return `you are not in ${room}${hint(model, `; /join ${room}`)}`;
}

/** Whether the user can be assumed to see the messages: the UI is focused, not covered, and has finished connecting. */
export function isLooking(model: ChatModel): boolean {
  return isAttended(model) && !model.covered && !model.connecting;
}

/**
 * Whether the user is present: the window has the focus and had input recently. An abandoned window keeps the focus,
 * but must not mark anything as read.
 */
export function isAttended({ focused, time, inputAt }: ChatModel): boolean {
  return focused && Math.abs(time - inputAt) < ATTENDED_MS;
}

/** Whether messages arrive as they are posted. Otherwise they are missed ones, which are replayed after a reconnect. */
export function isUpToDate({ connection: { state } }: ChatModel): boolean {
  return state === 'online' || state === 'slowed' || state === 'no-majority';
}

/** Collects the information about the user that a room needs to count unread messages and mentions. */
export function viewerOf(model: ChatModel, room = model.current): RoomViewer {
  const { session, person, device, settings, current } = model;
  const { ignored } = settings;
  const seesEnd = isLooking(model) && isUpToDate(model) && room.key === current.key && !room.scrolled;
  return { session, person, device, ignored, seesEnd };
}
