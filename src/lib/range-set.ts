/**
 * An immutable set of integers, stored as a sorted list of range bounds. Each pair is a start (inclusive) and an end
 * (exclusive), so [3, 6, 9, 10] holds 3, 4, 5 and 9.
 */

import { lowest } from './binary-search';

export type RangeSet = readonly number[];

export function sizeOf(set: RangeSet): number {
  return set.reduce((size, bound, at) => (at % 2 === 0 ? size - bound : size + bound), 0);
}

export function has(set: RangeSet, number: number): boolean {
  return lowest(set.length, (at) => (set[at] as number) > number) % 2 === 1;
}

/** Adds or removes the numbers from `first` to `last`. */
export function withRange(set: RangeSet, first: number, last: number, isMember: boolean): RangeSet {
  const from = lowest(set.length, (at) => (set[at] as number) >= first);
  const to = lowest(set.length, (at) => (set[at] as number) > last + 1);
  // An odd offset into the list of bounds lies inside a range. Insert a new bound only if the number next to the
  // changed range ends up on the other side: outside the set when adding, inside it when removing.
  const boundAt = (offset: number, bound: number) => ((offset % 2 === 1) === isMember ? [] : [bound]);
  return first > last ? set : set.toSpliced(from, to - from, ...boundAt(from, first), ...boundAt(to, last + 1));
}
