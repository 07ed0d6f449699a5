/**
 * Keeps loaded messages up to date. A `Change` says what happens to one message, and `changeMessages` is the only function that
 * knows where messages are held (ADR 34). Pure.
 */

import { amended } from '../chat/api/event-kinds';
import type { RowOf } from '../chat/api/queries';
import { DELETED_CHANGE } from '../chat/values/alerts';
import { rootOf } from '../chat/values/replies';
import type { RoomRef } from '../chat/values/room-address';
import type { SidebarRow } from '../chat/values/sidebar-row';
import type { ClientEvent, InboxItem, ListedMessage, MessageEvent, SearchResults } from '../client/session/events';
import { expiredMessage, outlivesMessage } from '../client/session/inbox';
import { afterLater, changesText } from '../client/session/log-events';
import { messageQuery } from '../client/session/queries';
import { withoutIgnored } from '../client/text/relevance';
import { noEffects, type PurposeOf, queryFor, type Updated } from './effects';
import { mapEntries, messageAt, messagesIn, replaceMessage, viewEnd } from './messages';
import type { ChatModel, Escalation } from './model';
import type { LoggedEntry, RoomModel } from './room-model';
import { changeOpenThread, changeRooms, isUpToDate, replaceRoom, roomOf, viewerOf } from './rooms';
import { hasUnread, updateUnread } from './unread';

export interface Change {
  /** The room and the index of the affected messages; undefined for any. */
  readonly place?: RoomRef;
  readonly index?: number | undefined;
  /** Set if the change edits or removes message text, so that views must drop any copies that they have cached. */
  readonly removesText?: true;
  /** Returns the changed message, the same object if the message is not affected, or undefined if it no longer exists. */
  apply(message: MessageEvent): MessageEvent | undefined;
  /**
   * Whether the change makes the message's reactions, pin or thread summary unknown to the client. The message is then
   * fetched again once it is in view.
   */
  outdates?(message: MessageEvent): boolean;
}

/**
 * The changes to loaded messages that an event causes: a reply, edit, deletion, reaction, pin, erasure or expiry.
 * Messages that are fetched later already include them.
 */
export function changesOf(model: ChatModel, event: ClientEvent): readonly Change[] {
  if (event.type === 'sidebar-rows')
    return event.rows.filter((row) => row.floor > (roomOf(model, row)?.row?.floor ?? 0)).map(retention);
  if (event.type === 'answer' && event.what === 'erasures') return event.rows.length > 0 ? [erasure(event.rows)] : [];
  if (event.type === 'room-event' && event.event === 'erased') return [erasure([event])];
  if ((event.type !== 'message' && event.type !== 'room-event') || !event.target) return [];
  const index = rootOf(event) as number;
  const change: Change = { place: event, index, apply: (message) => afterLater(message, event) };
  if (event.type === 'message' || !changesText(event)) return [change];
  // A search result loses its highlights, because they are offsets into the old text.
  const apply = ({ matches, ...message }: ListedMessage) => afterLater(message, event);
  return [
    { ...change, apply, removesText: true, outdates: (one) => event.event === 'delete' && mayHaveReply(one, index) },
    ...(event.event === 'delete' ? [alertDeletion(event, index)] : []),
  ];
}

function alertDeletion(place: RoomRef, card: number): Change {
  return {
    place,
    apply: (one) => (one.alertChange && one.target === card && !one.deleted ? { ...one, text: DELETED_CHANGE } : one),
  };
}

function retention(row: SidebarRow): Change {
  return { place: row, removesText: true, apply: (message) => (message.index > row.floor ? message : undefined) };
}

function erasure(rows: readonly RowOf<'erasures'>[]): Change {
  const through = new Map(rows.map(({ person, position }) => [person, position]));
  return {
    removesText: true,
    apply: (one) => (one.position <= (through.get(one.author ?? 0) ?? 0) ? amended(one, 'delete', one) : one),
    // Erasing a person also removes their reactions, pins and replies, so messages that have any must be fetched again.
    outdates: (one) => Boolean(one.reactions || one.thread) || 'pinnedBy' in one,
  };
}

