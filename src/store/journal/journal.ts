/**
 * The write-ahead log for the Paxos state, in append-only files of frames (frames.ts).
 *
 * A file whose rounds are all truncated is recycled under a new name, because syncing overwritten blocks takes half as long. The
 * checksums cover the file name and the server's identity, so frames from an earlier use are invalid. An erasure deletes all old
 * files (`rewrite`).
 *
 * An unreadable frame at the end is normally a torn write that was never acknowledged. But the journal is damaged if a
 * later frame is readable, or if the last-write marker (last-write-marker.ts) says that the unreadable frame was
 * durable. lost-frames.ts decides whether a damaged journal can still be used.
 */
import { crc32 } from 'node:zlib';
import { invariant } from '../../lib/assert';
import { errorCode } from '../../lib/files';
import type { Round } from '../../paxos/ballot';
import type { DurableWrite, StoredState } from '../../paxos/effects';
import type { AcceptedValue } from '../../paxos/messages';
import { type Disk, type DiskFile, isUnreadable, readAround, unlessMissing, using } from './disk';
import {
  encodeFrame,
  encodeValues,
  type FileKey,
  type Frame,
  framesIn,
  lengthOf,
  type Metadata,
  metadataOf,
  SEED_BYTES,
  valuesOf,
} from './frames';
import { LAST_WRITE_MARKER, LastWriteMarker } from './last-write-marker';
import { certainValues, lacksRounds } from './lost-frames';
import { failure, type StorageError, type StorageIdentity } from './storage';

export const JOURNAL = 'journal';
const UNFINISHED = `${JOURNAL}/new`;
const NAME = /^\d{9}$/;
/** A journal file is preallocated with zeros in steps of this size, because an overwrite syncs faster than an append. */
const STEP = Buffer.alloc(256 * 1024);
/** The maximum number of unused files kept for recycling. Any others are deleted. */
const MAX_FREE = 4;

export interface StorageOptions {
  readonly identity: StorageIdentity;
  /** The name of the data folder in error messages. */
  readonly place: string;
  /** The target size of a journal file. A larger write gets a file of its own. */
  readonly journalFileBytes: number;
  /** Returns unpredictable bytes. They become the seed, the prefix by which the journal's frames are recognized. */
  randomBytes(length: number): Uint8Array;
}

/** What is known about one file of the journal. */
interface Part extends FileKey {
  readonly name: string;
  /** The number of the file's first frame, or 0 if it has none. */
  readonly first: number;
  /** The number of frames, and the offset of the last one. */
  frames: number;
  lastAt: number;
  /** The highest round in the file, or -1 if it has none. */
  highest: number;
  /** The offset at which the next frame is written. */
  end: number;
  size: number;
}

/** A journal file as read from disk. Its frames refer to the file's whole content, so it is large. */
interface FoundPart {
  readonly part: Part;
  readonly frames: readonly Frame[];
  /** Whether the file has a bad sector after its last readable frame. Such a sector might contain a later frame. */
  readonly mayHideMore: boolean;
}

export class Journal {
  private metadata: Omit<Metadata, 'state'> & Partial<Metadata> = { first: 0, oldest: 0 };
  private number = 0;
  /**
   * The accepted values that are not truncated yet, from which `rewrite` rebuilds the journal. Paxos holds the same
   * objects, so they take no extra memory.
   */
  private values = new Map<Round, AcceptedValue>();
  /** One above the highest round that was ever written to the journal. */
  private logEnd = 0;
  /** The files in use, oldest first. Writes go to the last one. */
  private parts: Part[] = [];
  private file: DiskFile | undefined;
  /** Files that are no longer needed and can be recycled. */
  private free: Part[] = [];
  private highestName = 0;
  private lastWriteMarker: LastWriteMarker | undefined;
  /** Whether `load` found that damage has destroyed some frames, and the journal has not been rewritten since. */
  private lacksFrames = false;
  /**
   * The rounds that were uncommitted at the last `rewrite`. Their values may contain text that users have deleted, so if one is
   * replaced, the journal is rewritten again to remove the old value from disk.
   */
  private uncommittedAtRewrite = new Set<number>();

