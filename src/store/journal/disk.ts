/**
 * The few calls to the file system that the store makes. `FolderDisk` (folder-disk.ts) is a real folder. `MemoryDisk`
 * (memory-disk.ts) keeps files in memory. The simulator has one that loses what was not synced, and fails.
 *
 * Paths are relative to the data folder, with `/`. All functions throw the system's errors (`code: 'ENOSPC'`, …).
 */

export interface Disk {
  /** The names in a folder, ascending; none if there is no such folder. */
  list(folder: string): Promise<readonly string[]>;
  /** Makes a folder that is durable. One that exists will do. */
  makeFolder(folder: string): Promise<void>;
  /** Opens a file to read it and write to it. @param create true: makes a new, empty one; it must not exist */
  open(path: string, create: boolean): Promise<DiskFile>;
  /** Replaces what is at `to`. Durable after `syncFolder`. */
  rename(from: string, to: string): Promise<void>;
  /** A file, or a folder with all that is in it. One that does not exist will do. */
  remove(path: string): Promise<void>;
  /** What was made, renamed or removed in the folder is durable from here on. '': the data folder itself */
  syncFolder(folder: string): Promise<void>;
}

export interface DiskFile {
  /** Bytes. */
  size(): Promise<number>;
  /** Fewer bytes than `length` only at the end of the file. */
  read(offset: number, length: number): Promise<Buffer>;
  /** Writes all pieces, one after the other, from `offset` on. Nothing of it is durable, in any order, before `sync`. */
  write(offset: number, buffers: readonly Uint8Array[]): Promise<void>;
  /** Writes pieces that are durable from here on. Says nothing of what was written before. */
  writeDurably(offset: number, buffers: readonly Uint8Array[]): Promise<void>;
  /** All that was written before this call is durable from here on. */
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** Closes a file after its use. */
export async function using<Result>(file: DiskFile, use: (file: DiskFile) => Promise<Result>): Promise<Result> {
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}