/**
 * Whether this reply may belong to the message's thread. The client cannot always tell, because a message's `replies`
 * lists only its latest replies.
 */
function mayHaveReply({ index, thread, replies = [] }: MessageEvent, reply: number): boolean {
  return (
    replies.includes(reply) || (replies.length < (thread?.count ?? 0) && index < reply && reply < Math.min(...replies))
  );
}

/**
 * Applies a change to the timelines, the open thread, quotations, search results, the inbox, pages and linked messages.
 */
export function changeMessages(before: ChatModel, change: Change): ChatModel {
  const { place } = change;
  const { thread, search, inbox, escalations, linked } = before;
  const key = place && roomOf(before, place)?.key;
  const model = changeRooms(before, (room) => {
    if (place && room.key !== key) return room;
    const next = changeTimeline(room, change);
    return change.removesText && hasUnread(room) ? updateUnread(next, viewerOf(before)) : next;
  });
  const whileListed = withoutDeleted(change, thread?.root);
  const changeHeld = <Holder extends Pick<Escalation, 'message'>>(one: Holder): Holder => ({
    ...one,
    message: one.message && changeList([one.message], withoutDeleted(change))[0],
  });
  return {
    ...changeOpenThread(model, (same) => (!place || same.key === key ? changeTimeline(same, whileListed) : same)),
    search: search && changeResults(search, withoutDeleted(change)),
    inbox: inbox?.flatMap((item) => changeItem(item, change)),
    escalations: escalations.map(changeHeld),
    linked: linked.length > 0 ? linked.map(changeHeld) : linked,
  };
}

/**
 * Applies a change to an inbox item. If its message is deleted, a conversation stays listed without it, a thread or
 * saved message stays and shows the deletion, and other items are removed.
 */
function changeItem(item: InboxItem, change: Change): readonly InboxItem[] {
  if (!item.message || item.message.expired) return [item];
  if (outlivesMessage(item.reason) && changeList([item.message], change).length === 0)
    return [{ ...item, message: expiredMessage(item.room, item.message.index) }];
  const [message] = changeList([item.message], outlivesMessage(item.reason) ? change : withoutDeleted(change));
  if (message) return [message === item.message ? item : { ...item, message }];
  return item.reason === 'conversation' ? [{ ...item, message }] : [];
}

/** Extends a change so that it also removes deleted messages, except the one with the index `kept`. */
function withoutDeleted(change: Change, kept?: number): Change {
  return { ...change, apply: (one) => [change.apply(one)].find((changed) => !changed?.deleted || one.index === kept) };
}

function changeTimeline(before: RoomModel, { index, apply, outdates }: Change): RoomModel {
  const room =
    index === undefined
      ? mapEntries(before, (entry) => (entry.type === 'message' ? apply(entry) : entry))
      : replaceMessage(before, index, apply);
  const quoted = new Map(room.quoted);
  for (const [at, one] of quoted)
    if (typeof one !== 'string' && at === (index ?? at)) quoted.set(at, apply(one) ?? 'gone');
  if (!outdates) return { ...room, quoted };
  const outdated = messagesIn(room.entries).filter((one) => room.outdated.has(one.index) || outdates(one));
  return { ...room, quoted, outdated: new Set(outdated.map((one) => one.index)) };
}

/** Applies a change to a list of messages from any rooms. @returns the same list if nothing changes */
function changeList(messages: readonly MessageEvent[], change: Change): readonly MessageEvent[] {
  const { place, index, apply } = change;
  const isAffected = (one: MessageEvent) =>
    one.index === (index ?? one.index) && (!place || one.roomId === place.roomId);
  const changed = messages.map((one) => (isAffected(one) ? apply(one) : one));
  return changed.every((one, at) => one === messages[at]) ? messages : changed.filter((one) => one !== undefined);
}

function changeResults<Results extends SearchResults>(results: Results, change: Change): Results {
  const messages = changeList(results.messages, change);
  return messages === results.messages ? results : { ...results, messages };
}

