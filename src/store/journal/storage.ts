/**
 * The interface to a server's persistent data: a journal with the Paxos state, and immutable files. One implementation
 * (server-storage.ts) serves real disks, memory and the simulator.
 */
import type { Round } from '../../paxos/ballot';
import type { DurableWrite, StoredState } from '../../paxos/effects';

/** The server and cluster that own a data folder. A folder with a different identity is refused. */
export interface StorageIdentity {
  readonly cluster: string;
  readonly server: number;
  /** The IDs of the cluster's initial members, ascending. They never change, because the stored state depends on them. */
  readonly members: readonly number[];
}

/** The kind of an immutable file, which is also the name of its folder. */
export type FileKind = 'history' | 'snapshots' | 'parts';

/**
 * An immutable file. Its name consists of its folder, a number and a hash of its content, such as
 * `history/000000000184320-0f1e…`. Equal names therefore mean equal bytes, on every server.
 */
export interface KeptFile {
  readonly name: string;
  readonly bytes: number;
}

/**
 * The number in a file's name. For a snapshot it is the round, for a history segment the event position after which the
 * segment begins, and for a part of a snapshot the number of the copy.
 */
export function numberOf(name: string): number {
  return Number.parseInt(name.slice(name.indexOf('/') + 1), 10);
}

/** Returns the file name with its number (see `numberOf`) replaced by `number`. */
export function withNumber(name: string, number: number): string {
  return name.replace(/\d+/, String(number).padStart(15, '0'));
}

/** The overhead of a chunk in its file: a CRC-32. */
export const CHUNK_EXTRA_BYTES = 4;
/** The size of a file's trailer, which holds the length of its last chunk. */
export const TRAILER_BYTES = 4;

/** Decodes the last chunk of a file, and returns the offsets of all other chunks. */
export type ChunkOffsets = (last: Uint8Array) => readonly number[];

/** The name of a small text file in the data folder. The head of folder.ts says what each one records. */
export type Note = 'erased' | 'founding-permit' | 'scrubbed' | 'incidents';

export interface Storage {
  /**
   * Reads the journal. Returns undefined if nothing was ever written: the server is new, or has lost its data. Call this once,
   * before the first write. A damaged journal is still loaded if it has lost only committed rounds, which the result
   * then lacks.
   * @throws StorageError `corrupt`
   */
  load(): Promise<StoredState | undefined>;
  /**
   * Salvages what is readable of a journal that `load` refused. The result may have gaps. The next write starts a new journal, so
   * that write must contain everything that is to be kept.
   */
  loadRest(): Promise<StoredState | undefined>;
  /**
   * Applies `writes` atomically and in order, and resolves once they are durable. A later state, or a later value for the same
   * round, replaces an earlier one. Calls must not overlap, and values must not be written before the first state.
   * @throws StorageError `failed`: the server must stop without sending anything more
   */
  write(writes: readonly DurableWrite[]): Promise<void>;
  /**
   * Purges deleted content (ADR 37): removes truncated values from the journal's files, and deletes quarantined data. Journal
   * writes wait meanwhile.
   * @param below all rounds below this one must already be truncated
   * @param mark the ID of the erasure, which is written to the file `erased` when the erasure is finished
   * @param keepsAside true to keep the quarantined data, because it may be the last copy of lost messages
   * @returns false, having done nothing, if the truncation is not durable yet
   * @throws StorageError `failed`
   */
  erase(below: Round, mark: string, keepsAside?: boolean): Promise<boolean>;
  /**
   * Checks that the journal on disk is intact, and rewrites it from memory if it is not.
   * @param isThorough true to read the whole journal; false to check only that its files and its last write exist
   * @returns whether the journal was rewritten
   * @throws StorageError `failed`
   */
  scrubJournal(isThorough: boolean): Promise<boolean>;
  /** Reads one of the small text files in the data folder; undefined if it is missing or unreadable. */
  readNote(note: Note): Promise<string | undefined>;
  /**
   * Replaces a small text file in the data folder, or deletes it if `text` is undefined. Errors are ignored, because
   * losing such a file loses no chat data.
   */
  writeNote(note: Note, text?: string): Promise<void>;
  /** Makes the versions of Synod that do not know this format refuse the folder. @throws StorageError */
  raiseFormat(format: number): Promise<void>;

