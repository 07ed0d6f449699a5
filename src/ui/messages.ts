/**
 * A room's timeline: messages and events in log order, without duplicates but with gaps where some are not loaded, interleaved
 * with failed posts. Entries are immutable, so a view can compare them by identity to see what to redraw. Pure.
 */

import type { MessageEvent } from '../client/session/events';
import { isIgnored, type Viewer } from '../client/text/relevance';
import type { Preferences } from '../config/preferences';
import { lowest } from '../lib/binary-search';
import { List } from './list';
import type { LoggedEntry, RoomEntry, RoomModel } from './room-model';

/** Max entries kept in a room's timeline. Evicted messages can be fetched again. */
export const MAX_ENTRIES = 2000;
/** Max entries kept in a timeline while the user is scrolled up. */
export const MAX_ENTRIES_SCROLLED = 20_000;

/** The memory budget of a timeline, as an average number of UTF-16 units per entry. */
const UNITS_PER_ENTRY = 4096;

export function isLoggedEntry(entry: RoomEntry | undefined): entry is LoggedEntry {
  return entry?.type === 'message' || entry?.type === 'room-event';
}

const isMessage = (entry: RoomEntry) => entry.type === 'message';

export function isThreadOnly(entry: RoomEntry | undefined): boolean {
  return entry?.type === 'message' && entry.threadOnly === true && !entry.headsThread;
}

/** Whether an entry is not drawn: it stays in its thread, is from an ignored person, or is a join or leave that the user hides. */
export function isHidden(
  entry: RoomEntry,
  { ignored, joins, person, isPrivate }: Pick<Preferences, 'joins'> & Omit<Viewer, 'session'> & { isPrivate?: boolean },
): boolean {
  if (isThreadOnly(entry)) return true;
  // Always show joins in a private room, because its members must know who can read it. The user's own join is shown as
  // a confirmation.
  if (entry.type === 'room-event' && entry.event === 'join' && (isPrivate || entry.author === person)) return false;
  if (entry.type === 'room-event' && entry.event === 'kick')
    return joins === 'off' && entry.person !== person && entry.author !== person;
  if (entry.type === 'room-event' && joins === 'off' && ['join', 'leave', 'quit'].includes(entry.event)) return true;
  return (isLoggedEntry(entry) || entry.type === 'past') && isIgnored(ignored, entry);
}

/** How many messages of the room precede this entry. An event such as a join has the index of the message before it. */
export function messagesBefore(entry: LoggedEntry): number {
  return entry.type === 'message' ? entry.index - 1 : entry.index;
}

export function lastLoggedEntry({ entries }: Pick<RoomModel, 'entries'>): LoggedEntry | undefined {
  return entries.findLast(isLoggedEntry);
}

/** A person's latest message that is loaded, not deleted and not hidden in a thread. */
export function lastMessageOf({ entries }: Pick<RoomModel, 'entries'>, person: number): MessageEvent | undefined {
  return messagesIn(entries).findLast(
    ({ author, deleted, threadOnly }) => author === person && !deleted && !threadOnly,
  );
}

/** Like `lastMessageOf`, but skips messages with cards. The user did not type those: a script has posted them with the user's token. */
export function lastEditableOf({ entries }: RoomModel, person: number): MessageEvent | undefined {
  return lastMessageOf({ entries: List.of(messagesIn(entries).filter(({ cards }) => !cards)) }, person);
}

export function messagesIn(entries: List<RoomEntry>): MessageEvent[] {
  return [...entries].filter(isMessage);
}

export function firstLoggedEntry(entries: List<RoomEntry>): LoggedEntry | undefined {
  return entries.at(entries.seek(isLoggedEntry)) as LoggedEntry | undefined;
}

/** How many messages are missing directly before the entry at offset `at`. */
export function gapBefore({ entries, root }: Pick<RoomModel, 'entries' | 'root'>, at: number): number {
  if (root) return 0;
  const entry = entries.at(at);
  const before = isLoggedEntry(entry) ? entries.findLast(isLoggedEntry, at) : undefined;
  return before && isLoggedEntry(entry) ? Math.max(0, messagesBefore(entry) - before.index) : 0;
}

