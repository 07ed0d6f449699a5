/**
 * A full backup is a folder with a snapshot and the segments that it lists, in the same format as on a server:
 *
 *   backup.json            names the current snapshot
 *   snapshots/, history/   immutable files (store/journal/files.ts)
 *   parts/                 the parts of a server's snapshot, only while a backup is being made from it
 *   points/, indexes/      the current snapshot and those of the last day (restore-points.ts)
 *
 * `backup.json` is replaced once all new files are durable and verified, and old files are removed only a day later.
 * The folder therefore holds a complete backup even if `synod backup` is interrupted, or if the folder is copied while
 * that command runs.
 */

import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import type { ChatMachine } from '../../chat/machine';
import { NEVER_ERASED } from '../../chat/state/erasure';
import { formatOf } from '../../chat/values/cluster';
import { areSameLog } from '../../chat/values/log-id';
import { parseJson } from '../../config/json';
import { syncDirectory } from '../../lib/directories';
import { EXIT, ExitError } from '../../lib/exit';
import { counted } from '../../lib/format';
import { systemClock } from '../../lib/machine';
import { checkSegments, lostMessagesOf, summaryOfLost } from '../../store/data-folder/examine';
import { openStored } from '../../store/data-folder/load';
import { type Snapshot, snapshotChunks } from '../../store/data-folder/snapshot-file';
import type { HistoryCheck } from '../../store/history/check';
import { withoutDamage } from '../../store/history/damage';
import { rewrite } from '../../store/history/erasing';
import type { History } from '../../store/history/history';
import { type SegmentInfo, writeSegment } from '../../store/history/segment';
import { systemFailure } from '../../store/journal/failures';
import { finish } from '../../store/journal/file-tasks';
import { KINDS } from '../../store/journal/files';
import { FORMAT, LOCK, OWNER, refuseOldFormat } from '../../store/journal/folder';
import { FolderDisk } from '../../store/journal/folder-disk';
import { openFiles } from '../../store/journal/server-storage';
import { type KeptFile, type Storage, StorageError } from '../../store/journal/storage';
import { FolderDestination, INDEXES, RESTORE_POINTS, ROUNDS } from './destination';
import { RestorePoints } from './restore-points';

/** The file whose presence marks a backup as complete. */
export const LABEL = 'backup.json';
const NEXT_LABEL = `${LABEL}.new`;
/** The temporary folder in which an import sorts its messages. */
export const SCRATCH = 'synod-import.tmp';
/** The folder in which an import keeps its downloads until it has succeeded. */
export const DOWNLOADS = 'synod-downloads.tmp';
/**
 * The file that records which log round is being replayed. If that round crashes `synod backup`, the next attempt can
 * report which round it was.
 */
export const APPLYING = 'applying';
/** The entries that a folder may have before its first backup is complete. */
const UNFINISHED: readonly string[] = [
  ...KINDS,
  RESTORE_POINTS,
  INDEXES,
  LOCK,
  NEXT_LABEL,
  SCRATCH,
  DOWNLOADS,
  APPLYING,
  'lost+found',
];

const Label = z.object({
  format: z.int().max(FORMAT),
  logId: z.string(),
  round: z.int(),
  snapshot: z.object({ name: z.string(), bytes: z.int() }),
});
type Label = z.infer<typeof Label>;

/** Shows a person what a long task is doing. */
export type Progress = (text: string) => void;

/**
 * Looks elsewhere for intact copies of history files that are damaged on the servers that a backup has read, and adds them to it.
 * @param tried the IDs of those servers
 * @returns whether all were found. If not, their damaged messages are given up
 */
export type FindCopies = (lacking: readonly KeptFile[], tried: readonly number[]) => Promise<boolean>;

/** Opens a backup for the duration of `use`. To write, the folder may also be empty or missing. @throws ExitError, StorageError */
export async function withBackup<Result>(
  folder: string,
  mode: 'read' | 'write',
  use: (backup: Backup) => Promise<Result>,
  progress?: Progress,
): Promise<Result> {
  await refuseOldFolder(folder);
  const entries = inFolder(folder, 'cannot be read', () => (existsSync(folder) ? readdirSync(folder) : []));
  if (!entries.includes(LABEL)) {
    if (entries.includes(OWNER)) {
      const advice = mode === 'read' ? 'to back it up, run synod backup FOLDER --id N' : 'name an empty folder';
      throw new ExitError(EXIT.data, `${folder}: is the data folder of a server, and is not a backup; ${advice}`);
    }
    if (mode === 'read') throw noBackup(folder);
    if (entries.includes(ROUNDS))
      throw new ExitError(EXIT.data, `${folder}: holds a continuous backup; name an empty folder for a full backup`);
    const other = entries.find((entry) => !UNFINISHED.includes(entry));
    if (other) throw new ExitError(EXIT.data, `${folder}: holds ${other} and is not a backup; name an empty folder`);
  }
  const files = await openFiles(folder, mode).catch((error) => {
    if (!(error instanceof StorageError && error.code === 'locked')) throw error;
    throw new ExitError(EXIT.locked, `${folder}: another command is using this backup; try again when it has ended`);
  });
  try {
    return await use(new Backup(folder, files, progress));
  } finally {
    await files.close();
  }
}

