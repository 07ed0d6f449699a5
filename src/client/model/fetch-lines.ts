/**
 * When lines of the log are fetched: earlier ones before somebody scrolls up to them, the last ones of a room that has none
 * yet, and those of a gap. Pure.
 */
import { isConversation } from '../../chat/names';
import type { ErrorEvent, HistoryEvent } from '../session/events';
import { paneOf } from '../terminal/view/layout';
import { scrollBy } from '../terminal/view/room-view';
import { arrive, isArrival } from './goto';
import { findAfter, firstLogLine, gapBefore, isLogLine, linesBefore, scrollToEnd } from './lines';
import {
  andThen,
  ask,
  changeRoom,
  currentRoom,
  findRoom,
  NO_ROOM,
  noEffects,
  notice,
  readerOf,
  type Updated,
  type WindowModel,
} from './model';
import { earlierId, earlierLines, type RoomModel, roomAfter, type Scrolled } from './room';

/** How many lines are fetched at once. */
const HISTORY_LINES = 100;
const GAP_LINES = 500;
/** A gap of at most this many lines is filled automatically. */
const MAX_UNASKED_GAP = 1000;

const GAP = 'gap ';

/** Scrolls the room that is shown. @param rows positive: up */
export function scroll(model: WindowModel, rows: number): Updated {
  const pane = paneOf(model);
  return scrollTo(model, scrollBy(currentRoom(model), rows, pane), rows > 0 ? 3 * pane.height : -1);
}

/** @param scrolled undefined: to the end @param reserve with no more lines than this above the last visible one, fetches earlier ones */
export function scrollTo(model: WindowModel, scrolled: Scrolled | undefined, reserve: number): Updated {
  const room = currentRoom(model);
  const moved = changeRoom(model, room.name, (same) => (scrolled ? { ...same, scrolled } : scrollToEnd(same)));
  // Earlier lines are fetched long before they are visible, so that nobody waits for them.
  const above = room.lines.length - (scrolled?.below ?? 0);
  return above <= reserve ? fetchEarlier(moved, HISTORY_LINES) : noEffects(moved);
}

/**
 * Fetches the last lines of the room that is shown, if it has none. When a room is joined, the session reports its last lines
 * without being asked.
 */
export function fetchFirstLines(model: WindowModel): Updated {
  const { name, lines, readThrough, earlier } = currentRoom(model);
  const isOpen = isConversation(name) || readThrough !== undefined;
  return isOpen && earlier === 'unasked' && !firstLogLine(lines)
    ? fetchEarlier(model, HISTORY_LINES)
    : noEffects(model);
}

/**
 * Fetches the last lines of all rooms that the person was in before this window opened, so that unread lines are counted, and
 * conversations get the present nick of the other person.
 */
export function fetchLastLines(model: WindowModel): Updated {
  const own = model.rooms.filter(({ name, readThrough }) => readThrough !== undefined || isConversation(name));
  return own.reduce((done, room) => andThen(done, (next) => fetchEarlier(next, HISTORY_LINES, room)), noEffects(model));
}

/** `/history`: fetches as many earlier lines as the person asked for. */
export function fetchHistory(model: WindowModel, limit: number): Updated {
  if (earlierLines(currentRoom(model)) === 'none') return noEffects(notice(model, 'there are no earlier lines here'));
  return fetchEarlier(notice(model, 'loading earlier lines: scroll up with PgUp'), limit);
}

function fetchEarlier(model: WindowModel, limit: number, room = currentRoom(model)): Updated {
  if (room.name === NO_ROOM || earlierLines(room) !== 'maybe') return noEffects(model);
  const asked = changeRoom(model, room.name, (same) => ({ ...same, earlier: 'asked' }));
  const oldest = firstLogLine(room.lines);
  // A presence line has the index of the message before it, and that message is needed, too.
  const before = oldest ? oldest.index + (oldest.type === 'message' ? 0 : 1) : 0;
  const question = { type: 'history', room: room.name, before, limit } as const;
  return { model: asked, effects: [ask(question, earlierId(room.name))] };
}

