/** How far each person has read in each room. Shared by all sessions of the person. */
import { count, type Of, record, text } from '../lib/schema';
import type { PersonKey } from './ids';

/** How far a person has read in one room. */
export const ReadMarker = record({
  /** The room's key. */
  room: text,
  /** The index of the last line read. */
  index: count,
});
export type ReadMarker = Of<typeof ReadMarker>;

/** The most markers of one person. Beyond that, the one changed least recently is dropped. */
export const MAX_MARKERS_OF_ONE = 256;
/** The most markers of all people by the rules of 0.2.0. */
export const LEGACY_MAX_MARKERS = 200_000;

export class ReadMarkers {
  /**
   * People and their rooms, each sorted by when they were last changed. The lists are replaced, never changed in
   * place.
   */
  private readonly byKey: Map<PersonKey, readonly ReadMarker[]>;
  private count = 0;

  constructor(all: Iterable<readonly [PersonKey, readonly ReadMarker[]]> = []) {
    this.byKey = new Map(all);
    for (const markers of this.byKey.values()) this.count += markers.length;
  }

  /** How many markers all people have together. */
  get size(): number {
    return this.count;
  }

  [Symbol.iterator](): IterableIterator<[PersonKey, readonly ReadMarker[]]> {
    return this.byKey[Symbol.iterator]();
  }

  of(key: PersonKey): readonly ReadMarker[] {
    return this.byKey.get(key) ?? [];
  }

  /**
   * Moves a marker forward.
   * @returns false if the person had read that far already; then nothing changes
   */
  advance(key: PersonKey, { room, index }: ReadMarker, max = MAX_MARKERS_OF_ONE): boolean {
    const known = this.of(key);
    const before = known.find((marker) => marker.room === room)?.index ?? 0;
    if (index <= before) return false;
    const others = known.filter((marker) => marker.room !== room);
    const markers = [...others, { room, index }].slice(-max);
    this.byKey.delete(key);
    this.byKey.set(key, markers);
    this.count += markers.length - known.length;
    return true;
  }

  remove(key: PersonKey, room: string): void {
    const known = this.of(key);
    const others = known.filter((marker) => marker.room !== room);
    if (others.length > 0) this.byKey.set(key, others);
    else this.byKey.delete(key);
    this.count -= known.length - others.length;
  }

  removeAll(key: PersonKey): void {
    this.count -= this.of(key).length;
    this.byKey.delete(key);
  }

  /** By the rules of 0.2.0, a full table takes a marker from whoever has read least recently. */
  evictAsLegacy(): void {
    if (this.count <= LEGACY_MAX_MARKERS) return;
    for (const [key, markers] of this.byKey) {
      if (markers.length > 1) this.byKey.set(key, markers.slice(1));
      else this.byKey.delete(key);
      this.count -= 1;
      return;
    }
  }
}
