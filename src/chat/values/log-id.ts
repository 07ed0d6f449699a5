/**
 * The ID of a log, which keeps servers from mixing the data of different clusters (ADR 27). It is decided in up to two
 * steps, and each step only appends to it:
 *
 *   (empty)                             a server without a log
 *   5d1e0c7a9b3f2468                    a log that began empty: its first leader chose this at random
 *   0f9a3c5e71b2d846-                   a restored folder: a hash of the backup, the same on all hosts
 *   0f9a3c5e71b2d846-e4c1a7035f68b92d   a restored log: its servers added this at their first start
 *   ffffffff71b2d846-e4c1a7035f68b92d   the same after an import, which continues no earlier chat
 */
import { textLike } from '../../lib/schema';
import type { Epochs } from './epochs';

export const LogId = textLike(/^([0-9a-f]{16}(-([0-9a-f]{16})?)?)?$/, 'a log ID');

const IMPORTED = 'ffffffff';

/** Returns the log ID for a data folder that an import has created. `random` must be 16 hexadecimal digits. */
export function importedLogId(random: string): string {
  return IMPORTED + random.slice(IMPORTED.length);
}

/**
 * The partial log ID of a restored data folder, until its servers complete it at first start.
 * @param backup the hash of the backup, as 16 hexadecimal digits
 * @param earlier the log ID in the backup
 */
export function restoredFrom(backup: string, earlier = ''): string {
  const isImport = earlier.startsWith(IMPORTED) && !earlier.includes('-');
  return `${isImport ? importedLogId(backup) : backup}-`;
}

/** Whether this is the partial log ID of a restored data folder whose cluster has not started yet. */
export function isRestored(logId: string): boolean {
  return logId.endsWith('-');
}

/** Whether a log began from the backup of an earlier log. */
export function beganFromBackup(logId: string): boolean {
  return logId.includes('-') && !logId.startsWith(IMPORTED);
}

/** Whether the log ID is complete. */
export function hasLogId(logId: string): boolean {
  return logId !== '' && !isRestored(logId);
}

/** Whether log ID `later` equals or extends `earlier`. A log ID starts empty or partial, and is completed by appending to it. */
export function continues(later: string, earlier: string): boolean {
  return later.startsWith(earlier);
}

/** Whether two log IDs conflict, so that they can never name the same log. */
export function areOtherLogs(one: string, other: string): boolean {
  return !continues(one, other) && !continues(other, one);
}

/** The first part of a log ID, which a restored data folder has before its first start. */
export function originOf(logId: string): string {
  return logId.slice(0, 16);
}

interface Log {
  readonly logId: string;
  readonly epochs: Epochs;
  readonly position: number;
}

/** Whether two states belong to the same log without a fork, as far as their log IDs and epochs show. */
export function areSameLog(one: Log, other: Log): boolean {
  const forks = (own: Log, { epochs, position }: Log) => {
    const tip = epochs.tipAt(position);
    return tip && own.epochs.forksFrom(tip, own.position);
  };
  return !areOtherLogs(one.logId, other.logId) && !forks(one, other) && !forks(other, one);
}
