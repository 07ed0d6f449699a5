/**
 * The file system calls that the store uses. `FolderDisk` (folder-disk.ts) is a real folder, and `MemoryDisk` (memory-disk.ts)
 * keeps files in memory. The simulator's implementation loses unsynced data and injects failures.
 *
 * Paths are relative to the data folder and use `/`. All methods throw system errors (`code: 'ENOSPC'`, …).
 */

import { errorCode } from '../../lib/files';

/** The size of a disk page. A bad sector makes the whole page that contains it unreadable. */
export const PAGE_BYTES = 4096;
/** The error codes with which a read reports a bad sector. */
const UNREADABLE_CODES = ['EIO', 'ENODATA', 'EILSEQ'];
/**
 * The numbers of EBADMSG and EUCLEAN, with which ext4 and XFS report a corrupt file system. Node has no names for them.
 */
const UNREADABLE_NUMBERS = [-74, -117];

export interface Disk {
  /** The names in a folder, sorted ascending. Empty if the folder does not exist. */
  list(folder: string): Promise<readonly string[]>;
  /** Creates a folder durably. Succeeds if it already exists. */
  makeFolder(folder: string): Promise<void>;
  /** Opens a file for reading and writing. @param create true to create an empty file, which must not exist yet */
  open(path: string, create: boolean): Promise<DiskFile>;
  /** Renames a file, replacing any file at `to`. The rename is durable only after `syncFolder`. */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file, or a folder recursively. Succeeds if the path does not exist. */
  remove(path: string): Promise<void>;
  /** Makes earlier creations, renames and removals in the folder durable. Pass '' for the data folder itself. */
  syncFolder(folder: string): Promise<void>;
}

export interface DiskFile {
  /** The file's size in bytes. */
  size(): Promise<number>;
  /**
   * Returns fewer than `length` bytes only at the end of the file.
   * @param isUncached true to read from the device and not from the page cache, if the file system allows that
   */
  read(offset: number, length: number, isUncached?: boolean): Promise<Buffer>;
  /** Writes the buffers back to back at `offset`. Until `sync`, a crash may lose any part of the data, in any order. */
  write(offset: number, buffers: readonly Uint8Array[]): Promise<void>;
  /** Like `write`, but these buffers are durable when it resolves. Earlier writes may still be unsynced. */
  writeDurably(offset: number, buffers: readonly Uint8Array[]): Promise<void>;
  /** Makes all earlier writes to this file durable. */
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** Calls `use` with the file, then closes the file, even if `use` throws. */
export async function using<Result>(file: DiskFile, use: (file: DiskFile) => Promise<Result>): Promise<Result> {
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

/**
 * Resolves with the result of a file operation, or with undefined if the file does not exist. Checking for the file
 * beforehand would not be enough, because it could be deleted in between.
 */
export function unlessMissing<Result>(call: Promise<Result>): Promise<Result | undefined> {
  return call.catch((error) => (errorCode(error) === 'ENOENT' ? undefined : Promise.reject(error)));
}

export function isUnreadable(error: unknown): boolean {
  const { errno = 0 } = error as NodeJS.ErrnoException;
  return UNREADABLE_CODES.includes(errorCode(error)) || UNREADABLE_NUMBERS.includes(errno);
}

/**
 * Like `file.read`, but fills unreadable pages with zeros, so that the checksums detect them like any other damage.
 * @returns the bytes, and the offset at which the last unreadable page ends (0 if all pages were readable)
 */
export async function readAround(file: DiskFile, offset: number, length: number, isUncached = false) {
  const end = Math.max(offset, Math.min(offset + length, await file.size()));
  const read = (from: number, to: number) =>
    file.read(from, to - from, isUncached).catch((error) => (isUnreadable(error) ? undefined : Promise.reject(error)));
  const whole = await read(offset, end);
  if (whole) return { bytes: whole, unreadableEnd: 0 };
  const found = { bytes: Buffer.alloc(end - offset), unreadableEnd: 0 };
  for (let from = offset, to = 0; from < end; from = to) {
    to = Math.min(end, from - (from % PAGE_BYTES) + PAGE_BYTES);
    const page = await read(from, to);
    if (page) page.copy(found.bytes, from - offset);
    else found.unreadableEnd = to;
  }
  return found;
}
