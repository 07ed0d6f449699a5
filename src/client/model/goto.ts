/**
 * `/goto` and similar commands: show a message of a room, wherever it is in the log. The server is asked where a position or a
 * time is, and for the lines around the message if they are not loaded. Pure.
 */

import { fold, isConversation, roomLabel } from '../../chat/names';
import { JOIN_FIRST } from '../commands/actions';
import { linkedRoom, type Place, parsePlace, placeProblem } from '../commands/place';
import type { HistoryEvent, PlaceEvent } from '../session/events';
import { ask, joinRoom, noEffects, type Updated } from './effects';
import { findAfter, findMessage, lastLoggedEntry, scrollToEnd } from './messages';
import type { ChatModel } from './model';
import type { RoomModel } from './room';
import {
  changeCurrent,
  errorNotice,
  findRoom,
  NO_ROOM,
  notice,
  openRoom,
  replaceRoom,
  showRoom,
  viewerOf,
} from './rooms';
import { firstUnreadAfter, recountUnread } from './unread';

export interface Destination {
  /** The id of the last question about the destination. Answers to earlier ones are ignored. */
  readonly id: string;
  /** The index of the message to show; undefined until the server has said where it is. */
  readonly index: number | undefined;
  /** The room of that message, while it is not open yet. */
  readonly joining?: string;
  /** The key of that room, from the arrival of its lines until the unread ones are counted. */
  readonly uncounted?: string;
  /** The key of the room that was shown when the person asked. */
  readonly from: string;
  /** The position that was typed; undefined if it was another kind of place. */
  readonly position: number | undefined;
  /** What to say when the message is shown; '' for nothing. */
  readonly remark: string;
}

/** How many lines are fetched around a message, and how many of them come before it. */
const MESSAGES_AROUND = 100;
const MESSAGES_BEFORE = 40;

const GOTO = 'goto ';

/** Shows the first unread message. If all are read, shows the first one after the divider, or else the end of the room. */
export function goToFirstUnread(model: ChatModel): Updated {
  const room = model.current;
  const { name, divider, unread, readThrough } = room;
  if (name === NO_ROOM) return noEffects(model);
  const after = unread > 0 ? readThrough : divider;
  if (after === undefined) return noEffects(changeCurrent(notice(model, 'you have read everything here'), scrollToEnd));
  return goToIndex(setOut(model), name, firstUnreadAfter(room, after, viewerOf(model)));
}

/** Shows a place. @param typed `unread`, a position, an index, a time or a link */
export function goToPlace(model: ChatModel, typed: string): Updated {
  if (typed === 'unread') return goToFirstUnread(model);
  const place = parsePlace(typed, model.time);
  if (!place) return noEffects(errorNotice(model, placeProblem(typed)));
  const room = roomOfPlace(model, place);
  if (room === undefined) return noEffects(notice(model, 'this link leads into a conversation of other people'));
  if (room === NO_ROOM) return noEffects(errorNotice(model, JOIN_FIRST));
  if (place.type === 'index') return goToIndex(setOut(model), room, place.index);
  const isTime = place.type === 'time';
  const id = gotoId(room, isTime ? `@${place.time}` : `${place.position}`);
  const going = setOut(model, id, isTime ? undefined : place.position);
  const question = isTime
    ? ask({ type: 'place', room, time: place.time, position: 0 }, id)
    : ask({ type: 'place', room, time: 0, position: place.position }, id);
  if (findRoom(model, room)) return { model: going, effects: [question] };
  if (isConversation(room)) return { model: showRoom(openRoom(going, room), room), effects: [question] };
  // Only members can ask about a room: join it first.
  const joining = { ...going, joinedFrom: model.current.key };
  return { model: joining, effects: [joinRoom(room, false), question] };
}

/** A link names its room. A position may be of a line that a search has found in another room. */
function roomOfPlace({ search, current, nick }: ChatModel, place: Place): string | undefined {
  if (place.type !== 'position') return current.name;
  const found = search?.messages.find(({ position }) => position === place.position);
  return place.room === undefined ? (found?.room ?? current.name) : linkedRoom(place.room, nick);
}

/** @param position the position that the person typed, if they typed one */
function setOut(model: ChatModel, id = '', position?: number): ChatModel {
  return { ...model, destination: { id, from: model.current.key, position, index: undefined, remark: '' } };
}

function gotoId(room: string, place: string): string {
  return `${GOTO}${place} ${room}`;
}

/** The room that a question was about; undefined if the question did not come from here. */
function roomOfId(id: string): string | undefined {
  return id.startsWith(GOTO) ? id.slice(id.indexOf(' ', GOTO.length) + 1) : undefined;
}

/** The server says where a position or a time is. @returns undefined if the question did not come from here */
export function onPlace(model: ChatModel, event: PlaceEvent): Updated | undefined {
  const { room: name, index, id = '' } = event;
  if (!id.startsWith(GOTO)) return undefined;
  if (id !== model.destination?.id) return noEffects(model);
  if (index > 0) return goToIndex(withRemark(model, remarkOn(model, event)), name, index);
  const room = findRoom(model, name);
  const isEmpty = !room || (lastLoggedEntry(room)?.index ?? 0) === 0;
  const when = model.destination.position === undefined ? 'since then' : 'up to there: /goto #1 shows its first message';
  return noEffects(notice(model, `${roomLabel(name)} has no messages ${isEmpty ? 'yet' : when}`));
}

/** The server could not answer. @returns undefined if the error is about something else */
export function onGotoError(model: ChatModel, id: string, message: string): ChatModel | undefined {
  const room = roomOfId(id);
  if (room === undefined) return undefined;
  // The room could not be joined, and the person has read why.
  if (!isConversation(room) && !findRoom(model, room)) return model;
  return errorNotice(model, `error: ${message}`);
}

