/** Drafts: the unsent text of each room. They are saved for the next run, and survive the closing of their room. Pure. */

import { fold, roomLabel } from '../chat/values/names';
import { sanitizeWithTabs } from '../client/text/sanitize';
import { MAX_NAME_UNITS } from '../config/client-limits';
import type { ChatModel, Drafts, RoomDraft } from './model';
import type { RoomModel } from './room-model';
import {
  changeRoom,
  chooseRoom,
  closeRoom,
  findRoom,
  NO_ROOM,
  notice,
  putRooms,
  replaceRoom,
  requestedRoom,
  roomsOf,
} from './rooms';

/** Max drafts that are saved for the next run. */
export const MAX_DRAFTS = 256;
/** Max total length of the saved drafts, in UTF-16 units. */
const MAX_UNITS = 1024 * 1024;
export const REPLY_PREFIX = /^\/reply #([1-9]\d{0,14}) /;

/** Sets a room's draft and cursor, and closes the completion menu. */
export function setDraft(model: ChatModel, draft: string, cursor: number, room = model.current): ChatModel {
  const id = room.id || (room.rememberedId ?? 0);
  return { ...replaceRoom(model, room, { ...room, id, draft, cursor }), menu: undefined };
}

/** A copy of the model with this text as the current room's draft. */
export function withDraft(model: ChatModel, { text, cursor }: { text: string; cursor: number }): ChatModel {
  return { ...model, current: { ...model.current, draft: text, cursor } };
}

/**
 * The drafts to save.
 * @param unsentIn returns the text to save for a room; a UI overrides it if it keeps unsent text outside `room.draft`
 */
export function draftsOf(model: ChatModel, unsentIn = (room: RoomModel) => room.draft): Drafts {
  const kept: RoomDraft[] = [];
  let units = 0;
  const open = roomsOf(model).map((room) => draftOf(room, unsentIn(room)));
  if (model.thread) open.push(draftOf(model.thread, unsentIn(model.thread)));
  for (const draft of [...mergeDrafts(open.filter((one) => one.text !== '')), ...model.drafts]) {
    const { name, text } = draft;
    const fits = units + text.length <= MAX_UNITS;
    if (fits) units += text.length;
    if (kept.length >= MAX_DRAFTS) break;
    // Skip an overlong name, because it would make the whole file of drafts fail validation when it is loaded.
    if (name.length > MAX_NAME_UNITS) continue;
    if (fits && text !== '') kept.push(draft);
  }
  return kept;
}

/** Joins the drafts of each room or thread into one, with a line for each. */
export function mergeDrafts(drafts: Drafts): Drafts {
  const merged = new Map<string, RoomDraft>();
  for (const draft of drafts) {
    const key = keyOf(draft);
    const before = merged.get(key);
    merged.set(key, before ? { ...before, ...draft, text: `${before.text}\n${draft.text}` } : draft);
  }
  return [...merged.values()];
}

function keyOf({ name, thread }: RoomDraft): string {
  return JSON.stringify([fold(name), thread]);
}

/**
 * A three-way merge of the model's drafts with those that another tab may have changed.
 * @param base the stored drafts as this tab last saw them
 * @returns the model with the other tab's changes, and the drafts to store
 */
export function reconcileDrafts(before: ChatModel, base: Drafts, stored: Drafts) {
  const byKey = (drafts: Drafts) => new Map(mergeDrafts(drafts).map((draft) => [keyOf(draft), draft]));
  const old = byKey(base);
  const ours = byKey(draftsOf(before));
  const theirs = byKey(stored);
  const drafts: RoomDraft[] = [];
  let model = before;
  for (const key of new Set([...theirs.keys(), ...ours.keys()])) {
    const our = ours.get(key);
    const their = theirs.get(key);
    const text = mergeTexts(old.get(key)?.text, our?.text, their?.text);
    const isSwitchedHere = our && (!their || our.isUrgent !== old.get(key)?.isUrgent);
    const isUrgent = text === '' ? undefined : (isSwitchedHere ? our : their)?.isUrgent;
    const draft = { ...their, ...our, text, isUrgent } as RoomDraft;
    if (text !== '') drafts.push(draft);
    // Another tab may have saved a draft under a room's new name before this tab learned of the rename. Move it to the
    // room now.
    const isUnplaced = !draft.thread && findRoom(model, draft.name) && before.drafts.some((one) => keyOf(one) === key);
    if (text !== (our?.text ?? '') || isUrgent !== our?.isUrgent || isUnplaced) model = placeDraft(model, draft);
  }
  return { model, drafts };
}

