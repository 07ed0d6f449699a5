/**
 * Previews: public rooms that the user reads without joining. Only members get a room's events, so a preview subscribes to
 * `revisions`, and fetches its messages again when they have changed. It closes when the user leaves it. Pure.
 */

import type { RowOf } from '../chat/api/queries';
import { roomLabel } from '../chat/values/names';
import type { AnswerEvent } from '../client/session/events';
import { loseRoom } from './drafts';
import { noEffects, sendQuery, type Updated } from './effects';
import { HISTORY_MESSAGES } from './fetch-messages';
import { messagesIn } from './messages';
import type { ChatModel } from './model';
import { changeCurrent, changeRoom, closeRoom, findRoom, nameRoom, notice, showRoom } from './rooms';
import { aboveFloor, isIdle } from './sidebar';

/** Shows a room, as a preview unless it is open already. */
export function showPreview(model: ChatModel, { name, topic }: RowOf<'rooms'>): ChatModel {
  const open = findRoom(model, name);
  if (open && !open.isPlaceholder) return showRoom(model, name);
  const preview = { position: model.position };
  const opened = changeRoom(model, name, (room) => ({ ...room, topic, preview, isPlaceholder: false }));
  return showRoom(opened, name);
}

/**
 * Closes the preview or placeholder that the user has just switched away from, unless it has a draft or an unsent post.
 */
export function closeLeftPreview({ current: was }: ChatModel, model: ChatModel): ChatModel {
  const room = findRoom(model, was.key);
  const isTemporary = room?.preview ?? room?.isPlaceholder;
  return room && isTemporary && isIdle(model, room) && room.failed.length === 0 ? closeRoom(model, room.name) : model;
}

/** Fetches the latest page after any event in the previewed room, and all loaded pages after an edit or a deletion. */
export function refreshPreview(model: ChatModel, { args, rows }: AnswerEvent<'revisions'>): Updated {
  const { id, name, preview, entries } = model.current;
  if (!preview || !args.ids.includes(id)) return noEffects(model);
  const row = rows.find((one) => one.id === id);
  if (!row) return noEffects(notice(loseRoom(model, name, true), `you can no longer read ${roomLabel(name)}`));
  const next = changeCurrent(nameRoom(model, { room: row.name, roomId: id }), (room) => ({
    ...aboveFloor(room, row.floor),
    topic: row.topic,
    quoted: new Map(),
    preview: { position: row.latest },
  }));
  if (row.latest <= preview.position) return noEffects(next);
  const outdated = row.position > preview.position ? messagesIn(entries) : [];
  const pageEnds = new Set(outdated.map(({ index }) => Math.ceil(index / HISTORY_MESSAGES) * HISTORY_MESSAGES + 1));
  const { thread } = model;
  // Reopen the thread only after an edit or a deletion, because reopening loses its scroll position.
  const wantedThread = thread && outdated[0] && { room: row.name, index: thread.highlighted ?? thread.root };
  return {
    model: { ...next, wantedThread, thread: thread?.later === 'none' ? { ...thread, later: 'maybe' } : thread },
    effects: [...pageEnds, 0].map((before) =>
      sendQuery({ type: 'history', room: row.name, before, limit: HISTORY_MESSAGES }),
    ),
  };
}
