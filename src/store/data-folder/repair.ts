/**
 * Repairs the store of a single-server cluster by dropping the damaged data. In larger clusters, a server fetches intact copies
 * of damaged files from its peers instead.
 *
 * The server resumes from the snapshot that preserves the most data. If the log still has all rounds after an older snapshot, the
 * server regenerates all later files from it, and loses none of their content.
 */

import type { StoredState } from '../../paxos/effects';
import { decodeBatch } from '../../protocol/wire/batch';
import type { HistoryCheck } from '../history/check';
import { withoutDamage } from '../history/damage';
import type { SegmentInfo } from '../history/segment';
import { finish } from '../journal/file-tasks';
import { type Storage, StorageError } from '../journal/storage';
import { checkSegments, endOf, type LostMessages, loadLog, lostMessagesOf } from './examine';
import { openStored, repairParts } from './load';
import { type Snapshot, snapshotChunks } from './snapshot-file';

export interface Repair {
  /** The messages that cannot be recovered. */
  readonly lost: readonly LostMessages[];
  /** If the journal is damaged, everything after this time (epoch milliseconds) may be lost. Undefined if it is intact. */
  readonly keptUntilMs: number | undefined;
  /**
   * Writes replacements for the damaged files. If this is interrupted, the repair can be run again.
   * @returns the files that the caller must now remove: damaged ones, and snapshots that must no longer be used
   */
  apply(): Promise<readonly string[]>;
}

/** A candidate point from which the server can resume. */
interface Start {
  /** Undefined to replay the log from its beginning. */
  readonly snapshot: Snapshot | undefined;
  readonly check: HistoryCheck | undefined;
  /** The first round that cannot be replayed: the log is complete from the snapshot up to, but not including, this round. */
  readonly end: number;
}

/**
 * Plans a repair. It writes nothing, except to replace a damaged part of a snapshot with its intact copy.
 * @returns undefined if nothing is damaged @throws StorageError if it is beyond repair
 */
export async function planRepair(storage: Storage): Promise<Repair | undefined> {
  const { log, damage } = await loadLog(storage);
  if (!log) return undefined;
  const files = (await storage.list('snapshots')).toReversed();
  const damaged = new Set<string>();
  const snapshots: (Snapshot | undefined)[] = [];
  let hasReplaced = false;
  for (const file of files) {
    const snapshot = await openStored(storage, file, 'salvage');
    if ('bad' in snapshot) damaged.add(file.name);
    else {
      if (await repairParts(storage, snapshot)) hasReplaced = true;
      snapshots.push(snapshot);
    }
  }
  if (log.first === 0 && log.accepted.length > 0) snapshots.push(undefined);
  const starts: Start[] = [];
  for (const snapshot of snapshots) {
    const check = snapshot && (await checkSegments(snapshot, storage));
    for (const { name } of check?.damaged ?? []) damaged.add(name);
    starts.push({ snapshot, check, end: endOf(log, snapshot?.round ?? 0) });
    // With this snapshot nothing is lost, so an older one cannot be better.
    if (damage === undefined && lostIn(check) === 0 && check?.damaged.length === 0) break;
  }
  const [latest, ...others] = starts;
  if (damage === undefined && damaged.size === 0 && !hasReplaced && (latest || log.first === 0)) return undefined;
  if (!latest)
    throw new StorageError('corrupt', 'no snapshot is intact, and the log alone is not enough; restore a backup');
  const start = others.reduce((best, other) => (isBetter(other, best) ? other : best), latest);
  const { snapshot, check } = start;
  const isWhole = check?.damaged.length === 0;
  // Remove the other snapshots, because the server would prefer a newer one to the chosen one.
  if (start !== latest || !isWhole) {
    for (const { name } of files) if (!isWhole || name !== snapshot?.file.name) damaged.add(name);
  }
  return {
    lost: snapshot && check ? lostMessagesOf(snapshot, check) : [],
    keptUntilMs: damage === undefined ? undefined : timeBefore(log, start),
    apply: async () => {
      const written = snapshot && check && !isWhole ? await replace(snapshot, check, storage) : [];
      if (damage !== undefined) await writeLog(log, start, storage);
      // Do not delete a file that was just written: names are content hashes, so a full repair reuses the damaged file's name.
      return [...damaged].filter((name) => !written.includes(name));
    },
  };
}

/** The time of the last round that is kept. */
function timeBefore({ accepted }: StoredState, { snapshot, end }: Start): number {
  const batches = accepted.filter(({ round }) => round < end).map(({ value }) => decodeBatch(value));
  return Math.max(snapshot?.chat.time ?? 0, ...batches.map((batch) => ('bad' in batch ? 0 : batch.time)));
}

function isBetter(one: Start, other: Start): boolean {
  return one.end > other.end || (one.end === other.end && lostIn(one.check) < lostIn(other.check));
}

function lostIn(check: HistoryCheck | undefined): number {
  return (check?.holes ?? []).reduce((messages, { from, to }) => messages + to - from + 1, 0);
}

/** Rewrites the damaged segments and the snapshot that lists them. @returns the names of all files now in use */
async function replace(snapshot: Snapshot, check: HistoryCheck, storage: Storage): Promise<readonly string[]> {
  const segments: SegmentInfo[] = [];
  let { holes } = check;
  for (const info of snapshot.segments) {
    if (!check.damaged.includes(info)) {
      segments.push(info);
      continue;
    }
    const rest = await finish(withoutDamage(info, holes), storage);
    holes = rest.holes;
    if (rest.segment) segments.push(rest.segment.info);
  }
  const { round, chat } = snapshot;
  const chunks = snapshotChunks({ ...snapshot, segments }, chat.beginSnapshot());
  const file = await storage.keep('snapshots', round, chunks);
  return [file, ...segments].map(({ name }) => name);
}

/** Starts a new journal with the rounds that can be replayed on top of the snapshot. */
async function writeLog({ state, accepted }: StoredState, { snapshot, end }: Start, storage: Storage): Promise<void> {
  const first = snapshot?.round ?? 0;
  const kept = accepted.filter(({ round }) => round >= first && round < end);
  const committed = Math.min(Math.max(state.committed, first), end);
  await storage.write([{ state: { ...state, committed }, accepted: kept, cut: first }]);
}
