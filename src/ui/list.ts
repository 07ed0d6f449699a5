/**
 * An immutable list with cheap appends: the longer list shares its backing array with the shorter one. Copying an array instead
 * would copy thousands of entries for each of thousands of messages a second. Items are only pushed past the end of every list
 * that shares the array, so no existing list changes.
 */
export class List<T> implements Iterable<T> {
  static of<T>(items: Iterable<T> = []): List<T> {
    return new List([...items]);
  }

  private constructor(
    private readonly shared: T[],
    /** This list is the part of the shared array from `start` to before `end`. */
    private readonly start = 0,
    private readonly end = shared.length,
  ) {}

  get length(): number {
    return this.end - this.start;
  }

  /** As `Array.at`: a negative index counts from the end. */
  at(index: number): T | undefined {
    const at = index < 0 ? this.end + index : this.start + index;
    return at >= this.start && at < this.end ? this.shared[at] : undefined;
  }

  *[Symbol.iterator](): Iterator<T> {
    for (let at = this.start; at < this.end; at += 1) yield this.shared[at] as T;
  }

  /** The index of the first matching item from `from` on; the list's length if there is none. */
  seek(matches: (item: T) => boolean, from = 0): number {
    let at = from;
    while (at < this.length && !matches(this.at(at) as T)) at += 1;
    return at;
  }

  /** The last matching item before index `before`. */
  findLast<Found extends T>(matches: (item: T) => item is Found, before = this.length): Found | undefined {
    for (let at = before - 1; at >= 0; at -= 1) if (matches(this.at(at) as T)) return this.at(at) as Found;
    return undefined;
  }

  /** Returns this list with one more item at the end. */
  with(item: T): List<T> {
    // A longer list already uses the next slot of the shared array, so append to a copy instead.
    if (this.end < this.shared.length) return new List([...this.shared.slice(this.start, this.end), item]);
    this.shared.push(item);
    return new List(this.shared, this.start);
  }

  /** Returns a copy of this list in which `items` replace the index range [from, to). */
  replaced(from: number, to: number, items: readonly T[]): List<T> {
    const { shared, start, end } = this;
    return new List(shared.slice(start, start + from).concat(items, shared.slice(start + to, end)));
  }

  /** The first items, up to the given count. */
  first(max: number): List<T> {
    return new List(this.shared.slice(this.start, Math.min(this.end, this.start + max)));
  }

  /** The last items, up to the given count. */
  last(max: number): List<T> {
    const start = Math.max(this.start, this.end - max);
    // Copy when the dropped items outnumber the remaining ones, so that the dropped ones can be garbage-collected.
    return start > this.end - start
      ? new List(this.shared.slice(start, this.end))
      : new List(this.shared, start, this.end);
  }
}
