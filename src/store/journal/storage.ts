/**
 * What a server remembers: what Paxos must not forget, in a journal, and files that never change. One implementation
 * (server-storage.ts) for disks, memory and the simulator.
 */
import type { Round } from '../../paxos/ballot';
import type { DurableWrite, StoredState } from '../../paxos/effects';

/** Whose data it is. A folder of anybody else is refused. */
export interface StorageIdentity {
  readonly cluster: string;
  readonly server: number;
  /** The ids of all servers of the cluster, ascending. The stored state depends on them, so they never change. */
  readonly members: readonly number[];
}

/** The folder of a file that never changes. */
export type FileKind = 'history' | 'snapshots';

/**
 * A file that never changes. Its name has its folder, a number and a hash of its content, such as
 * `history/000000000184320-0f1e…`: equal names mean equal bytes, on every server.
 */
export interface KeptFile {
  readonly name: string;
  readonly bytes: number;
}

/** The number in a file's name: the round of a snapshot, or the position after which a segment begins. */
export function numberOf(name: string): number {
  return Number.parseInt(name.slice(name.indexOf('/') + 1), 10);
}

/** What a chunk takes in its file besides its content: a CRC-32. */
export const CHUNK_EXTRA_BYTES = 4;

export interface Storage {
  /**
   * What was written, or undefined if nothing ever was: a new server, or one that lost its memory. Call this once,
   * before the first write.
   * @throws StorageError `corrupt`
   */
  load(): Promise<StoredState | undefined>;
  /**
   * What can still be read of a journal that `load` refused: there may be gaps. The next write begins a new journal, so it
   * has to have everything that is to stay.
   */
  loadRest(): Promise<StoredState | undefined>;
  /**
   * Resolves once all of `writes` is durable, as one atomic write in their order: of two states, and of two values of
   * one round, the later one stays. Never called while another is under way, nor with values before there is a state.
   * @throws StorageError `failed`: nothing may be said any more, the server stops
   */
  write(writes: readonly DurableWrite[]): Promise<void>;
  /**
   * Finishes an erasure (ADR 37): no file of the journal keeps a value that was cut off, and data that were put aside are deleted.
   * Writes wait meanwhile.
   * @param below the rounds below must be cut off
   * @param mark names the erasure
   * @returns false if the cut is not durable yet: then nothing was done
   * @throws StorageError `failed`
   */
  erase(below: Round, mark: string): Promise<boolean>;
  /** The mark of the last erasure that was finished; '' for none. */
  erased(): Promise<string>;
  /** The log has switched on a new version, so the version before must not open this folder again. @throws StorageError */
  raiseFormat(): Promise<void>;

  /** The complete files of a kind, ascending by number. */
  list(kind: FileKind): Promise<readonly KeptFile[]>;
  /** The names of these files. Unlike `list`, this opens none of them. */
  names(kind: FileKind): Promise<readonly string[]>;
  /**
   * Makes a file out of chunks, which are taken one at a time while others work. Resolves once it is durable. A file
   * with the same content may be there.
   * @param start the number in its name
   */
  keep(kind: FileKind, start: number, chunks: Iterable<Uint8Array>): Promise<KeptFile>;
  /**
   * The contents of chunks that follow each other from an offset on, and have these sizes.
   * @throws StorageError `damaged-file` if the file is missing or is not what was written
   */
  read(name: string, offset: number, lengths: readonly number[]): Promise<readonly Uint8Array[]>;
  /** The last chunk of a file. @throws StorageError `damaged-file` */
  readLast(name: string): Promise<Uint8Array>;
  /** A piece of a file as it lies on the disk, for a peer; shorter at the end. @throws StorageError `damaged-file` */
  readRange(name: string, offset: number, length: number): Promise<Uint8Array>;
  /** Reads all of a file, and compares it with the hash in its name. False if the file is missing or unreadable. */
  hasItsHash(name: string): Promise<boolean>;
  /** A piece of a file that a peer sends, in any order. */
  receive(name: string, offset: number, range: Uint8Array): Promise<void>;
  /**
   * All pieces were received, or the file may be there from before: checks its hash, and from here on it counts.
   * @returns false if it is not what its name says. Then the pieces are gone. A damaged file from before stays until a
   * whole copy replaces it, because most of it may still be readable
   */
  complete(file: KeptFile): Promise<boolean>;
  /** Removes all files of a kind but these, pieces of others, and what a killed process has left. */
  removeOthers(kind: FileKind, names: ReadonlySet<string>): Promise<void>;
  close(): Promise<void>;
}

export type StorageErrorCode =
  /** The journal is not what was written: the server lost its memory. */
  | 'corrupt'
  /** The history here is not that of the cluster. */
  | 'differs'
  /** A file that never changes is missing or not what was written. Another server has it. */
  | 'damaged-file'
  /** Belongs to another cluster, another server or another version. */
  | 'foreign'
  /** A living process has it open. */
  | 'locked'
  /** The folder cannot be made or entered. */
  | 'not-permitted'
  /** A write failed: disk full, I/O error. */
  | 'failed';

/** A data folder that cannot be used. The message says what, where and what to do. */
export class StorageError extends Error {
  override readonly name = 'StorageError';
  /** The name of the file that is damaged, with the code `damaged-file`. */
  readonly file: string | undefined;
  constructor(
    readonly code: StorageErrorCode,
    message: string,
    options?: { readonly cause?: unknown; readonly file?: string },
  ) {
    super(message, options);
    this.file = options?.file;
  }
}

/** Whether a file that never changes is missing or damaged. */
export function isDamagedFile(error: unknown): error is StorageError {
  return error instanceof StorageError && error.code === 'damaged-file';
}

/** The size of the values in a write. */
export function valueBytesOf({ accepted = [] }: DurableWrite): number {
  return accepted.reduce((sum, { value }) => sum + value.length, 0);
}
