/** Eviction from a person's list that other people fill, such as an inbox. */

import { pushTo } from '../../lib/multimap';

/**
 * Chooses `count` items to evict, always from the sender who has the most left, so that somebody who floods the list
 * displaces only their own items.
 * @param items in the order in which one sender's items are evicted
 */
export function evictFairly<Item>(items: readonly Item[], count: number, senderOf: (item: Item) => number): Item[] {
  if (count <= 0) return [];
  const bySender = new Map<number, Item[]>();
  for (const item of items) pushTo(bySender, senderOf(item), item);
  return [...bySender.values()]
    .flatMap((own) => own.map((item, at) => ({ item, left: own.length - at })))
    .sort((a, b) => b.left - a.left)
    .slice(0, count)
    .map(({ item }) => item);
}
