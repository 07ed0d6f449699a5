/** Lines that change after they were shown, and the lines that replies quote. No copy of a deleted text may stay. Pure. */
import { fold } from '../../chat/names';
import type { HistoryEvent, MessageEvent, RoomEvent, ThreadEvent } from '../session/events';
import { afterLater, changesText } from '../session/rooms';
import { threadLines } from '../text/events';
import { isInSameRoom } from '../text/recent';
import { ask, type Effect, noEffects, type Updated } from './effects';
import { List } from './list';
import { appendNotice, findMessage, type RoomEntry, lastLoggedEntry, type NoticeEntry, replaceMessage } from './messages';
import type { ChatModel } from './model';
import type { RoomModel } from './room';
import { changeCurrent, changeRooms, findRoom, replaceRoom, roomsOf, viewerOf } from './rooms';
import { recountUnread } from './unread';

/** How many lines that are not loaded a room keeps for quotations, and how many of the last lines in view may ask for one. */
const MAX_QUOTED = 256;
const QUOTING_ENTRIES = 64;
/** How many of them are asked for at a time. */
const MAX_ASKED = 4;
const QUOTE = 'quote ';

/** Shows an event in the lines that it changes. Those that are not loaded will come with the event in them. */
export function changeMessages(model: ChatModel, event: RoomEvent): ChatModel {
  const { conversation } = event;
  // Somebody who catches up gets it with the other person's present nick, before they hear of the new nick.
  const renamed = () => roomsOf(model).find((one) => lastLoggedEntry(one)?.conversation === conversation);
  const room = findRoom(model, event.room) ?? (conversation === undefined ? undefined : renamed());
  if (!changesText(event)) return room ? replaceRoom(model, room, changeTarget(room, event)) : model;
  const changed = room ? replaceRoom(model, room, changeTexts(room, event, model)) : model;
  const { search, inbox } = changed;
  const listed = changeRooms(changed, (one) => changeListings(one, event, model));
  return {
    ...listed,
    search: search && { ...search, messages: search.messages.filter((message) => changeList([message], event)[0] === message) },
    inbox: inbox && { ...inbox, messages: changeList(inbox.messages, event) },
  };
}

/** @param later a reaction or a reply */
export function changeTarget(room: RoomModel, later: MessageEvent | RoomEvent): RoomModel {
  return later.target ? replaceMessage(room, later.target, (message) => afterLater(message, later)) : room;
}

function changeTexts(room: RoomModel, event: RoomEvent, model: ChatModel): RoomModel {
  const changed =
    event.event === 'erased'
      ? withEntries(room, (entry) => (entry.type === 'message' ? afterLater(entry, event) : entry))
      : changeTarget(room, event);
  const quoted = new Map(
    Array.from(room.quoted, ([index, one]) => [index, typeof one === 'string' ? one : afterLater(one, event)]),
  );
  // A mention may have come or gone.
  return room.unread > 0 ? recountUnread({ ...changed, quoted }, viewerOf(model, room)) : { ...changed, quoted };
}

function withEntries(room: RoomModel, change: (entry: RoomEntry) => RoomEntry): RoomModel {
  const entries = Array.from(room.entries, change);
  return entries.every((entry, at) => entry === room.entries.at(at)) ? room : { ...room, entries: List.of(entries) };
}

// ---- Lists of lines -----------------------------------------------------------------------------------------------

/** Shows a thread. */
export function showListing(model: ChatModel, listing: ThreadEvent): ChatModel {
  const entry = listingEntry(listing, model, model.time);
  return changeCurrent(model, (room) => ({ ...appendNotice(room, entry, entry.text), hasListing: true }));
}

function listingEntry(listing: ThreadEvent, { preferences }: ChatModel, time: number): NoticeEntry {
  const rows = threadLines(listing, preferences.ignored);
  return { type: 'notice', text: rows.join('\n'), time, listing };
}

function changeListings(room: RoomModel, event: RoomEvent, model: ChatModel): RoomModel {
  if (!room.hasListing) return room;
  const next = withEntries(room, (entry) => {
    if (entry.type !== 'notice' || !entry.listing) return entry;
    const messages = changeList(entry.listing.messages, event);
    return messages === entry.listing.messages ? entry : listingEntry({ ...entry.listing, messages }, model, entry.time);
  });
  return next === room ? room : { ...next, scrolled: next.scrolled && { ...next.scrolled, notices: [] } };
}

/** @returns the same list if nothing changes */
export function changeList(messages: readonly MessageEvent[], event: MessageEvent | RoomEvent): readonly MessageEvent[] {
  const isErased = event.type === 'presence' && event.event === 'erased';
  const isConcerned = (message: MessageEvent) => isErased || isInSameRoom(message, event);
  const changed = messages.map((message) => (isConcerned(message) ? afterLater(message, event) : message));
  return changed.every((message, at) => message === messages[at]) ? messages : changed;
}

// ---- Quotations ---------------------------------------------------------------------------------------------------

/** The line that a reply answers; undefined if it is not at hand. */
export function answeredBy(
  { entries, quoted }: RoomModel,
  { target = 0 }: { readonly target?: number },
): MessageEvent | undefined {
  const at = target > 0 ? findMessage(entries, target) : undefined;
  const found = at === undefined ? quoted.get(target) : (entries.at(at) as MessageEvent);
  return typeof found === 'string' ? undefined : found;
}

/** Asks for the lines that the replies in view answer, if they are not loaded. */
export function fetchQuoted(before: ChatModel, model: ChatModel): Updated {
  const room = model.current;
  const { name, entries, scrolled } = room;
  const isSame =
    entries === before.current.entries && scrolled === before.current.scrolled && room.quoted === before.current.quoted;
  if (isSame || !room.hasReplies) return noEffects(model);
  const effects: Effect[] = [];
  const quoted = new Map(room.quoted);
  const free = MAX_ASKED - [...quoted.values()].filter((one) => one === 'asked').length;
  const end = entries.length - (scrolled?.below ?? 0);
  for (let at = end - 1; at >= Math.max(0, end - QUOTING_ENTRIES) && effects.length < free; at -= 1) {
    const entry = entries.at(at);
    const target = entry?.type === 'message' ? entry.target : undefined;
    if (!target || quoted.has(target) || findMessage(entries, target) !== undefined) continue;
    quoted.set(target, 'asked');
    effects.push(ask({ type: 'history', room: name, before: target + 1, limit: 1 }, `${QUOTE}${target} ${name}`));
  }
  if (effects.length === 0) return noEffects(model);
  return { model: replaceRoom(model, room, { ...room, quoted: new Map([...quoted].slice(-MAX_QUOTED)) }), effects };
}

/** @param answer without lines for an error @returns undefined if the question did not come from here */
export function onQuoted(
  model: ChatModel,
  { id = '', messages = [] }: Partial<Pick<HistoryEvent, 'id' | 'messages'>>,
): ChatModel | undefined {
  if (!id.startsWith(QUOTE)) return undefined;
  const [, number, name = ''] = id.split(' ');
  const [index, room] = [Number(number), model.rooms.get(fold(name))];
  if (room?.quoted.get(index) !== 'asked') return model;
  const message = messages.find((one): one is MessageEvent => one.type === 'message' && one.index === index);
  return replaceRoom(model, room, { ...room, quoted: new Map(room.quoted).set(index, message ?? 'gone') });
}
