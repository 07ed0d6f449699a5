/**
 * Repairs the store of a single-server cluster, with a backup if there is one, and otherwise by dropping the damaged data. In
 * larger clusters, a server fetches intact copies from its peers instead.
 *
 * The server resumes from the snapshot that preserves the most data. If the log still has all rounds after an older snapshot, the
 * server regenerates all later files from it, and loses none of their content. If the log has gaps, replay.ts applies the rest.
 */

import type { Batch, Entry } from '../../chat/api/commands';
import { LastBackup } from '../../chat/features/alerts/health-notices';
import { ChatMachine } from '../../chat/machine';
import { areSameLog } from '../../chat/values/log-id';
import type { StoredState } from '../../paxos/effects';
import { decodeBatch } from '../../protocol/wire/batch';
import { type Borrowed, borrow, deletionsIn } from '../history/borrowing';
import type { HistoryCheck } from '../history/check';
import { copyFromAny } from '../history/copying';
import { withoutDamage } from '../history/damage';
import type { History } from '../history/history';
import { writeSegment } from '../history/segment';
import { finish } from '../journal/file-tasks';
import { type Storage, StorageError } from '../journal/storage';
import { checkSegments, type LostMessages, loadLog, lostMessagesOf } from './examine';
import { endOf, gapIn, openStored, repairParts } from './load';
import { type Replayed, replay } from './replay';
import { historyOf, type Snapshot, snapshotChunks } from './snapshot-file';

export interface Repair {
  /** The messages that cannot be recovered. */
  readonly lost: readonly LostMessages[];
  /**
   * Whether some messages are recovered from backup files that are not exact copies of the damaged files. Such a file
   * may predate an edit or deletion, so a recovered message may be out of date.
   */
  readonly hasBorrowed: boolean;
  /** If the journal is damaged, everything after this time (epoch milliseconds) may be lost. Undefined if its end is intact. */
  readonly keptUntilMs: number | undefined;
  /** The result of replaying the rounds that follow a lost round; undefined if no round is lost. */
  readonly replayed: Replayed | undefined;
  /** Whether the repair starts from a backup that ends before the local log begins, so the history in between is lost. */
  readonly dropsHistory: boolean;
  /** When the last backup was made, in epoch milliseconds; 0 if none is recorded. */
  readonly lastBackupMs: number;
  /** Whether `apply` starts a new journal. */
  readonly replacesJournal: boolean;
  /**
   * Writes replacements for the damaged files. If this is interrupted, the repair can be run again.
   * @returns the files that the caller must now remove: damaged ones, and snapshots that must no longer be used
   */
  apply(): Promise<readonly string[]>;
}

/** The files and the snapshot of a backup. */
export interface RepairSource {
  readonly files: Storage;
  readonly snapshot: Snapshot;
}

/** A snapshot from which the repaired server could resume, and how far the log continues after it. */
interface Start {
  /** Undefined to replay the log from its beginning. */
  readonly snapshot: Snapshot | undefined;
  readonly check: HistoryCheck | undefined;
  /** The first round that cannot be replayed: the log is complete from the snapshot up to, but not including, this round. */
  readonly end: number;
  readonly isOfBackup?: true;
}

/** The result of scanning the data folder: the snapshots that the server could resume from, and the damaged files. */
interface Inventory {
  /** The candidates to resume from, newest first. */
  readonly starts: readonly Start[];
  /** The names of the damaged snapshots and segments. */
  readonly damaged: readonly string[];
  /** Whether the scan has already restored a damaged file, from its second copy or from the backup. */
  readonly hasMended: boolean;
}

/**
 * Plans the repair of a data folder. Planning discards nothing. It only restores damaged files for which an intact copy
 * exists, either as the second copy of a snapshot's part or in the backup.
 * @param bootstrap a replacement for the log's first entry, which sets the log ID. It is used if the original is lost
 * @returns undefined if nothing is damaged
 * @throws StorageError if the folder cannot be repaired
 */
