/** Applies edits and deletions to every loaded copy of a message, and fetches the messages that replies quote. Pure. */

import { MAX_COUNTED_REPLIES, rootOf, withReply } from '../../chat/messages/replies';
import { fold } from '../../chat/names';
import { pushTo } from '../../lib/multimap';
import type { HistoryEvent, MessageEvent, RoomEvent, SidebarEvent } from '../session/events';
import { afterLater, changesText } from '../session/rooms';
import { answerLines } from '../text/events';
import { isInSameRoom } from '../text/recent-messages';
import { type Effect, noEffects, sendQuery, type Updated } from './effects';
import { List } from './list';
import {
  appendNotice,
  findMessage,
  firstLoggedEntry,
  isLoggedEntry,
  isThreadOnly,
  type Listing,
  type LoggedEntry,
  messageAt,
  messagesBefore,
  messagesIn,
  type NoticeEntry,
  type RoomEntry,
  replaceMessage,
  viewEnd,
  withoutEntries,
} from './messages';
import type { ChatModel } from './model';
import { conversationOf, type RoomModel } from './room';
import { changeCurrent, changeOpenThread, changeRooms, findRoom, replaceRoom, roomsOf, viewerOf } from './rooms';
import { recountUnread } from './unread';

/** Max messages that a room caches in order to quote them above their replies. */
const MAX_QUOTED = 256;
/** How many timeline entries, upward from the bottom of the view, are scanned for replies whose parent must be fetched. */
const QUOTING_ENTRIES = 64;
/** Max queries for quoted messages in flight per room. */
const MAX_REQUESTED = 4;
const QUOTE = 'quote ';

/** Applies an edit, deletion or reaction to the loaded messages. Messages fetched later come with it already applied. */
export function changeMessages(before: ChatModel, event: RoomEvent): ChatModel {
  const counted = event.event === 'delete' || event.event === 'erased' ? uncountReplies(before, event) : before;
  const model = changeOpenThread(counted, (thread) =>
    withEntries(thread, (entry) =>
      entry.type === 'message' ? (changeList([entry], event)[0] as MessageEvent) : entry,
    ),
  );
  const { conversation } = event;
  // A direct conversation is named after a nick, which may have changed while offline. So also look it up by its ID.
  const renamed = () => roomsOf(model).find((one) => conversationOf(one) === conversation);
  const room = findRoom(model, event.room) ?? (conversation === undefined ? undefined : renamed());
  if (!changesText(event)) return room ? replaceRoom(model, room, changeTarget(room, event)) : model;
  // The erasure of a person applies everywhere, because only a limited number of their rooms get the event.
  const changed = changeRooms(model, (one) =>
    one.key === room?.key || event.event === 'erased' ? changeTexts(one, event, model) : one,
  );
  const { search, inbox } = changed;
  const isUnchanged = (message: MessageEvent) => changeList([message], event)[0] === message;
  return {
    ...changeRooms(changed, (one) => changeListings(one, (messages) => changeList(messages, event), model)),
    search: search && { ...search, messages: search.messages.filter(isUnchanged) },
    inbox: inbox && {
      ...inbox,
      messages: changeList(inbox.messages, event),
      threads: inbox.threads.map((one) => ({ ...one, root: changeList([one.root], event)[0] as MessageEvent })),
    },
  };
}

/** Whether retention has deleted a message, or an event before it, according to these rows of the sidebar. */
export function isExpired(entry: LoggedEntry, { rows }: Pick<SidebarEvent, 'rows'>): boolean {
  return rows.some(({ room, floor }) => messagesBefore(entry) < floor && fold(room) === fold(entry.room));
}

/** The rows of the rooms in which retention has deleted more messages than the model knows. */
export function newlyExpiredRows(model: ChatModel, { rows }: SidebarEvent): SidebarEvent['rows'] {
  return rows.filter(({ room, floor }) => floor > (findRoom(model, room)?.counted?.floor ?? 0));
}

