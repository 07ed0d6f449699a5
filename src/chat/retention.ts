/**
 * Retention: how much of a room's history is kept. A room has *marks*, checkpoints up to which its history can be deleted, and a
 * *floor*, the mark up to which it has been deleted. Marks are derived from the log alone, so every server has the same ones.
 *
 * A limit on the number of messages is exact, as messages are numbered. The state does not record each event's size and time, so
 * for limits on bytes and age the floor moves from mark to mark, and about 1/32 of the limit is kept in excess. A small room has
 * a mark after each event. In a larger room without a limit, the gap between marks is about a quarter of their distance from the
 * newest event. So whatever limit is set later, a mark is near it.
 */

import { packCounts, unpackCounts } from '../lib/compact';
import { counted } from '../lib/format';
import { count as amount, converted, flatListOf, type Of, record } from '../lib/schema';

/** A room's retention limits: the age of events, the number of messages, and the bytes of all events. 0 means no limit. */
export const Retention = record({
  ageMs: amount,
  /** The number of messages. */
  count: amount,
  /** UTF-8 bytes of texts and details, plus EVENT_BYTES for each event. */
  bytes: amount,
});
export type Retention = Of<typeof Retention>;

const markFields = {
  /**
   * The log position of the event before the checkpoint; 0 at the start. A checkpoint computed from a message-count limit has
   * only a lower bound here, because the state does not record each message's position.
   */
  position: amount,
  /** The index of the last message before the mark. */
  index: amount,
  /** The time of the event before the mark. Like all times in this file, it is on the log's monotonic clock. */
  time: amount,
  /** The total bytes of all events before the mark. */
  bytes: amount,
  /** The time and size of the first event after the mark; 0 while there is none. */
  nextTime: amount,
  nextBytes: amount,
};
/** A checkpoint in a room's history, directly after an event. Retention deletes history up to such checkpoints. */
export const Mark = record(markFields);
export type Mark = Of<typeof Mark>;

