/**
 * `synod backup` without a folder adds a restore point to the continuous backup, which is the folder or bucket in
 * `backup.to`. `synod run` starts this command every `backup.everyMinutes`.
 */

import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import { type BackupHealth, restoreTestOf } from '../../chat/values/backup-report';
import { DAY_MS } from '../../chat/values/limits';
import { recoveryFileOf } from '../../config/keys/recovery-file';
import { type BackupConfig, type ClusterConfig, isBucket } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { EXIT, ExitError } from '../../lib/exit';
import { counted, formatBytes } from '../../lib/format';
import { thisMachine } from '../../lib/machine';
import type { ServerStatus } from '../../protocol/wire/peer';
import { addRestorePoint } from '../../tools/backup/continuous';
import { type Destination, FolderDestination } from '../../tools/backup/destination';
import { timeOf } from '../../tools/backup/reading';
import { type RestorePoint, RestorePoints } from '../../tools/backup/restore-points';
import { backupSubjectOf, hostOfServer } from '../../tools/monitor/checks';
import { bucketOf } from '../common/backup-source';
import { type ConfigFlags, configOf, print, refuseRehearsal, tell } from '../common/context';
import { usageError } from '../common/errors';
import { showProgress } from '../common/progress';
import { type Connecting, requestFrom } from '../common/server-requests';
import { exitWithParent } from '../common/supervise';
import { belongsHere } from '../hosts/host-folders';
import { recoveryOf, setupOf } from '../hosts/recovery';
import type { BackupFlags } from './backup';
import { type Health, healthOf, isOnDataDisk, recordBackup, recordResult, withServers } from './backup-reports';

/**
 * On average, each object in a bucket is read back and verified once in this time. It is long because providers charge
 * for reads.
 */
const BUCKET_SCRUB_HOURS = 30 * 24;

export interface ContinuousFlags extends BackupFlags {
  /** Whether `synod run` has started this process. */
  readonly scheduled?: boolean;
}

/** Returns the `backup` section of the configuration. @throws ExitError if there is none */
export function backupConfigOf({ backup, file }: ClusterConfig): BackupConfig {
  if (backup) return backup;
  throw usageError(`${file}: backup.to is not set; set it, or name a folder: synod backup FOLDER`);
}

/** Describes this host as a writer of the continuous backup. */
interface Writer {
  readonly config: ClusterConfig;
  /** The name under which the servers record the results of this host's backups. */
  readonly subject: string;
  /** The IDs of the servers on this host. */
  readonly local: readonly number[];
}

/**
 * Loads the configuration for a backup. A root process switches to the user who owns the configuration, because that
 * user controls which files the backup reads and writes.
 * @throws ExitError, ConfigError
 */
export function writerOf(flags: ConfigFlags): Writer {
  const config = configOf(flags);
  refuseRehearsal(config, 'backup');
  becomeOwnerOf(path.dirname(config.file));
  const backup = backupConfigOf(config);
  const isHere = belongsHere(config);
  const local = config.servers.flatMap(({ id, pub }) => (isHere(pub) ? id : []));
  if (local[0] === undefined && !isBucket(backup.to))
    throw usageError(`${backup.to}: no server is on this host; run this command on a server's host, or name a folder`);
  return {
    config,
    local,
    subject: backupSubjectOf(backup, local[0] === undefined ? '' : hostOfServer(config, local[0])),
  };
}

/**
 * If this process runs as root, switches to the user who owns `folder`. Otherwise root would leave files that the
 * service cannot read, and would follow symbolic links that the service's user has made.
 */
function becomeOwnerOf(folder: string): void {
  const owner = attempt(() => statSync(folder));
  if (!owner || owner.uid === 0 || process.getuid?.() !== 0) return;
  process.setgroups?.([]);
  process.setgid?.(owner.gid);
  process.setuid?.(owner.uid);
}

/**
 * Adds a restore point to the continuous backup.
 * @param show gets the summary of a backup that is not scheduled
 * @throws ExitError, ConfigError, StorageError
 */
