/**
 * When lines of the log are fetched: earlier ones before somebody scrolls up to them, the last ones of a room that has none
 * yet, and those of a gap. Pure.
 */

import { isConversation } from '../../chat/names';
import type { ErrorEvent, HistoryEvent } from '../session/events';
import { andThen, ask, noEffects, type Updated } from './effects';
import { arrive, isArrival } from './goto';
import { findAfter, firstLoggedEntry, gapBefore, isLoggedEntry, messagesBefore, scrollToEnd } from './messages';
import type { ChatModel } from './model';
import { afterHistory, earlierId, earlierMessages, type RoomModel, type Scrolled } from './room';
import { changeCurrent, changeRoom, errorNotice, findRoom, NO_ROOM, replaceRoom, roomsOf, viewerOf } from './rooms';

/** How many lines are fetched at once. */
const HISTORY_MESSAGES = 100;
const GAP_MESSAGES = 500;
/** A gap of at most this many lines is filled automatically. */
const MAX_UNASKED_GAP = 1000;

const GAP = 'gap ';

/**
 * The view has scrolled the room that is shown.
 * @param scrolled undefined: to the end
 * @param reserve with no more lines than this above the last visible one, fetches earlier ones
 */
export function scrollTo(model: ChatModel, scrolled: Scrolled | undefined, reserve: number): Updated {
  const room = model.current;
  const moved = changeCurrent(model, (same) => (scrolled ? { ...same, scrolled } : scrollToEnd(same)));
  // Earlier lines are fetched long before they are visible, so that nobody waits for them.
  const above = room.entries.length - (scrolled?.below ?? 0);
  return above <= reserve ? fetchEarlier(moved) : noEffects(moved);
}

/**
 * Fetches the last lines of the room that is shown, if it has none. When a room is joined, the session reports its last lines
 * without being asked.
 */
export function fetchFirstMessages(model: ChatModel): Updated {
  const { name, entries, readThrough, earlier } = model.current;
  const isOpen = isConversation(name) || readThrough !== undefined;
  return isOpen && earlier === 'unasked' && !firstLoggedEntry(entries) ? fetchEarlier(model) : noEffects(model);
}

/** Fetches the last lines of all rooms that the person was in before the chat opened, so that unread lines are counted. */
export function fetchLastMessages(model: ChatModel): Updated {
  const own = roomsOf(model).filter(({ name, readThrough }) => readThrough !== undefined || isConversation(name));
  return own.reduce<Updated>((done, room) => andThen(done, (next) => fetchEarlier(next, room)), noEffects(model));
}

function fetchEarlier(model: ChatModel, room = model.current): Updated {
  if (room.name === NO_ROOM || earlierMessages(room) !== 'maybe') return noEffects(model);
  const asked = changeRoom(model, room.name, (same) => ({ ...same, earlier: 'asked' }));
  const oldest = firstLoggedEntry(room.entries);
  // A presence line has the index of the message before it, and that message is needed, too.
  const before = oldest ? oldest.index + (oldest.type === 'message' ? 0 : 1) : 0;
  const question = { type: 'history', room: room.name, before, limit: HISTORY_MESSAGES } as const;
  return { model: asked, effects: [ask(question, earlierId(room.name))] };
}

/** Fetches the nearest gap above the last visible line. @returns undefined if there is none */
export function fetchNearestGap(model: ChatModel): Updated | undefined {
  const room = model.current;
  const last = room.entries.length - 1 - (room.scrolled?.below ?? 0);
  for (let at = last; at > 0; at -= 1) if (gapBefore(room, at) > 0) return fetchGap(model, room, at);
  return undefined;
}

/** Fetches the gap before a room's last line, unless it is very long. */
export function fetchNewGap(room: RoomModel): Updated<RoomModel> {
  const at = room.entries.length - 1;
  const gap = gapBefore(room, at);
  return gap > 0 && gap <= MAX_UNASKED_GAP ? askForGap(room, at, 'last') : noEffects(room);
}

/** Fetches the last lines of the gap before a line; or its first ones, for somebody who reads down to it. */
export function fetchGap(model: ChatModel, room: RoomModel, at: number, part: 'first' | 'last' = 'last'): Updated {
  const { model: asked, effects } = askForGap(room, at, part);
  return { model: asked === room ? model : replaceRoom(model, room, asked), effects };
}

function askForGap(room: RoomModel, at: number, part: 'first' | 'last'): Updated<RoomModel> {
  const entry = room.entries.at(at);
  if (!isLoggedEntry(entry) || room.gapAsked !== undefined || messagesBefore(entry) <= room.deletedThrough)
    return noEffects(room);
  const gap = gapBefore(room, at);
  const limit = Math.min(gap, GAP_MESSAGES);
  const firstEnd = Math.max(messagesBefore(entry) - gap, room.deletedThrough) + limit;
  const before = (part === 'first' ? Math.min(firstEnd, messagesBefore(entry)) : messagesBefore(entry)) + 1;
  return {
    model: { ...room, gapAsked: before },
    effects: [ask({ type: 'history', room: room.name, before, limit }, GAP + room.name)],
  };
}

/** Adds lines that were fetched, here or by `/goto`. */
export function onHistory(model: ChatModel, event: HistoryEvent): Updated {
  const before = findRoom(model, event.room);
  if (!before) return noEffects(model);
  const isForGoto = isArrival(model, event);
  const viewer = viewerOf(model, before);
  // The first lines of a room were said before anybody looked. For `/goto`, unread lines are counted only when the destination
  // is visible.
  const seesEnd = isForGoto || (viewer.seesEnd && firstLoggedEntry(before.entries) !== undefined);
  const next = replaceRoom(model, before, afterHistory(before, event, { ...viewer, seesEnd }));
  if (isForGoto) return arrive(next, event);
  return event.id === GAP + before.name ? continueGap(next, event) : noEffects(next);
}

/** Fetches the next part of a gap, unless no lines came or too many are still missing. */
function continueGap(model: ChatModel, { room: name, messages, more }: HistoryEvent): Updated {
  const before = findRoom(model, name) as RoomModel;
  const [first] = messages;
  const reached = first ? messagesBefore(first) : (before.gapAsked ?? 0) - 1;
  const deletedThrough = more ? before.deletedThrough : Math.max(before.deletedThrough, reached);
  const room = { ...before, gapAsked: undefined, deletedThrough };
  const next = replaceRoom(model, before, room);
  const at = findAfter(room.entries, reached);
  const gap = at === undefined ? 0 : gapBefore(room, at);
  if (!first || at === undefined || gap === 0 || gap > MAX_UNASKED_GAP) return noEffects(next);
  return fetchGap(next, room, at);
}

/** Lines could not be fetched. They can be asked for again. @returns undefined if the error is about something else */
export function onFetchError(model: ChatModel, { id = '', code, message }: ErrorEvent): ChatModel | undefined {
  const room = roomsOf(model).find(({ name, earlier }) => earlier === 'asked' && id === earlierId(name));
  if (room) {
    const isNew = code === 'no-such-room';
    const next = changeRoom(model, room.name, (same) => ({ ...same, earlier: isNew ? 'none' : 'unasked' }));
    // A conversation exists only from its first message on. Until then it is no error that the server does not know it.
    return isNew && isConversation(room.name) ? next : errorNotice(next, `error: ${message}`);
  }
  const withGap = roomsOf(model).find(({ name }) => id === GAP + name);
  if (!withGap) return undefined;
  return errorNotice(
    changeRoom(model, withGap.name, (same) => ({ ...same, gapAsked: undefined })),
    `error: ${message}`,
  );
}
