/** Implements `Storage`, the journal and the immutable files, on any `Disk`. */

import fs from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { tryLock } from 'fs-native-extensions';
import { invariant } from '../../lib/assert';
import { attempt } from '../../lib/attempt';
import { BY_UMASK, makeFolder, syncDirectory } from '../../lib/directories';
import { thisMachine } from '../../lib/machine';
import type { Round } from '../../paxos/ballot';
import type { DurableWrite, StoredState } from '../../paxos/effects';
import type { Disk } from './disk';
import { systemFailure } from './failures';
import { KeptFiles, KINDS } from './files';
import {
  ERASED,
  examineFolder,
  isOfServer,
  LOCK,
  ownerOf,
  PERMIT,
  raiseFormat,
  readNote,
  writeNote,
  writeOwner,
} from './folder';
import { FolderDisk } from './folder-disk';
import { JOURNAL, Journal, type StorageOptions } from './journal';
import { MemoryDisk } from './memory-disk';
import { eraseAside } from './set-aside';
import { failure, type Note, type Storage, type StorageIdentity, valueBytesOf } from './storage';

const JOURNAL_FILE_BYTES = 4 * 1024 * 1024;

interface FolderLock {
  unlock(): void;
  /**
   * Whether the folder's path still leads to the locked folder. If the folder was moved or unmounted, the server must
   * not write repairs to whatever is now at that path.
   */
  isInPlace(): boolean;
}
const NO_LOCK: FolderLock = { unlock: () => {}, isInPlace: () => true };

/** Opens or creates a data folder, and locks it until it is closed or the process exits. @throws StorageError */
export async function openStorage(folder: string, identity: StorageIdentity): Promise<Storage> {
  const disk = new FolderDisk(folder);
  // Check the owner before creating the lock file, so that another server's folder is left untouched.
  await examineFolder(disk, folder, identity);
  const lock = lockFolder(folder);
  const unlock = () => fs.closeSync(lock);
  try {
    const isInPlace = () => attempt(() => fs.statSync(path.join(folder, LOCK)).ino === fs.fstatSync(lock).ino) ?? false;
    return await openDisk(disk, optionsFor(folder, identity), { unlock, isInPlace });
  } catch (error) {
    unlock();
    throw error;
  }
}

/**
 * Replaces the content of a data folder. It is marked "restoring" meanwhile, so that no server starts from partial data.
 * @param fill must write all immutable files first and the journal last
 * @throws StorageError
 */
export async function createStorage<Result>(
  folder: string,
  identity: StorageIdentity,
  fill: (storage: Storage) => Promise<Result>,
): Promise<Result> {
  const disk = new FolderDisk(folder);
  const lock = lockFolder(folder);
  const journal = new Journal(disk, optionsFor(folder, identity));
  const storage = new ServerStorage(disk, folder, journal, { ...NO_LOCK, unlock: () => fs.closeSync(lock) });
  try {
    await writeOwner(disk, folder, identity, 'restoring');
    for (const name of [JOURNAL, ...KINDS]) await disk.makeFolder(name);
    for (const kind of KINDS) for (const name of await disk.list(kind)) await disk.remove(`${kind}/${name}`);
    for (const kind of KINDS) await disk.syncFolder(kind);
    await Journal.create(disk);
    await storage.load();
    const result = await fill(storage);
    await writeOwner(disk, folder, identity, 'ready');
    return result;
  } catch (cause) {
    throw systemFailure(folder, 'cannot be written', cause);
  } finally {
    await storage.close();
  }
}

/** Whether the data folder is empty, missing, or left by an unfinished `createStorage`. @throws StorageError */
export async function isFree(folder: string): Promise<boolean> {
  const disk = new FolderDisk(folder);
  const entries = await disk.list('').catch((cause) => {
    throw systemFailure(folder, 'cannot be read', cause);
  });
  return !entries.some(isOfServer) || (await ownerOf(disk))?.state === 'restoring';
}

