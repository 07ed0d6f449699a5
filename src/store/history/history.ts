/**
 * All chat events, by position and by room. Events up to the last segment boundary are in segment files, and newer ones are in
 * memory. Both are read through the same interface (reading.ts).
 */

import type { Applied } from '../../chat/state/applied';
import { Erasure, type StoredErasure } from '../../chat/state/erasure';
import type { EventRun } from '../../chat/values/events';
import { invariant } from '../../lib/assert';
import { setBounded } from '../../lib/bounded-map';
import { CountingMap } from '../../lib/steps';
import type { Work } from '../journal/file-tasks';
import type { Block } from './block';
import type { Rewritten } from './erasing';
import { Events, openSegment, type RoomPart, type Segment, type SegmentInfo } from './segment';

/** The maximum number of entries in each of the caches `located` and `fragments`. */
const MAX_CACHED = 1024;
/**
 * The blocks that a room has in one chunk of a segment are cached only if they total at most this many bytes. Caching
 * larger ones saves little, because they make up much of the chunk that has to be read, and it would let readers avoid
 * their rate limit.
 */
const MAX_FRAGMENT_BYTES = 2048;

export class History {
  /** A cache of the segments whose directories are loaded, by name. See also server/disk/preload.ts. */
  private readonly opened = new CountingMap<string, Segment>();
  /** A cache of which segments hold a room or index, by the hash of its key. It is valid for one list of segments. */
  private located = { segments: [] as readonly SegmentInfo[], byHash: new Map<number, readonly SegmentInfo[]>() };
  /**
   * A cache of recently read small blocks of events. Without it, reading one page of a quiet room or a long-running
   * thread would read many files for a few bytes each.
   */
  private readonly fragments = new CountingMap<string, readonly Block[]>();
  /** Events in memory: the batches waiting to be written as segments, and last the batch that receives new events. */
  private unwritten: readonly Events[];
  /** Deletions whose data has yet to be purged from the segment files, oldest first. The array is replaced, never mutated. */
  owed: readonly Erasure[];
  /** Incremented when deleted data is purged from the segments. If it changes during a read, the result may contain such data. */
  edition = 0;

  /**
   * @param segments ordered by position. Like `unwritten`, the array is replaced and never mutated, so that a read in progress
   * keeps a consistent view
   * @param position the position of the snapshot that the state starts from; the next event follows it
   * @param owed the pending erasures recorded in that snapshot
   */
  constructor(
    public segments: readonly SegmentInfo[],
    position: number,
    owed: readonly StoredErasure[] = [],
  ) {
    this.owed = owed.map((stored) => new Erasure(stored));
    this.unwritten = [new Events(position)];
  }

  /** The position of the last event. */
  get position(): number {
    return this.current.through;
  }

  /** All segments and in-memory batches, ordered by position. */
  get sources(): readonly (SegmentInfo | Events)[] {
    return [...this.segments, ...this.unwritten];
  }

  /**
   * The segments and in-memory batches that may have events of a room or index after position `after`, in order.
   * @param hash the hash of the room's or index's key
   */
  sourcesWith(hash: number, after = -1): History['sources'] {
    const { segments, opened } = this;
    if (this.located.segments !== segments) this.located = { segments, byHash: new Map() };
    const { byHash } = this.located;
    const isRecent = after >= (segments.at(-1)?.through ?? 0);
    let found = isRecent ? [] : byHash.get(hash);
    if (!found) {
      found = segments.filter(({ name }) => opened.get(name)?.has(hash) ?? true);
      if (found.every(({ name }) => opened.has(name))) setBounded(byHash, hash, found, MAX_CACHED);
    }
    return [...found, ...this.unwritten].filter(({ through }) => through > after);
  }