export async function planRepair(
  storage: Storage,
  bootstrap: Entry,
  backup?: RepairSource,
): Promise<Repair | undefined> {
  const { log, damage } = await loadLog(storage);
  if (!log) return undefined;
  const isLogWhole = damage === undefined && gapIn(log, log.first) === undefined;
  const { starts, damaged, hasMended } = await inventoryOf(storage, log, isLogWhole, backup);
  if (isLogWhole && damaged.length === 0 && !hasMended && (starts.length > 0 || log.first === 0)) return undefined;
  const snapshots = await storage.names('snapshots');
  const segments = await storage.names('history');
  if (backup) refuseOtherChat(backup.snapshot, starts[0]?.snapshot, log, segments);
  const own = bestOf(starts);
  const isBackupAhead = backup && endOf(log, backup.snapshot.round) > (own?.end ?? -1);
  const start = isBackupAhead ? await startFrom(backup, log, storage) : own;
  if (!start) {
    const advice = 'name a backup with --from, or restore one';
    throw new StorageError('corrupt', `cannot repair: no snapshot is intact, and the log is incomplete; ${advice}`);
  }
  const { snapshot, check, isOfBackup = false } = start;
  const first = snapshot?.round ?? 0;
  const later = log.accepted.filter(({ round }) => round >= first);
  const keptUntilMs = damage === undefined ? undefined : (batchesIn(later).at(-1)?.time ?? snapshot?.chat.time ?? 0);
  const other = isOfBackup ? own?.snapshot && { files: storage, snapshot: own.snapshot } : backup;
  const borrowed = await borrowFrom(other, start, storage);
  const lost = snapshot ? lostMessagesOf(snapshot, borrowed) : [];
  const chat = snapshot?.chat ?? new ChatMachine();
  const history = historyOf(snapshot);
  const mustReplay = isOfBackup || later.some(({ round }) => round > start.end);
  const replayed = mustReplay ? replay(chat, history, first, later, bootstrap) : undefined;
  const round = replayed ? 1 + (later.at(-1)?.round ?? first - 1) : first;
  const writesSnapshot = mustReplay || (check?.damaged.length ?? 0) > 0;
  const unneeded = [
    ...damaged,
    // Remove every old snapshot if the repair writes a new one. Otherwise, if the chosen snapshot is not the newest,
    // remove all but the chosen one, because a server always starts from the newest.
    ...snapshots.filter((name) => writesSnapshot || (start !== starts[0] && name !== snapshot?.file.name)),
    ...(isOfBackup ? await storage.names('history') : []),
  ];
  const replacesJournal = mustReplay || !isLogWhole;
  return {
    lost,
    hasBorrowed: borrowed.runs.length > 0,
    keptUntilMs,
    replayed: replayed?.lostRounds ? replayed : undefined,
    dropsHistory: isOfBackup && first < log.first,
    lastBackupMs: lastBackupOf(chat, later),
    replacesJournal,
    apply: async () => {
      const written = writesSnapshot ? await writeFiles(start, borrowed, chat, history, round, storage) : [];
      if (replacesJournal) await writeLog(log, round, storage);
      // Do not delete a file that was just written: names are content hashes, so a full repair reuses the damaged file's name.
      return unneeded.filter((name) => !written.includes(name));
    },
  };
}

async function inventoryOf(
  storage: Storage,
  log: StoredState,
  isLogWhole: boolean,
  backup?: RepairSource,
): Promise<Inventory> {
  const damaged: string[] = [];
  const snapshots: (Snapshot | undefined)[] = [];
  const starts: Start[] = [];
  let hasMended = false;
  for (const file of (await storage.list('snapshots')).toReversed()) {
    const snapshot = await openStored(storage, file, 'salvage');
    if ('bad' in snapshot) damaged.push(file.name);
    else {
      if (await repairParts(storage, snapshot)) hasMended = true;
      snapshots.push(snapshot);
    }
  }
  if (log.first === 0 && log.accepted.length > 0) snapshots.push(undefined);
  for (const snapshot of snapshots) {
    if (backup && snapshot && (await mendSegments(storage, snapshot, [backup.files])).length > 0) hasMended = true;
    const check = snapshot && (await finish(checkSegments(snapshot), storage));
    damaged.push(...(check?.damaged ?? []).map(({ name }) => name));
    starts.push({ snapshot, check, end: endOf(log, snapshot?.round ?? 0) });
    // Stop at the first snapshot that loses no data, because an older snapshot cannot do better.
    if (isLogWhole && lostIn(check) === 0 && check?.damaged.length === 0) break;
  }
  return { starts, damaged, hasMended };
}

/** Writes the segments and the snapshot of the repaired state. @returns the names of all files now in use */
async function writeFiles(
  { snapshot, check }: Start,
  { runs, holes }: Borrowed,
  chat: ChatMachine,
  history: History,
  round: number,
  storage: Storage,
): Promise<readonly string[]> {
  const damage = { damaged: check?.damaged ?? [], holes };
  const segments = await finish(withoutDamage(snapshot?.segments ?? [], damage, runs), storage);
  const events = history.takeSegment();
  if (events) segments.push((await finish(writeSegment(events), storage)).info);
  const since = snapshot?.round === round ? snapshot.since : chat.position;
  const head = { size: 0, ...snapshot, round, position: chat.position, segments, since };
  const file = await storage.keep('snapshots', round, snapshotChunks(head, chat.beginSnapshot()));
  return [file, ...segments].map(({ name }) => name);
}

