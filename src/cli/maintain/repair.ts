/**
 * `synod verify --repair` repairs the data folder of a stopped server, and reports what is lost.
 *
 * Servers of a larger cluster repair each other, but a single server has only its own files and its backups. The repair
 * discards damaged data only if no backup is likely to have them, or if the operator passes --accept-loss.
 */

import path from 'node:path';
import type { Entry } from '../../chat/api/commands';
import { type DiskEvent, formatSpan, lastCopyDiskEvent } from '../../chat/values/disk-events';
import { isConversation } from '../../chat/values/names';
import { clockOf, dateOf } from '../../client/text/dates';
import type { ClusterConfig, ServerConfig } from '../../config/schema';
import { replaceFile } from '../../lib/directories';
import { EXIT, ExitError } from '../../lib/exit';
import { counted, hexOf, shellWord } from '../../lib/format';
import { systemClock, thisMachine } from '../../lib/machine';
import { PROTOCOL_VERSION } from '../../protocol/wire/frames';
import { type LostMessages, summaryOfLost } from '../../store/data-folder/examine';
import { loadStored } from '../../store/data-folder/load';
import {
  countInBackup,
  mendSegments,
  planRepair,
  type Repair,
  type RepairSource,
} from '../../store/data-folder/repair';
import type { Replayed } from '../../store/data-folder/replay';
import { ownerOf, SEARCH } from '../../store/journal/folder';
import { FolderDisk } from '../../store/journal/folder-disk';
import { JOURNAL } from '../../store/journal/journal';
import { restoreOwner } from '../../store/journal/server-storage';
import { moveAside, nextAside } from '../../store/journal/set-aside';
import { type Storage, StorageError } from '../../store/journal/storage';
import type { Backup } from '../../tools/backup/folder';
import { usageOf } from '../../tools/backup/restore';
import { type RestorePointFlags, readOptionsOf, withSource } from '../common/backup-source';
import { identityOf, isMissing, noteDiskEvent, openFolderOf, withoutOwner } from '../common/folders';
import { copiesHere } from '../common/other-copies';

export interface RepairFlags extends RestorePointFlags {
  /** The folder or recovery file of a backup that supplies intact copies of the damaged data. */
  readonly from?: string;
  /** Whether to discard damaged messages even though a backup may have them. */
  readonly acceptLoss?: boolean;
}

/**
 * Repairs the data folder of a stopped server.
 * @returns one line for each action taken; empty if nothing is damaged
 * @throws ExitError, StorageError if repair is impossible
 */
export async function repair(
  config: ClusterConfig,
  server: ServerConfig,
  flags: RepairFlags,
): Promise<readonly string[]> {
  const { dataDir } = server;
  const disk = new FolderDisk(dataDir);
  const done: string[] = [];
  const storage = await openFolderOf(config, server).catch(async (error) => {
    const isDamaged = error instanceof StorageError && error.code === 'corrupt';
    if (!isDamaged) throw error;
    if (!(await restoreOwner(dataDir, identityOf(config, server))))
      throw (await ownerOf(disk)) ? error : withoutOwner(dataDir, error);
    done.push(`${dataDir}/owner.json was damaged and has been rewritten; no data were lost`);
    return openFolderOf(config, server);
  });
  const repairWith = async (backup?: Backup) => {
    const plan = await planRepair(storage, bootstrapEntry(config), backup && (await sourceOf(backup)));
    if (plan && !flags.acceptLoss) refuseNeedlessLoss(dataDir, plan, backup !== undefined);
    return plan ? carryOut(plan, storage, dataDir) : [];
  };
  try {
    return [
      ...done,
      ...(await (flags.from === undefined ? repairWith() : withSource(flags.from, readOptionsOf(flags), repairWith))),
    ];
  } finally {
    await storage.close();
  }
}

/**
 * In a cluster of several servers, repairs one server's history from the other data folders on this host, and from
 * the backup of --from. The other servers then fetch the repaired files from it.
 */
