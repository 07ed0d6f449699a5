/**
 * How much of a room is kept. A room has *marks*, places in its past up to which it can be deleted, and a *floor*,
 * the mark up to which it is deleted. Marks follow from the log alone, so every server has the same ones.
 *
 * A limit on lines is kept exactly, as lines are numbered. The state does not know the size and time of each event, so by bytes and
 * by age the floor moves from mark to mark, and about a 32nd of the limit more stays. A small room has a mark after each event. In
 * a larger one without a limit, marks are close together near the end and farther apart in the past, by about a quarter of their
 * distance from the end. So whatever limit is set later, a mark is near it.
 */

import { counted } from '../lib/format';
import { count as amount, type Of, record } from '../lib/schema';

/** The limits of a room: the age of events, the number of lines, the bytes of all events. 0: no such limit. */
export const Retention = record({
  ageMs: amount,
  /** Lines. */
  count: amount,
  /** UTF-8 bytes of texts and details, plus EVENT_BYTES for each event. */
  bytes: amount,
});
export type Retention = Of<typeof Retention>;

/** A place in a room's past, directly after an event. */
export const Mark = record({
  /** The position of that event; 0: before the first one. A floor between two marks has the least one that is possible. */
  position: amount,
  /** The index of the last line up to there. */
  index: amount,
  /** When the event happened, on the log's steady clock, as all times here. */
  time: amount,
  /** The bytes of all events up to there. */
  bytes: amount,
  /** The time and the bytes of the event that follows; 0 while there is none. */
  nextTime: amount,
  nextBytes: amount,
});
export type Mark = Of<typeof Mark>;

/** The fields of a room that retention needs. */
export interface RetainedRoom {
  readonly retention: Retention;
  readonly floor: Mark;
  readonly marks: readonly Mark[];
  readonly messages: number;
  readonly lastPosition: number;
  readonly lastTime: number;
  readonly bytes: number;
}

type Growing = { -readonly [Field in keyof RetainedRoom]: RetainedRoom[Field] };

export const KEEP_ALL: Retention = { ageMs: 0, count: 0, bytes: 0 };
export const NO_MARK: Mark = { position: 0, index: 0, time: 0, bytes: 0, nextTime: 0, nextBytes: 0 };

/** The bytes counted for an event besides its text. */
export const EVENT_BYTES = 64;
/** The most marks of one room. Twice 32, because thinning out leaves gaps of two sizes. */
export const MAX_MARKS = 64;

/** The least distance between marks in a larger room without a limit. */
const SPACING: Retention = { ageMs: 60_000, count: 64, bytes: 16 * 1024 };
/** When marks are thinned out, a gap that is much shorter than this counts for little. */
const SHORT_MS = 3_600_000;

export function isLimited({ ageMs, count, bytes }: Retention): boolean {
  return ageMs > 0 || count > 0 || bytes > 0;
}

/** Whether one retention deletes something that the other keeps. */
export function keepsLess(one: Retention, other: Retention): boolean {
  const isLess = (limit: number, before: number) => limit > 0 && (before === 0 || limit < before);
  return isLess(one.ageMs, other.ageMs) || isLess(one.count, other.count) || isLess(one.bytes, other.bytes);
}

/**
 * To be called just before a new event. Adds a mark if the last one is far enough away.
 * @param time of the event @param size its bytes @param isNeeded adds the mark in any case
 */
export function markBefore(room: Growing, time: number, size: number, isNeeded: boolean): void {
  const last = room.marks[room.marks.length - 1] ?? room.floor;
  if (room.lastPosition === last.position) {
    room.floor = endOf(room, time, size);
    return;
  }
  if (!isNeeded && room.marks.length >= MAX_MARKS && !isMarkDue(room, last, time)) return;
  const marks = [...room.marks, endOf(room, time, size)];
  if (isLimited(room.retention))
    marks.splice(
      0,
      marks.findLastIndex((mark) => isExpired(room, mark, time)),
    );
  while (marks.length > MAX_MARKS) marks.splice(leastUsefulMark(room, marks), 1);
  room.marks = marks;
}

/**
 * The new floor of a room; undefined: nothing more can be deleted.
 * @param time now, on the log's steady clock
 */
export function dueFloor(room: RetainedRoom, time: number): Mark | undefined {
  if (!isLimited(room.retention)) return undefined;
  const { retention, floor, marks, messages } = room;
  const mark = [...marks, endOf(room)].findLast((one) => isExpired(room, one, time)) ?? floor;
  const more = retention.count > 0 ? messages - retention.count - mark.index : 0;
  const due = more > 0 ? { ...mark, position: mark.position + more, index: mark.index + more } : mark;
  return due.position > floor.position ? due : undefined;
}

