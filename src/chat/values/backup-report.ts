/** What a backup, or a test of restoring it, reports to the servers (ADR 73). */
import { count, flag, type Of, optional, record, textTo } from '../../lib/schema';

/** The subject of `synod backup FOLDER`. That of a continuous backup is its address. */
export const FULL_BACKUP = 'full';

/** The subject under which `synod backup --check` reports on a continuous backup. */
export function restoreTestOf(subject: string): string {
  return `the restore test of ${subject}`;
}

export const MAX_REPORT_UNITS = 1024;
export const MAX_BACKUP_SUBJECTS = 32;

/** `problem`: why the run failed, and what to do; empty if it succeeded. */
export const REPORT_FIELDS = {
  subject: textTo(MAX_REPORT_UNITS),
  problem: textTo(MAX_REPORT_UNITS),
  isOnDataDisk: flag,
};
export const BackupReport = record(REPORT_FIELDS);
export type BackupReport = Of<typeof BackupReport>;

/** The latest report of a subject, and the time since its last success, if it had one. `succeededAt` tells successes apart. */
export const BackupHealth = record({ ...REPORT_FIELDS, successAgeMs: optional(count), succeededAt: count });
export type BackupHealth = Of<typeof BackupHealth>;
