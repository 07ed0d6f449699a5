/**
 * `/goto` and similar commands, which jump to any message of a room. The server resolves a log position or a time to a message
 * index, and the surrounding messages are fetched if they are not loaded. Pure.
 */

import type { RowOf } from '../chat/api/queries';
import { isConversation, roomLabel } from '../chat/values/names';
import { JOIN_FIRST } from '../client/commands/actions';
import type { ClientEvent, HistoryEvent, MessageEvent, PlaceEvent } from '../client/session/events';
import type { Query } from '../client/session/queries';
import { type HistoryLocation, linkedRoom, linkTo, parsePlace, placeProblem } from '../client/text/history-location';
import { type Effect, noEffects, type PurposeOf, queryFor, sendCommand, sendQuery, type Updated } from './effects';
import { addPage } from './fetch-messages';
import { findAfter, findMessage, isThreadOnly, lastLoggedEntry, scrollToEnd } from './messages';
import type { ChatModel, Destination } from './model';
import { showPreview } from './preview';
import { isJoined } from './room';
import type { RoomModel } from './room-model';
import {
  changeCurrent,
  chooseRoom,
  errorNotice,
  findRoom,
  hint,
  NO_ROOM,
  notice,
  replaceRoom,
  roomAsCurrent,
  showRoom,
  viewerOf,
} from './rooms';
import { firstUnreadOf, hasUnread, lastIndexOf } from './unread';

/** How many messages are fetched when jumping to a message that is not loaded. */
const MESSAGES_AROUND = 100;
/** How many of the messages fetched for a jump precede its destination. */
const MESSAGES_BEFORE = 40;

/** Jumps to the first unread message. If there is none, jumps to the "new messages" divider, or else to the end of the room. */
export function goToFirstUnread(before: ChatModel): Updated {
  const model = roomAsCurrent(before);
  const room = model.current;
  const { name, divider } = room;
  if (name === NO_ROOM) return noEffects(model);
  if (!hasUnread(room) && divider === undefined)
    return noEffects(changeCurrent(notice(model, 'you have read everything here'), scrollToEnd));
  return goToIndex(startJump(model), name, firstUnreadOf(room, viewerOf(model)));
}

/** Opens the current room at its first unread message, which has this index. */
export function showFirstUnread(model: ChatModel, index: number): Updated {
  return goToIndex(changeDestination(startJump(model), { isOpening: true }), model.current.name, index);
}

/** Jumps to a message. `typed` is the argument of `/goto`: `unread`, a log position, an index, a time or a link. */
export function goToPlace(before: ChatModel, typed: string): Updated {
  const model = roomAsCurrent(before);
  if (typed === 'unread') return goToFirstUnread(model);
  const place = parsePlace(typed, model.time);
  if (!place) return noEffects(errorNotice(model, placeProblem(typed)));
  const room = roomOfPlace(model, place);
  if (room === undefined) return noEffects(notice(model, 'this link points to a direct message between other people'));
  if (room === NO_ROOM) return noEffects(errorNotice(model, JOIN_FIRST));
  const going = startJump(model, place.type === 'position' ? place.position : undefined);
  if (place.type === 'index') return goToIndex(going, room, place.index);
  if (place.type === 'time' || place.room === undefined || isConversation(room)) return goToPlaceIn(going, room, place);
  const open = findRoom(model, room);
  if (!open || !isJoined(open)) return findLinkedRoom(going, room);
  return goToPlaceIn(changeDestination(going, { isNameUnchecked: true }), room, place);
}

/** Queries the present name of a link's room, which may have been renamed since the link was made. */
function findLinkedRoom(model: ChatModel, room: string): Updated {
  const position = model.destination?.position;
  return continueWith(model, room, { type: 'query', what: 'rooms', args: { room, position } });
}

/** Handles the response to a query of a jump. */
export function onJumpResponse(before: ChatModel, purpose: PurposeOf<'jump'>, event: ClientEvent): Updated {
  const model = event.type === 'history' ? addPage(before, { ...event, room: purpose.room }) : before;
  const room = findRoom(model, purpose.room);
  const isAwaited = purpose === before.destination?.pending;
  // A duplicate answer must not scroll the view again.
  const next = isAwaited ? changeDestination(model, { pending: undefined }) : model;
  // If the room is not open, its join has failed, and that error is shown already.
  if (event.type === 'error') return noEffects(room ? errorNotice(next, event.message) : next);
  if (!isAwaited) return noEffects(model);
  if (event.type === 'place') return onPlace(next, event);
  if (event.type === 'answer' && event.what === 'rooms') return onLinkedRoom(next, purpose.room, event.rows[0]);
  return room && event.type === 'history' ? finishJump(next, room, event) : noEffects(model);
}

