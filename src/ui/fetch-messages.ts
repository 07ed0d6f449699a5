/** Decides when to fetch history: older messages ahead of scrolling, the latest ones for an empty room, and gaps. Pure. */

import { isConversation } from '../chat/values/names';
import type { ClientEvent, HistoryEvent } from '../client/session/events';
import { noEffects, type PurposeOf, queryFor, type Updated } from './effects';
import {
  findAfter,
  firstLoggedEntry,
  gapBefore,
  isLoggedEntry,
  isThreadOnly,
  MAX_ENTRIES_SCROLLED,
  messagesBefore,
  scrollToEnd,
  viewEnd,
} from './messages';
import type { ChatModel } from './model';
import { afterHistory, earlierMessages } from './room';
import type { RoomModel, Scrolled } from './room-model';
import {
  changeCurrent,
  changeRoom,
  errorNotice,
  findRoom,
  NO_ROOM,
  nameRoom,
  replaceRoom,
  roomOf,
  viewerOf,
} from './rooms';
import { hasUnread } from './unread';

/** How many messages one query for older history fetches. */
export const HISTORY_MESSAGES = 100;
/** How many messages one query fetches to fill a gap between loaded messages. */
const GAP_MESSAGES = 500;
/** A gap (messages missing between two loaded ones) of at most this size is fetched without the user requesting it. */
const MAX_AUTO_FETCHED_GAP = 1000;

/** This many entries are enough to fill a screen. */
const SCREEN_ENTRIES = 60;

/**
 * Records that the view has scrolled the current room.
 * @param scrolled undefined for the end of the room
 * @param reserve older messages are prefetched when at most this many entries remain above the bottom of the view
 */
export function scrollTo(model: ChatModel, scrolled: Scrolled | undefined, reserve: number): Updated {
  const room = model.current;
  const moved = changeCurrent(model, (same) => (scrolled ? { ...same, scrolled } : scrollToEnd(same)));
  // Prefetch older messages long before they are visible, so that scrolling does not stall.
  const above = room.entries.length - (scrolled?.below ?? 0);
  return above <= reserve ? fetchEarlier(moved) : noEffects(moved);
}

/**
 * Fetches the latest messages of the current room when it is first shown. A room that is still being joined is skipped, because the
 * session fetches its history as part of the join.
 */
export function fetchFirstMessages(model: ChatModel): Updated {
  const { name, readThrough, earlier, preview } = model.current;
  const isOpen = isConversation(name) || readThrough !== undefined || preview;
  return isOpen && earlier === 'unrequested' ? fetchEarlier(model) : noEffects(model);
}

/** Fetches unread messages that are missing just below the view, so that the user can read on without skipping any. */
export function fetchUnreadAhead({ current: was }: ChatModel, model: ChatModel): Updated {
  const room = model.current;
  if (!hasUnread(room) || !room.scrolled || room.readThrough === was.readThrough) return noEffects(model);
  const from = viewEnd(room) - 1;
  for (let at = from; at < Math.min(from + HISTORY_MESSAGES, room.entries.length); at += 1)
    if (gapBefore(room, at) > 0) return fetchGap(model, room, at, 'first');
  return noEffects(model);
}

/**
 * Fetches older messages while there are too few visible entries to fill the screen. That happens if most loaded messages
 * are thread replies, which the room does not show.
 */
export function fetchToFillScreen(model: ChatModel): Updated {
  const room = model.current;
  // Do not retry after a failed query, which resets `earlier` to `unrequested`. Retrying would cause an endless loop of failing queries.
  if (room.isSparse && room.earlier === 'unrequested') return noEffects(model);
  if (
    !room.hasReplies ||
    earlierMessages(room) !== 'maybe' ||
    room.entries.length + GAP_MESSAGES > MAX_ENTRIES_SCROLLED
  )
    return noEffects(model);
  const end = viewEnd(room);
  let shown = 0;
  for (let at = 0; at < end && shown < SCREEN_ENTRIES; at += 1) if (!isThreadOnly(room.entries.at(at))) shown += 1;
  if (shown === SCREEN_ENTRIES || shown === end) return noEffects(model);
  const sparse = changeCurrent(model, (same) => ({ ...same, isSparse: true }));
  return fetchEarlier(sparse, GAP_MESSAGES);
}

