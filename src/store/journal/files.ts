/**
 * Immutable files on a disk: segments, snapshots and their parts. A file is a sequence of chunks, each `CRC-32 u32 · content`,
 * followed by the length of the last chunk as u32. The checksums also cover the file's kind and number. The file name is that
 * number and the first half of the SHA-256 of the whole file. A file gets its name only once it is complete and durable. Until
 * then it is called `new-…`, or `<name>.part` while it is received from a peer. A file's content always matches the
 * hash in its name when it is stored, except for a segment that was already damaged where it was copied from.
 */

import { createHash, type Hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { errorCode } from '../../lib/files';
import { combine } from './combine';
import { type Disk, type DiskFile, isUnreadable, readAround, using } from './disk';
import { systemFailure } from './failures';
import {
  CHUNK_EXTRA_BYTES,
  type ChunkOffsets,
  type FileKind,
  failure,
  isDamagedFile,
  type KeptFile,
  TRAILER_BYTES,
  withNumber,
} from './storage';

export const KINDS: readonly FileKind[] = ['history', 'snapshots', 'parts'];

const NAME = /^(history|snapshots|parts)\/\d{15}-[0-9a-f]{32}$/;
const UNNAMED = /\/new-\d+$/;
const HASH_DIGITS = 32;
const PART = '.part';
/** The usual size of one write to a snapshot or history file. It is small so that log writes, and thus posts, are not delayed. */
const MIN_WRITE_BYTES = 32 * 1024;
const MAX_WRITE_BYTES = 4 * 1024 * 1024;
/** Files are written this many times as fast as the log grows, so that unwritten data does not pile up in memory. */
const FILE_BYTES_PER_LOG_BYTE = 4;
/** A growing file is synced after every this many bytes, because a large file sync would stall the journal's syncs. */
const SYNC_BYTES = 1024 * 1024;
const HASHED_AT_ONCE = 256 * 1024;

/** Writes, reads, verifies and removes the immutable files of one data folder or backup. */
export class KeptFiles {
  /** The total size of the values written to the log so far. Used to pace file writes. */
  protected logBytes = 0;
  private made = 0;
  /** The temporary paths of the files that `keep` is writing. */
  private readonly making = new Set<string>();
  /** The running hash of each file being received from a peer, while its data arrives in order. Avoids rereading it. */
  private readonly received = new Map<string, { readonly hash: Hash; bytes: number }>();
  /** The latest pending call of `complete` for each file name. */
  private readonly completing = new Map<string, Promise<boolean>>();
  /** The calls of `receive`, `complete` and `scrub` in progress. `removeOthers` waits for them. */
  private readonly repairs = new Set<Promise<unknown>>();
  /** The file operations in progress, which `stop` waits for. */
  private readonly running = new Set<Promise<unknown>>();
  private isStopping = false;

  /** @param place the name of the data folder in error messages */
  constructor(
    protected readonly disk: Disk,
    protected readonly place: string,
  ) {}

  async names(kind: FileKind): Promise<readonly string[]> {
    return (await this.during(this.disk.list(kind))).map((name) => `${kind}/${name}`).filter((name) => NAME.test(name));
  }

  async list(kind: FileKind): Promise<readonly KeptFile[]> {
    const names = await this.names(kind);
    const files: KeptFile[] = [];
    for (const name of names) files.push({ name, bytes: await this.reading(name, (file) => file.size()) });
    return files;
  }

  keep(kind: FileKind, start: number, chunks: Iterable<Uint8Array>): Promise<KeptFile> {
    const begin = withNumber(`${kind}/0`, start);
    return this.writing(() => this.create(kind, this.writesOf(chunks, sumOf(begin)), (hash) => `${begin}-${hash}`));
  }

  read(name: string, offset: number, lengths: readonly number[]): Promise<readonly Uint8Array[]> {
    return this.reading(name, (file) => readChunks(name, file, offset, lengths));
  }

  readLast(name: string): Promise<Uint8Array> {
    return this.reading(name, async (file) => {
      const end = (await file.size()) - TRAILER_BYTES;
      const length = end < CHUNK_EXTRA_BYTES ? end : (await file.read(end, TRAILER_BYTES)).readUInt32BE();
      const offset = end - length - CHUNK_EXTRA_BYTES;
      if (offset < 0) throw new DamagedChunk();
      return (await readChunks(name, file, offset, [length]))[0] as Uint8Array;
    });
  }

  readRange(name: string, offset: number, length: number): Promise<Uint8Array> {
    return this.reading(name, async (file) => (await readAround(file, offset, length)).bytes);
  }

  hasItsHash(name: string, isUncached = false): Promise<boolean> {
    const compare = async (file: DiskFile) => name.endsWith(await hashOf(file, await file.size(), isUncached));
    return this.reading(name, compare).catch(falseIfDamaged);
  }

  scrub(file: KeptFile): Promise<'intact' | 'rewritten' | 'damaged'> {
    return this.during(this.scrubNow(file), this.repairs);
  }

  private async scrubNow({ name, bytes }: KeptFile): Promise<'intact' | 'rewritten' | 'damaged'> {
    if (await this.hasItsHash(name, true)) return 'intact';
    return this.writing(async () => {
      const cached = await this.contentOf(name, bytes);
      if (!cached || !isContentOf(name, cached)) return 'damaged';
      await this.replace(name, cached);
      return 'rewritten';
    });
  }

  hasItsChecksum(name: string): Promise<boolean> {
    return this.readLast(name).then(() => true, falseIfDamaged);
  }

  receive(name: string, offset: number, range: Uint8Array): Promise<void> {
    const written = this.writing(async () => {
      const path = this.checked(name) + PART;
      this.hashRange(name, offset, range);
      const open = () => this.disk.open(path, false);
      // A concurrent call for the same file may create it first, so retry opening if creation fails.
      const file = await open().catch(() => this.disk.open(path, true).catch(open));
      await using(file, async () => {
        await file.write(offset, [range]);
        const syncs = (bytes: number) => Math.floor(bytes / SYNC_BYTES);
        if (syncs(offset) < syncs(offset + range.length)) await file.sync();
      });
    });
    return this.during(written, this.repairs);
  }

  complete(file: KeptFile, offsetsIn?: ChunkOffsets): Promise<boolean> {
    // Serialize the calls per file: an abandoned transfer may still be completing it, and only one rename can succeed.
    const before = this.completing.get(file.name);
    const run = () => this.completeNow(file, offsetsIn);
    const done = before ? before.then(run) : run();
    this.completing.set(file.name, done);
    const forget = () => this.completing.get(file.name) === done && this.completing.delete(file.name);
    done.then(forget, forget);
    return this.during(done, this.repairs);
  }

  private completeNow({ name, bytes }: KeptFile, offsetsIn: ChunkOffsets | undefined): Promise<boolean> {
    return this.writing(async () => {
      const kind = kindOf(this.checked(name));
      const received = this.received.get(name);
      this.received.delete(name);
      const part = await this.openIfExists(name + PART);
      const opened = part ?? (await this.openIfExists(name));
      if (!opened) return false;
      const path = part ? name + PART : name;
      // A file that already has its final name is durable, unless a concurrent `keep` has just renamed it. Skipping the sync for
      // such files speeds up a restore.
      const isDurable = path === name && this.making.size === 0;
      const found = await using(opened, async (file) => {
        if ((await file.size()) !== bytes) return 'partial';
        const isKnown = path !== name && received?.bytes === bytes;
        const hash = isKnown ? hashText(received.hash) : await hashOf(file, bytes);
        if (!name.endsWith(hash)) return 'damaged';
        if (!isDurable) await file.sync();
        return 'whole';
      });
      const isWhole = found === 'whole';
      if (isWhole && isDurable) return true;
      const isMended = found === 'damaged' && part && offsetsIn && (await this.mend({ name, bytes }, offsetsIn));
      if (path !== name) await (isWhole ? this.disk.rename(path, name) : this.disk.remove(path));
      await this.disk.syncFolder(kind);
      return isWhole || isMended === true;
    });
  }

  /**
   * Repairs the local copy of a file with the intact chunks of a peer's damaged copy.
   * @returns whether it is now intact
   */
  private async mend({ name, bytes }: KeptFile, offsetsIn: ChunkOffsets): Promise<boolean> {
    const own = await this.contentOf(name, bytes);
    const received = await this.contentOf(name + PART, bytes);
    if (!received) return false;
    const combined = own ? combine(own, received, sumOf(name), offsetsIn) : received;
    const isWhole = isContentOf(name, combined);
    // If the combined content is intact, write it even if it equals what was read from this disk, because the file on
    // disk may be too long or have a bad sector.
    if (isWhole || !own?.equals(combined)) await this.replace(name, combined);
    return isWhole;
  }

  /** Reads a file, with zeros in place of unreadable or missing bytes up to its correct size. Undefined if it does not exist. */
  private async contentOf(path: string, bytes: number): Promise<Buffer | undefined> {
    const file = await this.openIfExists(path);
    return file && Buffer.concat([(await using(file, () => readAround(file, 0, bytes))).bytes], bytes);
  }

  private async replace(name: string, content: Buffer): Promise<void> {
    await this.create(kindOf(name), [content], () => name);
  }

  /** Writes a file under a temporary name, and renames it once it is durable. */
  private async create(kind: FileKind, writes: Iterable<Buffer>, nameOf: (hash: string) => string): Promise<KeptFile> {
    this.made += 1;
    const path = `${kind}/new-${this.made}`;
    this.making.add(path);
    try {
      // A killed process may have left a temporary file with this name.
      await this.disk.remove(path);
      const { hash, bytes } = await using(await this.disk.open(path, true), (file) => writeContent(file, writes));
      await this.disk.rename(path, nameOf(hash));
      await this.disk.syncFolder(kind);
      return { name: nameOf(hash), bytes };
    } finally {
      this.making.delete(path);
    }
  }

  removeOthers(kind: FileKind, names: ReadonlySet<string>): Promise<void> {
    return this.writing(async () => {
      // Wait for the running repairs of damaged files. A repair that finished after the removal would recreate its
      // file, and bring erased messages back.
      await Promise.allSettled(this.repairs);
      for (const path of (await this.disk.list(kind)).map((name) => `${kind}/${name}`)) {
        const name = path.endsWith(PART) ? path.slice(0, -PART.length) : path;
        const isLeftOver = UNNAMED.test(path) && !this.making.has(path);
        if (!isLeftOver && (!NAME.test(name) || names.has(name))) continue;
        this.received.delete(name);
        await this.disk.remove(path);
      }
    });
  }

  /** Resolves once no file operation is in progress. Files that are being written are left unfinished. */
  protected async stop(): Promise<void> {
    this.isStopping = true;
    await Promise.allSettled(this.running);
  }

  private openIfExists(path: string): Promise<DiskFile | undefined> {
    return this.disk.open(path, false).catch((error) => (isMissing(error) ? undefined : Promise.reject(error)));
  }

  private hashRange(name: string, offset: number, range: Uint8Array): void {
    if (offset === 0) this.received.set(name, { hash: createHash('sha256'), bytes: 0 });
    const received = this.received.get(name);
    if (received?.bytes !== offset) return void this.received.delete(name);
    received.hash.update(range);
    received.bytes += range.length;
  }

  /** Encodes chunks as a file and yields one write at a time. The buffer is reused, so consume each before the next. */
  private *writesOf(chunks: Iterable<Uint8Array>, sum: number): Iterable<Buffer> {
    let buffer = Buffer.allocUnsafe(2 * MIN_WRITE_BYTES);
    let length = 0;
    let last = 0;
    let logBytesBefore = this.logBytes;
    for (const chunk of chunks) {
      if (this.isStopping) throw new Error('cannot finish writing a file: the storage is closed');
      const needed = length + CHUNK_EXTRA_BYTES + chunk.length + TRAILER_BYTES;
      if (needed > buffer.length) buffer = Buffer.concat([buffer.subarray(0, length)], 2 * needed);
      length = buffer.writeUInt32BE(crc32(chunk, sum), length);
      buffer.set(chunk, length);
      last = chunk.length;
      length += last;
      const dueBytes = FILE_BYTES_PER_LOG_BYTE * (this.logBytes - logBytesBefore);
      if (length < Math.min(Math.max(dueBytes, MIN_WRITE_BYTES), MAX_WRITE_BYTES)) continue;
      logBytesBefore = this.logBytes;
      yield buffer.subarray(0, length);
      length = 0;
    }
    yield buffer.subarray(0, buffer.writeUInt32BE(last, length));
  }

  /** Tracks `work` in `set` while it runs, so that `stop` or `removeOthers` can wait for it. */
  private async during<Result>(work: Promise<Result>, set = this.running): Promise<Result> {
    set.add(work);
    try {
      return await work;
    } finally {
      set.delete(work);
    }
  }

  private async reading<Result>(name: string, read: (file: DiskFile) => Promise<Result>): Promise<Result> {
    try {
      return await this.during(this.disk.open(this.checked(name), false).then((file) => using(file, read)));
    } catch (cause) {
      const isDamaged = cause instanceof DamagedChunk || isMissing(cause);
      const path = `${this.place}/${name}`;
      if (isDamaged) throw failure('damaged-file', path, 'is missing or damaged', { cause, file: name });
      throw systemFailure(path, 'cannot be read', cause);
    }
  }

  protected async writing<Result>(write: () => Promise<Result>): Promise<Result> {
    try {
      return await this.during(write());
    } catch (cause) {
      throw systemFailure(this.place, 'a write failed', cause, 'failed');
    }
  }

  /** Validates a file name, because names also come from peers. */
  private checked(name: string): string {
    if (NAME.test(name)) return name;
    throw failure('damaged-file', `${this.place}/${name}`, 'is not a valid name for a history or snapshot file', {
      file: name,
    });
  }
}

class DamagedChunk extends Error {}

/** Whether the error means that a file does not exist or has an unreadable sector. Both are handled as a missing file. */
function isMissing(error: unknown): boolean {
  return errorCode(error) === 'ENOENT' || isUnreadable(error);
}

function falseIfDamaged(error: unknown): false {
  if (isDamagedFile(error)) return false;
  throw error;
}

/**
 * The initial CRC value for a file's chunks. It is derived from the folder and the number in the file's name, so a
 * misnamed file fails its checks. For a part of a snapshot, the number is left out: it only says which copy this is,
 * and all copies must have the same bytes.
 */
function sumOf(name: string): number {
  return crc32(kindOf(name) === 'parts' ? 'parts' : name.replace(/-.*/, ''));
}

async function readChunks(
  name: string,
  file: DiskFile,
  offset: number,
  lengths: readonly number[],
): Promise<Uint8Array[]> {
  const size = lengths.reduce((sum, length) => sum + CHUNK_EXTRA_BYTES + length, 0);
  const bytes = await file.read(offset, size);
  if (bytes.length < size) throw new DamagedChunk();
  const sum = sumOf(name);
  let end = 0;
  return lengths.map((length) => {
    const start = end;
    end += CHUNK_EXTRA_BYTES + length;
    const content = bytes.subarray(start + CHUNK_EXTRA_BYTES, end);
    if (bytes.readUInt32BE(start) !== crc32(content, sum)) throw new DamagedChunk();
    return content;
  });
}

function kindOf(name: string): FileKind {
  return name.slice(0, name.indexOf('/')) as FileKind;
}

/** Writes and syncs a file. @returns the hash for the file's name, and the size in bytes */
async function writeContent(file: DiskFile, writes: Iterable<Buffer>): Promise<{ hash: string; bytes: number }> {
  const hash = createHash('sha256');
  let bytes = 0;
  let synced = 0;
  for (const content of writes) {
    hash.update(content);
    await file.write(bytes, [content]);
    bytes += content.length;
    if (bytes - synced < SYNC_BYTES) continue;
    await file.sync();
    synced = bytes;
  }
  await file.sync();
  return { hash: hashText(hash), bytes };
}

/** Hashes a file's content. If a sector is unreadable, returns 'unreadable', which matches the hash in no file name. */
async function hashOf(file: DiskFile, bytes: number, isUncached = false): Promise<string> {
  const hash = createHash('sha256');
  try {
    for (let at = 0; at < bytes; at += HASHED_AT_ONCE) hash.update(await file.read(at, HASHED_AT_ONCE, isUncached));
  } catch (error) {
    if (isUnreadable(error)) return 'unreadable';
    throw error;
  }
  return hashText(hash);
}

export function isContentOf(name: string, content: Uint8Array): boolean {
  return name.endsWith(hashOfContent(content));
}

export function hashOfContent(content: Uint8Array): string {
  return hashText(createHash('sha256').update(content));
}

/** The hash as it appears in file names: truncated, in hexadecimal. */
function hashText(hash: Hash): string {
  return hash.digest('hex').slice(0, HASH_DIGITS);
}
