/**
 * The lines of a room: those of the log in order, each once, with gaps where some are not loaded, and among them notices.
 * Lines are never changed in place, so a view sees what to draw again by comparing them. Pure.
 */
import type { Preferences } from '../../config/preferences';
import type { MessageEvent, OutageEvent, RoomEvent, ThreadEvent } from '../session/events';
import { isIgnored } from '../text/relevance';
import type { List } from './list';
import type { RoomModel } from './room';

export type RoomEntry = LoggedEntry | NoticeEntry | OutageEntry | FailedEntry | PastEntry;

/** A line of the log: a message, or a presence line (somebody joined, left, changed their nick …). */
export type LoggedEntry = MessageEvent | RoomEvent;

/** A line from the client itself. */
export interface NoticeEntry {
  readonly type: 'notice';
  readonly text: string;
  readonly time: number;
  readonly isError?: true;
  /** The lines that the text lists. It is written again when one of them changes. */
  readonly listing?: ThreadEvent;
}

/** Shows that the client changed from one server to another. */
export interface OutageEntry {
  readonly type: 'outage';
  readonly outage: OutageEvent;
  readonly time: number;
}

/** What somebody said, and how. */
export type Said = Pick<
  MessageEvent,
  'nick' | 'nickNow' | 'bot' | 'text' | 'action' | 'notice' | 'target' | 'edited' | 'deleted' | 'file'
>;

/** An old line has the present nick of its author, as somebody else may have the old one now. */
export function shownNick({ nick, nickNow }: Pick<Said, 'nick' | 'nickNow'>): string {
  return nickNow ?? nick;
}

/** An own post that was refused, or that may or may not be in the log. */
export interface FailedEntry extends Said {
  readonly type: 'failed';
  readonly reason: string;
  readonly time: number;
}

/** A message of a log that was replaced by another one, or that was kept for times without a network. */
export interface PastEntry extends Said {
  readonly type: 'past';
  readonly time: number;
}

/** The most lines that are kept of a room. Earlier ones can be fetched again. */
export const MAX_ENTRIES = 2000;
/** The most lines that are kept while somebody reads earlier lines. */
export const MAX_ENTRIES_SCROLLED = 20_000;

/** The lines that are kept may have so many UTF-16 units on average. */
const UNITS_OF_ENTRY = 4096;

/** The most notices that a scrolled room shows. */
const MAX_NOTICES = 8;

export function isLoggedEntry(entry: RoomEntry | undefined): entry is LoggedEntry {
  return entry?.type === 'message' || entry?.type === 'presence';
}

/** Whether the person prefers not to see a line. */
export function isHidden(entry: RoomEntry, { ignored, joins }: Pick<Preferences, 'ignored' | 'joins'>): boolean {
  if (entry.type === 'presence' && joins === 'off' && ['join', 'leave', 'quit'].includes(entry.event)) return true;
  return (isLoggedEntry(entry) || entry.type === 'past') && isIgnored(ignored, entry.nick);
}

/** How many messages of the room come before this line. A presence line has the index of the message before it. */
export function messagesBefore(entry: LoggedEntry): number {
  return entry.type === 'message' ? entry.index - 1 : entry.index;
}

/** The last line of the log before an index of the list. */
export function loggedEntryBefore(entries: List<RoomEntry>, at: number): LoggedEntry | undefined {
  for (let before = at - 1; before >= 0; before -= 1) {
    const entry = entries.at(before);
    if (isLoggedEntry(entry)) return entry;
  }
  return undefined;
}

export function lastLoggedEntry({ entries }: Pick<RoomModel, 'entries'>): LoggedEntry | undefined {
  return loggedEntryBefore(entries, entries.length);
}

/** The last message of a person that is loaded, and was not deleted. */
export function lastMessageOf({ entries }: Pick<RoomModel, 'entries'>, person: number): MessageEvent | undefined {
  for (let at = entries.length - 1; at >= 0; at -= 1) {
    const entry = entries.at(at);
    if (entry?.type === 'message' && entry.author === person && !entry.deleted) return entry;
  }
  return undefined;
}

export function firstLoggedEntry(entries: List<RoomEntry>): LoggedEntry | undefined {
  for (const entry of entries) if (isLoggedEntry(entry)) return entry;
  return undefined;
}