/** Continues a jump to a link once the link's room has been looked up. `row` is undefined if the user cannot read such a room. */
function onLinkedRoom(before: ChatModel, linked: string, row: RowOf<'rooms'> | undefined): Updated {
  const { position = 0, from } = before.destination as Destination;
  const room = row?.name ?? linked;
  const open = findRoom(before, room);
  const isMissing = !open || open.isPlaceholder;
  if (isMissing && before.rooms.has(from) && before.current.key !== from) return noEffects(before);
  const model = row && isMissing ? showPreview(before, row) : before;
  const going = changeDestination(startJump(model, position), model.rooms.has(from) ? { from } : {});
  return goToPlaceIn(going, room, { type: 'position', position });
}

function goToPlaceIn(model: ChatModel, room: string, place: Exclude<HistoryLocation, { type: 'index' }>): Updated {
  const target = place.type === 'time' ? { time: place.time, position: 0 } : { time: 0, position: place.position };
  const { model: going, effects } = continueWith(model, room, { type: 'place', room, ...target });
  if (findRoom(model, room)) return { model: going, effects };
  if (!isConversation(room))
    return noEffects(errorNotice(chooseRoom(model, room), `there is no ${roomLabel(room)} that you can read`));
  return { model: changeCurrent(chooseRoom(going, room), (same) => ({ ...same, opensAtUnread: false })), effects };
}

/** The destination's room: the one that a link names, that of the search result at this position, or else the current room. */
function roomOfPlace({ search, current, nick, linked }: ChatModel, place: HistoryLocation): string | undefined {
  if (place.type !== 'position') return current.name;
  const found = search?.messages.find(({ position }) => position === place.position);
  // Prefer the room of the already fetched message, because the name in the link may now belong to another room.
  const shown = linked.find(({ message }) => message?.position === place.position)?.message;
  return place.room === undefined ? (found?.room ?? current.name) : (shown?.room ?? linkedRoom(place.room, nick));
}

/** Starts a jump to a message. `position` is the log position that the user typed, if any. */
function startJump(model: ChatModel, position?: number): ChatModel {
  // Stop the room from opening at its first unread message, because the jump's destination takes precedence.
  const next =
    model.current.name === NO_ROOM ? model : changeCurrent(model, (room) => ({ ...room, opensAtUnread: false }));
  return { ...next, destination: { from: model.current.key, position, index: undefined, remark: '' } };
}

/** Continues a jump once the server has resolved a position or time. */
function onPlace(model: ChatModel, event: PlaceEvent): Updated {
  const { room: name, index } = event;
  if (index > 0) return goToIndex(changeDestination(model, { remark: remarkOn(model, event) }), name, index);
  if (model.destination?.isNameUnchecked) return findLinkedRoom(model, name);
  const room = findRoom(model, name);
  const isEmpty = !room || (lastLoggedEntry(room)?.index ?? 0) === 0;
  const when =
    model.destination?.position === undefined
      ? 'since then'
      : `that early${hint(model, ': /goto #1 shows its first message')}`;
  return noEffects(notice(model, `${roomLabel(name)} has no messages ${isEmpty ? 'yet' : when}`));
}

/** The notice to show if the server resolved the jump to a different message than the user requested; '' otherwise. */
function remarkOn({ destination }: ChatModel, event: PlaceEvent): string {
  // `finishJump` left an unfinished notice, "... was deleted: the oldest one left is". Append that message's number.
  if (destination && destination.remark !== '') return `${destination.remark} #${event.index}`;
  const position = destination?.position;
  if (event.position === undefined || position === undefined || event.position >= position) return '';
  return `position ${position} is not in ${roomLabel(event.room)}: showing the previous message, at position ${event.position}`;
}

function changeDestination(model: ChatModel, change: Partial<Destination>): ChatModel {
  return { ...model, destination: model.destination && { ...model.destination, ...change } };
}

/** Sends the next query of the current jump. From then on, only its answer continues the jump. */
function continueWith(model: ChatModel, room: string, query: Query): Updated {
  const pending = { type: 'jump', room } as const;
  return { model: changeDestination(model, { pending }), effects: [queryFor(pending, query)] };
}

/**
 * The room to which a pending jump will switch once the servers have answered; undefined if it will not switch rooms.
 */
