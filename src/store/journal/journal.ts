/**
 * The write-ahead log for the Paxos state, in append-only files. Each write is one frame:
 *
 *   frame   seed u32 · CRC-32 u32 · number u48 · length of the metadata u32 · length of the values u32 · metadata · values
 *   value   round f64 · counter of the ballot f64 · its server u16 · length u32 · bytes
 *
 * The metadata (a JSON array) is the complete state at the time of the write, so only that of the last frame is read.
 * Numbers are big-endian.
 *
 * A file whose rounds are all truncated is recycled under a new name, because syncing overwritten blocks takes half as long. The
 * checksum covers the file name and the server's identity, so frames from an earlier use are invalid. Each file has a random
 * seed, so a posted text cannot imitate a frame. An erasure deletes all old files (`rewrite`).
 *
 * An unreadable frame at the end is a torn write that was never acknowledged. But if a later frame is readable, or the last-write
 * marker (last-write-marker.ts) includes the frame, the journal is damaged.
 */
import { crc32 } from 'node:zlib';
import { invariant } from '../../lib/assert';
import { count, fromRow, listOf, type Of, optional, record, text, toRow } from '../../lib/schema';
import { Ballot, ServerId } from '../../paxos/ballot';
import type { DurableWrite, StoredState } from '../../paxos/effects';
import { type AcceptedValue, CrashVector, VoterStanding, VoteSummary } from '../../paxos/messages';
import type { Disk, DiskFile } from './disk';
import { failure } from './failures';
import { LastWriteMarker } from './last-write-marker';
import type { StorageError, StorageIdentity } from './storage';

export const JOURNAL = 'journal';
const NAME = /^\d{9}$/;
const HEAD_BYTES = 22;
const SEED_BYTES = 4;
const VALUE_HEAD_BYTES = 22;
/** The offset in a frame at which the checksummed bytes begin. */
const CHECKED_FROM = 8;
/** A journal file is preallocated with zeros in steps of this size, because an overwrite syncs faster than an append. */
const STEP = Buffer.alloc(256 * 1024);
/** The maximum number of unused files kept for recycling. Any others are deleted. */
const MAX_FREE = 4;

const Metadata = record({
  state: record({
    promised: Ballot,
    committed: count,
    incarnation: count,
    standing: VoterStanding,
    vector: CrashVector,
    voteSummary: listOf(VoteSummary),
  }),
  /** The lowest round that has not been truncated. */
  first: count,
  /** The sequence number of the oldest journal record (frame) that is still needed. */
  oldest: count,
  /** The cluster membership. It belongs to `state`, but is stored as a separate field. */
  members: optional(record({ generation: count, servers: listOf(ServerId), disk: text })),
});
type Metadata = Of<typeof Metadata>;

export interface StorageOptions {
  readonly identity: StorageIdentity;
  /** The name of the data folder in error messages. */
  readonly place: string;
  /** The target size of a journal file. A larger write gets a file of its own. */
  readonly journalFileBytes: number;
  /** Returns unpredictable bytes, for the seeds of journal files. */
  randomBytes(length: number): Uint8Array;
}

/** A file of the journal. */
interface Part {
  readonly name: string;
  readonly seed: Buffer;
  /** The initial CRC for the checksums of all frames in this file. */
  readonly sum: number;
  /** The number of the file's first frame, or 0 if it has none. */
  first: number;
  /** The highest round in the file, or -1 if it has none. */
  highest: number;
  /** The offset at which the next frame is written. */
  end: number;
  size: number;
}