/** What a new retention does to the lines that a room has now. */
export interface Forecast {
  /** The next sweep deletes the lines up to this index. */
  readonly through: number;
  /** At most so many more are beyond a limit already. They go when the floor reaches the next mark. */
  readonly later: number;
}

/** @param time now, on the log's steady clock */
export function forecast(before: RetainedRoom, retention: Retention, time: number): Forecast {
  // The event that tells of the change counts as well.
  const size = EVENT_BYTES + JSON.stringify(retention).length;
  const room = { ...before, retention };
  markBefore(room, time, size, true);
  Object.assign(room, { lastPosition: room.lastPosition + 1, lastTime: time, bytes: room.bytes + size });
  const floor = dueFloor(room, time) ?? room.floor;
  const following = { ...floor, index: room.messages, time: floor.nextTime, bytes: floor.bytes + floor.nextBytes };
  const next = room.marks.find(({ position }) => position > floor.position) ?? floor;
  return { through: floor.index, later: isExpired(room, following, time) ? next.index - floor.index : 0 };
}

/** The mark after the last event. */
export function endOf({ lastPosition, messages, lastTime, bytes }: RetainedRoom, nextTime = 0, nextBytes = 0): Mark {
  return { position: lastPosition, index: messages, time: lastTime, bytes, nextTime, nextBytes };
}

function isMarkDue({ retention, messages, bytes }: RetainedRoom, last: Mark, time: number): boolean {
  const age = time - last.time;
  const count = messages - last.index;
  const size = bytes - last.bytes;
  if (!isLimited(retention)) return count >= SPACING.count || size >= SPACING.bytes || age >= SPACING.ageMs;
  return (
    (retention.count > 0 && count * MAX_MARKS >= retention.count) ||
    (retention.bytes > 0 && size * MAX_MARKS >= retention.bytes) ||
    (retention.ageMs > 0 && age * MAX_MARKS >= retention.ageMs)
  );
}

/** Whether everything up to the mark is beyond a limit. */
function isExpired({ retention, messages, bytes }: RetainedRoom, mark: Mark, time: number): boolean {
  return (
    (retention.ageMs > 0 && mark.time < time - retention.ageMs) ||
    (retention.count > 0 && mark.index <= messages - retention.count) ||
    (retention.bytes > 0 && mark.bytes <= bytes - retention.bytes)
  );
}

/**
 * The index of the mark that can be removed at the least loss: its neighbours are closest together. Never the last
 * mark.
 */
function leastUsefulMark(room: RetainedRoom, marks: readonly Mark[]): number {
  const hasLimit = isLimited(room.retention);
  let found = 0;
  let least = Number.POSITIVE_INFINITY;
  for (let at = 0; at < marks.length - 1; at += 1) {
    const from = at === 0 ? room.floor : (marks[at - 1] as Mark);
    const to = marks[at + 1] as Mark;
    const cost = hasLimit ? gapByLimits(room, from, to) : gapByDistance(room, from, to);
    if (cost >= least) continue;
    found = at;
    least = cost;
  }
  return found;
}

/** The size of a gap relative to the limits. */
function gapByLimits({ retention: { count, bytes, ageMs } }: RetainedRoom, from: Mark, to: Mark): number {
  return (
    (count > 0 ? (to.index - from.index) / count : 0) +
    (bytes > 0 ? (to.bytes - from.bytes) / bytes : 0) +
    (ageMs > 0 ? (to.time - from.time) / ageMs : 0)
  );
}

/** The size of a gap relative to its distance from the end. */
function gapByDistance({ messages, lastTime, bytes }: RetainedRoom, from: Mark, to: Mark): number {
  return (
    (to.index - from.index) / (messages - from.index + SPACING.count) +
    (to.bytes - from.bytes) / (bytes - from.bytes + SPACING.bytes) +
    (to.time - from.time) / (lastTime - from.time + SHORT_MS)
  );
}

const AGES = [
  [86_400_000, 'day'],
  [3_600_000, 'hour'],
  [60_000, 'minute'],
  [1000, 'second'],
  [1, 'millisecond'],
] as const;
const SIZES = [
  [1_000_000_000, 'GB'],
  [1_000_000, 'MB'],
  [1000, 'kB'],
] as const;

/** In words: "30 days", "1000 lines", "30 days, 10 MB", "for ever". */
export function retentionText({ ageMs, count, bytes }: Retention, noun = 'message'): string {
  const limits: string[] = [];
  const age = AGES.find(([ms]) => ageMs % ms === 0);
  if (ageMs > 0 && age) limits.push(counted(ageMs / age[0], age[1]));
  if (count > 0) limits.push(counted(count, noun));
  const size = SIZES.find(([unit]) => bytes % unit === 0);
  if (bytes > 0) limits.push(size ? `${bytes / size[0]} ${size[1]}` : counted(bytes, 'byte'));
  return limits.join(', ') || 'for ever';
}
