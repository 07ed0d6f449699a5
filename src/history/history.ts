/**
 * The record of everything that happened, by position and by room: volumes up to a boundary, and what is in none yet in memory. All
 * of it is read in the same way (reading.ts).
 */
import type { EventRun } from '../chat/events';
import { invariant } from '../lib/assert';
import type { Work } from '../storage/work';
import { Events, openVolume, type Volume, type VolumeInfo } from './volume';

export class History {
  /** Volumes whose directories are in memory, by name. After a start, the first reading that needs one reads it. */
  private readonly opened = new Map<string, Volume>();
  /** Taken and not kept yet, and at the end what comes in now. */
  private unwritten: readonly Events[];

  /**
   * @param list of the volumes, by position. Like `unwritten` it is replaced, never changed in place: a reading goes on with
   * what it began with
   * @param position of the snapshot that the state starts from: what comes next is the event after it
   */
  constructor(
    private list: readonly VolumeInfo[],
    position: number,
  ) {
    this.unwritten = [new Events(position)];
  }

  get volumes(): readonly VolumeInfo[] {
    return this.list;
  }

  /** Of the last event. */
  get position(): number {
    return this.current.through;
  }

  /** Everything that there is, by position. */
  get sources(): readonly (VolumeInfo | Events)[] {
    return [...this.list, ...this.unwritten];
  }

  /** What a round brought about. */
  append(runs: readonly EventRun[]): void {
    const { current } = this;
    for (const run of runs) {
      invariant(run.position === current.through + 1, `position ${run.position} after ${current.through}`);
      current.add(run);
    }
  }

  /**
   * All events since the boundary before, for `writeVolume`. Several may wait to be written, while more come.
   * @returns undefined if there were none
   */
  takeVolume(): Events | undefined {
    const { current } = this;
    if (current.through === current.after) return undefined;
    this.unwritten = [...this.unwritten, new Events(current.through)];
    return current;
  }

  /** The volume of what was taken is durable. They come in their order. */
  onKept(volume: Volume): void {
    const [first, ...others] = this.unwritten;
    invariant(first?.through === volume.info.through && others.length > 0, `${volume.info.name} comes out of turn`);
    this.list = [...this.list, volume.info];
    this.opened.set(volume.info.name, volume);
    this.unwritten = others;
  }

  /** @param by what has the rest of the same events; undefined: nothing is left */
  replace(old: VolumeInfo, by: Volume | undefined): void {
    this.list = this.list.flatMap((info) => (info.name === old.name ? (by ? [by.info] : []) : [info]));
    this.opened.delete(old.name);
    if (by) this.opened.set(by.info.name, by);
  }

  /** These volumes have all events up to a boundary: another server wrote them. */
  adopt(volumes: readonly VolumeInfo[], position: number): void {
    this.list = [...volumes, ...this.list.filter(({ after }) => after >= position)];
    this.unwritten = this.unwritten.filter(({ after }) => after >= position);
  }

  *open(source: VolumeInfo | Events): Work<Volume | Events> {
    if (source instanceof Events) return source;
    const volume = this.opened.get(source.name) ?? (yield* openVolume(source));
    // It may have been replaced meanwhile.
    if (this.list.includes(source)) this.opened.set(source.name, volume);
    return volume;
  }

  private get current(): Events {
    return this.unwritten[this.unwritten.length - 1] as Events;
  }
}
