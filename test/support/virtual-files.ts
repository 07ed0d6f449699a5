/**
 * The content of a virtual disk: files, their names, and the unsynced changes to both. A power loss keeps or drops each
 * unsynced change. `diskOf` lets the real storage (src/store/journal) work on it.
 */
import { type Random, randomInt } from '../../src/lib/prng';
import { type Disk, type DiskFile, PAGE_BYTES } from '../../src/store/journal/disk';

/**
 * The unit in which a write can survive a power loss. A disk writes whole sectors, and the kernel usually writes pages of several sectors.
 */
export const SECTOR_BYTES = 512;
const PAGE_SECTORS = 8;
/** How many unsynced versions of a sector are tracked. Older writes count as durable. */
const MAX_VERSIONS = 8;
const ZEROS = Buffer.alloc(SECTOR_BYTES);

/** The content before a write, which a power loss may bring back. */
interface Earlier<What> {
  readonly what: What;
  /**
   * The sequence number of the write that replaced this content. It is Infinity if the sync of that write failed, because no later sync
   * makes such a write durable.
   */
  readonly until: number;
}

export class VirtualFile {
  private bytes = Buffer.alloc(0);
  private writes = 0;
  /** The earlier versions of each sector, oldest first. */
  private readonly earlier = new Map<number, readonly Earlier<Buffer>[]>();
  private earlierSizes: readonly Earlier<number>[] = [];
  /** The offsets of the file's bad pages. Reading such a page fails, even after it has been overwritten. */
  badPages: readonly number[] = [];

  constructor(public size = 0) {}

  read(offset: number, length: number): Buffer {
    return Buffer.from(this.bytes.subarray(offset, Math.min(this.size, offset + length)));
  }

  write(offset: number, content: Uint8Array): void {
    this.writes += 1;
    const end = offset + content.length;
    this.growTo(Math.ceil(end / SECTOR_BYTES) * SECTOR_BYTES);
    for (let sector = Math.floor(offset / SECTOR_BYTES); sector * SECTOR_BYTES < end; sector += 1) {
      const what = sector * SECTOR_BYTES < this.size ? Buffer.from(this.sector(sector)) : ZEROS;
      this.earlier.set(sector, this.andEarlier(this.earlier.get(sector), what));
    }
    if (end > this.size || this.earlierSizes.some(({ what }) => what < end)) {
      this.earlierSizes = this.andEarlier(this.earlierSizes, this.size);
      this.size = Math.max(this.size, end);
    }
    this.bytes.set(content, offset);
  }

  /** Starts a sync. @returns a function that completes it, which makes all writes from before its start durable */
  sync(): () => void {
    const through = this.writes;
    return () => {
      for (const [sector, versions] of this.earlier) {
        const left = notSynced(versions, through);
        if (left.length > 0) this.earlier.set(sector, left);
        else this.earlier.delete(sector);
      }
      this.earlierSizes = notSynced(this.earlierSizes, through);
    };
  }

  /** Simulates a failed sync: the kernel marks the unsynced pages clean, and never writes them (Rebello et al., USENIX ATC 2020). */
  failSync(): void {
    const unknown = <What>({ what }: Earlier<What>) => ({ what, until: Number.POSITIVE_INFINITY });
    for (const [sector, versions] of this.earlier) this.earlier.set(sector, versions.map(unknown));
    this.earlierSizes = this.earlierSizes.map(unknown);
  }

  /** Simulates a power loss, in which the fraction `share` of the unsynced data is lost. */
  losePower(random: Random, share: number): void {
    const sectorsAtOnce = random.next() < 0.5 ? 1 : PAGE_SECTORS;
    const isGone = new Map<number, boolean>();
    for (const [sector, versions] of this.earlier) {
      const part = Math.floor(sector / sectorsAtOnce);
      if (!isGone.has(part)) isGone.set(part, random.next() < share);
      if (isGone.get(part)) this.sector(sector).set(pick(random, versions).what);
    }
    if (this.earlierSizes.length > 0 && random.next() < share) this.cut(pick(random, this.earlierSizes).what);
    this.earlier.clear();
    this.earlierSizes = [];
  }

  isReadable(offset: number, length: number): boolean {
    return !this.badPages.some((page) => page < offset + length && offset < page + PAGE_BYTES);
  }

  /** Flips one random bit. */
  flip(random: Random, at = randomInt(random, 0, this.size)): void {
    this.bytes[at] = (this.bytes[at] as number) ^ (1 << randomInt(random, 0, 8));
  }

  zero(from: number, to: number): void {
    this.bytes.fill(0, from, to);
  }

  cut(size: number): void {
    this.bytes.fill(0, size, this.size);
    this.size = size;
  }

