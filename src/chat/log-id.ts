/**
 * The id of a log (ADR 27). It is decided in up to two steps, and each only adds to its end:
 *
 *   (empty)                             a server without a log
 *   5d1e0c7a9b3f2468                    a log that began empty: its first leader drew this
 *   0f9a3c5e71b2d846-                   a restored folder: a hash of the backup, the same on all hosts
 *   0f9a3c5e71b2d846-e4c1a7035f68b92d   a restored log: its servers added this at their first start
 */
import { textLike } from '../lib/schema';
import type { Epochs } from './epochs';

export const LogId = textLike(/^([0-9a-f]{16}(-([0-9a-f]{16})?)?)?$/, 'a log ID');

/** What a restored folder has until its log is born. @param backup 16 hexadecimal digits */
export function restoredFrom(backup: string): string {
  return `${backup}-`;
}

/** Whether this is of a restored folder whose log is not born yet. */
export function isRestored(logId: string): boolean {
  return logId.endsWith('-');
}

/** Whether the id is complete. */
export function hasLogId(logId: string): boolean {
  return logId !== '' && !isRestored(logId);
}

/** Whether `later` is the same id as `earlier`, or one that it can become. */
export function continues(later: string, earlier: string): boolean {
  return later.startsWith(earlier);
}

/** Whether two ids can never be of the same log. */
export function areOtherLogs(one: string, other: string): boolean {
  return !continues(one, other) && !continues(other, one);
}

/** The part that a restored folder has already. */
export function originOf(logId: string): string {
  return logId.slice(0, 16);
}

interface Log {
  readonly logId: string;
  readonly epochs: Epochs;
  readonly position: number;
}

/** Whether one of two states is an earlier state of the other's log, as far as births and epochs show. */
export function areOfOneLog(one: Log, other: Log): boolean {
  const forks = (own: Log, { epochs, position }: Log) => {
    const tip = epochs.tipAt(position);
    return tip && own.epochs.forksFrom(tip, own.position);
  };
  return !areOtherLogs(one.logId, other.logId) && !forks(one, other) && !forks(other, one);
}