function fetchEarlier(model: ChatModel, limit = HISTORY_MESSAGES): Updated {
  const room = model.current;
  if (room.root || room.name === NO_ROOM || earlierMessages(room) !== 'maybe') return noEffects(model);
  const next = changeRoom(model, room.name, (same) => ({ ...same, earlier: 'requested' }));
  const oldest = firstLoggedEntry(room.entries);
  const before = oldest ? messagesBefore(oldest) + 1 : 0;
  const query = { type: 'history', room: room.name, before, limit } as const;
  return { model: next, effects: [queryFor({ type: 'earlier', key: room.key }, query)] };
}

/** Fetches the nearest run of missing messages above the bottom of the view. @returns undefined if none are missing */
export function fetchNearestGap(model: ChatModel): Updated | undefined {
  const room = model.current;
  const last = viewEnd(room) - 1;
  for (let at = last; at > 0; at -= 1) if (gapBefore(room, at) > 0) return fetchGap(model, room, at);
  return undefined;
}

/** Fetches any messages missing just before a room's newest entry, unless there are too many. */
export function fetchNewGap(room: RoomModel): Updated<RoomModel> {
  const at = room.entries.length - 1;
  const gap = gapBefore(room, at);
  return gap > 0 && gap <= MAX_AUTO_FETCHED_GAP ? queryGap(room, at, 'last') : noEffects(room);
}

/** Fetches part of the gap before the entry at offset `at`: its last messages, or its first if the user is scrolling down. */
export function fetchGap(model: ChatModel, room: RoomModel, at: number, part: 'first' | 'last' = 'last'): Updated {
  const { model: next, effects } = queryGap(room, at, part);
  return { model: next === room ? model : replaceRoom(model, room, next), effects };
}

function queryGap(room: RoomModel, at: number, part: 'first' | 'last'): Updated<RoomModel> {
  const entry = room.entries.at(at);
  if (!isLoggedEntry(entry) || room.gapRequested !== undefined || messagesBefore(entry) <= room.deletedThrough)
    return noEffects(room);
  const gap = gapBefore(room, at);
  const limit = Math.min(gap, GAP_MESSAGES);
  const firstEnd = Math.max(messagesBefore(entry) - gap, room.deletedThrough) + limit;
  const before = (part === 'first' ? Math.min(firstEnd, messagesBefore(entry)) : messagesBefore(entry)) + 1;
  return {
    model: { ...room, gapRequested: before },
    effects: [queryFor({ type: 'gap', key: room.key }, { type: 'history', room: room.name, before, limit })],
  };
}

/** Handles the response to a query for older or missing messages. After an error, the query can be sent again. */
export function onFetched(model: ChatModel, { type, key }: PurposeOf<'earlier' | 'gap'>, event: ClientEvent): Updated {
  const room = findRoom(model, key);
  if (room && event.type === 'history') {
    const page = { ...event, room: room.name };
    return type === 'gap' ? continueGap(addPage(model, page), page) : noEffects(addPage(model, page, true));
  }
  if (!room || event.type !== 'error') return noEffects(model);
  const isNew = event.code === 'no-such-room';
  const reset: Partial<RoomModel> =
    type === 'gap' ? { gapRequested: undefined } : { earlier: isNew ? 'none' : 'unrequested' };
  const next = replaceRoom(model, room, { ...room, ...reset });
  // A direct conversation does not exist on the server until its first message, so `no-such-room` is expected for it.
  return noEffects(isNew && isConversation(room.name) ? next : errorNotice(next, event.message));
}

/** Adds a page of history to its room, if that is still open. */
export function addPage(before: ChatModel, page: HistoryEvent, isEarlier = false): ChatModel {
  const place = page.messages[0] ?? page;
  const model = findRoom(before, page.room)?.id ? before : nameRoom(before, place);
  const room = roomOf(model, place);
  return room ? replaceRoom(model, room, afterHistory(room, page, viewerOf(model, room), isEarlier)) : model;
}

/** Continues fetching the messages missing from the timeline, unless the last page was empty or too many are still missing. */
function continueGap(model: ChatModel, { room: name, messages, more }: HistoryEvent): Updated {
  const before = findRoom(model, name) as RoomModel;
  const [first] = messages;
  const reached = first ? messagesBefore(first) : (before.gapRequested ?? 0) - 1;
  const deletedThrough = more ? before.deletedThrough : Math.max(before.deletedThrough, reached);
  const room = { ...before, gapRequested: undefined, deletedThrough };
  const next = replaceRoom(model, before, room);
  const at = findAfter(room.entries, reached);
  const gap = at === undefined ? 0 : gapBefore(room, at);
  if (!first || at === undefined || gap === 0 || gap > MAX_AUTO_FETCHED_GAP) return noEffects(next);
  return fetchGap(next, room, at);
}
