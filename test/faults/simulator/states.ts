/** Compares two chat states in full. This is cheaper than comparing their full digests, which would encode every row. */

import { ChatFacts, type ChatImage, TABLES } from '../../../src/chat/snapshot';
import { Mark, Marks, unpackMarks } from '../../../src/chat/state/retention';
import { invariant } from '../../../src/lib/assert';
import { type Schema, toRow } from '../../../src/lib/schema';

type Comparer = (a: unknown, b: unknown) => boolean;

const isHeadAlike = encodingComparer(ChatFacts);
const LISTS = TABLES.map(({ name, row }) => ({ name, isAlike: encodingComparer(row) }));

/** The name of the first section in which snapshots of the two states would differ. */
export function firstDifference(a: ChatImage, b: ChatImage): string | undefined {
  if (!isHeadAlike(a.head, b.head)) return 'head';
  return LISTS.find(({ name, isAlike }) => {
    const left = a.lists[name] ?? [];
    const right = b.lists[name] ?? [];
    return left.length !== right.length || left.some((item, at) => !isAlike(item, right[at]));
  })?.name;
}

/** Compares two values by their encoded bytes. Equivalent values can differ in memory, for example if one was loaded from a snapshot. */
function encodingComparer(schema: Schema<unknown>): Comparer {
  const isSame = comparerOf(schema);
  return (a, b) => isSame(a, b) || isEqual(toRow(schema, a), toRow(schema, b));
}

/** Generates a comparison function for each record type, because V8 reads fixed field names many times faster than computed ones. */
function comparerOf(schema: Schema<unknown>): Comparer {
  const { holds } = schema;
  if (schema === Marks) return (a, b) => areMarksEqual(a as Marks, b as Marks);
  if (holds.kind === 'checked') return comparerOf(holds.inner);
  if (holds.kind === 'list') return listComparer(encodingComparer(holds.item));
  if (holds.kind !== 'record') return isEqual;
  const tests = Object.keys(holds.fields).map((name, at) => {
    const [left, right] = ['a', 'b'].map((side) => `${side}[${JSON.stringify(name)}]`);
    return `(${left} === ${right} || fields[${at}](${left}, ${right}))`;
  });
  const build = new Function('fields', `return (a, b) => ${tests.join(' && ') || 'true'}`);
  return build(Object.values<Schema<unknown>>(holds.fields).map(comparerOf));
}

/** Compares lists item by item, so that an item that differs only in memory does not cause the whole list to be encoded. */
function listComparer(isItemAlike: Comparer): Comparer {
  return (a, b) =>
    Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((item, at) => isItemAlike(item, b[at]));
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
    if (left !== right && !isEqual(left, right)) return false;
  }
  for (const _ in b) keys -= 1;
  return keys === 0;
}

invariant(Mark.width === 4, 'areMarksEqual must compare each field of a mark');

/** Compares two rooms' retention marks, which make up most of a simulated state. Either list may be in packed (binary) or unpacked form. */
function areMarksEqual(a: Marks, b: Marks): boolean {
  const left = unpackMarks(a);
  const right = unpackMarks(b);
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