/** How many messages are missing right before a line. */
export function gapBefore({ entries }: Pick<RoomModel, 'entries'>, at: number): number {
  const entry = entries.at(at);
  const before = isLoggedEntry(entry) ? loggedEntryBefore(entries, at) : undefined;
  return before && isLoggedEntry(entry) ? Math.max(0, messagesBefore(entry) - before.index) : 0;
}

/** The index in the list of the first message after a given message; undefined if it is not loaded. */
export function findAfter(entries: List<RoomEntry>, index: number): number | undefined {
  let [low, high] = [0, entries.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const next = messageFrom(entries, middle);
    if (next !== undefined && (entries.at(next) as MessageEvent).index <= index) low = next + 1;
    else high = middle;
  }
  return messageFrom(entries, low);
}

/** Where in the list the message with this index is; undefined if it is not loaded. */
export function findMessage(entries: List<RoomEntry>, index: number): number | undefined {
  const at = findAfter(entries, index - 1);
  return at !== undefined && (entries.at(at) as MessageEvent).index === index ? at : undefined;
}

/** Changes the message with this index, if it is loaded. It keeps its place, and the room stays scrolled as it is. */
export function replaceMessage(
  room: RoomModel,
  index: number,
  change: (message: MessageEvent) => MessageEvent,
): RoomModel {
  const { entries } = room;
  const at = findMessage(entries, index);
  return at === undefined
    ? room
    : { ...room, entries: entries.replaced(at, at + 1, [change(entries.at(at) as MessageEvent)]) };
}

function messageFrom(entries: List<RoomEntry>, from: number): number | undefined {
  for (let at = from; at < entries.length; at += 1) if (entries.at(at)?.type === 'message') return at;
  return undefined;
}

export function scrollToEnd(room: RoomModel): RoomModel {
  return dropOldest({ ...room, scrolled: undefined, highlighted: undefined }, MAX_ENTRIES);
}

/** Adds a line at the end. */
export function appendEntry(room: RoomModel, entry: RoomEntry): RoomModel {
  const { scrolled } = room;
  const entries = room.entries.with(entry);
  if (!scrolled) return dropOldest({ ...room, entries }, mostEntries(entries, MAX_ENTRIES));
  const below = { ...scrolled, below: scrolled.below + 1 };
  return dropOldest({ ...room, entries, scrolled: below }, mostEntries(entries, MAX_ENTRIES_SCROLLED));
}

/** How many lines to keep. After a very long message that may be fewer than usual. */
function mostEntries(entries: List<RoomEntry>, usual: number): number {
  const unitsAt = (at: number) => {
    const entry = entries.at(at);
    return entry && 'text' in entry ? entry.text.length : 0;
  };
  if (unitsAt(-1) <= UNITS_OF_ENTRY) return usual;
  let [count, units] = [0, 0];
  for (; count < entries.length && units < MAX_ENTRIES * UNITS_OF_ENTRY; count += 1) units += unitsAt(-1 - count);
  return Math.min(count, usual);
}

/** Adds a line that the person must see even when they are scrolled up. @param text what they see in that case */
export function appendNotice(room: RoomModel, entry: RoomEntry, text: string): RoomModel {
  const next = appendEntry(room, entry);
  const { scrolled } = next;
  return scrolled
    ? { ...next, scrolled: { ...scrolled, notices: [...scrolled.notices, text].slice(-MAX_NOTICES) } }
    : next;
}

/** Adds a new line of the log: at the end, unless a fetched page already has later lines. */
export function addNewEntry(room: RoomModel, entry: LoggedEntry): RoomModel {
  if (hasEntry(room, entry)) return room;
  const last = lastLoggedEntry(room);
  return last && last.position > entry.position ? insertEntries(room, [entry]) : appendEntry(room, entry);
}

/** Adds a line from before the room was joined: after the other lines of the log, before the notices. */
export function addEarlierEntry(room: RoomModel, entry: LoggedEntry): RoomModel {
  const { entries, scrolled } = room;
  if (hasEntry(room, entry)) return room;
  let at = entries.length;
  while (at > 0 && !isLoggedEntry(entries.at(at - 1))) at -= 1;
  const isBelow = scrolled && at >= entries.length - scrolled.below;
  const below = isBelow ? { ...scrolled, below: scrolled.below + 1 } : scrolled;
  const longer = { ...room, entries: entries.replaced(at, at, [entry]), scrolled: below };
  return dropOldest(longer, scrolled ? MAX_ENTRIES_SCROLLED : MAX_ENTRIES);
}

