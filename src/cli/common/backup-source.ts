/** Opens the backup that the user names on the command line: either a folder, or the recovery file of a bucket. */

import { statSync } from 'node:fs';
import { type Recovery, readRecovery } from '../../config/keys/recovery-file';
import { isBucket } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { type Destination, FolderDestination } from '../../tools/backup/destination';
import type { Backup } from '../../tools/backup/folder';
import { type ReadOptions, withRestorePoint } from '../../tools/backup/reading';
import { RestorePoints } from '../../tools/backup/restore-points';
import { tell } from './context';
import { usageError } from './errors';
import { showProgress } from './progress';

export interface RestorePointFlags {
  /** Ignore restore points after this time, in milliseconds since 1970. */
  readonly at?: number | undefined;
}

export function isRecoveryFile(source: string): boolean {
  return attempt(() => !statSync(source).isDirectory()) ?? false;
}

/**
 * Opens a bucket. The S3 and encryption libraries are slow to load, so they are imported only on demand.
 * @param usesOldVersions see `Destination`
 */
export async function bucketOf(recovery: Recovery, usesOldVersions = false): Promise<Destination> {
  const { Bucket, checkIdentities } = await import('../../tools/backup/bucket');
  await checkIdentities(recovery);
  return new Bucket(recovery, usesOldVersions);
}

/** Whether a folder or bucket holds any restore point. Listing a bucket needs no decryption key. @throws ExitError */
export async function hasRestorePoints({ file, to, settings }: Omit<Recovery, 'keys'>): Promise<boolean> {
  const destination = isBucket(to) ? await bucketOf({ file, to, settings, keys: [] }) : new FolderDestination(to);
  return (await RestorePoints.open(destination)).all.length > 0;
}

/** Opens the backup storage that `source` names: a folder, or the bucket of a recovery file. @throws ExitError, ConfigError */
export async function destinationAt(source: string): Promise<Destination> {
  if (isBucket(source))
    throw usageError(`${source}: the bucket is encrypted; name its recovery file instead, a copy of keys/recovery.key`);
  return isRecoveryFile(source) ? bucketOf(readRecovery(source), true) : new FolderDestination(source);
}

export function readOptionsOf({ at }: RestorePointFlags): ReadOptions {
  return { atMs: at, progress: showProgress, warn: tell };
}

/** Opens a backup for the duration of `use`. @throws ExitError, ConfigError, StorageError */
export async function withSource<Result>(
  source: string | Destination,
  options: ReadOptions,
  use: (backup: Backup) => Promise<Result>,
): Promise<Result> {
  return withRestorePoint(typeof source === 'string' ? await destinationAt(source) : source, options, use);
}
