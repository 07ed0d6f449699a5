/** Splits lists for messages of a bounded size. */

/**
 * Splits items, in order, into batches of at most `maxSize`. An item larger than that gets a batch of its own. An empty
 * list gives one empty batch.
 */
export function inBatches<Item>(items: readonly Item[], maxSize: number, sizeOf: (item: Item) => number): Item[][] {
  const batches: Item[][] = [[]];
  let size = 0;
  for (const item of items) {
    const more = sizeOf(item);
    if (size > 0 && size + more > maxSize) {
      batches.push([]);
      size = 0;
    }
    batches.at(-1)?.push(item);
    size += more;
  }
  return batches;
}
