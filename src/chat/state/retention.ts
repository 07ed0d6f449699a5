/**
 * Retention: how long a room's history is kept. A room has *marks*, checkpoints up to which its history can be deleted, and a
 * *floor*, the mark up to which it has been deleted. Marks are derived from the log alone, so every server has the same ones.
 *
 * The state does not record each event's time, so the floor moves from mark to mark, and about 1/32 of the limit is kept in
 * excess. A small room has a mark wherever time passed between two events. In a larger room without a limit, the gap between marks
 * is about a quarter of their age. So whatever limit is set later, a mark is near it.
 */

import { packCounts, unpackCounts, unpackLastCounts } from '../../lib/compact';
import { converted, count, flatListOf, type Of, record, type Schema } from '../../lib/schema';
import { AUDIT_ROOM } from '../values/names';
import { singleRow, type Tables } from './table';

/** The retention of the whole chat, direct messages included; 0 means no limit (ADR 90). */
export const ChatRetention = {
  ...singleRow('chatRetention', record({ ageMs: count }), { ageMs: 0 }),
  firstFormat: 21,
};

/** The retention that applies to a room: the shorter of its own and the chat's. The audit room has only its own. */
export function retentionOf(state: Tables, room: { readonly key: string; readonly retentionMs: number }): number {
  const chatMs = room.key === AUDIT_ROOM ? 0 : state.table(ChatRetention).of().ageMs;
  return isShorter(chatMs, room.retentionMs) ? chatMs : room.retentionMs;
}

/** Compares two retention limits, of which 0 is the longest. */
export function isShorter(ageMs: number, otherMs: number): boolean {
  return ageMs > 0 && (otherMs === 0 || ageMs < otherMs);
}

const markFields = {
  /** The log position of the event before the mark; 0 at the start. */
  position: count,
  /** The index of the last message before the mark. */
  index: count,
  /** The time of the event before the mark. Like all times in this file, it is on the log's monotonic clock. */
  time: count,
  /** The time of the first event after the mark; 0 while there is none. */
  nextTime: count,
};
/** A checkpoint in a room's history, directly after an event. Retention deletes history up to such checkpoints. */
export const Mark = record(markFields);
export type Mark = Of<typeof Mark>;

/** The fields of a room that retention needs. */
export interface RetainedRoom {
  readonly floor: Mark;
  readonly marks: Marks;
  readonly messages: number;
  readonly lastPosition: number;
  readonly lastTime: number;
}

type Growing = { -readonly [Field in keyof RetainedRoom]: RetainedRoom[Field] };

export const NO_MARK: Mark = { position: 0, index: 0, time: 0, nextTime: 0 };

/**
 * The maximum number of checkpoints per room. Old history is deleted only up to a checkpoint, so this sets the precision:
 * with 64, a room exceeds its limit by about 1/32 at most.
 */
export const MAX_MARKS = 64;

/** The minimum distance between retention checkpoints in a room that keeps everything and already has `MAX_MARKS` of them. */
const SPACING_MS = 60_000;
/** When choosing a retention checkpoint to drop, time gaps much shorter than this count as negligible. */
const SHORT_MS = 3_600_000;

/**
 * A room's retention marks in ascending order. As objects, they would be the largest part of the state, so for most rooms
 * they are packed into a string. The string has the number of marks, followed by their fields in reverse order, because
 * most events need only the newest mark.
 */
export type Marks = readonly Mark[] | string;
export const Marks: Schema<Marks> = {
  ...converted(flatListOf(markFields, MAX_MARKS), packFields, fieldsOf),
  digested: (marks) => [typeof marks === 'string' ? marks : packMarks(marks)],
};

function packFields(fields: readonly number[]): Marks {
  return packCounts(fields.concat(fields.length / Mark.width).reverse());
}

function fieldsOf(marks: Marks, newest = MAX_MARKS): readonly number[] {
  if (typeof marks === 'string') return unpackCounts(marks.slice(1), newest * Mark.width).reverse();
  const fields: number[] = [];
  for (const one of marks) fields.push(one.position, one.index, one.time, one.nextTime);
  return fields;
}

export function countMarks(marks: Marks): number {
  return typeof marks === 'string' ? marks.charCodeAt(0) : marks.length;
}

export function packMarks(marks: Marks): Marks {
  return packFields(fieldsOf(marks));
}

/**
 * Decodes a room's packed retention marks.
 * @param newest how many of the last marks are needed; the result may have more
 */
export function unpackMarks(packed: Marks, newest = MAX_MARKS): readonly Mark[] {
  if (typeof packed !== 'string') return packed;
  const fields = fieldsOf(packed, newest);
  const marks: Mark[] = [];
  let at = 0;
  const next = () => fields[at++] as number;
  while (at < fields.length) marks.push({ position: next(), index: next(), time: next(), nextTime: next() });
  return marks;
}