export function awaitedRoom(model: ChatModel): string | undefined {
  const { destination, current, rooms } = model;
  const room = destination?.pending?.room;
  const hasMoved = destination && destination.from !== current.key && rooms.has(destination.from);
  return !room || hasMoved || findRoom(model, room)?.key === current.key ? undefined : room;
}

/** Shows the message with this index, and fetches it first if it is not loaded. */
function goToIndex(model: ChatModel, name: string, index: number): Updated {
  const room = findRoom(model, name);
  if (!room) return noEffects(model);
  const at = findMessage(room.entries, index);
  if (at !== undefined) return reveal(model, room, at);
  const before = index + MESSAGES_AROUND - MESSAGES_BEFORE;
  const query = { type: 'history', room: room.name, before, limit: MESSAGES_AROUND } as const;
  const going = continueWith(changeDestination(model, { index }), room.name, query);
  // A room that was never shown needs its latest messages too, or it would seem to end after the destination.
  const lacksEnd = !lastLoggedEntry(room) && (room.awaitsMarker || lastIndexOf(room) >= before);
  return lacksEnd ? { ...going, effects: [sendQuery({ ...query, before: 0 }), ...going.effects] } : going;
}

/** Completes a jump once the messages around the destination have arrived: shows the message, or says why it cannot. */
function finishJump(model: ChatModel, room: RoomModel, event: HistoryEvent): Updated {
  const { name } = room;
  const { index = 0 } = model.destination ?? {};
  const at = findAfter(room.entries, index - 1);
  const entry = at === undefined ? undefined : room.entries.at(at);
  if (at === undefined || entry?.type !== 'message') {
    const last = lastLoggedEntry(room)?.index ?? 0;
    const what = last > 0 ? `message #${index} yet: the last one is #${last}` : 'messages yet';
    return noEffects(notice(model, `${roomLabel(name)} has no ${what}`));
  }
  if (entry.index === index) return reveal(model, room, at);
  // A page of history has a size limit, so large messages may have crowded out the one that the user wants.
  const isCut = event.more && event.messages.some((one) => one.index > index);
  if (isCut)
    return continueWith(model, name, { type: 'history', room: name, before: index + 1, limit: MESSAGES_BEFORE });
  const remark = `message #${index} of ${roomLabel(name)} was deleted: the oldest one left is`;
  if (event.messages.length > 0)
    return reveal(changeDestination(model, { remark: `${remark} #${entry.index}` }), room, at);
  const oldestMessage = { type: 'place', room: name, time: 0, position: 0 } as const;
  return continueWith(changeDestination(model, { remark }), name, oldestMessage);
}

/** Scrolls to the message at offset `at` in the room's timeline, and highlights it. */
function reveal(model: ChatModel, room: RoomModel, at: number): Updated {
  const { key, name, entries } = room;
  const entry = entries.at(at);
  const highlighted = entry?.type === 'message' ? entry.index : undefined;
  const scrolled = { below: entries.length - 1 - at, hidden: 0 };
  const effects: Effect[] = [{ type: 'reveal', room: name, index: highlighted ?? 0 }];
  if (model.destination?.isOpening) return { model: replaceRoom(model, room, { ...room, scrolled }), effects };
  const moved = replaceRoom(model, room, { ...room, highlighted, scrolled, opensAtUnread: false });
  // Stay in the current room if the user switched to it during the jump. Otherwise their typing could go to the wrong room.
  const isWanted = model.current.key === key || model.current.key === model.destination?.from;
  if (isWanted && highlighted && isThreadOnly(entry))
    return noEffects({ ...model, wantedThread: { room: name, index: highlighted } });
  if (!isWanted)
    return { model: notice(moved, `${roomLabel(name)} has jumped to the message that you asked for`), effects };
  // Jumping to a mention from a notification, link or search result marks it as done, as opening it from the inbox
  // does.
  if (highlighted && room.unreadSet.mentions.includes(highlighted))
    effects.push(sendCommand({ type: 'settle', room: name, index: highlighted }));
  const remark = model.destination?.remark;
  return { model: remark ? notice(showRoom(moved, key), remark) : showRoom(moved, key), effects };
}

/** Jumps to a message that the user has selected in a list. */
export function goToMessage(
  model: ChatModel,
  message: Pick<MessageEvent, 'room' | 'position'> & Partial<Pick<MessageEvent, 'expired' | 'text'>>,
): Updated {
  const { room, position, expired, text = '' } = message;
  return expired ? noEffects(notice(model, text)) : goToPlace(model, linkTo(room, position, model.nick));
}