/** The list offset of the first loaded message whose index is greater than `index`; undefined if there is none. */
export function findAfter(entries: List<RoomEntry>, index: number): number | undefined {
  const isAfter = (at: number) => at >= entries.length || (entries.at(at) as MessageEvent).index > index;
  const from = lowest(entries.length, (at) => isAfter(entries.seek(isMessage, at)));
  const found = entries.seek(isMessage, from);
  return found < entries.length ? found : undefined;
}

/** The list offset of the message with this index; undefined if it is not loaded. */
export function findMessage(entries: List<RoomEntry>, index: number): number | undefined {
  const at = findAfter(entries, index - 1);
  return at !== undefined && (entries.at(at) as MessageEvent).index === index ? at : undefined;
}

/** The message with this index; undefined if it is not loaded. */
export function messageAt({ entries }: RoomModel, index = 0): MessageEvent | undefined {
  return entries.at(findMessage(entries, index) ?? entries.length) as MessageEvent | undefined;
}

/** The offset in the timeline just past the last entry that is visible on the screen. */
export function viewEnd({ entries, scrolled }: RoomModel): number {
  return entries.length - (scrolled?.below ?? 0);
}

/** Changes the message with this index, if it is loaded, or removes it if `change` returns undefined. */
export function replaceMessage(
  room: RoomModel,
  index: number,
  change: (message: MessageEvent) => MessageEvent | undefined,
): RoomModel {
  const { entries } = room;
  const at = findMessage(entries, index);
  if (at === undefined) return room;
  const changed = change(entries.at(at) as MessageEvent);
  if (changed) return { ...room, entries: entries.replaced(at, at + 1, [changed]) };
  return mapEntries(room, (entry) => (entry === entries.at(at) ? undefined : entry));
}

/** Changes each entry, and removes those for which `change` returns undefined. The scroll position is preserved. */
export function mapEntries(room: RoomModel, change: (entry: RoomEntry) => RoomEntry | undefined): RoomModel {
  const all = Array.from(room.entries, change);
  if (all.every((entry, at) => entry === room.entries.at(at))) return room;
  const kept = all.filter((entry) => entry !== undefined);
  const below = Math.min(kept.length - 1, all.slice(viewEnd(room)).filter(Boolean).length);
  const scrolled = room.scrolled && below >= 0 ? { ...room.scrolled, below } : undefined;
  return { ...room, entries: List.of(kept), scrolled };
}

function maxAtEnd({ isSparse }: RoomModel): number {
  return isSparse ? MAX_ENTRIES_SCROLLED : MAX_ENTRIES;
}

export function scrollToEnd(room: RoomModel): RoomModel {
  return dropOldest({ ...room, scrolled: undefined, highlighted: undefined }, maxAtEnd(room));
}

/** Appends an entry to the timeline, and evicts the oldest ones if it is full. */
export function appendEntry(room: RoomModel, entry: RoomEntry): RoomModel {
  const { scrolled } = room;
  const entries = room.entries.with(entry);
  if (!scrolled) return dropOldest({ ...room, entries }, maxEntries(entries, maxAtEnd(room)));
  const below = { ...scrolled, below: scrolled.below + 1 };
  return dropOldest({ ...room, entries, scrolled: below }, maxEntries(entries, MAX_ENTRIES_SCROLLED));
}

/** How many timeline entries to keep: `usual`, or fewer if very long messages would take too much memory. */
function maxEntries(entries: List<RoomEntry>, usual: number): number {
  const unitsAt = (at: number) => {
    const entry = entries.at(at);
    return entry && 'text' in entry ? entry.text.length : 0;
  };
  if (unitsAt(-1) <= UNITS_PER_ENTRY) return usual;
  let count = 0;
  let units = 0;
  for (; count < entries.length && units < MAX_ENTRIES * UNITS_PER_ENTRY; count += 1) units += unitsAt(-1 - count);
  return Math.min(count, usual);
}

/** Adds a live message or event: at the end, unless a fetched page has already added later ones. */
export function addNewEntry(room: RoomModel, entry: LoggedEntry): RoomModel {
  if (hasEntry(room, entry)) return room;
  const last = lastLoggedEntry(room);
  return last && last.position > entry.position ? insertEntries(room, [entry]) : appendEntry(room, entry);
}

