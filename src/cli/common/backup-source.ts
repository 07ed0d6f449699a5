/** Finds a backup by what the user names: its folder, or the recovery file of its bucket. */
import { statSync } from 'node:fs';
import { type Recovery, readRecovery } from '../../config/keys/recovery-file';
import { isBucket } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { type Destination, FolderDestination } from '../../tools/backup/destination';
import type { Backup } from '../../tools/backup/folder';
import { type ReadOptions, withPoint } from '../../tools/backup/reading';
import { tell } from './context';
import { usageError } from './errors';
import { showProgress } from './progress';

export interface PointFlags {
  /** Use no point after this time, in milliseconds since 1970. */
  readonly at?: number | undefined;
}

export function isRecoveryFile(source: string): boolean {
  return attempt(() => !statSync(source).isDirectory()) ?? false;
}

/** The libraries for buckets take long to load, so they are loaded only here. */
export async function bucketOf(recovery: Recovery): Promise<Destination> {
  return new (await import('../../tools/backup/bucket')).Bucket(recovery);
}

/** @throws ExitError, ConfigError */
export async function destinationAt(source: string): Promise<Destination> {
  if (isBucket(source))
    throw usageError(`${source}: is encrypted; name its recovery file, a copy of keys/recovery.key`);
  return isRecoveryFile(source) ? bucketOf(readRecovery(source)) : new FolderDestination(source);
}

export function readOptionsOf({ at }: PointFlags): ReadOptions {
  return { atMs: at, progress: showProgress, warn: tell };
}

/** Opens a backup for the duration of `use`. @throws ExitError, ConfigError, StorageError */
export async function withSource<Result>(
  source: string | Destination,
  options: ReadOptions,
  use: (backup: Backup) => Promise<Result>,
): Promise<Result> {
  return withPoint(typeof source === 'string' ? await destinationAt(source) : source, options, use);
}