/**
 * Repairs a snapshot's damaged segments from other copies.
 * @returns the names of the segments that are now intact
 */
export async function mendSegments(
  storage: Storage,
  { segments }: Snapshot,
  sources: readonly Storage[],
): Promise<readonly string[]> {
  const mended: string[] = [];
  for (const segment of segments)
    if (!(await storage.hasItsHash(segment.name)) && (await copyFromAny(segment, sources, storage)))
      mended.push(segment.name);
  return mended;
}

/** Counts the messages that are unreadable in a snapshot's segments, but can be found in any file of the backup. */
export async function countInBackup(storage: Storage, snapshot: Snapshot, backup: RepairSource): Promise<number> {
  if (!areSameLog(snapshot.chat, backup.snapshot.chat)) return 0;
  const check = await finish(checkSegments(snapshot), storage);
  return lostIn(check) - lostIn(await borrowFrom(backup, { snapshot, check }, storage));
}

/**
 * Checks that the backup belongs to the same cluster as the data folder. If the folder has no usable snapshot whose log
 * ID could be compared, it is enough that the two share a segment or a session.
 * @throws StorageError if the backup belongs to another cluster
 */
function refuseOtherChat(
  backup: Snapshot,
  own: Snapshot | undefined,
  log: StoredState,
  segments: readonly string[],
): void {
  const isKnown = (entry: Entry) =>
    entry.type === 'log-id'
      ? entry.id === backup.chat.logId
      : 'session' in entry && backup.chat.sessions.has(entry.session);
  const hasCommon = () =>
    backup.segments.some(({ name }) => segments.includes(name)) ||
    batchesIn(log.accepted).some(({ entries }) => entries.some(isKnown));
  if (own ? areSameLog(own.chat, backup.chat) : hasCommon()) return;
  throw new StorageError(
    'foreign',
    'the backup has nothing in common with this data folder, so it may be of another cluster; name another backup, or run synod restore',
  );
}

/** Prepares to resume from the backup's snapshot. Copies its segments into the folder, replacing damaged local copies. */
async function startFrom({ files, snapshot }: RepairSource, log: StoredState, storage: Storage): Promise<Start> {
  await mendSegments(storage, snapshot, [files]);
  const check = await finish(checkSegments(snapshot), storage);
  return { snapshot, check, end: endOf(log, snapshot.round), isOfBackup: true };
}

async function borrowFrom(
  other: RepairSource | undefined,
  { snapshot, check }: Pick<Start, 'snapshot' | 'check'>,
  storage: Storage,
): Promise<Borrowed> {
  const holes = check?.holes ?? [];
  if (!other || !snapshot || holes.length === 0) return { runs: [], holes };
  const deleted = await finish(deletionsIn(snapshot.segments), storage);
  return finish(borrow(other.snapshot.segments, holes, deleted), other.files);
}

function lastBackupOf(chat: ChatMachine, rounds: StoredState['accepted']): number {
  const { round, time } = chat.table(LastBackup).of();
  const isOfBackup = ({ entries }: Batch) => entries.some((one) => one.type === 'backed-up' && one.round > 0);
  return batchesIn(rounds).findLast(isOfBackup)?.time ?? (round && time);
}

function batchesIn(rounds: StoredState['accepted']): readonly Batch[] {
  return rounds.map(({ value }) => decodeBatch(value)).flatMap((batch) => ('bad' in batch ? [] : batch));
}

/**
 * Chooses the snapshot to resume from: the one after which the log can be replayed furthest. Ties go to the snapshot
 * with the fewest lost messages, and then to the newest.
 */
function bestOf(starts: readonly Start[]): Start | undefined {
  return starts.toSorted((a, b) => b.end - a.end || lostIn(a.check) - lostIn(b.check))[0];
}

function lostIn(check: Pick<HistoryCheck, 'holes'> | undefined): number {
  return (check?.holes ?? []).reduce((messages, { from, to }) => messages + to - from + 1, 0);
}

/** Starts a new journal with the rounds that follow the snapshot at round `first`. */
async function writeLog(log: StoredState, first: number, storage: Storage): Promise<void> {
  const { state, accepted } = log;
  const committed = Math.min(Math.max(state.committed, first), endOf(log, first));
  const kept = accepted.filter(({ round }) => round >= first);
  await storage.loadRest();
  await storage.write([{ state: { ...state, committed }, accepted: kept, cut: first }]);
}