/** The fields of a room that retention needs. */
export interface RetainedRoom {
  readonly retention: Retention;
  readonly floor: Mark;
  readonly marks: Marks;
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
/**
 * The maximum number of checkpoints per room. Old history is deleted only up to a checkpoint, so this sets the precision:
 * with 64, a room exceeds its size or age limit by about 1/32 at most.
 */
export const MAX_MARKS = 64;

/** The minimum distance between retention checkpoints in a room that keeps everything and already has `MAX_MARKS` of them. */
const SPACING: Retention = { ageMs: 60_000, count: 64, bytes: 16 * 1024 };
/** When choosing a retention checkpoint to drop, time gaps much shorter than this count as negligible. */
const SHORT_MS = 3_600_000;

/**
 * A room's marks in ascending order. As objects they would be the largest part of the state, so those of most rooms are packed
 * into a string. It has the number of marks and then their fields in reverse, because most events need only the newest mark.
 */
export type Marks = readonly Mark[] | string;
export const Marks = converted(flatListOf(markFields, MAX_MARKS), packFields, fieldsOf);

function packFields(fields: readonly number[]): Marks {
  return packCounts(fields.concat(fields.length / Mark.width).reverse());
}

function fieldsOf(marks: Marks, newest = MAX_MARKS): readonly number[] {
  if (typeof marks === 'string') return unpackCounts(marks.slice(1), newest * Mark.width).reverse();
  const fields: number[] = [];
  for (const one of marks) fields.push(one.position, one.index, one.time, one.bytes, one.nextTime, one.nextBytes);
  return fields;
}

export function countMarks(marks: Marks): number {
  return typeof marks === 'string' ? marks.charCodeAt(0) : marks.length;
}

export function packMarks(marks: Marks): Marks {
  return packFields(fieldsOf(marks));
}

/** @param newest how many of the last marks are needed; the result may have more */
export function unpackMarks(packed: Marks, newest = MAX_MARKS): readonly Mark[] {
  if (typeof packed !== 'string') return packed;
  const fields = fieldsOf(packed, newest);
  const marks: Mark[] = [];
  let at = 0;
  const next = () => fields[at++] as number;
  while (at < fields.length)
    marks.push({ position: next(), index: next(), time: next(), bytes: next(), nextTime: next(), nextBytes: next() });
  return marks;
}

export function isLimited({ ageMs, count, bytes }: Retention): boolean {
  return ageMs > 0 || count > 0 || bytes > 0;
}

/** Whether retention `one` deletes anything that `other` keeps. */
export function keepsLess(one: Retention, other: Retention): boolean {
  const isLess = (limit: number, before: number) => limit > 0 && (before === 0 || limit < before);
  return isLess(one.ageMs, other.ageMs) || isLess(one.count, other.count) || isLess(one.bytes, other.bytes);
}

/**
 * Call before adding an event. Adds a checkpoint up to which history can later be deleted, unless the last one is too close.
 * @param time of the event @param size the event's bytes @param isNeeded forces a mark
 */
export function markBefore(room: Growing, time: number, size: number, isNeeded: boolean): void {
  const last = unpackMarks(room.marks, 1).at(-1) ?? room.floor;
  if (room.lastPosition === last.position) {
    room.floor = endOf(room, time, size);
    return;
  }
  if (!isNeeded && countMarks(room.marks) >= MAX_MARKS && !isMarkDue(room, last, time)) return;
  const marks = [...unpackMarks(room.marks), endOf(room, time, size)];
  const lastExpired = isLimited(room.retention) ? marks.findLastIndex((mark) => isExpired(room, mark, time)) : 0;
  marks.splice(0, lastExpired);
  while (marks.length > MAX_MARKS) marks.splice(leastUsefulMark(room, marks), 1);
  room.marks = marks;
}

/**
 * The mark up to which retention should now delete a room's history; undefined if nothing more can be deleted.
 * @param time now, on the log's monotonic clock
 */
export function dueFloor(room: RetainedRoom, time: number): Mark | undefined {
  if (!isLimited(room.retention)) return undefined;
  const { retention, floor, marks, messages } = room;
  const mark = [...unpackMarks(marks), endOf(room)].findLast((one) => isExpired(room, one, time)) ?? floor;
  const more = retention.count > 0 ? messages - retention.count - mark.index : 0;
  const due = more > 0 ? { ...mark, position: mark.position + more, index: mark.index + more } : mark;
  return due.position > floor.position ? due : undefined;
}

/** The effect that new retention limits would have on a room's existing messages. */
export interface Forecast {
  /** The next periodic clean-up deletes the messages up to this index. */
  readonly through: number;
  /**
   * At most this many more messages exceed a limit but survive the next clean-up, because history can be deleted only up to a
   * checkpoint. A later clean-up deletes them.
   */
  readonly later: number;
}

/** @param time now, on the log's monotonic clock */
export function forecast(before: RetainedRoom, retention: Retention, time: number): Forecast {
  // The event that announces the retention change counts against the limits too.
  const size = EVENT_BYTES + JSON.stringify(retention).length;
  const room = { ...before, retention };
  markBefore(room, time, size, true);
  Object.assign(room, { lastPosition: room.lastPosition + 1, lastTime: time, bytes: room.bytes + size });
  const floor = dueFloor(room, time) ?? room.floor;
  const following = { ...floor, index: room.messages, time: floor.nextTime, bytes: floor.bytes + floor.nextBytes };
  const next = unpackMarks(room.marks).find(({ position }) => position > floor.position) ?? floor;
  return { through: floor.index, later: isExpired(room, following, time) ? next.index - floor.index : 0 };
}

/** A retention checkpoint after the room's last event. */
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

/** Whether all events up to the mark are outside a retention limit, and so may be deleted. */
function isExpired({ retention, messages, bytes }: RetainedRoom, mark: Mark, time: number): boolean {
  return (
    (retention.ageMs > 0 && mark.time < time - retention.ageMs) ||
    (retention.count > 0 && mark.index <= messages - retention.count) ||
    (retention.bytes > 0 && mark.bytes <= bytes - retention.bytes)
  );
}

/** The index of the retention checkpoint whose removal leaves the smallest gap. The newest checkpoint is never chosen. */
function leastUsefulMark(room: RetainedRoom, marks: readonly Mark[]): number {
  const hasLimit = isLimited(room.retention);
  let found = 0;
  let min = Number.POSITIVE_INFINITY;
  for (let at = 0; at < marks.length - 1; at += 1) {
    const from = at === 0 ? room.floor : (marks[at - 1] as Mark);
    const to = marks[at + 1] as Mark;
    const cost = hasLimit ? gapByLimits(room, from, to) : gapByDistance(room, from, to);
    if (cost >= min) continue;
    found = at;
    min = cost;
  }
  return found;
}

/**
 * The amount of history between two checkpoints, as a fraction of each of the room's retention limits, summed over the
 * limits.
 */
function gapByLimits({ retention: { count, bytes, ageMs } }: RetainedRoom, from: Mark, to: Mark): number {
  return (
    (count > 0 ? (to.index - from.index) / count : 0) +
    (bytes > 0 ? (to.bytes - from.bytes) / bytes : 0) +
    (ageMs > 0 ? (to.time - from.time) / ageMs : 0)
  );
}

/** The gap between two checkpoints, relative to how far back in the history it lies, so that older checkpoints end up sparser. */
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

/** Formats retention limits for display, such as "30 days", "30 days, 10 MB" or "for ever". */
export function retentionText({ ageMs, count, bytes }: Retention): string {
  const limits: string[] = [];
  const age = AGES.find(([ms]) => ageMs % ms === 0);
  if (ageMs > 0 && age) limits.push(counted(ageMs / age[0], age[1]));
  if (count > 0) limits.push(counted(count, 'message'));
  const size = SIZES.find(([unit]) => bytes % unit === 0);
  if (bytes > 0) limits.push(size ? `${bytes / size[0]} ${size[1]}` : counted(bytes, 'byte'));
  return limits.join(', ') || 'for ever';
}