  constructor(
    private readonly disk: Disk,
    private readonly options: StorageOptions,
  ) {}

  /** Creates an empty journal, deleting any existing one. @throws system errors */
  static async create(disk: Disk): Promise<void> {
    for (const name of await disk.list(JOURNAL)) await disk.remove(`${JOURNAL}/${name}`);
    await (await LastWriteMarker.create(disk)).close();
    // The last-write marker's directory entry must be durable before the folder is marked "ready".
    await disk.syncFolder('');
  }

  /** The lowest round that has not been truncated. */
  get first(): number {
    return this.metadata.first;
  }

  /** @throws StorageError `corrupt`, and system errors */
  async load(): Promise<StoredState | undefined> {
    const lastWriteMarker = await LastWriteMarker.open(this.disk);
    if (!lastWriteMarker) throw this.damage("the journal's last-write marker is missing or damaged");
    this.lastWriteMarker = lastWriteMarker;
    const found = await this.readAll();
    const newest = found.findLast(({ frames }) => frames.length > 0);
    const last = newest?.frames.at(-1);
    const lost = lastWriteMarker.number - (last?.number ?? 0);
    if (lost > 0) throw this.damage(`the last ${lost} of ${lastWriteMarker.number} journal writes are missing`);
    if (found.slice(newest ? found.indexOf(newest) : 0).some(({ mayHideMore }) => mayHideMore))
      throw this.damage('the end of the journal cannot be read, so its last writes may be lost');
    const metadata = last && metadataOf(last);
    const needed = found.filter(({ part }) => metadata && part.first >= metadata.oldest);
    this.free = found.filter((one) => !needed.includes(one)).map(({ part }) => part);
    if (!newest || !last || !metadata) return undefined;
    const frames = needed.flatMap((one) => one.frames);
    const values = certainValues(frames, metadata);
    if (!values) throw this.damage('a damaged journal write may have held a vote for an undecided round');
    this.parts = needed.map(({ part }) => part);
    this.metadata = metadata;
    this.number = last.number;
    this.values = values;
    this.logEnd = 1 + Math.max(...this.parts.map(({ highest }) => highest));
    this.lacksFrames = frames.length <= last.number - metadata.oldest;
    this.file = await this.disk.open(`${JOURNAL}/${newest.part.name}`, false);
    // Write the last frame again before relying on it: the previous process may have died, or its disk failed, mid-sync.
    await this.file.writeDurably(last.at, [last.bytes.subarray(last.at, last.end)]);
    lastWriteMarker.note(this.number, newest.part.seed);
    return storedOf(values, metadata);
  }

  /**
   * Salvages what is readable of a damaged journal. The result may have gaps. The next write starts a new journal, so that write
   * must contain everything that is to be kept. @throws system errors
   */
  async loadRest(): Promise<StoredState | undefined> {
    const frames = (await this.readAll()).flatMap((found) => found.frames);
    const last = frames.at(-1);
    this.number = Math.max(this.lastWriteMarker?.number ?? 0, last?.number ?? 0);
    this.parts = [];
    this.free = [];
    this.values = new Map();
    return last && storedOf(new Map(frames.flatMap(valuesOf).map((value) => [value.round, value])), metadataOf(last));
  }

