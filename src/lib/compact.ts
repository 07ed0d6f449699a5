/** Memory-saving representations for small values of which a server holds hundreds of thousands. */

/** The base of the variable-length encoding in `packCounts`. Each UTF-16 unit holds one digit; its top bit says that another follows. */
const BASE = 0x8000;

/** Packs up to a few thousand non-negative integers into a string, which has far less overhead than a typed array. */
export function packCounts(counts: readonly number[]): string {
  const units: number[] = [];
  for (let rest of counts) {
    for (; rest >= BASE; rest = Math.floor(rest / BASE)) units.push(BASE | (rest & (BASE - 1)));
    units.push(rest | 0);
  }
  return String.fromCharCode(...units);
}

/** The first `max` numbers of a result of `packCounts`. */
export function unpackCounts(packed: string, max = packed.length): number[] {
  const counts: number[] = [];
  for (let at = 0; at < packed.length && counts.length < max;) {
    let unit = packed.charCodeAt(at++);
    let value = unit & (BASE - 1);
    for (let scale = BASE; unit >= BASE; scale *= BASE) {
      unit = packed.charCodeAt(at++);
      value += (unit & (BASE - 1)) * scale;
    }
    counts.push(value);
  }
  return counts;
}

/** The last `count` numbers of a result of `packCounts`. */
export function unpackLastCounts(packed: string, count: number): number[] {
  let start = packed.length;
  for (let ends = 0; start > 0; start -= 1) {
    if (packed.charCodeAt(start - 1) < BASE) ends += 1;
    if (ends > count) break;
  }
  return unpackCounts(packed.slice(start));
}

/** The keys and values of a map, alternating. */
type Pairs = readonly (string | number)[];

export function pairsOf(map: ReadonlyMap<string, number>): Pairs {
  const pairs: (string | number)[] = [];
  for (const [key, value] of map) pairs.push(key, value);
  return pairs;
}

export function mapOfPairs(pairs: Pairs): Map<string, number> {
  const map = new Map<string, number>();
  for (let at = 0; at < pairs.length; at += 2) map.set(pairs[at] as string, pairs[at + 1] as number);
  return map;
}

export function valueInPairs(pairs: Pairs, key: string): number | undefined {
  const at = pairs.indexOf(key);
  return at < 0 ? undefined : (pairs[at + 1] as number);
}

/** Returns a copy of `pairs` in which the key has this value. If the value is undefined, the key is removed instead. */
export function withPair(pairs: Pairs, key: string, value: number | undefined): Pairs {
  const at = pairs.indexOf(key);
  const pair = value === undefined ? [] : [key, value];
  return at < 0 ? pairs.concat(pair) : pairs.toSpliced(at, 2, ...pair);
}

/** Makes equal strings in nested arrays share their memory. @param pool the strings seen so far */
export function shareStrings(values: unknown[], pool: Map<string, string>): void {
  for (let at = 0; at < values.length; at += 1) {
    const value = values[at];
    if (Array.isArray(value)) shareStrings(value, pool);
    if (typeof value !== 'string' || value === '') continue;
    let shared = pool.get(value);
    if (shared === undefined) {
      // A decoded string may be a slice that keeps kilobytes of its input alive, so it is copied.
      shared = [value.slice(0, 1), value.slice(1)].join('');
      pool.set(shared, shared);
    }
    values[at] = shared;
  }
}