/** What to say if the server found another place than the person asked for. */
function remarkOn({ destination }: ChatModel, event: PlaceEvent): string {
  // The message was deleted, so the server was asked for the oldest one that is left.
  if (destination && destination.remark !== '') return `${destination.remark} #${event.index}`;
  const position = destination?.position;
  if (event.position === undefined || position === undefined || event.position >= position) return '';
  return `position ${position} is not in ${roomLabel(event.room)}: this is the message before it, at ${event.position}`;
}

function withRemark(model: ChatModel, remark: string): ChatModel {
  return { ...model, destination: model.destination && { ...model.destination, remark } };
}

function sayRemark(model: ChatModel): ChatModel {
  const { destination } = model;
  return destination && destination.remark !== '' ? notice(withRemark(model, ''), destination.remark) : model;
}

/** Shows a message, and fetches it first if it is not loaded. @param index the index of the message, from 1 */
function goToIndex(model: ChatModel, name: string, index: number): Updated {
  const room = findRoom(model, name);
  // The answer may come before the join, which waits for the last lines of the room.
  if (!room)
    return noEffects({ ...model, destination: model.destination && { ...model.destination, index, joining: name } });
  const at = findMessage(room.entries, index);
  if (at !== undefined) return reveal(model, room, at);
  const before = index + MESSAGES_AROUND - MESSAGES_BEFORE;
  const id = gotoId(room.name, `#${index}`);
  return {
    model: { ...model, destination: model.destination && { ...model.destination, id, index } },
    effects: [ask({ type: 'history', room: room.name, before, limit: MESSAGES_AROUND }, id)],
  };
}

/** The person has joined a room: goes on to the destination, if it has waited for that. */
export function goOnAfterJoin(model: ChatModel, name: string): Updated {
  if (!model.destination) return noEffects(model);
  const { joining = '', ...destination } = model.destination;
  return fold(joining) === fold(name)
    ? goToIndex({ ...model, destination }, name, destination.index ?? 0)
    : noEffects(model);
}

/** Whether these are the lines around the destination. */
export function isArrival({ destination }: ChatModel, { id }: HistoryEvent): boolean {
  return id?.startsWith(GOTO) === true && id === destination?.id;
}

/** The lines around the destination have come: shows the message, or says why it cannot be shown. */
export function arrive(model: ChatModel, event: HistoryEvent): Updated {
  const room = findRoom(model, event.room) as RoomModel;
  const { name } = room;
  const { destination } = model;
  const index = destination?.index ?? 0;
  // Without the id, a second copy of the answer does not move the person again.
  const arrived: ChatModel = { ...model, destination: destination && { ...destination, id: '', uncounted: room.key } };
  const at = findAfter(room.entries, index - 1);
  const entry = at === undefined ? undefined : room.entries.at(at);
  if (at === undefined || entry?.type !== 'message') {
    const last = lastLoggedEntry(room)?.index ?? 0;
    const what = last > 0 ? `message #${index} yet: the last one is #${last}` : 'messages yet';
    return noEffects(notice(arrived, `${roomLabel(name)} has no ${what}`));
  }
  if (entry.index === index) return reveal(arrived, room, at);
  // The page was cut short, because its lines are long or have many reactions.
  const isCut = event.more && event.messages.some((one) => one.index > index);
  if (isCut)
    return { model, effects: [ask({ type: 'history', room: name, before: index + 1, limit: MESSAGES_BEFORE }, event.id)] };
  const remark = `message #${index} of ${roomLabel(name)} was deleted: the oldest one left is`;
  if (event.messages.length > 0) return reveal(withRemark(arrived, `${remark} #${entry.index}`), room, at);
  // The server knows which message is the oldest one left.
  const id = gotoId(name, 'first');
  const asking = withRemark(model, remark);
  return {
    model: { ...asking, destination: asking.destination && { ...asking.destination, id } },
    effects: [ask({ type: 'place', room: name, time: 0, position: 0 }, id)],
  };
}

/**
 * Counts the unread messages among the lines that have arrived, once those that are visible at the destination are marked as read.
 * @param seen the model after that
 */
export function countAfterArrival(before: ChatModel, seen: ChatModel): ChatModel {
  if (seen.destination?.uncounted === undefined) return seen;
  const { uncounted, ...destination } = seen.destination;
  const model = { ...seen, destination };
  const room = model.rooms.get(uncounted);
  const viewer = viewerOf(model, room);
  if (!room || viewer.seesEnd) return model;
  const counted = recountUnread(room, viewer);
  const { unread, divider } = before.rooms.get(uncounted) ?? room;
  // There were unread messages before: the divider stays before the first of them.
  return replaceRoom(model, room, unread > 0 && counted.unread > 0 ? { ...counted, divider } : counted);
}

/** Scrolls to a message and highlights it. @param at its index in the list of lines */
function reveal(model: ChatModel, room: RoomModel, at: number): Updated {
  const { key, name, entries } = room;
  const entry = entries.at(at);
  const highlighted = entry?.type === 'message' ? entry.index : undefined;
  const scrolled = { below: entries.length - 1 - at, hidden: 0, notices: [] };
  const moved = replaceRoom(model, room, { ...room, highlighted, scrolled });
  // The person may have switched to another room meanwhile. What they type there must not go elsewhere.
  const isWanted = model.current.key === key || model.current.key === model.destination?.from;
  return {
    model: isWanted
      ? sayRemark(showRoom(moved, key))
      : notice(moved, `${roomLabel(name)} now shows the place that you asked for`),
    effects: [{ type: 'reveal', room: key }],
  };
}