  /** Appends `writes` durably and atomically. @throws system errors */
  async write(writes: readonly DurableWrite[]): Promise<void> {
    const accepted = writes.flatMap((write) => write.accepted ?? []);
    this.logEnd = Math.max(this.logEnd, highestOf(accepted) + 1);
    const newest = writes.findLast((write) => write.state)?.state;
    const state = newest ?? this.metadata.state;
    const { members } = newest ?? this.metadata;
    invariant(state, 'the first write to a journal must include the Paxos state');
    const first = Math.max(this.metadata.first, ...writes.map(({ cut = 0 }) => cut));
    const isWholeLog = this.parts.length === 0 && accepted.length > 1;
    if (isWholeLog) await this.beginWith(accepted, { state, members, first, oldest: this.number + 1 });
    const values = encodeValues(isWholeLog ? [] : accepted, this.logEnd);
    const number = this.number + 1;
    const current = this.parts.at(-1);
    // The size check ignores the frame's metadata: it is small, and the file size limit is approximate.
    const isFull = !current || current.end + lengthOf(values) > this.options.journalFileBytes;
    const part = isFull ? await this.nextPart(number) : current;
    const needed = this.parts.findIndex((one) => one === part || one.highest >= first);
    const metadata = { state, members, first, oldest: (this.parts[needed] as Part).first };
    const buffers = encodeFrame(part, number, metadata, values);
    const end = part.end + lengthOf(buffers);
    if (end > part.size) {
      part.size = Math.max(end, Math.min(end + STEP.length, this.options.journalFileBytes));
      buffers.push(STEP.subarray(0, part.size - end));
    }
    await (this.file as DiskFile).writeDurably(part.end, buffers);
    part.frames += 1;
    part.lastAt = part.end;
    part.end = end;
    part.highest = Math.max(part.highest, highestOf(accepted));
    this.remember(accepted, first);
    this.metadata = metadata;
    this.number = number;
    this.free.push(...this.parts.splice(0, needed));
    this.lastWriteMarker ??= await LastWriteMarker.create(this.disk);
    this.lastWriteMarker.note(number, part.seed);
    // Make the last write's number durable after starting a new file, so that a restart notices if that file is missing.
    if (isFull || isWholeLog) await this.lastWriteMarker.sync();
    if (this.uncommittedAtRewrite.size > 0 && accepted.some(({ round }) => this.uncommittedAtRewrite.has(round)))
      await this.rewrite();
  }

  /**
   * Writes the live values to a new file and deletes all other files, so that no truncated or replaced value, and no damage,
   * remains on disk. @throws system errors
   */
  async rewrite(): Promise<void> {
    const { state } = this.metadata;
    invariant(state, 'a journal cannot be rewritten before its first write');
    const old = await this.disk.list(JOURNAL);
    if (!(await LastWriteMarker.isIntact(this.disk))) {
      await this.lastWriteMarker?.close();
      this.lastWriteMarker = undefined;
    }
    const accepted = [...this.values.values()];
    this.parts = [];
    this.free = [];
    this.uncommittedAtRewrite = new Set();
    this.lacksFrames = false;
    await this.write([{ accepted }]);
    for (const name of old) await this.disk.remove(`${JOURNAL}/${name}`);
    for (const folder of [JOURNAL, '']) await this.disk.syncFolder(folder);
    this.uncommittedAtRewrite = new Set(accepted.map(({ round }) => round).filter((round) => round >= state.committed));
  }

  /**
   * Checks that the journal on disk still contains what was written to it. Writes may continue during the check.
   * @param isThorough true to read every frame. Otherwise the check only confirms that the files exist, and that the
   * latest write is in the file that it was meant for
   */
  async isIntact(isThorough: boolean): Promise<boolean> {
    const written = this.parts.filter(({ frames }) => frames > 0).map((part) => ({ part, ...part }));
    if (written.length === 0) return true;
    const unused = this.free.map((part) => ({ part, name: part.name, end: 0 }));
    const names = await this.disk.list(JOURNAL);
    for (const one of written) {
      const isRead = isThorough || one === written.at(-1);
      const isThere = names.includes(one.name) && (!isRead || (await this.isOnDisk(one, isThorough)));
      // A missing file is not damage if a concurrent write has recycled it during this check.
      if (!isThere && this.parts.includes(one.part)) return false;
    }
    // Also read the unused space where the next writes will go. A bad sector there would stop the server from starting,
    // because it could not tell whether the sector hides later writes.
    for (const { name, end, part } of isThorough ? [...written, ...unused] : []) {
      const { unreadableEnd } = await this.bytesOf(name, end, Number.POSITIVE_INFINITY, true);
      if (unreadableEnd > 0 && names.includes(name) && [...this.parts, ...this.free].includes(part)) return false;
    }
    const hasMarker = isThorough
      ? await LastWriteMarker.isIntact(this.disk)
      : (await this.disk.list('')).includes(LAST_WRITE_MARKER);
    return hasMarker && (!this.lacksFrames || this.hasGaps);
  }

