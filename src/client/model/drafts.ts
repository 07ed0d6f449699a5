/** Drafts: the unsent text of each room. They are saved for the next run, and survive the closing of their room. Pure. */

import { fold, roomLabel } from '../../chat/names';
import { MAX_NAME_UNITS } from '../../config/client-limits';
import type { ChatModel, Drafts, RoomDraft } from './model';
import type { RoomModel } from './room-model';
import { changeRoom, closeRoom, findRoom, NO_ROOM, notice, replaceRoom, roomsOf } from './rooms';

/** Max drafts that are saved for the next run. */
export const MAX_DRAFTS = 256;
/** Max total length of the saved drafts, in UTF-16 units. */
const MAX_UNITS = 1024 * 1024;

/** Sets a room's draft and cursor, and closes the completion menu. */
export function setDraft(model: ChatModel, draft: string, cursor: number, room = model.current): ChatModel {
  return { ...replaceRoom(model, room, { ...room, draft, cursor }), menu: undefined };
}

/**
 * The drafts to save.
 * @param unsentIn returns the text to save for a room; a UI overrides it if it keeps unsent text outside `room.draft`
 */
export function draftsOf(model: ChatModel, unsentIn = (room: RoomModel) => room.draft): Drafts {
  const kept: RoomDraft[] = [];
  let units = 0;
  const open = roomsOf(model).map((room) => ({ name: room.lostName ?? room.name, text: unsentIn(room) }));
  if (model.thread) open.push({ name: threadDraftName(model.thread), text: unsentIn(model.thread) });
  for (const { name, text } of [...mergeDrafts(open.filter((one) => one.text !== '')), ...model.drafts]) {
    const fits = units + text.length <= MAX_UNITS;
    if (fits) units += text.length;
    if (kept.length >= MAX_DRAFTS) break;
    // Skip an overlong name, because it would make the whole file of drafts fail validation when it is loaded.
    if (name.length > MAX_NAME_UNITS) continue;
    if (fits && text !== '') kept.push({ name, text });
  }
  return kept;
}

/** Joins the drafts of each room into one, with a line for each. */
export function mergeDrafts(drafts: Drafts): Drafts {
  const merged = new Map<string, RoomDraft>();
  for (const { name, text } of drafts) {
    const before = merged.get(fold(name));
    merged.set(fold(name), { name, text: before ? `${before.text}\n${text}` : text });
  }
  return [...merged.values()];
}

/** The name under which the draft of a thread is saved. No room has such a name. */
export function threadDraftName({ id, name, root }: RoomModel): string {
  return `thread ${root} ${id || fold(name)}`;
}

/** Closes a room, and keeps its draft and that of its open thread. */
export function leaveRoom(model: ChatModel, name: string): ChatModel {
  const room = findRoom(model, name);
  if (!room) return model;
  const thread = model.thread?.key === room.key ? model.thread : undefined;
  const closed = closeRoom(thread ? { ...model, thread: { ...thread, draft: '' } } : model, name);
  return keepOrphanedDraft(closed, room.name, [room.draft, thread?.draft].filter(Boolean).join('\n'));
}

/** Moves a draft that the user typed while in no room into the room that they have joined. */
export function moveDraftToRoom(model: ChatModel, name: string): ChatModel {
  const nowhere = findRoom(model, NO_ROOM);
  if (!nowhere) return model;
  const { draft, cursor, draftId } = nowhere;
  const without = closeRoom(model, NO_ROOM);
  // Do not overwrite a draft that the room has from the previous run.
  if (findRoom(without, name)?.draft) return keepOrphanedDraft(without, NO_ROOM, draft);
  return changeRoom(without, name, (room) => ({ ...room, draft, cursor, draftId }));
}

export function keepOrphanedDraft(model: ChatModel, room: string, text: string): ChatModel {
  if (text.trim() === '') return model;
  const where = room === NO_ROOM ? '' : ` in ${roomLabel(room)}`;
  return { ...notice(model, `your draft${where} is saved: Ctrl-Y inserts it`), orphanedDraft: { text } };
}