/** @throws StorageError if the folder is a backup or a data folder that is too old for this version */
export async function refuseOldFolder(folder: string): Promise<void> {
  for (const name of [LABEL, OWNER]) await refuseOldFormat(new FolderDisk(folder, 'r'), folder, name);
}

export class Backup {
  /**
   * @param chosen the snapshot to read, instead of the one that backup.json names
   * @param place the backup's original location, for messages, if `folder` is a temporary copy
   */
  constructor(
    readonly folder: string,
    readonly files: Storage,
    readonly progress: Progress = () => {},
    private readonly chosen?: KeptFile,
    private readonly place = folder,
  ) {}

  /** Reads backup.json. @returns undefined if no backup was completed in this folder yet */
  label(): Label | undefined {
    const file = path.join(this.folder, LABEL);
    if (!existsSync(file)) return undefined;
    const json = parseJson(
      file,
      inFolder(file, 'cannot be read', () => readFileSync(file, 'utf8')),
    );
    const { data } = Label.safeParse('value' in json ? json.value : undefined);
    if (!data) throw new ExitError(EXIT.data, `${file}: damaged, or of a later version of Synod; use another backup`);
    return data;
  }

  /** Deletes the backup, whether it is complete or not. */
  async clear(): Promise<void> {
    for (const name of [LABEL, RESTORE_POINTS]) rmSync(path.join(this.folder, name), { recursive: true, force: true });
    for (const kind of KINDS) await this.files.removeOthers(kind, new Set());
  }

  /** Loads the backup's snapshot, and verifies it and all its segments. */
  async load(): Promise<Snapshot> {
    const file = this.chosen ?? this.label()?.snapshot;
    if (!file) throw noBackup(this.folder);
    return (await this.check(file)).snapshot;
  }

  /**
   * Opens the backup's snapshot without verifying its segments.
   * @returns undefined if the snapshot is missing or damaged
   */
  async openSnapshot(): Promise<Snapshot | undefined> {
    const file = this.chosen ?? this.label()?.snapshot;
    const snapshot = file && (await openStored(this.files, file));
    return snapshot && !('bad' in snapshot) ? snapshot : undefined;
  }

  /**
   * Checks that the existing backup may be overwritten.
   * @throws ExitError if the backup belongs to another cluster, or has data that `chat` lacks
   */
  async protect(chat: ChatMachine, round: number): Promise<void> {
    const label = this.label();
    if (!label) return;
    const refusal = (what: string) =>
      new ExitError(EXIT.data, `${this.folder}: the backup there ${what}; keep it, and name another folder`);
    if (label.logId !== chat.logId) throw refusal('belongs to another cluster, or predates a restore of this one');
    if (label.round > round) throw refusal('is ahead of the cluster, so updating it would lose its latest messages');
    const earlier = await this.openSnapshot();
    if (!earlier || areSameLog(earlier.chat, chat)) return;
    throw refusal('has messages that the cluster lost when it was rolled back to older copies');
  }

  /** Writes the events that are still in memory as a new segment. */
  async flush(history: History): Promise<void> {
    const events = history.takeSegment();
    if (events) history.onKept(await finish(writeSegment(events), this.files));
  }

  /** Replaces the messages in damaged segments with placeholders. @returns a description of what is lost */
  async giveUpDamaged(chat: ChatMachine, history: History): Promise<string> {
    await this.flush(history);
    const check = await finish(checkSegments({ chat, segments: history.segments }), this.files);
    history.adopt(await finish(withoutDamage(history.segments, check), this.files), chat.position, history.owed);
    return summaryOfLost(lostMessagesOf({ chat }, check));
  }

  /**
   * Erases deleted data from the history, and writes a snapshot.
   * @param round the first round that is not yet applied to `chat`
   */
  async keep(chat: ChatMachine, history: History, round: number): Promise<KeptFile> {
    await this.flush(history);
    await eraseAll(this.files, chat, history);
    return keepSnapshot(this.files, chat, history.segments, round);
  }

