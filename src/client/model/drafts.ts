/** Unsent text: each room has its draft. Drafts are saved for the next time, and kept when a room is closed. Pure. */
import { isConversation, roomLabel } from '../../chat/names';
import { MAX_NAME_UNITS } from '../session/limits';
import type { ChatModel } from './model';
import type { RoomModel } from './room';
import { changeRoom, closeRoom, findRoom, NO_ROOM, notice, replaceRoom, roomsOf } from './rooms';

/** Drafts that no open room has. */
export interface ClosedDrafts {
  /** Saved drafts of rooms that are not open yet. */
  readonly drafts: Drafts;
  /** The last draft that lost its room. The person can insert it elsewhere. */
  readonly orphanedDraft: { readonly text: string } | undefined;
  /** The `draftId` of the next room. */
  readonly draftIds: number;
}

export interface RoomDraft {
  readonly name: string;
  readonly text: string;
}

/** In the order of the rooms. Drafts of rooms that are not open yet come last. */
export type Drafts = readonly RoomDraft[];

/** The most drafts that are saved, and the most UTF-16 units of their texts. */
export const MAX_DRAFTS = 256;
const MAX_UNITS = 1024 * 1024;

/** The person has changed a draft, or moved the cursor in it. That ends a completion. */
export function setDraft(model: ChatModel, draft: string, cursor: number, room = model.current): ChatModel {
  return { ...replaceRoom(model, room, { ...room, draft, cursor }), menu: undefined };
}

/**
 * The drafts to save. Conversations are saved even without a draft, because nothing else shows that they were open.
 * @param unsentIn for a view that has more unsent text than the draft
 */
export function draftsOf(model: ChatModel, unsentIn = (room: RoomModel) => room.draft): Drafts {
  const kept: RoomDraft[] = [];
  let units = 0;
  const open = roomsOf(model).map((room) => ({ name: room.name, text: unsentIn(room) }));
  for (const { name, text } of [...open, ...model.drafts]) {
    const fits = units + text.length <= MAX_UNITS;
    if (fits) units += text.length;
    if (kept.length >= MAX_DRAFTS) break;
    // The whole file would be refused if it had such a name.
    if (name.length > MAX_NAME_UNITS) continue;
    if ((fits && text !== '') || isConversation(name)) kept.push({ name, text: fits ? text : '' });
  }
  return kept;
}

/** Closes a room, and keeps its draft. */
export function leaveRoom(model: ChatModel, name: string): ChatModel {
  const room = findRoom(model, name);
  return room ? keepOrphanedDraft(closeRoom(model, name), room.name, room.draft) : model;
}

/** What the person typed while they were in no room moves into the room that they joined. */
export function takeDraftAlong(model: ChatModel, name: string): ChatModel {
  const nowhere = findRoom(model, NO_ROOM);
  if (!nowhere) return model;
  const { draft, cursor, draftId } = nowhere;
  const without = closeRoom(model, NO_ROOM);
  // The room already has a draft from last time.
  if (findRoom(without, name)?.draft) return keepOrphanedDraft(without, NO_ROOM, draft);
  return changeRoom(without, name, (room) => ({ ...room, draft, cursor, draftId }));
}

export function keepOrphanedDraft(model: ChatModel, room: string, text: string): ChatModel {
  if (text.trim() === '') return model;
  const where = room === NO_ROOM ? '' : ` in ${roomLabel(room)}`;
  return { ...notice(model, `your draft${where} is saved: Ctrl-Y inserts it`), orphanedDraft: { text } };
}
