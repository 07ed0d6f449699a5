/**
 * The lines of a room: those of the log in order, each once, with gaps where some are not loaded, and among them notices.
 * Lines are never changed in place, so a view sees what to draw again by comparing them. Pure.
 */
import type { Preferences } from '../../config/preferences';
import type { MessageEvent, OutageEvent, RoomEvent, ThreadEvent } from '../session/events';
import { isIgnored } from '../text/relevance';
import type { List } from './list';
import type { RoomModel } from './room';

export type Line = LogLine | NoticeLine | OutageLine | FailedLine | PastLine;

/** A line of the log: a message, or a presence line (somebody joined, left, changed their nick …). */
export type LogLine = MessageEvent | RoomEvent;

/** A line from the client itself. */
export interface NoticeLine {
  readonly type: 'notice';
  readonly text: string;
  readonly time: number;
  readonly isError?: true;
  /** The lines that the text lists. It is written again when one of them changes. */
  readonly listing?: ThreadEvent;
}

/** Shows that the client changed from one server to another. */
export interface OutageLine {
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
export interface FailedLine extends Said {
  readonly type: 'failed';
  readonly reason: string;
  readonly time: number;
}

/** A message of a log that was replaced by another one, or that was kept for times without a network. */
export interface PastLine extends Said {
  readonly type: 'past';
  readonly time: number;
}

/** The most lines that are kept of a room. Earlier ones can be fetched again. */
export const MAX_LINES = 2000;
/** The most lines that are kept while somebody reads earlier lines. */
export const MAX_LINES_SCROLLED = 20_000;

/** The lines that are kept may have so many UTF-16 units on average. */
const UNITS_OF_LINE = 4096;

/** The most notices that a scrolled room shows. */
const MAX_NOTICES = 8;

export function isLogLine(line: Line | undefined): line is LogLine {
  return line?.type === 'message' || line?.type === 'room-event';
}

/** Whether the person prefers not to see a line. */
export function isHidden(line: Line, { ignored, joins }: Pick<Preferences, 'ignored' | 'joins'>): boolean {
  if (line.type === 'room-event' && joins === 'off' && ['join', 'leave', 'quit'].includes(line.event)) return true;
  return (isLogLine(line) || line.type === 'past') && isIgnored(ignored, line.nick);
}

/** How many messages of the room come before this line. A presence line has the index of the message before it. */
export function linesBefore(line: LogLine): number {
  return line.type === 'message' ? line.index - 1 : line.index;
}

/** The last line of the log before an index of the list. */
export function logLineBefore(lines: List<Line>, at: number): LogLine | undefined {
  for (let before = at - 1; before >= 0; before -= 1) {
    const line = lines.at(before);
    if (isLogLine(line)) return line;
  }
  return undefined;
}

export function lastLogLine({ lines }: Pick<RoomModel, 'lines'>): LogLine | undefined {
  return logLineBefore(lines, lines.length);
}

/** The last message of a person that is loaded, and was not deleted. */
export function lastMessageOf({ lines }: Pick<RoomModel, 'lines'>, person: number): MessageEvent | undefined {
  for (let at = lines.length - 1; at >= 0; at -= 1) {
    const line = lines.at(at);
    if (line?.type === 'message' && line.author === person && !line.deleted) return line;
  }
  return undefined;
}

export function firstLogLine(lines: List<Line>): LogLine | undefined {
  for (const line of lines) if (isLogLine(line)) return line;
  return undefined;
}

/** How many messages are missing right before a line. */
export function gapBefore({ lines }: Pick<RoomModel, 'lines'>, at: number): number {
  const line = lines.at(at);
  const before = isLogLine(line) ? logLineBefore(lines, at) : undefined;
  return before && isLogLine(line) ? Math.max(0, linesBefore(line) - before.index) : 0;
}

/** The index in the list of the first message after a given message; undefined if it is not loaded. */
export function findAfter(lines: List<Line>, index: number): number | undefined {
  let [low, high] = [0, lines.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const next = messageFrom(lines, middle);
    if (next !== undefined && (lines.at(next) as MessageEvent).index <= index) low = next + 1;
    else high = middle;
  }
  return messageFrom(lines, low);
}

/** Where in the list the message with this index is; undefined if it is not loaded. */
export function findMessage(lines: List<Line>, index: number): number | undefined {
  const at = findAfter(lines, index - 1);
  return at !== undefined && (lines.at(at) as MessageEvent).index === index ? at : undefined;
}

/** Changes the message with this index, if it is loaded. It keeps its place, and the room stays scrolled as it is. */
export function replaceMessage(
  room: RoomModel,
  index: number,
  change: (message: MessageEvent) => MessageEvent,
): RoomModel {
  const { lines } = room;
  const at = findMessage(lines, index);
  return at === undefined
    ? room
    : { ...room, lines: lines.replaced(at, at + 1, [change(lines.at(at) as MessageEvent)]) };
}

function messageFrom(lines: List<Line>, from: number): number | undefined {
  for (let at = from; at < lines.length; at += 1) if (lines.at(at)?.type === 'message') return at;
  return undefined;
}

export function scrollToEnd(room: RoomModel): RoomModel {
  return dropOldest({ ...room, scrolled: undefined, highlighted: undefined }, MAX_LINES);
}

/** Adds a line at the end. */
export function appendLine(room: RoomModel, line: Line): RoomModel {
  const { scrolled } = room;
  const lines = room.lines.with(line);
  if (!scrolled) return dropOldest({ ...room, lines }, maxLines(lines, MAX_LINES));
  const below = { ...scrolled, below: scrolled.below + 1 };
  return dropOldest({ ...room, lines, scrolled: below }, maxLines(lines, MAX_LINES_SCROLLED));
}

/** How many lines to keep. After a very long message that may be fewer than usual. */
function maxLines(lines: List<Line>, usual: number): number {
  const unitsAt = (at: number) => {
    const line = lines.at(at);
    return line && 'text' in line ? line.text.length : 0;
  };
  if (unitsAt(-1) <= UNITS_OF_LINE) return usual;
  let [count, units] = [0, 0];
  for (; count < lines.length && units < MAX_LINES * UNITS_OF_LINE; count += 1) units += unitsAt(-1 - count);
  return Math.min(count, usual);
}

/** Adds a line that the person must see even when they are scrolled up. @param text what they see in that case */
export function appendNotice(room: RoomModel, line: Line, text: string): RoomModel {
  const next = appendLine(room, line);
  const { scrolled } = next;
  return scrolled
    ? { ...next, scrolled: { ...scrolled, notices: [...scrolled.notices, text].slice(-MAX_NOTICES) } }
    : next;
}

/** Adds a new line of the log: at the end, unless a fetched page already has later lines. */
export function addNewLine(room: RoomModel, line: LogLine): RoomModel {
  if (hasLine(room, line)) return room;
  const last = lastLogLine(room);
  return last && last.position > line.position ? insertLines(room, [line]) : appendLine(room, line);
}

/** Adds a line from before the room was joined: after the other lines of the log, before the notices. */
export function addEarlierLine(room: RoomModel, line: LogLine): RoomModel {
  const { lines, scrolled } = room;
  if (hasLine(room, line)) return room;
  let at = lines.length;
  while (at > 0 && !isLogLine(lines.at(at - 1))) at -= 1;
  const isBelow = scrolled && at >= lines.length - scrolled.below;
  const below = isBelow ? { ...scrolled, below: scrolled.below + 1 } : scrolled;
  const longer = { ...room, lines: lines.replaced(at, at, [line]), scrolled: below };
  return dropOldest(longer, scrolled ? MAX_LINES_SCROLLED : MAX_LINES);
}

function hasLine({ lines }: RoomModel, { position, session, index }: LogLine): boolean {
  for (let at = lines.length - 1; at >= 0; at -= 1) {
    const line = lines.at(at);
    if (!isLogLine(line)) continue;
    // After the cluster was set up anew, its log has other lines at the same positions.
    if (line.position <= position)
      return line.position === position && line.session === session && line.index === index;
  }
  return false;
}

/**
 * Inserts lines of the log at their places, each once. The visible part of the room does not move.
 * @param events in ascending order
 */
export function insertLines(room: RoomModel, events: readonly LogLine[]): RoomModel {
  const { lines, scrolled } = room;
  const [first, last] = [events[0], events.at(-1)];
  if (!first || !last) return room;
  const firstBelow = lines.length - (scrolled?.below ?? 0);
  const merged: Line[] = [];
  let next = 0;
  let below = 0;
  const oldest = firstLogLine(lines);
  // Only the part of the list between the first and the last event is merged: there may be very many lines.
  const isBehind = oldest && oldest.position < first.position;
  const from = isBehind ? findPosition(lines, first.position, 0) : noticesBefore(lines, first.time);
  const to = findPosition(lines, last.position + 1, from);
  const take = (until: number, isBelow: boolean) => {
    for (; next < events.length && (events[next] as LogLine).position < until; next += 1) {
      merged.push(events[next] as LogLine);
      if (isBelow) below += 1;
    }
  };
  // Before the first line of the log there are only notices.
  take(oldest?.position ?? Number.POSITIVE_INFINITY, from >= firstBelow);
  for (let at = from; at < to; at += 1) {
    const line = lines.at(at) as Line;
    if (isLogLine(line)) take(line.position, at >= firstBelow);
    const again = isLogLine(line) && events[next]?.position === line.position ? events[next] : undefined;
    if (again) next += 1;
    // The page has what happened to the line while the person was not in the room.
    merged.push(again && JSON.stringify(again) !== JSON.stringify(line) ? again : line);
  }
  take(Number.POSITIVE_INFINITY, to >= firstBelow);
  return {
    ...room,
    lines: lines.replaced(from, to, merged),
    scrolled: scrolled && { ...scrolled, below: scrolled.below + below },
  };
}

/** How many notices at the start of the list are older than this time. */
function noticesBefore(lines: List<Line>, time: number): number {
  let at = 0;
  for (let line = lines.at(0); line && !isLogLine(line) && line.time < time; line = lines.at(at)) at += 1;
  return at;
}

/** The index in the list of the first line of the log at or after a position; the length of the list if there is none. */
function findPosition(lines: List<Line>, position: number, from: number): number {
  for (let at = from; at < lines.length; at += 1) {
    const line = lines.at(at);
    if (isLogLine(line) && line.position >= position) return at;
  }
  return lines.length;
}

/** Keeps at most the newest `most` lines: older ones can be fetched again. */
export function dropOldest(room: RoomModel, max: number): RoomModel {
  const { lines, scrolled } = room;
  if (lines.length <= max) return room;
  const below = scrolled && { ...scrolled, below: Math.min(scrolled.below, max - 1) };
  return { ...room, lines: lines.last(max), scrolled: below, earlier: 'maybe' };
}

/**
 * Keeps at most the oldest `most` lines, for somebody who reads far above. The very last line stays, too: the gap before it
 * shows how many lines are missing.
 */
export function dropNewest(room: RoomModel, max: number): RoomModel {
  const { lines, scrolled } = room;
  const dropped = lines.length - max;
  if (dropped <= 0) return room;
  const below = scrolled && { ...scrolled, below: Math.max(0, scrolled.below - dropped) };
  const last = lastLogLine(room);
  return { ...room, lines: last ? lines.first(max - 1).with(last) : lines.first(max), scrolled: below };
}
