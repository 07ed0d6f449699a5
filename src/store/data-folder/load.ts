/** Loads and checks a server's stored data at startup. */
import type { StoredState } from '../../paxos/effects';
import type { Bad } from '../../protocol/wire/msgpack';
import { finish, unlessDamaged } from '../journal/file-tasks';
import { type KeptFile, numberOf, type Storage, StorageError } from '../journal/storage';
import { type OpenMode, openSnapshot, partsOf, type Snapshot } from './snapshot-file';

export interface StoredServer {
  /** The durable Paxos state, or undefined if nothing was stored. */
  readonly log: StoredState | undefined;
  /** The latest snapshot that can be used. */
  readonly snapshot: Snapshot | undefined;
  /** The segments that the snapshot lists but that are not on disk. */
  readonly missing: readonly KeptFile[];
  /** The ID of the last erasure of deleted content that the store has completed (`Storage.erase`). */
  readonly erased?: string;
}

/** The store of a server that starts for the first time, or that has lost its data. */
export const NOTHING_STORED: StoredServer = { log: undefined, snapshot: undefined, missing: [] };

/** @throws StorageError if data that the server needs to start is damaged */
export async function loadStored(storage: Storage): Promise<StoredServer> {
  const log = await storage.load();
  if (!log) return NOTHING_STORED;
  const erased = await storage.erased();
  const files = new Set(await storage.names('history'));
  let damage = 'there is none';
  const lacking: StoredServer[] = [];
  for (const file of (await storage.list('snapshots')).toReversed()) {
    const snapshot = await openRepaired(storage, file);
    if ('bad' in snapshot) {
      damage = `${file.name}: ${snapshot.bad}`;
      continue;
    }
    if (snapshot.round < log.first) break;
    const missing = snapshot.segments.filter(({ name }) => !files.has(name));
    if (missing.length === 0) return { log, snapshot, missing, erased };
    lacking.push({ log, snapshot, missing, erased });
  }
  if (log.first === 0) return { log, snapshot: undefined, missing: [] };
  // Every usable snapshot has missing segments, perhaps after an interrupted transfer from a peer. Choose an older snapshot if
  // the newer one is missing additional segments: replaying the log from the older one reaches the same state.
  if (lacking.length > 0) return lacking.reduceRight((older, newer) => (lacksMore(newer, older) ? older : newer));
  const what = `the log begins at round ${log.first}, and no snapshot from there on can be used: ${damage}`;
  throw new StorageError('corrupt', what);
}

function lacksMore(one: StoredServer, other: StoredServer): boolean {
  const lacked = new Set(other.missing.map(({ name }) => name));
  return one.missing.some(({ name }) => !lacked.has(name));
}

/** Opens a stored snapshot. A damaged file is returned as `Bad`, not thrown. @see openSnapshot */
export async function openStored(storage: Storage, file: KeptFile, mode?: OpenMode): Promise<Snapshot | Bad> {
  return (await finish(unlessDamaged(openSnapshot(file, mode)), storage)) ?? { bad: 'it is damaged' };
}

/** Like `openStored`, but replaces damaged parts with their other copies if necessary. */
export async function openRepaired(storage: Storage, file: KeptFile): Promise<Snapshot | Bad> {
  const opened = await openStored(storage, file);
  if (!('bad' in opened)) return opened;
  const salvaged = await openStored(storage, file, 'salvage');
  return !('bad' in salvaged) && (await repairParts(storage, salvaged)) ? openStored(storage, file) : opened;
}

/** Replaces the damaged parts of a salvaged snapshot with the copies that were read. @returns whether any was replaced */
export async function repairParts(storage: Storage, { file, parts }: Snapshot): Promise<boolean> {
  let hasReplaced = false;
  for (const [at, { name }] of (await finish(partsOf(file), storage)).entries()) {
    const copy = parts[at] as KeptFile;
    if (copy.name === name) continue;
    await storage.keep('parts', numberOf(name), [await storage.readLast(copy.name)]);
    hasReplaced = true;
  }
  return hasReplaced;
}