/** Removes every loaded copy of the messages that retention has deleted. */
export function dropExpired(before: ChatModel, event: SidebarEvent): ChatModel {
  const rows = newlyExpiredRows(before, event);
  if (rows.length === 0) return before;
  const isKept = (message: MessageEvent) => !isExpired(message, { rows });
  const kept = (messages: readonly MessageEvent[]) => (messages.every(isKept) ? messages : messages.filter(isKept));
  const change = (room: RoomModel): RoomModel => {
    const listed = changeListings(room, kept, before);
    const floor = rows.find((row) => fold(row.room) === room.key)?.floor;
    if (!floor) return listed;
    const quoted = new Map([...room.quoted].filter(([index]) => index > floor));
    const oldest = firstLoggedEntry(room.entries);
    const earlier = oldest && !room.root && messagesBefore(oldest) <= floor ? 'none' : room.earlier;
    const highlighted = (room.highlighted ?? 0) > floor ? room.highlighted : undefined;
    return withoutEntries(
      { ...listed, quoted, highlighted, earlier },
      (entry) => isLoggedEntry(entry) && messagesBefore(entry) < floor,
    );
  };
  const { search, inbox } = before;
  return {
    ...changeOpenThread(changeRooms(before, change), change),
    search: search && { ...search, messages: search.messages.filter(isKept) },
    inbox: inbox && {
      ...inbox,
      messages: kept(inbox.messages),
      threads: inbox.threads.filter(({ root }) => isKept(root)),
    },
  };
}

/** Applies a reaction, edit or reply (`later`) to the earlier message that it refers to, if that message is loaded. */
export function changeTarget(room: RoomModel, later: MessageEvent | RoomEvent): RoomModel {
  const target = (later.type === 'message' && later.root) || later.target;
  return target ? replaceMessage(room, target, (message) => afterLater(message, later)) : room;
}

/** Takes the loaded replies that an event deletes out of the summaries of their threads. */
function uncountReplies(model: ChatModel, event: RoomEvent): ChatModel {
  const room = findRoom(model, event.room);
  const thread = room === model.current ? model.thread : undefined;
  if (!room || !(room.hasReplies || thread)) return model;
  const loaded = [...messagesIn(room.entries), ...(thread ? messagesIn(thread.entries) : [])];
  const byRoot = new Map<number, MessageEvent[]>();
  for (const message of new Map(loaded.map((one) => [one.index, one])).values()) {
    const root = rootOf(message);
    if (root && !message.deleted) pushTo(byRoot, root, message);
  }
  const change = (entry: RoomEntry): RoomEntry => {
    if (entry.type !== 'message' || !entry.thread) return entry;
    const replies = byRoot.get(entry.index) ?? [];
    const gone = new Set(replies.filter((reply) => afterLater(reply, event).deleted).map(({ index }) => index));
    const left = replies.filter(({ index }) => !gone.has(index)).sort((a, b) => a.index - b.index);
    if (gone.size === 0 || entry.thread.count === MAX_COUNTED_REPLIES) return entry;
    const count = entry.thread.count - gone.size;
    const indexes = entry.replies?.filter((index) => !gone.has(index));
    return {
      ...entry,
      replies: indexes?.length ? indexes : undefined,
      thread:
        count > left.length ? { ...entry.thread, count } : left.reduce<MessageEvent['thread']>(withReply, undefined),
    };
  };
  const next = replaceRoom(model, room, withEntries(room, change));
  return thread ? changeOpenThread(next, (same) => withEntries(same, change)) : next;
}

function changeTexts(room: RoomModel, event: RoomEvent, model: ChatModel): RoomModel {
  const changed =
    event.event === 'erased'
      ? withEntries(room, (entry) => (entry.type === 'message' ? afterLater(entry, event) : entry))
      : changeTarget(room, event);
  const quoted = new Map(
    Array.from(room.quoted, ([index, one]) => [index, typeof one === 'string' ? one : afterLater(one, event)]),
  );
  // Recount the unread mentions, because editing or deleting a message may add or remove one.
  return room.unread > 0 ? recountUnread({ ...changed, quoted }, viewerOf(model, room)) : { ...changed, quoted };
}

function withEntries(room: RoomModel, change: (entry: RoomEntry) => RoomEntry): RoomModel {
  const entries = Array.from(room.entries, change);
  return entries.every((entry, at) => entry === room.entries.at(at)) ? room : { ...room, entries: List.of(entries) };
}