  /** Reads a room's blocks from one chunk of a segment, like `part.read`, but caches small results. */
  *read(part: RoomPart, chunk: number): Work<readonly Block[]> {
    const key = `${part.id} ${chunk}`;
    let blocks = this.fragments.get(key);
    if (!blocks) {
      blocks = yield* part.read(chunk);
      if (!part.id || blocks.reduce((sum, { bytes }) => sum + bytes, 0) > MAX_FRAGMENT_BYTES) return blocks;
      // Copy the bytes before caching them, because a view would keep the whole chunk in memory.
      blocks = blocks.map((block) => ({ ...block, buffers: block.buffers.map((view) => new Uint8Array(view)) }));
    }
    setBounded(this.fragments, key, blocks, MAX_CACHED);
    return blocks;
  }

  /** Records the result of applying a round: its events, and any deletion that must later be purged from disk. */
  onApplied({ runs, erasure }: Pick<Applied, 'runs' | 'erasure'>): void {
    this.append(runs);
    if (erasure) this.owed = [...this.owed, erasure];
  }

  append(runs: readonly EventRun[]): void {
    const { current } = this;
    for (const run of runs) {
      invariant(run.position === current.through + 1, `history gap: event ${run.position} follows ${current.through}`);
      current.add(run);
    }
  }

  /**
   * Seals the events since the previous boundary, to be written as a segment. Several sealed batches may be waiting.
   * @returns undefined if there are no such events
   */
  takeSegment(): Events | undefined {
    const { current } = this;
    if (current.through === current.after) return undefined;
    this.unwritten = [...this.unwritten, new Events(current.through)];
    return current;
  }

  /** Replaces the oldest in-memory batch of events with its segment file, now durable. Must be called in batch order. */
  onKept(segment: Segment): void {
    const [first, ...others] = this.unwritten;
    const isNext = first?.through === segment.info.through && others.length > 0;
    invariant(isNext, `history segments must be stored in order, but ${segment.info.name} is not the next one`);
    this.segments = [...this.segments, segment.info];
    this.opened.set(segment.info.name, segment);
    this.unwritten = others;
  }

  /** Switches to the segment files that were rewritten to purge deleted content. The new files must be durable. */
  onRewritten({ replacements, done }: Rewritten): void {
    const gone = new Set(replacements.flatMap(({ old }) => old.map(({ after }) => after)));
    const added = replacements.flatMap(({ by }) => by ?? []);
    for (const { name, after } of this.segments) if (gone.has(after)) this.opened.delete(name);
    for (const segment of added) this.opened.set(segment.info.name, segment);
    for (const key of this.fragments.keys())
      if (!this.opened.has(key.split(' ')[0] as string)) this.fragments.delete(key);
    const left = this.segments.filter(({ after }) => !gone.has(after));
    this.segments = [...left, ...added.map(({ info }) => info)].sort((a, b) => a.after - b.after);
    for (const erasure of done)
      for (const earlier of this.owed.slice(0, this.owed.indexOf(erasure))) earlier.dropSuperseded(erasure);
    this.owed = this.owed.filter((erasure) => !done.includes(erasure));
    this.edition += done.length;
  }

  /**
   * Replaces the history up to `position`, a segment boundary, with segments that another server wrote.
   * @param owed all erasures that are still pending for these segments or later ones
   */
  adopt(segments: readonly SegmentInfo[], position: number, owed: readonly Erasure[]): void {
    this.segments = [...segments, ...this.segments.filter(({ after }) => after >= position)];
    this.unwritten = this.unwritten.filter(({ after }) => after >= position);
    this.owed = owed;
    this.edition += 1;
    this.fragments.clear();
  }

  *open(source: SegmentInfo | Events): Work<Segment | Events> {
    if (source instanceof Events) return source;
    const known = this.opened.get(source.name);
    if (known) return known;
    const loaded = yield* openSegment(source);
    // A concurrent read may have opened the segment too, and have filled its caches.
    const segment = this.opened.get(source.name) ?? loaded;
    // Cache the segment only if it was not replaced while its directory was being read.
    if (this.segments.includes(source)) this.opened.set(source.name, segment);
    return segment;
  }

  private get current(): Events {
    return this.unwritten[this.unwritten.length - 1] as Events;
  }
}