  /** Writes a snapshot like `keep`, and then makes it the backup's current snapshot. */
  async commit(chat: ChatMachine, history: History, round: number): Promise<Snapshot> {
    const { folder, files } = this;
    const { snapshot, lost } = await this.check(await this.keep(chat, history, round));
    if (lost.length > 0) await this.refuseNewLoss(lost);
    const points = await RestorePoints.open(new FolderDestination(folder));
    await addFullRestorePoint(points, snapshot);
    await this.writeLabel(chat, round, snapshot.file);
    const needed = await points.prune(systemClock.wallMs(), 0);
    for (const kind of KINDS) await files.removeOthers(kind, needed);
    return snapshot;
  }

  async writeLabel(chat: ChatMachine, round: number, snapshot: KeptFile): Promise<void> {
    const { folder } = this;
    // A backup has the format of its log, so until a switch the previous release can still restore it and add to it.
    const label: Label = { format: formatOf(chat.cluster.version), logId: chat.logId, round, snapshot };
    try {
      writeFileSync(path.join(folder, NEXT_LABEL), `${JSON.stringify(label)}\n`, { flush: true });
      renameSync(path.join(folder, NEXT_LABEL), path.join(folder, LABEL));
      await syncDirectory(folder);
    } catch (cause) {
      throw systemFailure(folder, 'cannot be written', cause);
    }
  }

  /** @throws ExitError if the existing backup has intact messages that the new one would replace with placeholders */
  private async refuseNewLoss(lost: HistoryCheck['lost']): Promise<void> {
    const earlier = await this.openSnapshot();
    if (!earlier) return;
    const known = new Set((await finish(checkSegments(earlier), this.files)).lost.map(({ position }) => position));
    if (lost.every(({ position }) => position > earlier.position || known.has(position))) return;
    const what = 'the backup there has messages that the cluster has lost to a damaged disk';
    throw new ExitError(EXIT.data, `${this.folder}: ${what}; keep it, and name another folder`);
  }

  private async check(file: KeptFile): Promise<{ snapshot: Snapshot; lost: HistoryCheck['lost'] }> {
    const damage = (what: string) =>
      new ExitError(EXIT.data, `${this.place}: ${what}; run synod backup again, or use another backup`);
    const snapshot = await openStored(this.files, file);
    if ('bad' in snapshot) throw damage(`${file.name} cannot be used: ${snapshot.bad}`);
    this.progress(`checking ${counted(snapshot.segments.length, 'file')}`);
    const { damaged, holes, problems, lost } = await finish(checkSegments(snapshot), this.files);
    const [problem] = [
      ...damaged.map(({ name }) => `${name} is missing or damaged`),
      ...holes.map(({ room, from, to }) => `${room}: messages ${from} to ${to} are missing`),
      ...problems,
    ];
    if (problem) throw damage(problem);
    return { snapshot, lost };
  }
}

async function addFullRestorePoint(points: RestorePoints, { chat, round, file, segments }: Snapshot): Promise<void> {
  const index = await points.putIndex({ snapshot: file, files: segments.map(({ name }) => name) });
  const format = formatOf(chat.cluster.version);
  await points.add(systemClock.wallMs(), { format, logId: chat.logId, generation: 0, round, index, rounds: [] });
}

/** Rewrites the segments without any deleted data. All events must already be in segments. */
export async function eraseAll(files: Storage, chat: ChatMachine, history: History): Promise<void> {
  history.onApplied({ runs: [], erasure: chat.takeErasure(0) });
  history.onRewritten(await finish(rewrite(history, history.owed, chat.position, chat.position), files));
  // Reset the record of purging deleted data, because a server that starts from these files has nothing left to erase.
  chat.lastErasure = NEVER_ERASED;
}

/** Writes a snapshot from which a restored cluster can start. `size` (log bytes applied) is 0, because that cluster's log is new. */
export function keepSnapshot(
  files: Storage,
  chat: ChatMachine,
  segments: readonly SegmentInfo[],
  round: number,
): Promise<KeptFile> {
  const head = { round, position: chat.position, size: 0, segments };
  return files.keep('snapshots', round, snapshotChunks(head, chat.beginSnapshot()));
}

/** Runs a file system call and converts its errors. @throws StorageError */
export function inFolder<Result>(place: string, failure: string, act: () => Result): Result {
  try {
    return act();
  } catch (cause) {
    throw systemFailure(place, failure, cause);
  }
}

function noBackup(folder: string): ExitError {
  return new ExitError(
    EXIT.data,
    `${folder}: holds no complete backup; name a folder that synod backup or synod import has written`,
  );
}
