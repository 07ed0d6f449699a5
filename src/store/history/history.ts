/**
 * The record of everything that happened, by position and by room: volumes up to a boundary, and what is in none yet in memory. All
 * of it is read in the same way (reading.ts).
 */
import { Erasure, type StoredErasure } from '../../chat/erasure';
import type { Applied, EventRun } from '../../chat/events';
import { invariant } from '../../lib/assert';
import type { Work } from '../journal/work';
import type { Rewritten } from './erasing';
import { Events, openSegment, type Segment, type SegmentInfo } from './segment';

export class History {
  /** Volumes whose directories are in memory, by name. After a start, the first reading that needs one reads it. */
  private readonly opened = new Map<string, Segment>();
  /** Taken and not kept yet, and at the end what comes in now. */
  private unwritten: readonly Events[];
  /** Erasures of which volumes may still have something, the oldest first. Replaced, never changed in place. */
  owed: readonly Erasure[];
  /** How often erasures were done. A reading that began before may have found what they erased. */
  edition = 0;

  /**
   * @param list of the volumes, by position. Like `unwritten` it is replaced, never changed in place: a reading goes on with
   * what it began with
   * @param position of the snapshot that the state starts from: what comes next is the event after it
   * @param owed as that snapshot has them
   */
  constructor(
    private list: readonly SegmentInfo[],
    position: number,
    owed: readonly StoredErasure[] = [],
  ) {
    this.owed = owed.map((stored) => new Erasure(stored));
    this.unwritten = [new Events(position)];
  }

  get segments(): readonly SegmentInfo[] {
    return this.list;
  }

  /** Of the last event. */
  get position(): number {
    return this.current.through;
  }

  /** Everything that there is, by position. */
  get sources(): readonly (SegmentInfo | Events)[] {
    return [...this.list, ...this.unwritten];
  }

  /** What a round brought about. */
  onApplied({ runs, erasure }: Pick<Applied, 'runs' | 'erasure'>): void {
    this.append(runs);
    if (erasure) this.owed = [...this.owed, erasure];
  }

  append(runs: readonly EventRun[]): void {
    const { current } = this;
    for (const run of runs) {
      invariant(run.position === current.through + 1, `position ${run.position} after ${current.through}`);
      current.add(run);
    }
  }

  /**
   * All events since the boundary before, for `writeSegment`. Several may wait to be written, while more come.
   * @returns undefined if there were none
   */
  takeSegment(): Events | undefined {
    const { current } = this;
    if (current.through === current.after) return undefined;
    this.unwritten = [...this.unwritten, new Events(current.through)];
    return current;
  }

  /** The volume of what was taken is durable. They come in their order. */
  onKept(segment: Segment): void {
    const [first, ...others] = this.unwritten;
    invariant(first?.through === segment.info.through && others.length > 0, `${segment.info.name} comes out of turn`);
    this.list = [...this.list, segment.info];
    this.opened.set(segment.info.name, segment);
    this.unwritten = others;
  }

  /** Volumes were written again, and are durable. */
  onRewritten({ replacements, done }: Rewritten): void {
    const gone = new Set(replacements.flatMap(({ old }) => old.map(({ after }) => after)));
    const added = replacements.flatMap(({ by }) => by ?? []);
    for (const { name, after } of this.list) if (gone.has(after)) this.opened.delete(name);
    for (const segment of added) this.opened.set(segment.info.name, segment);
    const left = this.list.filter(({ after }) => !gone.has(after));
    this.list = [...left, ...added.map(({ info }) => info)].sort((a, b) => a.after - b.after);
    this.owed = this.owed.filter((erasure) => !done.includes(erasure));
    this.edition += done.length;
  }

  /**
   * These volumes have all events up to a boundary: another server wrote them.
   * @param owed all erasures that they, or later volumes, still need
   */
  adopt(segments: readonly SegmentInfo[], position: number, owed: readonly Erasure[]): void {
    this.list = [...segments, ...this.list.filter(({ after }) => after >= position)];
    this.unwritten = this.unwritten.filter(({ after }) => after >= position);
    this.owed = owed;
    this.edition += 1;
  }

  *open(source: SegmentInfo | Events): Work<Segment | Events> {
    if (source instanceof Events) return source;
    const segment = this.opened.get(source.name) ?? (yield* openSegment(source));
    // It may have been replaced meanwhile.
    if (this.list.includes(source)) this.opened.set(source.name, segment);
    return segment;
  }

  private get current(): Events {
    return this.unwritten[this.unwritten.length - 1] as Events;
  }
}