export class Journal {
  private metadata: Omit<Metadata, 'state'> & Partial<Metadata> = { first: 0, oldest: 0 };
  private number = 0;
  /** The files in use, oldest first. Writes go to the last one. */
  private parts: Part[] = [];
  private file: DiskFile | undefined;
  /** Files that are no longer needed and can be recycled. */
  private free: Part[] = [];
  private highestName = 0;
  private lastWriteMarker: LastWriteMarker | undefined;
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
    const newest = found.findLast(({ last }) => last);
    const last = newest?.last;
    const lost = lastWriteMarker.number - (last?.number ?? 0);
    if (lost > 0) throw this.damage(`the last ${lost} of ${lastWriteMarker.number} journal writes are missing`);
    const metadata = newest && metadataOf(newest);
    const needed = found.filter(({ part }) => metadata && part.first >= metadata.oldest);
    this.free = found.filter((one) => !needed.includes(one)).map(({ part }) => part);
    if (!newest || !last || !metadata) return undefined;
    let next = metadata.oldest;
    for (const { part, last: end, isTorn } of needed) {
      if (part.first !== next || isTorn) throw this.damage(`journal write ${next} or a later one is damaged`);
      next = (end as Frame).number + 1;
    }
    [this.parts, this.metadata, this.number] = [needed.map(({ part }) => part), metadata, last.number];
    this.file = await this.disk.open(`${JOURNAL}/${newest.part.name}`, false);
    // Write the last frame again before relying on it: the previous process may have died, or its disk failed, mid-sync.
    await this.file.writeDurably(last.at, [newest.bytes.subarray(last.at, last.end)]);
    lastWriteMarker.note(this.number);
    return storedIn(needed, metadata);
  }

  /**
   * Salvages what is readable of a damaged journal. The result may have gaps. The next write starts a new journal, so that write
   * must contain everything that is to be kept. @throws system errors
   */
  async loadRest(): Promise<StoredState | undefined> {
    const found = await this.readAll();
    const newest = found.findLast(({ last }) => last);
    this.number = Math.max(this.lastWriteMarker?.number ?? 0, newest?.last?.number ?? 0);
    return newest && storedIn(found, metadataOf(newest));
  }

  /** Appends `writes` as one durable frame. @throws system errors */
  async write(writes: readonly DurableWrite[]): Promise<void> {
    const accepted = writes.flatMap((write) => write.accepted ?? []);
    const values = accepted.flatMap((value) => [headOf(value), value.value]);
    const newest = writes.findLast((write) => write.state)?.state;
    const state = newest ?? this.metadata.state;
    const { members } = newest ?? this.metadata;
    invariant(state, 'the first write to a journal must include the Paxos state');
    const first = Math.max(this.metadata.first, ...writes.map(({ cut = 0 }) => cut));
    const number = this.number + 1;
    const current = this.parts.at(-1);
    // The size check ignores the frame's metadata: it is small, and the file size limit is approximate.
    const isFull = !current || current.end + lengthOf(values) > this.options.journalFileBytes;
    const part = isFull ? await this.nextPart(number) : current;
    const needed = this.parts.findIndex((one) => one === part || one.highest >= first);
    const metadata = { state, members, first, oldest: (this.parts[needed] as Part).first };
    const buffers = frameOf(part, number, metadata, values);
    const end = part.end + lengthOf(buffers);
    if (end > part.size) {
      part.size = Math.max(end, Math.min(end + STEP.length, this.options.journalFileBytes));
      buffers.push(STEP.subarray(0, part.size - end));
    }
    await (this.file as DiskFile).writeDurably(part.end, buffers);
    part.end = end;
    part.highest = Math.max(part.highest, highestOf(accepted));
    [this.metadata, this.number] = [metadata, number];
    this.free.push(...this.parts.splice(0, needed));
    this.lastWriteMarker ??= await LastWriteMarker.create(this.disk);
    this.lastWriteMarker.note(number);
    // Make the last write's number durable after starting a new file, so that a restart notices if that file is missing.
    if (isFull) await this.lastWriteMarker.sync();
    if (this.uncommittedAtRewrite.size > 0 && accepted.some(({ round }) => this.uncommittedAtRewrite.has(round)))
      await this.rewrite();
  }

  /**
   * Copies the live values to a new file and deletes all other files, so that no truncated or replaced value remains on disk.
   * @throws StorageError `corrupt`, and system errors
   */
  async rewrite(): Promise<void> {
    const { state, ...metadata } = this.metadata;
    invariant(state, 'a journal cannot be rewritten before its first write');
    const found: FoundPart[] = [];
    for (const part of this.parts) {
      const read = await this.read(part.name);
      if (read.isTorn || read.part.first !== part.first || read.part.end !== part.end)
        throw this.damage(`journal write ${part.first} or a later one is damaged`);
      found.push(read);
    }
    const { accepted } = storedIn(found, { ...metadata, state });
    const old = [...this.free, ...this.parts];
    [this.parts, this.free, this.uncommittedAtRewrite] = [[], [], new Set()];
    await this.write([{ accepted }]);
    for (const { name } of old) await this.disk.remove(`${JOURNAL}/${name}`);
    await this.disk.syncFolder(JOURNAL);
    this.uncommittedAtRewrite = new Set(accepted.map(({ round }) => round).filter((round) => round >= state.committed));
  }

  async close(): Promise<void> {
    await this.file?.close();
    await this.lastWriteMarker?.close();
  }

  /** Switches to the next journal file, recycling an unused one if possible. */
  private async nextPart(number: number): Promise<Part> {
    this.highestName += 1;
    const name = String(this.highestName).padStart(9, '0');
    const path = `${JOURNAL}/${name}`;
    const isLarge = ({ size }: Part) => size > 2 * this.options.journalFileBytes;
    const old = this.free.find((part) => !isLarge(part));
    const others = this.free.filter((part) => part !== old);
    this.free = others.filter((part) => !isLarge(part)).slice(-MAX_FREE);
    for (const part of others) if (!this.free.includes(part)) await this.disk.remove(`${JOURNAL}/${part.name}`);
    if (old) await this.disk.rename(`${JOURNAL}/${old.name}`, path);
    const file = await this.disk.open(path, !old);
    await this.disk.syncFolder(JOURNAL);
    await this.file?.close();
    this.file = file;
    const seed = Buffer.from(this.options.randomBytes(SEED_BYTES));
    const part = {
      name,
      seed,
      sum: this.sumOf(name, seed),
      first: number,
      highest: -1,
      end: 0,
      size: await file.size(),
    };
    this.parts.push(part);
    return part;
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
    const file = await this.disk.open(`${JOURNAL}/${name}`, false);
    const bytes = await file.read(0, await file.size()).finally(() => file.close());
    const seed = Buffer.from(bytes.subarray(0, SEED_BYTES));
    const sum = this.sumOf(name, seed);
    const values: AcceptedValue[] = [];
    let [first, end, isTorn] = [0, 0, false];
    let last: Frame | undefined;
    for (let frame = nextFrame(bytes, 0, seed, sum); frame; frame = nextFrame(bytes, end, seed, sum)) {
      addValues(bytes, frame, values);
      first ||= frame.number;
      isTorn ||= frame.at > end;
      end = frame.end;
      last = frame;
    }
    const part = { name, seed, sum, first, highest: highestOf(values), end, size: bytes.length };
    return { part, bytes, last, values, isTorn };
  }

  private sumOf(name: string, seed: Buffer): number {
    // The prefix keeps a journal of 0.3.0 from passing for a current one, if its folder has lost owner.json.
    return crc32(seed, crc32(`journal ${JSON.stringify(this.options.identity)} ${name}`));
  }
}