// ---- Lists of messages --------------------------------------------------------------------------------------------

/** Shows a list of messages as a notice. The notice is updated when one of them is edited or deleted. */
export function showListing(model: ChatModel, listing: Listing): ChatModel {
  const entry = listingEntry(listing, model, model.time);
  return changeCurrent(model, (room) => ({ ...appendNotice(room, entry, entry.text), hasListing: true }));
}

function listingEntry(listing: Listing, { settings }: ChatModel, time: number): NoticeEntry {
  const { ignored } = settings;
  const rows = answerLines(listing, ignored);
  return { type: 'notice', text: rows.join('\n'), time, listing };
}

function changeListings(
  room: RoomModel,
  change: (messages: readonly MessageEvent[]) => readonly MessageEvent[],
  model: ChatModel,
): RoomModel {
  if (!room.hasListing) return room;
  const next = withEntries(room, (entry) => {
    if (entry.type !== 'notice' || !entry.listing) return entry;
    const messages = change(entry.listing.messages);
    if (messages === entry.listing.messages) return entry;
    return listingEntry({ ...entry.listing, messages }, model, entry.time);
  });
  return next === room ? room : { ...next, scrolled: next.scrolled && { ...next.scrolled, notices: [] } };
}

/** Applies an event to a list of messages from any rooms. @returns the same list if nothing changes */
export function changeList(messages: readonly MessageEvent[], event: LoggedEntry): readonly MessageEvent[] {
  const isErased = event.type === 'room-event' && event.event === 'erased';
  const isConcerned = (message: MessageEvent) => isErased || isInSameRoom(message, event);
  const changed = messages.map((message) => (isConcerned(message) ? afterLater(message, event) : message));
  return changed.every((message, at) => message === messages[at]) ? messages : changed;
}

// ---- Quotations ---------------------------------------------------------------------------------------------------

/** The parent message of a reply; undefined if it is neither loaded nor cached. */
export function answeredBy(room: RoomModel, { target }: { readonly target?: number }): MessageEvent | undefined {
  const found = target ? (messageAt(room, target) ?? room.quoted.get(target)) : undefined;
  return typeof found === 'string' ? undefined : found;
}

/** Fetches the parent messages of the replies in view, if they are not loaded. */
export function fetchQuoted(before: ChatModel, model: ChatModel): Updated {
  const room = model.current;
  const { name, entries, scrolled } = room;
  const isSame =
    entries === before.current.entries && scrolled === before.current.scrolled && room.quoted === before.current.quoted;
  if (isSame || !room.hasReplies) return noEffects(model);
  const effects: Effect[] = [];
  const quoted = new Map(room.quoted);
  const free = MAX_REQUESTED - [...quoted.values()].filter((one) => one === 'requested').length;
  for (let at = viewEnd(room) - 1, left = QUOTING_ENTRIES; at >= 0 && left > 0 && effects.length < free; at -= 1) {
    const entry = entries.at(at);
    if (isThreadOnly(entry)) continue;
    left -= 1;
    const target = entry?.type === 'message' ? entry.target : undefined;
    if (!target || quoted.has(target) || findMessage(entries, target) !== undefined) continue;
    quoted.set(target, 'requested');
    effects.push(sendQuery({ type: 'history', room: name, before: target + 1, limit: 1 }, `${QUOTE}${target} ${name}`));
  }
  if (effects.length === 0) return noEffects(model);
  return { model: replaceRoom(model, room, { ...room, quoted: new Map([...quoted].slice(-MAX_QUOTED)) }), effects };
}

/** Caches the fetched parent of a reply, or marks it as unavailable. @returns undefined for answers to other queries */
export function onQuoted(model: ChatModel, { id = '', messages = [] }: Partial<HistoryEvent>): ChatModel | undefined {
  if (!id.startsWith(QUOTE)) return undefined;
  const [, number, name = ''] = id.split(' ');
  const [index, room] = [Number(number), model.rooms.get(fold(name))];
  if (room?.quoted.get(index) !== 'requested') return model;
  const message = messages.find((one): one is MessageEvent => one.type === 'message' && one.index === index);
  return replaceRoom(model, room, { ...room, quoted: new Map(room.quoted).set(index, message ?? 'gone') });
}