/** A three-way merge of one draft's text. If both tabs have changed it, both versions are kept. */
function mergeTexts(base = '', ours = '', theirs = ''): string {
  if (theirs === base) return ours;
  if (ours === base || theirs.startsWith(ours)) return theirs;
  return ours.startsWith(theirs) ? ours : `${theirs}\n${ours}`;
}

function placeDraft(before: ChatModel, saved: RoomDraft): ChatModel {
  const { text, recipients, isUrgent } = saved;
  const isTarget = (room: RoomModel) => keyOf(draftOf(room, '')) === keyOf(saved);
  const fields = { draft: text, cursor: text.length, isUrgent, ...(recipients && { recipients }) };
  const model = { ...before, drafts: before.drafts.filter((one) => keyOf(one) !== keyOf(saved)) };
  if (model.thread && isTarget(model.thread)) return { ...model, thread: { ...model.thread, ...fields } };
  const [room, ...namesakes] = roomsOf(model).filter(isTarget);
  if (room)
    return putRooms(model, [{ ...room, ...fields }, ...namesakes.map((one) => ({ ...one, draft: '', cursor: 0 }))]);
  return text === '' ? model : { ...model, drafts: [saved, ...model.drafts] };
}

/**
 * Formats a text for the input line, with a `/reply` prefix if it is a reply.
 * @param target the index of the message that it replies to
 */
export function replyDraft(text: string, target: number | undefined): string {
  return target ? `/reply #${target} ${text}` : text;
}

/**
 * Puts a text that was not sent back into the draft of its room or thread, below whatever the user has typed there since. A draft can reply
 * to only one message. If the two texts reply to different messages, the second `/reply` prefix stays in the text, where the user sees it.
 */
export function returnToDraft(model: ChatModel, unsent: RoomDraft): ChatModel {
  if (unsent.text === '') return model;
  const present = draftsOf(model).find((one) => keyOf(one) === keyOf(unsent));
  if (!present) return placeDraft(model, unsent);
  const [prefix = ''] = REPLY_PREFIX.exec(present.text) ?? REPLY_PREFIX.exec(unsent.text) ?? [];
  const lines = [present, unsent].map(({ text }) => (text.startsWith(prefix) ? text.slice(prefix.length) : text));
  return placeDraft(model, { ...present, ...unsent, text: prefix + lines.join('\n') });
}

/** The saved form of a room's or thread's draft. */
export function draftOf({ id, name, lostName, root, recipients, isUrgent }: RoomModel, text: string): RoomDraft {
  return {
    name: lostName ?? name,
    text,
    ...(recipients && { recipients }),
    ...(isUrgent && { isUrgent }),
    ...(root && { thread: { roomId: id, root } }),
  };
}

/**
 * Moves a thread's draft to the room of the same name if the saved room ID no longer exists. That happens after an
 * import, which renumbers rooms and messages.
 */
export function rescueThreadDraft(model: ChatModel, saved: RoomDraft): ChatModel {
  const room = findRoom(model, saved.name);
  if (!room?.id || !saved.thread?.roomId || requestedRoom(model, saved.thread.roomId)) return model;
  const text = [room.draft, sanitizeWithTabs(saved.text).replace(REPLY_PREFIX, '')].filter(Boolean).join('\n');
  return setDraft({ ...model, drafts: model.drafts.filter((one) => one !== saved) }, text, text.length, room);
}

/** Closes a room, and keeps its draft and that of its open thread. */
export function leaveRoom(model: ChatModel, name: string): ChatModel {
  const room = findRoom(model, name);
  if (!room) return model;
  const thread = model.thread?.key === room.key ? model.thread : undefined;
  const closed = closeRoom(thread ? { ...model, thread: { ...thread, draft: '' } } : model, name);
  return keepOrphanedDraft(closed, room.name, [room.draft, thread?.draft].filter(Boolean).join('\n'));
}

/**
 * Closes a room that the user is no longer in. If they are typing in it, an empty placeholder of the room stays on the
 * screen. Otherwise the next room would be shown, and the rest of their message would go there.
 * @param isChosen whether to keep the placeholder even if the user has typed nothing
 */
export function loseRoom(model: ChatModel, name: string, isChosen = false): ChatModel {
  const { current, thread } = model;
  const stays = findRoom(model, name) === current && (isChosen || current.draft || thread?.draft);
  return stays ? chooseRoom(leaveRoom(model, name), current.name) : leaveRoom(model, name);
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