/**
 * Writes the permit file that lets a server bootstrap a new cluster, unless its folder has data.
 * @throws StorageError
 */
export async function permitBootstrap(folder: string): Promise<void> {
  if (!(await isFree(folder))) return;
  try {
    makeFolder(folder, BY_UMASK);
    // Do not use `writeNote`: it creates the file exclusively, which would fail when several processes write the permit
    // at once.
    const text = 'This server may bootstrap a new cluster. It then deletes this file.\n';
    fs.writeFileSync(path.join(folder, PERMIT), text, { flush: true });
    await syncDirectory(folder);
  } catch (cause) {
    throw systemFailure(folder, 'cannot be written', cause);
  }
}

/**
 * Opens a folder that holds only immutable files, for either one writing process or any number of readers. Reading needs no write
 * permission. @throws StorageError
 */
export async function openFiles(folder: string, mode: 'read' | 'write'): Promise<Storage> {
  const disk = new FolderDisk(folder, mode === 'read' ? 'r' : 'r+');
  // A copied folder may have no lock file, and a reader must not create one.
  if (mode === 'read' && !fs.existsSync(path.join(folder, LOCK))) return openUnlocked(folder);
  const lock = lockFolder(folder, mode === 'read');
  try {
    if (mode === 'write') for (const kind of KINDS) await disk.makeFolder(kind);
    return new ServerStorage(disk, folder, undefined, { ...NO_LOCK, unlock: () => fs.closeSync(lock) });
  } catch (cause) {
    fs.closeSync(lock);
    throw systemFailure(folder, 'cannot be written', cause);
  }
}

/** Opens a folder of immutable files for reading without locking it. Use it only for files that no writer will remove. */
export function openUnlocked(folder: string): Storage {
  return new ServerStorage(new FolderDisk(folder, 'r'), folder);
}

/**
 * Rewrites an owner.json that is missing, damaged or names another server, provided that the journal belongs to
 * `identity`. The journal's checksums prove that, because they cover the owner's identity.
 * @returns whether the file was rewritten
 * @throws StorageError
 */
export async function restoreOwner(folder: string, identity: StorageIdentity): Promise<boolean> {
  const disk = new FolderDisk(folder);
  const owner = await ownerOf(disk);
  if (owner && (owner.state !== 'ready' || isDeepStrictEqual(owner, { ...identity, state: 'ready' }))) return false;
  if (!(await new Journal(disk, optionsFor(folder, identity)).loadRest())) return false;
  await writeOwner(disk, folder, identity, 'ready');
  return true;
}

function optionsFor(place: string, identity: StorageIdentity): StorageOptions {
  return { identity, place, journalFileBytes: JOURNAL_FILE_BYTES, randomBytes: thisMachine.randomBytes };
}

/** In-memory storage without a journal. A server that uses it loses its state when it restarts. */
export function memoryStorage(disk: Disk = new MemoryDisk()): Storage {
  return new ServerStorage(disk, 'memory');
}

/** Opens a server's storage on any `Disk`, and initializes it if it is new. @throws StorageError */
export async function openDisk(disk: Disk, options: StorageOptions, lock?: FolderLock): Promise<Storage> {
  const { identity, place } = options;
  const state = await examineFolder(disk, place, identity);
  try {
    // The previous process may have died before it synced owner.json, which must be durable before anything else is created.
    if (state !== 'ready') await writeOwner(disk, place, identity, 'creating');
    // Create the subfolders on every start, because any of them may have been lost.
    for (const folder of [JOURNAL, ...KINDS]) await disk.makeFolder(folder);
    if (state !== 'ready') {
      await Journal.create(disk);
      await writeOwner(disk, place, identity, 'ready');
    }
    // The previous process may have died after renaming owner.json or another file, but before syncing the folder. Sync it now.
    for (const folder of ['', JOURNAL, ...KINDS]) await disk.syncFolder(folder);
    return new ServerStorage(disk, place, new Journal(disk, options), lock);
  } catch (error) {
    throw systemFailure(place, 'cannot be read', error);
  }
}

