/**
 * Measures the cost of work in "steps" instead of time, so that deterministic code can charge it to a rate limit. A step is about one
 * lookup in a map. Tables and history blocks count their own steps, so only a loop that reads neither has to call `countSteps`.
 *
 * The cost must not leak secrets. Clients can observe their rate limit, and looking up a hidden person takes more lookups than looking up
 * one who does not exist. So the first lookups are free, and each item of a scan is charged a flat price that covers the lookups which
 * decide whether it is visible.
 */

const FREE_LOOKUPS = 32;
const STEPS_PER_ITEM = 2;
const LOOKUPS_PER_ITEM = 8;

let counter = { steps: 0, lookups: 0 };

export function countSteps(steps: number): void {
  counter.steps += steps;
}

export function countScan(items: number): void {
  counter.steps += STEPS_PER_ITEM * items;
  counter.lookups -= LOOKUPS_PER_ITEM * items;
}

/**
 * Runs synchronous work and counts its steps. Steps that a nested call of `measureSteps` has counted are not counted
 * again.
 * @returns the work's result, and its number of steps
 */
export function measureSteps<Result>(work: () => Result): readonly [result: Result, steps: number] {
  const outer = counter;
  counter = { steps: 0, lookups: -FREE_LOOKUPS };
  try {
    return [work(), counter.steps + Math.max(0, counter.lookups)];
  } finally {
    counter = outer;
  }
}

/** A map that counts its lookups. An iteration counts as a scan of all entries. */
export class CountingMap<Key, Value> extends Map<Key, Value> {
  override get(key: Key): Value | undefined {
    counter.lookups += 1;
    return super.get(key);
  }

  override has(key: Key): boolean {
    counter.lookups += 1;
    return super.has(key);
  }

  override keys(): MapIterator<Key> {
    countScan(this.size);
    return super.keys();
  }

  override values(): MapIterator<Value> {
    countScan(this.size);
    return super.values();
  }

  override entries(): MapIterator<[Key, Value]> {
    countScan(this.size);
    return super.entries();
  }

  override [Symbol.iterator](): MapIterator<[Key, Value]> {
    return this.entries();
  }
}