/** The loaded entry at a log position. Searches from the end, because it is usually a recent one. */
export function entryAt({ entries }: RoomModel, position: number): LoggedEntry | undefined {
  const found = entries.findLast((entry): entry is LoggedEntry => isLoggedEntry(entry) && entry.position <= position);
  return found?.position === position ? found : undefined;
}

/**
 * Whether the entry is already loaded. The position alone is not enough, because a recreated cluster has other events
 * at the same positions.
 */
function hasEntry(room: RoomModel, { position, session, index }: LoggedEntry): boolean {
  const found = entryAt(room, position);
  return found?.session === session && found.index === index;
}

/**
 * Merges messages and events into the timeline in log order, without duplicates. The scroll position is preserved.
 * @param events in ascending order
 */
export function insertEntries(room: RoomModel, events: readonly LoggedEntry[]): RoomModel {
  const { entries, scrolled } = room;
  const first = events[0];
  const last = events.at(-1);
  if (!first || !last) return room;
  const firstBelow = viewEnd(room);
  const merged: RoomEntry[] = [];
  let next = 0;
  let below = 0;
  const oldest = firstLoggedEntry(entries);
  // The timeline may be very long, so only the range between the first and the last new event is merged.
  const isBehind = oldest && oldest.position < first.position;
  // Events that are older than all loaded ones are still placed after any local entries, such as failed posts, that
  // predate them.
  const from = entries.seek((one) =>
    isLoggedEntry(one) ? one.position >= first.position : !isBehind && one.time >= first.time,
  );
  const to = entries.seek((one) => isLoggedEntry(one) && one.position > last.position, from);
  const take = (until: number, isBelow: boolean) => {
    for (; next < events.length && (events[next] as LoggedEntry).position < until; next += 1) {
      merged.push(events[next] as LoggedEntry);
      if (isBelow) below += 1;
    }
  };
  // Events older than all loaded ones go first, as there is nothing to interleave them with.
  take(oldest?.position ?? Number.POSITIVE_INFINITY, from >= firstBelow);
  for (let at = from; at < to; at += 1) {
    const entry = entries.at(at) as RoomEntry;
    if (isLoggedEntry(entry)) take(entry.position, at >= firstBelow);
    const again = isLoggedEntry(entry) && events[next]?.position === entry.position ? events[next] : undefined;
    if (again) next += 1;
    // An `omitted` event is a placeholder that shares its position with a real event which the fetched page left out. It
    // must not replace that real event if the timeline already has it.
    const isCopy = again && (again.type === 'message' || again.event !== 'omitted');
    // Prefer the fetched copy of a duplicate if it differs: it includes edits made while the user was not in the room.
    merged.push(isCopy && JSON.stringify(again) !== JSON.stringify(entry) ? again : entry);
  }
  take(Number.POSITIVE_INFINITY, to >= firstBelow);
  return {
    ...room,
    entries: entries.replaced(from, to, merged),
    scrolled: scrolled && { ...scrolled, below: scrolled.below + below },
  };
}

/** Trims the timeline to its newest entries. Evicted messages can be fetched again. */
export function dropOldest(room: RoomModel, max: number): RoomModel {
  const { entries, scrolled } = room;
  if (entries.length <= max) return room;
  const below = scrolled && { ...scrolled, below: Math.min(scrolled.below, max - 1) };
  return { ...room, entries: entries.last(max), scrolled: below, earlier: 'maybe' };
}

/**
 * Trims the timeline to its oldest entries, for a user who has scrolled far up. The latest log entry is kept too, so that the gap
 * before it shows how many messages are missing.
 */
export function dropNewest(room: RoomModel, max: number): RoomModel {
  const { entries, scrolled } = room;
  const dropped = entries.length - max;
  if (dropped <= 0) return room;
  const below = scrolled && { ...scrolled, below: Math.max(0, scrolled.below - dropped) };
  const last = lastLoggedEntry(room);
  return { ...room, entries: last ? entries.first(max - 1).with(last) : entries.first(max), scrolled: below };
}