export function isRemovedBy(changes: readonly Change[], message: MessageEvent): boolean {
  return changes.reduce(changeList, [message]).every(({ deleted }) => deleted);
}

// ---- Quoted and outdated messages ---------------------------------------------------------------------------------

/** Max messages that a room caches in order to quote them above their replies. */
const MAX_QUOTED = 256;
/** How many timeline entries, upward from the bottom of the view, may be on screen. */
const VISIBLE_ENTRIES = 100;
/** Max queries for single messages in flight per timeline. */
const MAX_REQUESTED = 4;

/** The parent message of a reply; undefined if it is neither loaded nor cached. */
export function answeredBy(room: RoomModel, { target }: { readonly target?: number }): MessageEvent | undefined {
  const found = target ? (messageAt(room, target) ?? room.quoted.get(target)) : undefined;
  return typeof found === 'string' ? undefined : found;
}

/** Those of the current room's pinned messages that have been fetched so far. */
export function pinnedMessages({ current, settings }: ChatModel): readonly MessageEvent[] {
  const messages = current.pinned.flatMap((target) => answeredBy(current, { target }) ?? []);
  return withoutIgnored(settings.ignored, messages).filter(({ deleted }) => !deleted);
}

/**
 * Fetches individual messages: visible ones that are outdated, and pinned messages and parents of visible replies that
 * are not loaded.
 */
export function fetchSingleMessages(model: ChatModel): Updated {
  const room = model.current;
  const wanted =
    (room.hasReplies || room.outdated.size + room.pinned.length > 0) && isUpToDate(model) ? wantedInView(room) : [];
  if (wanted.length === 0) return noEffects(model);
  const requested = [...room.quoted.values()].filter((one) => one === 'requested');
  const indexes = wanted.slice(0, MAX_REQUESTED - requested.length);
  const quoted = new Map([...room.quoted, ...indexes.map((index) => [index, 'requested'] as const)].slice(-MAX_QUOTED));
  const outdated = new Set([...room.outdated].filter((index) => !indexes.includes(index)));
  const effects = indexes.map((index) =>
    queryFor({ type: 'message', draftId: room.draftId, index }, messageQuery(room.name, index)),
  );
  return { model: replaceRoom(model, room, { ...room, quoted, outdated }), effects };
}

/** The messages that may be on screen, upward from the bottom of the view. */
export function messagesInView(room: RoomModel): readonly MessageEvent[] {
  const messages: MessageEvent[] = [];
  for (let at = viewEnd(room) - 1; at >= 0 && messages.length < VISIBLE_ENTRIES; at -= 1) {
    const entry = room.entries.at(at);
    if (entry?.type === 'message' && !entry.threadOnly) messages.push(entry);
  }
  return messages;
}

function wantedInView(room: RoomModel): readonly number[] {
  const { quoted, outdated } = room;
  const wanted = new Set(room.pinned.filter((index) => !quoted.has(index) && !messageAt(room, index)));
  for (const { index, target } of messagesInView(room)) {
    if (outdated.has(index) && quoted.get(index) !== 'requested') wanted.add(index);
    if (target && !room.root && !quoted.has(target) && !messageAt(room, target)) wanted.add(target);
  }
  return [...wanted];
}

/** Caches a fetched message so that replies can quote it, and updates its badges. `page` is empty if the query failed. */
export function onSingleMessage(
  before: ChatModel,
  { draftId, index }: PurposeOf<'message'>,
  page: readonly LoggedEntry[],
): ChatModel {
  const fetched = page.find((one): one is MessageEvent => one.type === 'message' && one.index === index);
  const { reactions = [], pinnedBy, thread, replies } = fetched ?? {};
  const store = (room: RoomModel) => {
    if (room.draftId !== draftId || room.quoted.get(index) !== 'requested') return room;
    const next = fetched
      ? replaceMessage(room, index, (one) => ({ ...one, reactions, pinnedBy, thread, replies }))
      : room;
    return { ...next, quoted: new Map(room.quoted).set(index, fetched ?? 'gone') };
  };
  return changeOpenThread(changeRooms(before, store), store);
}