export async function mendHistory(
  config: ClusterConfig,
  server: ServerConfig,
  flags: RepairFlags,
): Promise<readonly string[]> {
  // Skip a server that is on another host or still running.
  if (isMissing(server.dataDir) || (await usageOf(server.dataDir, identityOf(config, server))) === 'running') return [];
  const storage = await openFolderOf(config, server).catch(skipIfCorrupt);
  if (!storage) return [];
  try {
    const snapshot = (await loadStored(storage).catch(skipIfCorrupt))?.snapshot;
    if (!snapshot) return [];
    const here = await mendSegments(storage, snapshot, copiesHere(config));
    const done = here.map((name) => `server ${server.id}: ${name} is repaired from another copy on this host`);
    if (flags.from === undefined) return done;
    const fromBackup = await withSource(flags.from, readOptionsOf(flags), async (backup) => {
      const mended = await mendSegments(storage, snapshot, [backup.files]);
      // The backup may hold the damaged messages in segment files with other boundaries. Count those messages, but do not restore them:
      // all servers must have identical segment files, so one server cannot write a new one on its own.
      const left = await countInBackup(storage, snapshot, await sourceOf(backup));
      const what = `cannot restore ${counted(left, 'damaged message')} that the backup has in differently divided files`;
      return [
        ...mended.map((name) => `${name} is repaired from the backup`),
        ...(left > 0
          ? [`${what}; unless another server has them, keep that backup, and read them with synod export`]
          : []),
      ].map((line) => `server ${server.id}: ${line}`);
    });
    return [...done, ...fromBackup];
  } finally {
    await storage.close();
  }
}

/** A folder that does not load must not keep the others from being repaired. `verify` reports its damage afterwards. */
function skipIfCorrupt(error: unknown): undefined {
  if (!(error instanceof StorageError && error.code === 'corrupt')) throw error;
}

async function sourceOf(backup: Backup): Promise<RepairSource> {
  return { files: backup.files, snapshot: (await backup.openSnapshot()) ?? (await backup.load()) };
}

function bootstrapEntry({ access }: ClusterConfig): Entry {
  return { type: 'log-id', id: hexOf(thisMachine.randomBytes(8)), version: PROTOCOL_VERSION, access };
}

/** Refuses to discard data that may still exist in a backup, or in a newer backup than the one given with --from. @throws ExitError */
function refuseNeedlessLoss(dataDir: string, plan: Repair, hasBackup: boolean): void {
  const { lost, replayed, dropsHistory, lastBackupMs } = plan;
  if (dropsHistory) {
    const what = 'no data were discarded yet. No snapshot is intact, so the history after this backup would be lost';
    throw new ExitError(EXIT.data, `${dataDir}: ${what}; use a newer backup, or copy the folder and add --accept-loss`);
  }
  if (hasBackup || ![...lost, ...(replayed ? [replayed] : [])].some(({ sinceMs }) => sinceMs < lastBackupMs)) return;
  const what = `no data were discarded yet. The backup of ${momentOf(lastBackupMs)} may have an intact copy`;
  throw new ExitError(EXIT.data, `${dataDir}: ${what}; add --from BACKUP, or --accept-loss to repair without it`);
}

async function carryOut(plan: Repair, storage: Storage, dataDir: string): Promise<readonly string[]> {
  const { lost, keptUntilMs, replayed, replacesJournal } = plan;
  const disk = new FolderDisk(dataDir);
  const journal = (await disk.list(JOURNAL)).map((name) => `${JOURNAL}/${name}`);
  const losses = [
    ...(lost.length > 0 ? [`disk damage has destroyed ${summaryOfLost(lost)}`] : []),
    ...(replayed ? [formatReplayed(replayed)] : []),
    ...(keptUntilMs === undefined
      ? []
      : [`the journal was damaged; what was posted ${formatSpan(keptUntilMs, systemClock.wallMs())} may be lost`]),
  ];
  const warnings = accessWarnings(plan);
  const aside = await nextAside(disk, dataDir);
  const folder = path.join(dataDir, aside);
  // Save the messages and the report first, because a repair that is interrupted may find nothing wrong when it is run again.
  await noteDiskEvent(disk, diskEventOf([...warnings, ...losses], folder));
  const saved = replayed ? saveUnapplied(folder, replayed) : [];
  // The events after a lost round get new positions, so the search index must be rebuilt.
  if (replayed) await disk.remove(SEARCH);
  const unneeded = await plan.apply();
  const files = [...(await storage.names('snapshots')), ...(await storage.names('history'))];
  const old = [...(replacesJournal ? journal : []), ...files.filter((name) => unneeded.includes(name))];
  if (old.length > 0) await moveAside(disk, aside, old, [JOURNAL, 'snapshots', 'history']);
  const until = losses.length > 0 ? '; copy what you need before you acknowledge the loss' : '';
  return [
    ...lost.map(formatLost),
    ...(losses.length > 0 ? losses : ['nothing is lost: all that was in the damaged files could be restored']),
    ...(plan.hasBorrowed
      ? ['messages from the backup may lack later edits, and some that were deleted since may be back']
      : []),
    ...saved,
    ...(old.length > 0 ? [`the damaged files were moved to ${folder}${until}`] : []),
    ...warnings,
  ];
}

