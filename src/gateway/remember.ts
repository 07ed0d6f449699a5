/** Bounds what a gateway keeps in memory about people, rooms and addresses. */
const MAX_REMEMBERED = 100_000;

/** Sets a value, and forgets the oldest one if there are too many. */
export function remember<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, max = MAX_REMEMBERED): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > max) map.delete(map.keys().next().value as Key);
}
