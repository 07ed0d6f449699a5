/** Binary search. */

/** The lowest number below `end` for which the monotonic predicate holds, or `end` if there is none. */
export function lowest(end: number, isTrue: (number: number) => boolean): number {
  let low = 0;
  let high = end;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isTrue(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
