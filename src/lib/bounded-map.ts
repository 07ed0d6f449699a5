/** The default size limit for caches, and for the maps in which a gateway remembers people, rooms and addresses. */
const MAX_ENTRIES = 100_000;

/** Sets a map entry, and evicts the least recently set entry if the map is over its limit. */
export function setBounded<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, max = MAX_ENTRIES): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > max) map.delete(map.keys().next().value as Key);
}
