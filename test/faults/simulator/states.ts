/** Compares the whole states of two chats. That is cheaper than comparing their full digests, for which every row is encoded. */

import { ChatFacts, type ChatImage, TABLES } from '../../../src/chat/snapshot';
import { Mark, type Marks, unpackMarks } from '../../../src/chat/state/retention';
import { invariant } from '../../../src/lib/assert';
import { type Schema, toRow } from '../../../src/lib/schema';

/** The name of the first section in which snapshots of the two states would differ. */
export function firstDifference(a: ChatImage, b: ChatImage): string | undefined {
  if (!isEncodedAlike(ChatFacts, a.head, b.head)) return 'head';
  return TABLES.find(({ name, row }) => {
    const [left = [], right = []] = [a.lists[name], b.lists[name]];
    return left.length !== right.length || left.some((item, at) => !isEncodedAlike(row, item, right[at]));
  })?.name;
}

/** Values that differ in memory may still have the same encoding, for example if one was restored from a snapshot. */
function isEncodedAlike(schema: Schema<unknown>, a: unknown, b: unknown): boolean {
  return isEqual(a, b) || isEqual(toRow(schema, a), toRow(schema, b));
}

/** Deep equality in which the order of a map or set counts. */
function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a)) {
    if (!Array.isArray(b) || a.length !== b.length) return false;
    for (let at = 0; at < a.length; at += 1) if (a[at] !== b[at] && !isEqual(a[at], b[at])) return false;
    return true;
  }
  if (a instanceof Map || a instanceof Set || a instanceof Uint8Array)
    return Symbol.iterator in b && isEqual([...a], [...(b as Iterable<unknown>)]);
  let keys = 0;
  for (const key in a) {
    keys += 1;
    const left = a[key as never];
    const right = b[key as never];
    if (left === undefined && !(key in b)) return false;
    if (left === right) continue;
    if (!(key === 'marks' && 'retentionMs' in a ? areMarksEqual(left, right) : isEqual(left, right))) return false;
  }
  for (const _ in b) keys -= 1;
  return keys === 0;
}

invariant(Mark.width === 4, 'areMarksEqual must compare each field of a mark');

/** Retention marks are most of a simulated state, and V8 compares named fields much faster than those of any object. */
function areMarksEqual(a: Marks, b: Marks): boolean {
  const [left, right] = [unpackMarks(a), unpackMarks(b)];
  return (
    left.length === right.length &&
    left.every((one, at) => {
      const other = right[at] as Mark;
      return (
        one.position === other.position &&
        one.index === other.index &&
        one.time === other.time &&
        one.nextTime === other.nextTime
      );
    })
  );
}
