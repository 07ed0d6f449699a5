/** The drafts of all rooms: saved for the next window, and kept when a room is closed. Pure. */
import { isConversation } from '../../chat/names';
import { MAX_NAME_UNITS } from '../session/limits';
import { textOf } from '../terminal/input/draft';
import { addKill } from '../terminal/input/editor';
import { roomLabel } from '../text/events';
import { changeRoom, closeRoom, findRoom, NO_ROOM, notice, type WindowModel } from './model';
import type { RoomModel } from './room';

export interface RoomDraft {
  readonly name: string;
  readonly text: string;
}

/** In the order of the window's rooms. Drafts of rooms that are not open yet come last. */
export type Drafts = readonly RoomDraft[];

/** The most drafts that are saved, and the most UTF-16 units of their texts. */
export const MAX_DRAFTS = 256;
const MAX_UNITS = 1024 * 1024;

/** The drafts to save. Conversations are saved even without a draft, because nothing else shows that they were open. */
export function draftsOf({ rooms, drafts }: WindowModel): Drafts {
  const kept: RoomDraft[] = [];
  let units = 0;
  const open = rooms.map((room) => ({ name: room.name, text: draftIn(room) }));
  for (const { name, text } of [...open, ...drafts]) {
    const fits = units + text.length <= MAX_UNITS;
    if (fits) units += text.length;
    if (kept.length >= MAX_DRAFTS) break;
    // The whole file would be refused if it had such a name.
    if (name.length > MAX_NAME_UNITS) continue;
    if ((fits && text !== '') || isConversation(name)) {
      kept.push({ name, text: fits ? text : '' });
    }
  }
  return kept;
}

/** All unsent text of a room: the draft, even while a line of the history is shown, and a paste that waits for an answer. */
function draftIn({ editor }: RoomModel): string {
  const { history, historyAt, unsent, question } = editor;
  const line = textOf(editor);
  const isRecalled = historyAt < history.length;
  const parts = [
    isRecalled ? unsent : '',
    isRecalled && line === history[historyAt] ? '' : line,
    question?.type === 'paste' ? question.text : '',
  ];
  return parts.filter((part) => part !== '').join('\n');
}

/** Closes a room. Its draft goes into the kill ring. */
export function leaveRoom(model: WindowModel, name: string): WindowModel {
  const room = findRoom(model, name);
  return room ? saveDraft(closeRoom(model, name), room.name, textOf(room.editor)) : model;
}

/** What the person typed while they were in no room moves into the room that they joined. */
export function takeDraftAlong(model: WindowModel, name: string): WindowModel {
  const nowhere = findRoom(model, NO_ROOM);
  if (!nowhere) return model;
  const without = closeRoom(model, NO_ROOM);
  const room = findRoom(without, name);
  // The room already has a draft that an earlier window saved.
  if (room && textOf(room.editor) !== '') return saveDraft(without, NO_ROOM, textOf(nowhere.editor));
  return changeRoom(without, name, (same) => ({ ...same, editor: nowhere.editor }));
}

/** Puts the draft of a closed room into the kill ring. */
export function saveDraft(model: WindowModel, room: string, draft: string): WindowModel {
  if (draft.trim() === '') return model;
  const where = room === NO_ROOM ? '' : ` in ${roomLabel(room)}`;
  const told = notice(model, `your draft${where} is saved: Ctrl-Y inserts it`);
  return { ...told, kills: addKill(told.kills, draft) };
}