function hasEntry({ entries }: RoomModel, { position, session, index }: LoggedEntry): boolean {
  for (let at = entries.length - 1; at >= 0; at -= 1) {
    const entry = entries.at(at);
    if (!isLoggedEntry(entry)) continue;
    // After the cluster was set up anew, its log has other lines at the same positions.
    if (entry.position <= position)
      return entry.position === position && entry.session === session && entry.index === index;
  }
  return false;
}

/**
 * Inserts lines of the log at their places, each once. The visible part of the room does not move.
 * @param events in ascending order
 */
export function insertEntries(room: RoomModel, events: readonly LoggedEntry[]): RoomModel {
  const { entries, scrolled } = room;
  const [first, last] = [events[0], events.at(-1)];
  if (!first || !last) return room;
  const firstBelow = entries.length - (scrolled?.below ?? 0);
  const merged: RoomEntry[] = [];
  let next = 0;
  let below = 0;
  const oldest = firstLoggedEntry(entries);
  // Only the part of the list between the first and the last event is merged: there may be very many lines.
  const isBehind = oldest && oldest.position < first.position;
  const from = isBehind ? findPosition(entries, first.position, 0) : noticesBefore(entries, first.time);
  const to = findPosition(entries, last.position + 1, from);
  const take = (until: number, isBelow: boolean) => {
    for (; next < events.length && (events[next] as LoggedEntry).position < until; next += 1) {
      merged.push(events[next] as LoggedEntry);
      if (isBelow) below += 1;
    }
  };
  // Before the first line of the log there are only notices.
  take(oldest?.position ?? Number.POSITIVE_INFINITY, from >= firstBelow);
  for (let at = from; at < to; at += 1) {
    const entry = entries.at(at) as RoomEntry;
    if (isLoggedEntry(entry)) take(entry.position, at >= firstBelow);
    const again = isLoggedEntry(entry) && events[next]?.position === entry.position ? events[next] : undefined;
    if (again) next += 1;
    // The page has what happened to the line while the person was not in the room.
    merged.push(again && JSON.stringify(again) !== JSON.stringify(entry) ? again : entry);
  }
  take(Number.POSITIVE_INFINITY, to >= firstBelow);
  return {
    ...room,
    entries: entries.replaced(from, to, merged),
    scrolled: scrolled && { ...scrolled, below: scrolled.below + below },
  };
}

/** How many notices at the start of the list are older than this time. */
function noticesBefore(entries: List<RoomEntry>, time: number): number {
  let at = 0;
  for (let entry = entries.at(0); entry && !isLoggedEntry(entry) && entry.time < time; entry = entries.at(at)) at += 1;
  return at;
}

/** The index in the list of the first line of the log at or after a position; the length of the list if there is none. */
function findPosition(entries: List<RoomEntry>, position: number, from: number): number {
  for (let at = from; at < entries.length; at += 1) {
    const entry = entries.at(at);
    if (isLoggedEntry(entry) && entry.position >= position) return at;
  }
  return entries.length;
}

/** Keeps at most the newest `most` lines: older ones can be fetched again. */
export function dropOldest(room: RoomModel, most: number): RoomModel {
  const { entries, scrolled } = room;
  if (entries.length <= most) return room;
  const below = scrolled && { ...scrolled, below: Math.min(scrolled.below, most - 1) };
  return { ...room, entries: entries.last(most), scrolled: below, earlier: 'maybe' };
}

/**
 * Keeps at most the oldest `most` lines, for somebody who reads far above. The very last line stays, too: the gap before it
 * shows how many lines are missing.
 */
export function dropNewest(room: RoomModel, most: number): RoomModel {
  const { entries, scrolled } = room;
  const dropped = entries.length - most;
  if (dropped <= 0) return room;
  const below = scrolled && { ...scrolled, below: Math.max(0, scrolled.below - dropped) };
  const last = lastLoggedEntry(room);
  return { ...room, entries: last ? entries.first(most - 1).with(last) : entries.first(most), scrolled: below };
}