  /** A copy whose whole content is durable. */
  copy(): VirtualFile {
    const copy = new VirtualFile(this.size);
    copy.bytes = Buffer.from(this.bytes);
    copy.badPages = this.badPages;
    return copy;
  }

  private sector(number: number): Buffer {
    return this.bytes.subarray(number * SECTOR_BYTES, (number + 1) * SECTOR_BYTES);
  }

  private growTo(size: number): void {
    if (size <= this.bytes.length) return;
    const larger = Buffer.alloc(Math.max(size, 2 * this.bytes.length));
    larger.set(this.bytes);
    this.bytes = larger;
  }

  private andEarlier<What>(versions: readonly Earlier<What>[] = [], what: What): readonly Earlier<What>[] {
    return [...versions, { what, until: this.writes }].slice(-MAX_VERSIONS);
  }
}

/** Returns the earlier versions that a power loss could still bring back after a sync of all writes up to the number `through`. */
function notSynced<What>(versions: readonly Earlier<What>[], through: number): readonly Earlier<What>[] {
  return versions.slice(versions.findLastIndex(({ until }) => until <= through) + 1);
}

type Named = readonly [string, VirtualFile | undefined];

/** An atomic change of file names: a creation, removal or rename. */
interface Renaming {
  readonly number: number;
  /** What each affected path referred to before. */
  readonly before: readonly Named[];
  /** The folders that must be synced before the change is durable. */
  readonly unsynced: readonly string[];
}

/** A copy of a folder's contents, keyed by path. */
export interface FolderCopy {
  readonly files: ReadonlyMap<string, VirtualFile>;
  readonly folders: ReadonlySet<string>;
}

export const EMPTY_FOLDER: FolderCopy = { files: new Map(), folders: new Set() };

export class VirtualFiles {
  private readonly files = new Map<string, VirtualFile>();
  private readonly folders = new Set<string>(['']);
  /** The name changes that a power loss may still undo, oldest first. */
  private renamings: readonly Renaming[] = [];
  private renamed = 0;

  /** The sorted paths of all files in a folder and its subfolders. If `folder` is the path of a file, returns just that path. */
  paths(folder = ''): readonly string[] {
    return [...this.files.keys()].filter((path) => isBelow(path, folder)).sort();
  }

  /** The names of files and folders in a folder, ascending. */
  list(folder: string): readonly string[] {
    const start = folder === '' ? 0 : folder.length + 1;
    const below = [...this.files.keys(), ...this.folders].filter(
      (path) => path.length > start && isBelow(path, folder),
    );
    return [...new Set(below.map((path) => path.slice(start).replace(/\/.*/, '')))].sort();
  }

  makeFolder(folder: string): void {
    this.folders.add(folder);
  }

  has(path: string): boolean {
    return this.files.has(path);
  }

  get(path: string): VirtualFile {
    return this.files.get(path) ?? fail('ENOENT', path);
  }

  create(path: string): VirtualFile {
    if (this.files.has(path)) return fail('EEXIST', path);
    if (!this.folders.has(folderOf(path))) return fail('ENOENT', path);
    const file = new VirtualFile();
    this.name([folderOf(path)], [[path, file]]);
    return file;
  }

  rename(from: string, to: string): void {
    if (!this.folders.has(folderOf(to))) return fail('ENOENT', to);
    if (this.folders.delete(from)) this.folders.add(to);
    else this.get(from);
    // Renaming a folder moves everything below it.
    const files = this.filesAt(from).map((path) => [path, to + path.slice(from.length)] as const);
    const before = files.map(([path]): Named => [path, undefined]);
    const after = files.map(([path, next]): Named => [next, this.get(path)]);
    this.name([folderOf(from), folderOf(to)], [...before, ...after]);
  }

  remove(path: string): void {
    for (const one of this.filesAt(path)) this.name([folderOf(path)], [[one, undefined]]);
    for (const folder of this.folders) if (isBelow(folder, path)) this.folders.delete(folder);
  }

  /** Starts a sync of the names in a folder. @returns a function that completes it */
  syncFolder(folder: string): () => void {
    const through = this.renamed;
    return () => {
      this.renamings = this.renamings.flatMap((one) => {
        const unsynced = one.number <= through ? one.unsynced.filter((each) => each !== folder) : one.unsynced;
        return unsynced.length === 0 ? [] : [{ number: one.number, before: one.before, unsynced }];
      });
    };
  }