/** The sequence number of a frame, and its byte offsets in the file. */
interface Frame {
  readonly number: number;
  readonly at: number;
  readonly valuesAt: number;
  readonly end: number;
}

/** A journal file as read from disk. Unlike `Part`, it holds the file's whole content, so it is large. */
interface FoundPart {
  readonly part: Part;
  readonly bytes: Buffer;
  readonly last: Frame | undefined;
  readonly values: readonly AcceptedValue[];
  /** Whether unreadable bytes precede one of the file's valid frames. */
  readonly isTorn: boolean;
}

function lengthOf(buffers: readonly Uint8Array[]): number {
  return buffers.reduce((sum, buffer) => sum + buffer.length, 0);
}

function highestOf(values: readonly AcceptedValue[]): number {
  return values.reduce((highest, { round }) => Math.max(highest, round), -1);
}

function headOf({ round, ballot, value }: AcceptedValue): Buffer {
  const head = Buffer.allocUnsafe(VALUE_HEAD_BYTES);
  head.writeDoubleBE(round, 0);
  head.writeDoubleBE(ballot.counter, 8);
  head.writeUInt16BE(ballot.server, 16);
  head.writeUInt32BE(value.length, 18);
  return head;
}

/** Encodes a frame as a list of buffers, so that no value is copied. */
function frameOf({ seed, sum }: Part, number: number, metadata: Metadata, values: readonly Uint8Array[]): Uint8Array[] {
  const row = Buffer.from(JSON.stringify(toRow(Metadata, metadata)));
  const head = Buffer.allocUnsafe(HEAD_BYTES);
  head.set(seed);
  head.writeUIntBE(number, 8, 6);
  head.writeUInt32BE(row.length, 14);
  head.writeUInt32BE(lengthOf(values), 18);
  // Skip empty values: Node's `crc32` discards the running checksum when given an empty array with no backing memory.
  const checked = [head.subarray(CHECKED_FROM), row, ...values.filter(({ length }) => length > 0)];
  head.writeUInt32BE(
    checked.reduce((crc, buffer) => crc32(buffer, crc), sum),
    4,
  );
  return [head, row, ...values];
}

