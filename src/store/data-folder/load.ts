/** Loads and checks a server's stored data at startup. */

import type { StoredState } from '../../paxos/effects';
import { mayHaveGaps } from '../../paxos/messages';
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
  readonly erased?: string | undefined;
  /** Whether the folder contains the file `founding-permit`, which allows the server to bootstrap a new cluster. */
  readonly mayBootstrap: boolean;
  /** Describes the committed rounds that are in neither the snapshot nor the log, if any. Only a peer can supply them. */
  readonly gap?: string | undefined;
  /** The contents of the files `scrubbed` (the scrubber's position) and `incidents` (disk events still to report). */
  readonly scrubbed?: string | undefined;
  readonly incidents?: string | undefined;
}

/** @throws StorageError if data that the server needs to start is damaged */
export async function loadStored(storage: Storage): Promise<StoredServer> {
  const log = await storage.load();
  const notes = {
    mayBootstrap: (await storage.readNote('founding-permit')) !== undefined,
    erased: log && (await storage.readNote('erased')),
    scrubbed: await storage.readNote('scrubbed'),
    incidents: await storage.readNote('incidents'),
  };
  if (!log) return { ...notes, ...NO_SNAPSHOT, log };
  const start = await startOf(storage, log);
  if (!('bad' in start)) return { ...notes, ...start, log, gap: gapIn(log, start.snapshot?.round ?? 0) };
  const gap = `the log begins at round ${log.first}, and no snapshot from there on can be used: ${start.bad}`;
  if (!mayHaveGaps(log.state)) throw new StorageError('corrupt', gap);
  // No snapshot is usable, but the journal still has every Paxos promise and vote, so the server can keep the journal.
  // The rounds that only the damaged snapshots covered are fetched from a peer, like any other missing rounds.
  return { ...notes, ...NO_SNAPSHOT, log: { ...log, first: 0 }, gap };
}

type Start = Pick<StoredServer, 'snapshot' | 'missing'>;
const NO_SNAPSHOT: Start = { snapshot: undefined, missing: [] };

/** Chooses the snapshot that the server starts from: the newest usable one that is not older than the log's first round. */
async function startOf(storage: Storage, log: StoredState): Promise<Start | Bad> {
  const files = new Set(await storage.names('history'));
  let bad = 'there is none';
  const lacking: Start[] = [];
  for (const file of (await storage.list('snapshots')).toReversed()) {
    const snapshot = await openRepaired(storage, file);
    if ('bad' in snapshot) {
      bad = `${file.name}: ${snapshot.bad}`;
      continue;
    }
    if (snapshot.round < log.first) break;
    const missing = snapshot.segments.filter(({ name }) => !files.has(name));
    if (missing.length === 0) return { snapshot, missing };
    lacking.push({ snapshot, missing });
  }
  if (log.first === 0) return NO_SNAPSHOT;
  // Every usable snapshot has missing segments, perhaps after an interrupted transfer from a peer. Choose an older snapshot if
  // the newer one is missing additional segments: replaying the log from the older one reaches the same state.
  return lacking.length > 0
    ? lacking.reduceRight((older, newer) => (lacksMore(newer, older) ? older : newer))
    : { bad };
}

/** The first round at or after `from` for which the log has no value. */
export function endOf({ accepted }: StoredState, from: number): number {
  const rounds = new Set(accepted.map(({ round }) => round));
  let end = from;
  while (rounds.has(end)) end += 1;
  return end;
}

/** An error text that names the first committed round at or after `from` that the log lacks; undefined if it has all. */
export function gapIn(log: StoredState, from: number): string | undefined {
  const end = endOf(log, from);
  return end < log.state.committed ? `the journal is damaged, and lacks the committed round ${end}` : undefined;
}

function lacksMore(one: Start, other: Start): boolean {
  const lacked = new Set(other.missing.map(({ name }) => name));
  return one.missing.some(({ name }) => !lacked.has(name));
}

/** Opens a stored snapshot. A damaged file is returned as `Bad`, not thrown. @see openSnapshot */
export async function openStored(storage: Storage, file: KeptFile, mode?: OpenMode): Promise<Snapshot | Bad> {
  return (await finish(unlessDamaged(openSnapshot(file, mode)), storage)) ?? { bad: 'it is damaged' };
}

/** Like `openStored`, but if a part file of the snapshot is damaged, first restores it from its second copy. */
export async function openRepaired(storage: Storage, file: KeptFile): Promise<Snapshot | Bad> {
  const opened = await openStored(storage, file);
  if (!('bad' in opened)) return opened;
  const salvaged = await openStored(storage, file, 'salvage');
  return !('bad' in salvaged) && (await repairParts(storage, salvaged)) ? openStored(storage, file) : opened;
}

/**
 * Overwrites each damaged part file of a snapshot with the intact second copy that was read in `salvage` mode.
 * @returns whether any file was replaced
 */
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