/**
 * Warns that the removal of a person, device or token may have been in the lost log entries, and so be undone. A removal after the gap
 * may be undone too, if the session that sent it, or the device or token that it removed, was created in the lost entries.
 */
function accessWarnings({ replayed, keptUntilMs }: Repair): readonly string[] {
  const sinceMs = replayed?.sinceMs ?? keptUntilMs;
  if (sinceMs === undefined) return [];
  const removed = `people, devices and tokens that were removed ${formatSpan(sinceMs, systemClock.wallMs())}`;
  const advice = 'As soon as the server runs, repeat those removals, and check those rooms';
  return [`WARNING: ${removed} may have access again, and rooms made private in that time may be public. ${advice}`];
}

/**
 * The disk event that the server will report for this repair.
 * @param folder where the damaged files are set aside
 */
function diskEventOf(losses: readonly string[], folder: string): DiskEvent {
  const id = `verify ${systemClock.wallMs()}`;
  if (losses.length > 0) return lastCopyDiskEvent(id, 'loss', losses.join('. '), folder);
  return { id, kind: 'repair', text: 'synod verify --repair has restored damaged files, and nothing is lost' };
}

function formatReplayed(replayed: Replayed): string {
  const { sinceMs, untilMs, lostRounds, lostCommands, dropped, unapplied, refusedAtMs } = replayed;
  const refusedSpan = formatSpan(refusedAtMs[0] ?? 0, refusedAtMs.at(-1) ?? 0);
  return [
    `the damaged journal has lost ${counted(lostRounds, 'round')} of the log, written ${formatSpan(sinceMs, untilMs)}`,
    lostCommands > 0 && `Messages and other commands lost: at least ${lostCommands}`,
    unapplied.length > 0
      ? `Later messages are kept, but ${unapplied.length} only in the file ${recoveredName(replayed)}.jsonl`
      : 'Later messages are kept',
    dropped > 0 && `Later reactions, edits, deletions and replies dropped because their message is lost: ${dropped}`,
    refusedAtMs.length > 0 && `Later commands that could not be applied: ${refusedAtMs.length}, sent ${refusedSpan}`,
  ]
    .filter(Boolean)
    .join('. ');
}

/**
 * The name for messages that survived but could not be applied after a gap in the log. It is used for the file in which they are saved,
 * and for the room in which the private ones can be posted again.
 */
function recoveredName({ untilMs }: Replayed): string {
  return `recovered-${Math.floor(untilMs / 1000)}`;
}

/**
 * Saves the messages that could not be applied, as input for `synod chat --json`.
 * @returns the advice for the operator
 */
function saveUnapplied(folder: string, replayed: Replayed): readonly string[] {
  const { unapplied } = replayed;
  if (unapplied.length === 0) return [];
  const name = recoveredName(replayed);
  const posts = unapplied.map(({ room, isPublic, nick, time, text }) => {
    const quote = `[${nick || 'somebody'}${isPublic ? '' : ` in ${room}`}, ${momentOf(time)}] ${text}`;
    return { type: 'post', room: isPublic ? room : name, text: quote };
  });
  const joins = [...new Set(posts.map(({ room }) => room))].map((room) => ({ type: 'join', room }));
  const options = unapplied.every(({ isPublic }) => isPublic)
    ? []
    : [{ type: 'set-room-option', room: name, option: 'invite-only' }];
  const file = path.join(folder, `${name}.jsonl`);
  replaceFile(file, [...joins, ...options, ...posts].map((line) => `${JSON.stringify(line)}\n`).join(''), {
    flush: true,
  });
  const steps = `Review the saved messages, then post them as quotes with synod chat --json < ${shellWord(file)}`;
  return [`${counted(posts.length, 'later message')} could not be applied. ${steps}`];
}

/** Describes which messages of a room are lost, and when they were posted. */
export function formatLost({ room, from, to, sinceMs, untilMs, isFile }: LostMessages): string {
  const where = isConversation(room) ? 'a conversation' : `#${room}`;
  if (isFile)
    return from === 0
      ? 'a part of an upload or a picture is lost'
      : `${where}: a part of the file of message ${from} is lost`;
  const lines = from === to ? `message ${from} is` : `messages ${from} to ${to} are`;
  const when = sinceMs === 0 ? `before ${momentOf(untilMs)}` : `between ${momentOf(sinceMs)} and ${momentOf(untilMs)}`;
  return `${where}: ${lines} lost, posted ${when}`;
}

function momentOf(ms: number): string {
  return `${dateOf(ms)} ${clockOf(ms, 'seconds')}`;
}
