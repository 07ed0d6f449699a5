/**
 * Makes the store of a cluster's only server whole again, without what is damaged. In larger clusters, servers get damaged
 * files from each other.
 *
 * The server continues from the snapshot with which most is left. If the log still has everything after an older one, the
 * server writes all later files again, and nothing of them is lost.
 */

import type { StoredState } from '../../paxos/effects';
import { decodeBatch } from '../../protocol/wire/batch';
import type { HistoryCheck } from '../history/check';
import { withoutDamage } from '../history/damage';
import type { VolumeInfo } from '../history/segment';
import { type Storage, StorageError } from '../journal/storage';
import { finish } from '../journal/work';
import { checkVolumes, type LostMessages, loadLog, lostMessagesOf } from './examine';
import { type Snapshot, snapshotChunks } from './snapshot-file';
import { openStored } from './stored';

export interface Repair {
  /** Lines that are lost. */
  readonly lost: readonly LostMessages[];
  /** With a damaged journal, everything after this time may be lost, milliseconds since the epoch; undefined: it is whole. */
  readonly keptUntilMs: number | undefined;
  /**
   * Writes what takes the place of damaged files. If this is interrupted, the store can be repaired again.
   * @returns the names of files that have to go now: damaged ones, and snapshots that must not count any more
   */
  apply(): Promise<readonly string[]>;
}

/** Where the server may continue. */
interface Start {
  /** undefined: at the beginning of the log. */
  readonly snapshot: Snapshot | undefined;
  readonly check: HistoryCheck | undefined;
  /** The log has all rounds from there to before this one. */
  readonly end: number;
}

/** Changes nothing yet. @returns undefined if nothing is damaged @throws StorageError if too much is */
export async function planRepair(storage: Storage): Promise<Repair | undefined> {
  const { log, damage } = await loadLog(storage);
  if (!log) return undefined;
  const files = (await storage.list('snapshots')).toReversed();
  const damaged = new Set<string>();
  const snapshots: (Snapshot | undefined)[] = [];
  for (const file of files) {
    const snapshot = await openStored(storage, file);
    if ('bad' in snapshot) damaged.add(file.name);
    else snapshots.push(snapshot);
  }
  if (log.first === 0 && log.accepted.length > 0) snapshots.push(undefined);
  const starts: Start[] = [];
  for (const snapshot of snapshots) {
    const check = snapshot && (await checkVolumes(snapshot, storage));
    for (const { name } of check?.damaged ?? []) damaged.add(name);
    starts.push({ snapshot, check, end: endOf(log, snapshot?.round ?? 0) });
    // No other one has more.
    if (damage === undefined && lostIn(check) === 0 && check?.damaged.length === 0) break;
  }
  const [latest, ...others] = starts;
  if (damage === undefined && damaged.size === 0 && (latest || log.first === 0)) return undefined;
  if (!latest)
    throw new StorageError('corrupt', 'no snapshot is whole, and the log alone is not enough; restore a backup');
  const start = others.reduce((best, other) => (isBetter(other, best) ? other : best), latest);
  const { snapshot, check } = start;
  const isWhole = check?.damaged.length === 0;
  // Those after it would count more.
  if (start !== latest || !isWhole) {
    for (const { name } of files) if (!isWhole || name !== snapshot?.file.name) damaged.add(name);
  }
  return {
    lost: snapshot && check ? lostMessagesOf(snapshot, check) : [],
    keptUntilMs: damage === undefined ? undefined : timeBefore(log, start),
    apply: async () => {
      const written = snapshot && check && !isWhole ? await replace(snapshot, check, storage) : [];
      if (damage !== undefined) await writeLog(log, start, storage);
      // If everything in a damaged file could be read, the new one has the same name.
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

function endOf({ accepted }: StoredState, from: number): number {
  const rounds = new Set(accepted.map(({ round }) => round));
  let end = from;
  while (rounds.has(end)) end += 1;
  return end;
}

/** Writes damaged volumes again, and the snapshot with the new list. @returns the names of all files that count */
async function replace(
  snapshot: Snapshot,
  { damaged, ...check }: HistoryCheck,
  storage: Storage,
): Promise<readonly string[]> {
  const volumes: VolumeInfo[] = [];
  let { holes } = check;
  for (const info of snapshot.volumes) {
    if (!damaged.includes(info)) {
      volumes.push(info);
      continue;
    }
    const rest = await finish(withoutDamage(info, holes), storage);
    holes = rest.holes;
    if (rest.volume) volumes.push(rest.volume.info);
  }
  const { round, chat } = snapshot;
  const chunks = snapshotChunks({ ...snapshot, volumes }, chat.beginSnapshot());
  const file = await storage.keep('snapshots', round, chunks);
  return [file, ...volumes].map(({ name }) => name);
}

/** Begins a new journal with all rounds that are still of use. */
async function writeLog({ state, accepted }: StoredState, { snapshot, end }: Start, storage: Storage): Promise<void> {
  const first = snapshot?.round ?? 0;
  const kept = accepted.filter(({ round }) => round >= first && round < end);
  const committed = Math.min(Math.max(state.committed, first), end);
  await storage.write([{ state: { ...state, committed }, accepted: kept, cut: first }]);
}