  /** Simulates a power loss, in which a random fraction `share` of the unsynced changes is lost. */
  losePower(random: Random, share = pick(random, [0, 0.1, 0.5, 0.9, 1])): void {
    const undone: Renaming[] = [];
    const paths = new Set<string>();
    for (const renaming of this.renamings) {
      // Undoing a change also undoes later changes to the same path.
      if (random.next() >= share && !renaming.before.some(([path]) => paths.has(path))) continue;
      undone.push(renaming);
      for (const [path] of renaming.before) paths.add(path);
    }
    for (const { before } of undone.reverse()) for (const one of before) this.set(one);
    this.renamings = [];
    for (const path of this.paths()) this.get(path).losePower(random, share);
  }

  copy(folder = ''): FolderCopy {
    const files = new Map(this.paths(folder).map((path) => [path, this.get(path).copy()]));
    return { files, folders: new Set([...this.folders].filter((path) => isBelow(path, folder))) };
  }

  /** Restores a folder or file from a copy. */
  rollBack(copy: FolderCopy, folder = ''): void {
    for (const path of this.paths(folder)) this.files.delete(path);
    for (const path of [...this.folders]) if (path !== '' && isBelow(path, folder)) this.folders.delete(path);
    for (const path of copy.folders) if (isBelow(path, folder)) this.folders.add(path);
    for (const [path, file] of copy.files) if (isBelow(path, folder)) this.set([path, file.copy()]);
    this.renamings = [];
  }

  /** Like `paths`, but without a scan if the path is that of a file. */
  private filesAt(path: string): readonly string[] {
    return this.files.has(path) ? [path] : this.paths(path);
  }

  private name(unsynced: readonly string[], changes: readonly Named[]): void {
    const before = changes.map(([path]): Named => [path, this.files.get(path)]);
    this.renamed += 1;
    this.renamings = [...this.renamings, { number: this.renamed, before, unsynced }];
    for (const change of changes) this.set(change);
  }

  private set([path, file]: Named): void {
    if (!file) this.files.delete(path);
    else {
      this.files.set(path, file);
      this.folders.add(folderOf(path));
    }
  }
}

/** A call to the file system. */
export interface DiskCall<Result> {
  readonly type: 'read' | 'write' | 'sync' | 'name';
  /** The file or folder. */
  readonly path: string;
  readonly run: () => Result;
  /** Simulates an interrupted call, which takes effect partly or not at all, because it fails or its process is killed. */
  readonly breakOff: (random: Random, why: 'killed' | 'failed') => void;
}

/** Executes a disk call. The simulator uses this to add delays and failures. */
export type CallRunner = <Result>(call: DiskCall<Result>) => Promise<Result>;

/** Returns a `Disk` on these files. `run` decides when and whether each call is executed. By default, each is executed at once. */
export function diskOf(files: VirtualFiles, run: CallRunner = async (call) => call.run()): Disk {
  const read = <Result>(path: string, act: () => Result) => run({ type: 'read', path, run: act, breakOff: () => {} });
  const name = <Result>(path: string, act: () => Result) => {
    return run({
      type: 'name',
      path,
      run: act,
      breakOff: (random) => {
        if (random.next() < 0.5) act();
      },
    });
  };
  const open = (path: string, file: VirtualFile): DiskFile => ({
    size: () => read(path, () => file.size),
    read: (offset, length) =>
      read(path, () => (file.isReadable(offset, length) ? file.read(offset, length) : fail('EIO', path))),
    write: (offset, buffers) =>
      run({
        type: 'write',
        path,
        run: () => file.write(offset, Buffer.concat(buffers)),
        breakOff: (random) => {
          const content = Buffer.concat(buffers);
          const written = randomInt(random, 0, content.length + 1);
          if (written > 0) file.write(offset, content.subarray(0, written));
        },
      }),
    async writeDurably(offset, buffers) {
      await this.write(offset, buffers);
      await this.sync();
    },
    sync: () =>
      run({ type: 'sync', path, run: file.sync(), breakOff: (_, why) => why === 'failed' && file.failSync() }),
    close: async () => {},
  });
  return {
    list: (folder) => read(folder, () => files.list(folder)),
    makeFolder: (folder) => name(folder, () => files.makeFolder(folder)),
    open: (path, create) =>
      create ? name(path, () => open(path, files.create(path))) : read(path, () => open(path, files.get(path))),
    rename: (from, to) => name(to, () => files.rename(from, to)),
    remove: (path) => name(path, () => files.remove(path)),
    syncFolder: (folder) => run({ type: 'sync', path: folder, run: files.syncFolder(folder), breakOff: () => {} }),
  };
}

function folderOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}

function isBelow(path: string, folder: string): boolean {
  return folder === '' || path === folder || (path[folder.length] === '/' && path.startsWith(folder));
}

function fail(code: 'ENOENT' | 'EEXIST' | 'EIO', path: string): never {
  throw Object.assign(new Error(`${code}: ${path}`), { code });
}

function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[randomInt(random, 0, items.length)] as Item;
}
