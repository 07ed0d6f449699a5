/** Estimates how large the rows of an answer are on the wire, so that a server can keep it within `MAX_RESULT_BYTES`. */

import { utf8Length } from './text';

/** An upper bound on the encoded size. Each value counts at least 3 bytes, which keeps a result within the wire's `MAX_VALUES`. */
export function maxEncodedBytes(value: unknown): number {
  if (typeof value === 'string') return 4 + utf8Length(value);
  if (typeof value === 'number') return value < 2 ** 32 ? 5 : 9;
  return Object.values(value ?? {}).reduce((sum: number, part) => sum + maxEncodedBytes(part), 3);
}

/** By how many bytes each queue's share grows in one turn. */
const TURN_BYTES = 1024;

/**
 * Builds entries for the keys in several queues, up to `maxBytes` in all. The queues get equal shares of bytes, and share what
 * a short one leaves. So a queue with many or large entries loses only its own last ones.
 */
export function shareBytes<Key, Entry>(
  queues: readonly (readonly Key[])[],
  maxBytes: number,
  entryOf: (key: Key) => Entry,
): ReadonlyMap<Key, Entry> {
  const entries = new Map<Key, Entry>();
  let open = queues.map((keys) => ({ waiting: keys.toReversed(), bytes: 0 }));
  let totalBytes = 0;
  for (let allowedBytes = TURN_BYTES; open.length > 0; allowedBytes += TURN_BYTES) {
    for (const queue of open) {
      while (queue.bytes < allowedBytes && queue.waiting.length > 0) {
        const key = queue.waiting.pop() as Key;
        if (entries.has(key)) continue;
        const entry = entryOf(key);
        const bytes = maxEncodedBytes(entry);
        queue.bytes += bytes;
        totalBytes += bytes;
        if (totalBytes > maxBytes) return entries;
        entries.set(key, entry);
      }
    }
    open = open.filter(({ waiting }) => waiting.length > 0);
  }
  return entries;
}