/**
 * Call before adding an event. Adds a checkpoint up to which history can later be deleted, unless the last one is too close.
 * @param retentionMs the room's effective limit, from `retentionOf`
 * @param time the time of the event
 * @param isNeeded adds the checkpoint even if the last one is close
 */
export function markBefore(room: Growing, retentionMs: number, time: number, isNeeded: boolean): void {
  const last = unpackMarks(room.marks, 1).at(-1) ?? room.floor;
  if (room.lastPosition === last.position) {
    room.floor = endOf(room, time);
    return;
  }
  // Events with the same time expire together, so they need no checkpoint between them.
  if (time === room.lastTime) return;
  const spacingMs = retentionMs > 0 ? retentionMs / MAX_MARKS : SPACING_MS;
  if (!isNeeded && countMarks(room.marks) >= MAX_MARKS && time - last.time < spacingMs) return;
  const marks = [...unpackMarks(room.marks), endOf(room, time)];
  const lastExpired = marks.findLastIndex((mark) => isExpired(retentionMs, mark.time, time));
  marks.splice(0, lastExpired);
  while (marks.length > MAX_MARKS) marks.splice(leastUsefulMark(room, retentionMs, marks), 1);
  room.marks = marks;
}

/**
 * The mark up to which retention should now delete a room's history; undefined if nothing more can be deleted.
 * @param time now, on the log's monotonic clock
 */
export function dueFloor(room: RetainedRoom, retentionMs: number, time: number): Mark | undefined {
  // If the whole chat has a retention limit, every sweep calls this for every room, so avoid unpacking the marks unless
  // one is due.
  if (retentionMs === 0 || !isExpired(retentionMs, firstMarkTime(room), time)) return undefined;
  const due = [...unpackMarks(room.marks), endOf(room)].findLast((mark) => isExpired(retentionMs, mark.time, time));
  return due && due.position > room.floor.position ? due : undefined;
}

function firstMarkTime({ marks, lastTime }: RetainedRoom): number {
  if (countMarks(marks) === 0) return lastTime;
  if (typeof marks !== 'string') return (marks[0] as Mark).time;
  const [, time] = unpackLastCounts(marks, Mark.width);
  return time as number;
}

/** The effect that a new retention limit would have on a room's existing messages. */
export interface Forecast {
  /** The next periodic clean-up deletes the messages up to this index. */
  readonly through: number;
  /**
   * At most this many more messages exceed the limit but survive the next clean-up, because history can be deleted only up to a
   * checkpoint. A later clean-up deletes them.
   */
  readonly later: number;
}

/** Predicts which messages a new retention limit would delete. `time` is the current time on the log's monotonic clock. */
export function forecast(before: RetainedRoom, retentionMs: number, time: number): Forecast {
  if (!isExpired(retentionMs, before.floor.nextTime, time)) return { through: before.floor.index, later: 0 };
  const room = { ...before };
  // Changing the limit posts an event, which adds a checkpoint and may displace another. Simulate that on the copy.
  markBefore(room, retentionMs, time, true);
  const floor = dueFloor(room, retentionMs, time) ?? room.floor;
  const next = unpackMarks(room.marks).find(({ position }) => position > floor.position) ?? endOf(room);
  return { through: floor.index, later: isExpired(retentionMs, floor.nextTime, time) ? next.index - floor.index : 0 };
}

/** A retention checkpoint after the room's last event. */
export function endOf({ lastPosition, messages, lastTime }: RetainedRoom, nextTime = 0): Mark {
  return { position: lastPosition, index: messages, time: lastTime, nextTime };
}

export function isExpired(retentionMs: number, eventTime: number, now: number): boolean {
  return retentionMs > 0 && eventTime < now - retentionMs;
}

/** The index of the retention checkpoint whose removal leaves the smallest gap. The newest checkpoint is never chosen. */
function leastUsefulMark(room: RetainedRoom, retentionMs: number, marks: readonly Mark[]): number {
  let found = 0;
  let min = Number.POSITIVE_INFINITY;
  for (let at = 0; at < marks.length - 1; at += 1) {
    const from = at === 0 ? room.floor : (marks[at - 1] as Mark);
    const to = marks[at + 1] as Mark;
    const gapMs = to.time - from.time;
    // Without a limit, a gap counts relative to its age, so that older checkpoints end up sparser.
    const cost = retentionMs > 0 ? gapMs : gapMs / (room.lastTime - from.time + SHORT_MS);
    if (cost >= min) continue;
    found = at;
    min = cost;
  }
  return found;
}