  async close(): Promise<void> {
    await this.file?.close();
    await this.lastWriteMarker?.close();
  }

  /** Whether a journal file still has all its frames. Unless `isThorough`, only its seed and its last frame are checked. */
  private async isOnDisk(part: Part, isThorough: boolean): Promise<boolean> {
    const read = async (from: number, to: number) => (await this.bytesOf(part.name, from, to, isThorough)).bytes;
    if (isThorough) return framesIn(await read(0, part.end), part).length === part.frames;
    return (
      part.seed.equals(await read(0, SEED_BYTES)) && framesIn(await read(part.lastAt, part.end), part).length === 1
    );
  }

  private remember(accepted: readonly AcceptedValue[], first: Round): void {
    if (first > this.metadata.first)
      for (const round of this.values.keys()) if (round < first) this.values.delete(round);
    for (const value of accepted) if (value.round >= first) this.values.set(value.round, value);
  }

  /**
   * Starts a new journal with a separate frame for each value, so that a damaged sector later destroys few values. The
   * file is written under a temporary name and then renamed, so that it appears atomically.
   */
  private async beginWith(accepted: readonly AcceptedValue[], metadata: Metadata): Promise<void> {
    const part = this.newPart(metadata.oldest);
    const frames = accepted.map((value, at) =>
      Buffer.concat(encodeFrame(part, part.first + at, metadata, encodeValues([value], this.logEnd))),
    );
    await this.ensureFolder();
    await this.disk.remove(UNFINISHED);
    await using(await this.disk.open(UNFINISHED, true), (file) => file.writeDurably(0, frames));
    await this.disk.rename(UNFINISHED, `${JOURNAL}/${part.name}`);
    const end = lengthOf(frames);
    const lastAt = end - lengthOf(frames.slice(-1));
    await this.switchTo({ ...part, frames: frames.length, lastAt, highest: highestOf(accepted), end }, false);
    this.number += frames.length;
  }

  /** Switches to the next journal file, recycling an unused one if possible. */
  private async nextPart(number: number): Promise<Part> {
    const next = this.newPart(number);
    await this.ensureFolder();
    const isLarge = ({ size }: Part) => size > 2 * this.options.journalFileBytes;
    const old = this.free.find((part) => !isLarge(part));
    const others = this.free.filter((part) => part !== old);
    this.free = others.filter((part) => !isLarge(part)).slice(-MAX_FREE);
    for (const part of others) if (!this.free.includes(part)) await this.disk.remove(`${JOURNAL}/${part.name}`);
    return (old && (await unlessMissing(this.recycle(old, next)))) ?? this.switchTo(next, true);
  }

  private async recycle(old: Part, next: Part): Promise<Part> {
    await this.disk.rename(`${JOURNAL}/${old.name}`, `${JOURNAL}/${next.name}`);
    return this.switchTo(next, false);
  }

  private newPart(first: number): Part {
    this.highestName += 1;
    const name = String(this.highestName).padStart(9, '0');
    // All journal files use the same seed, of which the last-write marker has a copy. With that copy, the frames of a
    // file can still be found if the seed at its beginning is damaged.
    const key = this.keyOf(name, this.lastWriteMarker?.seed ?? this.parts.at(-1)?.seed ?? this.newSeed());
    return { name, ...key, first, frames: 0, lastAt: 0, highest: -1, end: 0, size: 0 };
  }