export function continueBackup(flags: ContinuousFlags, show: (summary: string) => void = print): Promise<void> {
  if (flags.withoutMajority || flags.id || flags.before || flags.acceptLoss)
    throw usageError(
      '--without-majority, --id, --before and --accept-loss are for a full backup; use them with synod backup FOLDER',
    );
  const writer = writerOf(flags);
  const { config, subject } = writer;
  if (flags.scheduled) exitWithParent();
  return withServers(config, async (transport) => {
    const health = await healthOf(config, transport);
    if (flags.scheduled && !(await isDue(writer, transport, health))) return;
    try {
      const summary = await run(writer, transport, health, flags.scheduled === true);
      if (!flags.scheduled) show(summary);
    } catch (error) {
      await recordResult(config, transport, subject, error);
      throw error;
    }
  });
}

/**
 * Whether expired restore points may be deleted. After a data loss they may hold the only copy of the lost data, so
 * they are kept until an admin has acknowledged the loss.
 */
function mayPrune(health: Health): boolean {
  return health.length > 0 && health.every(({ incidents }) => incidents.every(({ kind }) => kind === 'repair'));
}

/**
 * Whether this host should run the scheduled backup. Only one host writes to a bucket: that of the first follower,
 * because the leader is the busiest server. If the last backup failed or is overdue, every host tries.
 */
export async function isDue(
  { config, subject, local }: Writer,
  transport: Connecting,
  health: Health,
): Promise<boolean> {
  const { to, everyMinutes } = backupConfigOf(config);
  const { problem, successAgeMs = 0 } = health[0]?.backups.find((one) => one.subject === subject) ?? {};
  if (!isBucket(to) || problem || successAgeMs > 2 * everyMinutes * 60_000) return true;
  const ids = config.servers.map(({ id }) => id);
  const replies = await requestFrom(config, transport, ids, { type: 'StatusRequest' }, 'StatusReply');
  const firstIn = (wanted: ServerStatus['state']) => replies.find(({ status }) => status.state === wanted)?.status.id;
  return local.includes(firstIn('follower') ?? firstIn('leader') ?? 0);
}

/** Opens the folder or bucket to which the continuous backup is written. @throws ExitError, ConfigError */
async function destinationOf({ config, subject }: Writer, health: Health): Promise<Destination> {
  const recovery = await recoveryOf(config);
  if (recovery) return bucketOf(recovery);
  const { to } = backupConfigOf(config);
  const hasSucceeded = health[0]?.backups.some((one) => one.subject === subject && one.successAgeMs !== undefined);
  if (hasSucceeded && !existsSync(to))
    throw new ExitError(EXIT.disk, `${to}: the backup folder is gone; mount its disk, or create it to start afresh`);
  becomeOwnerOf(to);
  const folder = new FolderDestination(to);
  await folder.refuseOtherContent();
  return folder;
}