/** Fetches the nearest gap above the last visible line. @returns undefined if there is none */
export function fetchNearestGap(model: WindowModel): Updated | undefined {
  const room = currentRoom(model);
  const last = room.lines.length - 1 - (room.scrolled?.below ?? 0);
  for (let at = last; at > 0; at -= 1) if (gapBefore(room, at) > 0) return fetchGap(model, room, at);
  return undefined;
}

/** Fetches the gap before a room's last line, unless it is very long. */
export function fetchNewGap(model: WindowModel, name: string): Updated {
  const room = findRoom(model, name);
  const at = room ? room.lines.length - 1 : 0;
  const gap = room ? gapBefore(room, at) : 0;
  return room && gap > 0 && gap <= MAX_UNASKED_GAP ? fetchGap(model, room, at) : noEffects(model);
}

/** Fetches the last lines of the gap before a line; or its first ones, for somebody who reads down to it. */
export function fetchGap(model: WindowModel, room: RoomModel, at: number, part: 'first' | 'last' = 'last'): Updated {
  const line = room.lines.at(at);
  if (!isLogLine(line) || room.gapAsked !== undefined || linesBefore(line) <= room.deletedThrough)
    return noEffects(model);
  const gap = gapBefore(room, at);
  const limit = Math.min(gap, GAP_LINES);
  const firstEnd = Math.max(linesBefore(line) - gap, room.deletedThrough) + limit;
  const before = (part === 'first' ? Math.min(firstEnd, linesBefore(line)) : linesBefore(line)) + 1;
  const asked = changeRoom(model, room.name, (same) => ({ ...same, gapAsked: before }));
  return { model: asked, effects: [ask({ type: 'history', room: room.name, before, limit }, GAP + room.name)] };
}

/** Adds lines that were fetched, here or by `/goto`. */
export function onHistory(model: WindowModel, event: HistoryEvent): Updated {
  const before = findRoom(model, event.room);
  if (!before) return noEffects(model);
  const isForGoto = isArrival(model, event);
  const reader = readerOf(model, event.room);
  // The first lines of a room were said before anybody looked. For `/goto`, unread lines are counted only when the destination
  // is visible.
  const seesEnd = isForGoto || (reader.seesEnd && firstLogLine(before.lines) !== undefined);
  const next = changeRoom(model, before.name, (room) => roomAfter(room, event, { ...reader, seesEnd }));
  if (isForGoto) return arrive(next, event);
  return event.id === GAP + before.name ? continueGap(next, event) : noEffects(next);
}

/** Fetches the next part of a gap, unless no lines came or too many are still missing. */
function continueGap(model: WindowModel, { room: name, lines, more }: HistoryEvent): Updated {
  const before = findRoom(model, name) as RoomModel;
  const [first] = lines;
  const reached = first ? linesBefore(first) : (before.gapAsked ?? 0) - 1;
  const deletedThrough = more ? before.deletedThrough : Math.max(before.deletedThrough, reached);
  const room = { ...before, gapAsked: undefined, deletedThrough };
  const next = changeRoom(model, name, () => room);
  const at = findAfter(room.lines, reached);
  const gap = at === undefined ? 0 : gapBefore(room, at);
  if (!first || at === undefined || gap === 0 || gap > MAX_UNASKED_GAP) return noEffects(next);
  return fetchGap(next, room, at);
}

/** Lines could not be fetched. They can be asked for again. @returns undefined if the error is about something else */
export function onFetchError(model: WindowModel, { id = '', code, message }: ErrorEvent): WindowModel | undefined {
  const room = model.rooms.find(({ name, earlier }) => earlier === 'asked' && id === earlierId(name));
  if (room) {
    const isNew = code === 'no-such-room';
    const next = changeRoom(model, room.name, (same) => ({ ...same, earlier: isNew ? 'none' : 'unasked' }));
    // A conversation exists only from its first message on. Until then it is no error that the server does not know it.
    return isNew && isConversation(room.name) ? next : notice(next, `error: ${message}`);
  }
  const withGap = model.rooms.find(({ name }) => id === GAP + name);
  if (!withGap) return undefined;
  return notice(
    changeRoom(model, withGap.name, (same) => ({ ...same, gapAsked: undefined })),
    `error: ${message}`,
  );
}