class ServerStorage extends KeptFiles implements Storage {
  private phase: 'unread' | 'idle' | 'writing' | 'failed' | 'closed' = 'unread';
  /** The tail of the queue of journal calls. Calls run one at a time, and none runs after one has failed. */
  private turn: Promise<unknown> = Promise.resolve();

  constructor(
    disk: Disk,
    place: string,
    private readonly journal?: Journal,
    private readonly lock = NO_LOCK,
  ) {
    super(disk, place);
  }

  load(): Promise<StoredState | undefined> {
    return this.loading(this.journal?.load());
  }

  loadRest(): Promise<StoredState | undefined> {
    return this.loading(this.journal?.loadRest());
  }

  async write(writes: readonly DurableWrite[]): Promise<void> {
    invariant(this.phase === 'idle', `the storage must be idle before a write, but is ${this.phase}`);
    this.phase = 'writing';
    for (const write of writes) this.logBytes += valueBytesOf(write);
    try {
      await this.inTurn((journal) => journal.write(writes));
    } catch (cause) {
      this.phase = 'failed';
      throw systemFailure(this.place, 'a write failed', cause, 'failed');
    }
    if (this.phase === 'writing') this.phase = 'idle';
  }

  erase(below: Round, mark: string, keepsAside = false): Promise<boolean> {
    const { disk, journal } = this;
    return this.writing(async () => {
      if (!journal) return true;
      if (journal.first < below) return false;
      await this.inTurn(() => journal.rewrite());
      if (!keepsAside) await eraseAside(disk, mark);
      for (const folder of ['', ...KINDS]) await disk.syncFolder(folder);
      await writeNote(disk, ERASED, mark);
      return true;
    });
  }

  scrubJournal(isThorough: boolean): Promise<boolean> {
    const { journal, lock } = this;
    return this.writing(async () => {
      if (!journal || (await journal.isIntact(isThorough)) || !lock.isInPlace()) return false;
      await this.inTurn(() => journal.rewrite());
      return true;
    });
  }

  async readNote(note: Note): Promise<string | undefined> {
    // In-memory storage is empty at every start, so it always has the permit to bootstrap a cluster.
    return note === PERMIT && !this.journal ? '' : readNote(this.disk, note);
  }

  async writeNote(note: Note, text?: string): Promise<void> {
    if (this.lock.isInPlace()) await this.writing(() => writeNote(this.disk, note, text)).catch(() => {});
  }

  async raiseFormat(format: number): Promise<void> {
    // The calls take turns, because an old log switches twice in a row. In-memory storage has no journal, and so writes nothing.
    await this.writing(() => this.inTurn(() => raiseFormat(this.disk, this.place, format)));
  }

  async close(): Promise<void> {
    if (this.phase === 'closed') return;
    this.phase = 'closed';
    try {
      await this.stop();
      await this.journal?.close();
    } catch (cause) {
      throw systemFailure(this.place, 'cannot be closed', cause);
    } finally {
      this.lock.unlock();
    }
  }

  private inTurn(call: (journal: Journal) => Promise<void>): Promise<unknown> {
    const { journal } = this;
    if (journal) this.turn = this.turn.then(() => call(journal));
    return this.turn;
  }

  private async loading(stored?: Promise<StoredState | undefined>): Promise<StoredState | undefined> {
    try {
      await stored;
      this.phase = 'idle';
      return stored;
    } catch (error) {
      throw systemFailure(this.place, 'cannot be read', error);
    }
  }
}

function lockFolder(folder: string, shared = false): number {
  try {
    if (!shared) makeFolder(folder, BY_UMASK);
    const lock = fs.openSync(path.join(folder, LOCK), shared ? 'r' : 'a', 0o600);
    if (tryLock(lock, { shared })) return lock;
    fs.closeSync(lock);
  } catch (cause) {
    throw systemFailure(folder, 'cannot be created or locked', cause);
  }
  throw failure('locked', folder, 'another process has it open');
}