  /** The complete files of a kind, ascending by number. */
  list(kind: FileKind): Promise<readonly KeptFile[]>;
  /** The names of the complete files of a kind. Unlike `list`, this does not open the files. */
  names(kind: FileKind): Promise<readonly string[]>;
  /**
   * Writes an immutable file, and resolves once it is durable. `chunks` is consumed lazily, interleaved with other work. It is no
   * error if an identical file exists.
   * @param start the number in the file's name
   */
  keep(kind: FileKind, start: number, chunks: Iterable<Uint8Array>): Promise<KeptFile>;
  /**
   * Reads consecutive chunks, starting at a byte offset, and returns their contents. `lengths` are the content sizes.
   * @throws StorageError `damaged-file` if the file is missing or a checksum is wrong
   */
  read(name: string, offset: number, lengths: readonly number[]): Promise<readonly Uint8Array[]>;
  /** The last chunk of a file. @throws StorageError `damaged-file` */
  readLast(name: string): Promise<Uint8Array>;
  /**
   * Reads a raw byte range, to send to a peer. It is shorter at the end of the file, and has zeros for unreadable sectors.
   * @throws StorageError `damaged-file`
   */
  readRange(name: string, offset: number, length: number): Promise<Uint8Array>;
  /** Reads all of a file, and compares it with the hash in its name. False if the file is missing or unreadable. */
  hasItsHash(name: string): Promise<boolean>;
  /**
   * Like `hasItsHash`, but bypasses the page cache. If the file is damaged on the device but still intact in the cache,
   * it is rewritten from the cache.
   */
  scrub(file: KeptFile): Promise<'intact' | 'rewritten' | 'damaged'>;
  /** Whether `readLast` would succeed. For a file of one chunk, this finds damage at a fraction of the cost of `hasItsHash`. */
  hasItsChecksum(name: string): Promise<boolean>;
  /** Stores a byte range of a file that a peer is sending. Ranges may arrive in any order. */
  receive(name: string, offset: number, range: Uint8Array): Promise<void>;
  /**
   * Verifies the hash of a fully received file, or of one that already exists, and makes it durable under its final name.
   * @param offsetsIn locates the file's chunks. If it is given and the received copy is damaged, that copy's intact
   * chunks are used to repair the copy on this disk
   * @returns false if the content does not match the name; the received data is then deleted. An existing damaged file is kept
   * until an intact copy replaces it, because most of it may still be readable
   */
  complete(file: KeptFile, offsetsIn?: ChunkOffsets): Promise<boolean>;
  /**
   * Removes all files of a kind that are not in `names`, including partial downloads and leftovers of a killed process. It first
   * waits for the calls of `receive`, `complete` and `scrub` that have begun.
   */
  removeOthers(kind: FileKind, names: ReadonlySet<string>): Promise<void>;
  close(): Promise<void>;
}

export type StorageErrorCode =
  /** The journal is damaged, so the server has lost its Paxos state. */
  | 'corrupt'
  /** This server's history differs from the cluster's. */
  | 'differs'
  /** An immutable file is missing or damaged. It can be fetched from another server. */
  | 'damaged-file'
  /** The folder belongs to another cluster or server, or has the format of another version. */
  | 'foreign'
  /** The folder has no data, and no permit to bootstrap a new cluster. */
  | 'empty'
  /** A running process has the folder open. */
  | 'locked'
  /** The folder cannot be created or accessed. */
  | 'not-permitted'
  /** A write failed: disk full, I/O error. */
  | 'failed';

export type ErrorDetails = { readonly cause?: unknown; readonly file?: string; readonly problem?: string };

/** A data folder that cannot be used. The message says what, where and what to do. */
export class StorageError extends Error {
  override readonly name = 'StorageError';
  /** The name of the file that is damaged, with the code `damaged-file`. */
  readonly file: string | undefined;
  /** The message without the standard advice, for callers that add more specific advice. */
  readonly problem: string;
  constructor(
    readonly code: StorageErrorCode,
    message: string,
    options?: ErrorDetails,
  ) {
    super(message, options);
    this.file = options?.file;
    this.problem = options?.problem ?? message;
  }
}

/** The advice for damaged data. A server that starts while its peers run fetches the missing data from them. */
const REPAIR =
  'start the server while the others run, so that it fetches their data, or, if it is the only one, run synod verify --repair';

export const ADVICE: Readonly<Record<StorageErrorCode, string>> = {
  corrupt: REPAIR,
  differs: REPAIR,
  'damaged-file': REPAIR,
  foreign: 'name another folder',
  empty:
    'mount the volume, correct "dataDir", or run synod restore. Bootstrapping a new cluster needs the file founding-permit, which synod init writes',
  locked: 'stop that server first',
  'not-permitted': 'check its owner and mode, or name another folder',
  failed: 'free space or replace the disk, then start again',
};

/** Builds a `StorageError` with the standard message format: the path, the problem, and advice. */
export function failure(code: StorageErrorCode, path: string, what: string, details?: ErrorDetails): StorageError {
  const problem = `${path}: ${what}`;
  return new StorageError(code, `${problem}; ${ADVICE[code]}`, { ...details, problem });
}

/** Whether the error reports a missing or damaged immutable file. */
export function isDamagedFile(error: unknown): error is StorageError {
  return error instanceof StorageError && error.code === 'damaged-file';
}

/** The total size in bytes of the accepted values in a write. */
export function valueBytesOf({ accepted = [] }: DurableWrite): number {
  return accepted.reduce((sum, { value }) => sum + value.length, 0);
}