  private async switchTo(part: Part, create: boolean): Promise<Part> {
    const file = await this.disk.open(`${JOURNAL}/${part.name}`, create);
    await this.disk.syncFolder(JOURNAL);
    await this.file?.close();
    [this.file, part.size] = [file, await file.size()];
    this.parts.push(part);
    return part;
  }

  /** Creates the journal's folder again if it was deleted while the server ran. */
  private async ensureFolder(): Promise<void> {
    if ((await this.disk.list(JOURNAL)).length === 0) await this.disk.makeFolder(JOURNAL);
  }

  /**
   * Whether disk damage has destroyed a committed round. The journal is not rewritten until that round has been fetched
   * from a peer, because the damaged frames may be all that is left of it.
   */
  private get hasGaps(): boolean {
    const { first, state } = this.metadata;
    return lacksRounds(this.values, first, state?.committed ?? 0);
  }

  private newSeed(): Buffer {
    const seed = Buffer.from(this.options.randomBytes(SEED_BYTES));
    return seed.some((byte) => byte !== 0) ? seed : seed.fill(1);
  }

  private damage(what: string): StorageError {
    return failure('corrupt', this.options.place, what);
  }

  private async readAll(): Promise<readonly FoundPart[]> {
    const found: FoundPart[] = [];
    for (const name of await this.disk.list(JOURNAL)) if (NAME.test(name)) found.push(await this.read(name));
    this.highestName = Number(found.at(-1)?.part.name ?? 0);
    return found;
  }

  private async read(name: string): Promise<FoundPart> {
    const { bytes, unreadableEnd } = await this.bytesOf(name, 0, Number.POSITIVE_INFINITY, false);
    let key = this.keyOf(name, Buffer.from(bytes.subarray(0, SEED_BYTES)));
    let frames = framesIn(bytes, key);
    if (frames.length === 0 && this.lastWriteMarker?.seed) {
      key = this.keyOf(name, this.lastWriteMarker.seed);
      frames = framesIn(bytes, key);
    }
    const { at: lastAt = 0, end = 0 } = frames.at(-1) ?? {};
    const first = frames[0]?.number ?? 0;
    const highest = highestOf(frames.flatMap(valuesOf));
    const part = { name, ...key, first, frames: frames.length, lastAt, highest, end, size: bytes.length };
    return { part, frames, mayHideMore: unreadableEnd > end };
  }

  /** Reads a range of a file like `readAround`. A file that cannot be opened counts as empty and unreadable. */
  private async bytesOf(name: string, from: number, to: number, isUncached: boolean) {
    try {
      return await using(await this.disk.open(`${JOURNAL}/${name}`, false), (file) =>
        readAround(file, from, to - from, isUncached),
      );
    } catch (error) {
      if (!isUnreadable(error) && errorCode(error) !== 'ENOENT') throw error;
      return { bytes: Buffer.alloc(0), unreadableEnd: to };
    }
  }

  private keyOf(name: string, seed: Buffer): FileKey {
    // The prefix 'journal' makes the checksums differ from those of format 19. A journal in that old format
    // is thus rejected even if its folder has lost owner.json, which records the format.
    return { seed, sum: crc32(seed, crc32(`journal ${JSON.stringify(this.options.identity)} ${name}`)) };
  }
}

function highestOf(values: readonly AcceptedValue[]): number {
  return values.reduce((highest, { round }) => Math.max(highest, round), -1);
}

function storedOf(values: ReadonlyMap<Round, AcceptedValue>, { state, first, members }: Metadata): StoredState {
  const accepted = [...values.values()].filter(({ round }) => round >= first).sort((a, b) => a.round - b.round);
  return { state: { ...state, ...(members && { members }) }, first, accepted };
}
