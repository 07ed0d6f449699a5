/** Operations on the set of open rooms: find, update, open, close and show. Pure. */
import { fold, isConversation } from '../../chat/names';
import { sanitizeWithTabs } from '../text/sanitize';
import { appendNotice, type NoticeEntry } from './messages';
import type { ChatModel } from './model';
import { conversationOf, newRoom, type RoomModel, type RoomViewer, withConversation, withoutOldDivider } from './room';

/** The name of the placeholder room that is shown while the user is in no room. It holds only notices. */
export const NO_ROOM = '';

/** The open rooms, in display order. */
export function roomsOf({ rooms }: ChatModel): readonly RoomModel[] {
  return [...rooms.values()];
}

/** Finds an open room by its name or key. */
export function findRoom({ rooms }: ChatModel, name: string): RoomModel | undefined {
  return rooms.get(fold(name));
}

/** Finds an open room by its `draftId`, which stays the same when the room is renamed. */
export function roomWithId(model: ChatModel, id: number): RoomModel | undefined {
  return roomsOf(model).find(({ draftId }) => draftId === id);
}

/** Builds a room's initial state from its saved draft and notification level. Does not add it to the model. */
export function roomToOpen({ current, drafts, draftIds, levels }: ChatModel, name: string): RoomModel {
  const room = newRoom(name, draftIds);
  if (room.key === current.key) return current;
  const draft = sanitizeWithTabs(drafts.find((each) => fold(each.name) === room.key)?.text ?? '');
  return { ...room, draft, cursor: draft.length, level: levels.get(room.key) ?? room.level };
}

/** Stores an updated room in the model, and opens it if necessary. All updates of a room go through this function. */
export function replaceRoom(model: ChatModel, before: RoomModel, room: RoomModel): ChatModel {
  const rooms = new Map(model.rooms).set(room.key, room);
  const current = room.key === model.current.key ? room : model.current;
  const newlyRead = room.root || room.readThrough === before.readThrough ? model.newlyRead : [...model.newlyRead, room];
  const next = { ...model, rooms, current, newlyRead };
  if (rooms.size === model.rooms.size) return next;
  return { ...next, drafts: model.drafts.filter(({ name }) => fold(name) !== room.key), draftIds: model.draftIds + 1 };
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

/** Undoes `threadAsCurrent`, for a change that is about the room even if it was requested in the thread. */
export function roomAsCurrent(model: ChatModel): ChatModel {
  const { roomOfThread: room, rooms, current } = model;
  if (!room) return model;
  const thread = rooms.get(room.key) as ChatModel['thread'];
  const restored = thread && { rooms: new Map(rooms).set(room.key, room), current: current.root ? room : current };
  return { ...model, ...restored, thread, roomOfThread: undefined };
}

/** Applies `change` to the open thread, if there is one. */
export function changeOpenThread(model: ChatModel, change: (thread: RoomModel) => RoomModel): ChatModel {
  return model.thread ? { ...model, thread: { ...model.thread, ...change(model.thread) } } : model;
}

/** Opens a room. Does nothing if the room is already open. */
export function openRoom(model: ChatModel, name: string): ChatModel {
  return changeRoom(model, name, (room) => room);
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

/** Gives an open direct conversation its present name, which changes when a participant changes their nick. */
export function withCurrentName(
  model: ChatModel,
  { room, conversation }: { readonly room: string; readonly conversation?: number },
): ChatModel {
  if (!conversation || findRoom(model, room)) return model;
  const known = roomsOf(model).find((one) => conversationOf(one) === conversation);
  return known ? renameRoom(model, known.name, room) : model;
}

/** Renames a room or conversation. If one with the new name is open, the two are merged at the earlier place in the list. */
export function renameRoom(model: ChatModel, from: string, to: string): ChatModel {
  const [room, other] = [findRoom(model, from), findRoom(model, to)];
  if (!room) return model;
  if (room === other) return replaceRoom(model, room, { ...room, name: to });
  const all = roomsOf(model);
  const [first = room, second] = all.filter((each) => each === room || each === other);
  const renamed = { ...(second ? withConversation(first, second) : first), key: fold(to), name: to };
  const rooms = all.filter((each) => each !== second).map((each) => (each === first ? renamed : each));
  const current = model.current === room || model.current === other ? renamed : model.current;
  // The name of a closed thread's draft ends with the key of its room.
  const drafts = model.drafts.map(({ name, text }) => ({
    name: name.endsWith(` ${room.key}`) ? name.slice(0, -room.key.length) + renamed.key : name,
    text,
  }));
  return { ...inOrder(model, rooms), current, drafts, newlyRead: [...model.newlyRead, renamed] };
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
export function showRoom(model: ChatModel, name: string): ChatModel {
  const room = findRoom(model, name);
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

/** Shows notices to the user. They go into the current room's timeline, unless the view displays notices separately. */
export function notice(model: ChatModel, ...texts: readonly string[]): ChatModel {
  return texts.reduce((next, text) => withNotice(next, { type: 'notice', text, time: model.time }), model);
}

/** Adds a notice that something was refused or has failed. Views make it stand out. @param label precedes it only in a timeline */
export function errorNotice(model: ChatModel, message: string, label = ''): ChatModel {
  const text = label && !model.notices ? `${label}: ${message}` : message;
  return withNotice(model, { type: 'notice', text, time: model.time, isError: true });
}

export function withNotice(model: ChatModel, entry: NoticeEntry): ChatModel {
  if (model.notices) return { ...model, notices: [...model.notices, entry] };
  return changeCurrent(model, (room) => appendNotice(room, entry, entry.text));
}

/** The end of a notice that mentions a command to type; '' if the user gets no such hints. */
export function hint({ hidesHints }: ChatModel, text: string): string {
  return hidesHints ? '' : text;
}

export function notIn(model: ChatModel, room: string): string {
  return `you are not in ${room}${hint(model, `; /join ${room}`)}`;
}

/** Whether the user can be assumed to see the messages: the UI is focused, not covered, and has finished connecting. */
export function isLooking({ focused, covered, connecting }: ChatModel): boolean {
  return focused && !covered && !connecting;
}

/** Whether messages arrive as they are posted. Otherwise they are missed ones, which are replayed after a reconnect. */
export function isUpToDate({ connection: { state } }: ChatModel): boolean {
  return state === 'online' || state === 'slowed' || state === 'no-majority';
}

/** Collects the information about the user that a room needs to count unread messages and mentions. */
export function viewerOf(model: ChatModel, room = model.current): RoomViewer {
  const { session, nick, person, settings, current } = model;
  const { ignored } = settings;
  const seesEnd = isLooking(model) && isUpToDate(model) && room.key === current.key && !room.scrolled;
  return { session, nick, person, ignored, seesEnd };
}