/** Parses the frame at offset `at`. @returns undefined if there is no frame, or a damaged one */
function frameAt(bytes: Buffer, at: number, seed: Buffer, sum: number): Frame | undefined {
  if (at + HEAD_BYTES > bytes.length || seed.compare(bytes, at, at + SEED_BYTES) !== 0) return undefined;
  const valuesAt = at + HEAD_BYTES + bytes.readUInt32BE(at + 14);
  const end = valuesAt + bytes.readUInt32BE(at + 18);
  if (end > bytes.length) return undefined;
  if (bytes.readUInt32BE(at + 4) !== crc32(bytes.subarray(at + CHECKED_FROM, end), sum)) return undefined;
  return { number: bytes.readUIntBE(at + 8, 6), at, valuesAt, end };
}

/** Finds the first intact frame at or after the given offset. */
function nextFrame(bytes: Buffer, place: number, seed: Buffer, sum: number): Frame | undefined {
  // Frames are found by searching for `seed`, their common prefix. In an empty file it is empty, and would match everywhere.
  if (seed.length === 0) return undefined;
  for (let at = bytes.indexOf(seed, place); at !== -1; at = bytes.indexOf(seed, at + 1)) {
    const frame = frameAt(bytes, at, seed, sum);
    if (frame) return frame;
  }
  return undefined;
}

/** Decodes the metadata of a file's last frame. The file must have a frame. */
function metadataOf({ bytes, last }: FoundPart): Metadata {
  const { at, valuesAt } = last as Frame;
  return fromRow(Metadata, JSON.parse(bytes.toString('utf8', at + HEAD_BYTES, valuesAt)), 'journal');
}

function storedIn(parts: readonly FoundPart[], { state, first, members }: Metadata): StoredState {
  const latest = new Map(parts.flatMap(({ values }) => values.map((value) => [value.round, value])));
  const accepted = [...latest.values()].filter(({ round }) => round >= first).sort((a, b) => a.round - b.round);
  return { state: { ...state, ...(members && { members }) }, first, accepted };
}

/** Appends a frame's values to `values`, as views of `bytes` rather than copies. */
function addValues(bytes: Buffer, { valuesAt, end }: Frame, values: AcceptedValue[]): void {
  for (let at = valuesAt; at < end; ) {
    const ballot = { counter: bytes.readDoubleBE(at + 8), server: bytes.readUInt16BE(at + 16) };
    const [start, length] = [at + VALUE_HEAD_BYTES, bytes.readUInt32BE(at + 18)];
    const value = new Uint8Array(bytes.buffer, bytes.byteOffset + start, length);
    values.push({ round: bytes.readDoubleBE(at), ballot, value });
    at = start + length;
  }
}