/** Adds a restore point, and records it in the log. @returns the summary to print */
async function run(writer: Writer, transport: Connecting, health: Health, isScheduled: boolean): Promise<string> {
  const { config, subject, local } = writer;
  const { to, everyMinutes, keepDays } = backupConfigOf(config);
  const reportsOf = (name: string) => health.flatMap(({ backups }) => backups.filter((one) => one.subject === name));
  const hasFailed = (name: string) => reportsOf(name).some(({ problem }) => problem !== '');
  const destination = await destinationOf(writer, health);
  refuseOldKey(config, destination, reportsOf(subject));
  const points = await RestorePoints.open(destination);
  const loss = await lossIn(points, reportsOf(subject));
  const scrubMinutes = 60 * (isBucket(to) ? BUCKET_SCRUB_HOURS : config.scrubHours);
  let pruningError: unknown;
  const { point, tail, repaired, incomplete } = await addRestorePoint(points, {
    cluster: config.cluster,
    servers: new Map(config.servers.map(({ id, rep }) => [id, transport.connectRequester(rep)])),
    local,
    machine: thisMachine,
    withoutMajority: false,
    owner: config.access.gatewayKey,
    setup: isBucket(to) ? setupOf(config) : undefined,
    checkedShare: isScheduled ? everyMinutes / scrubMinutes : Number(hasFailed(restoreTestOf(subject))),
    progress: showProgress,
    makeRoom: async (nowMs, uploading) => {
      // A failed run may have left objects that no restore point needs, and that fill the destination.
      const isWorthwhile = hasFailed(subject) || (await points.hasExpired(nowMs, keepDays));
      if (loss || !isWorthwhile || !mayPrune(await healthOf(config, transport))) return;
      // A failure to delete is reported only afterwards, so that it costs no restore point.
      await points.prune(nowMs, keepDays, uploading).catch((error) => {
        pruningError = error;
      });
    },
  });
  if (repaired > 0) tell(`${to}: replaced ${counted(repaired, 'damaged object')}`);
  if (incomplete > 0)
    tell(`${to}: the backup lacks parts of ${counted(incomplete, 'file')} that no server has intact; see synod status`);
  const newest = point ?? ((await points.newest())?.point as RestorePoint);
  const figures = { pointMs: newest.timeMs, bytes: points.bytes, keyMs: destination.keyMs };
  const report = { subject, isOnDataDisk: isOnDataDisk(config, to), ...figures };
  await recordBackup(config, transport, { server: tail.status.id, round: tail.status.applied }, report);
  // The next run may succeed before anybody has noticed. A failed restore test stays visible until a test succeeds.
  if (loss) await recordResult(config, transport, restoreTestOf(subject), loss);
  const failure = loss ?? pruningError ?? wrongTimeOf(newest, tail.wallMs, to);
  if (failure) throw failure;
  const added = point ? `added the restore point ${timeOf(newest)}` : `nothing has changed since ${timeOf(newest)}`;
  return `${to}: ${added}; wrote ${formatBytes(points.writtenBytes)}. The oldest restore point is ${timeOf(points.all[0] ?? newest)}`;
}

/** A restore point's time is never before that of an earlier one, so after a clock was far ahead, all have a wrong time. */
function wrongTimeOf(newest: RestorePoint, nowMs: number, to: string): ExitError | undefined {
  if (newest.timeMs < nowMs + DAY_MS) return undefined;
  const what = `the chat is backed up, but under the future time ${timeOf(newest)}, so no restore point expires, and --at misses the new ones`;
  return new ExitError(
    EXIT.data,
    `${to}: ${what}; correct the servers' clocks, and if they are right, point backup.to elsewhere`,
  );
}

/** Refuses to write with a recovery key that was replaced, because somebody who must not read the backup may have it. */
function refuseOldKey(config: ClusterConfig, { keyMs }: Destination, reports: readonly BackupHealth[]): void {
  if (keyMs === undefined || reports.every((report) => (report.keyMs ?? 0) <= keyMs)) return;
  const advice = 'run synod deploy with the newest recovery file, or synod keygen --for recovery if that is lost';
  throw new ExitError(EXIT.config, `${recoveryFileOf(config)}: the backup has a newer key than this file; ${advice}`);
}

/**
 * Compares a backup with the newest restore point that the log has recorded. This notices a destination that was
 * emptied or rolled back, and one that hides objects from its listing.
 * @returns the error to report if the destination lacks that restore point, or a part of it
 */
export async function lossIn(points: RestorePoints, reports: readonly BackupHealth[]): Promise<ExitError | undefined> {
  const timeMs = Math.max(0, ...reports.map(({ pointMs = 0 }) => pointMs));
  const newest = await points.newest();
  if (timeMs === 0 || (newest && newest.point.timeMs >= timeMs && (await points.hasObjectsOf(newest.manifest))))
    return undefined;
  const what = `the restore point of ${timeOf({ timeMs })} was written there, but all or part of it has disappeared`;
  const advice = 'find out what deletes or hides objects there, then run synod backup and synod backup --check';
  return new ExitError(EXIT.data, `${points.destination.place}: ${what}; ${advice}`);
}
