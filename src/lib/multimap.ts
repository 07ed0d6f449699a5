/** Helpers for maps, mostly those whose values are sets, lists or counts. A key is deleted when its value becomes empty or zero. */

export function addTo<Key, Value>(map: Map<Key, Set<Value>>, key: Key, value: Value): void {
  map.set(key, (map.get(key) ?? new Set<Value>()).add(value));
}

export function pushTo<Key, Value>(map: Map<Key, Value[]>, key: Key, value: Value): void {
  if (!map.get(key)?.push(value)) map.set(key, [value]);
}

export function removeFrom<Key, Value>(map: Map<Key, Set<Value>>, key: Key, value: Value): void {
  const values = map.get(key);
  if (values?.delete(value) && values.size === 0) map.delete(key);
}

/** Adds `change`, which may be negative, to a key's count. Deletes the key if the count is no longer positive. */
export function addCount<Key>(map: Map<Key, number>, key: Key, change: number): void {
  const count = (map.get(key) ?? 0) + change;
  if (count > 0) map.set(key, count);
  else map.delete(key);
}

/** The value of a key, which is made first if there is none. Like `Map.getOrInsertComputed`, which older browsers lack. */
export function getOrInsert<Key, Value>(
  map: { get(key: Key): Value | undefined; set(key: Key, value: Value): unknown },
  key: Key,
  make: (key: Key) => NoInfer<Value>,
): Value {
  const known = map.get(key);
  if (known !== undefined) return known;
  const made = make(key);
  map.set(key, made);
  return made;
}
