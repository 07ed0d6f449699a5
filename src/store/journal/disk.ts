/**
 * The file system calls that the store uses. `FolderDisk` (folder-disk.ts) is a real folder, and `MemoryDisk` (memory-disk.ts)
 * keeps files in memory. The simulator's implementation loses unsynced data and injects failures.
 *
 * Paths are relative to the data folder and use `/`. All methods throw system errors (`code: 'ENOSPC'`, …).
 */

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
  /** Returns fewer than `length` bytes only at the end of the file. */
  read(offset: number, length: number): Promise<Buffer>;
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
