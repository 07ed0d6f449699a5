/**
 * The result that a backup or a restore test reports to the servers, so that health checks can notice failures (ADR
 * 73). A report's `subject` names the backup that it is about.
 */
import { count, flag, type Of, optional, record, textTo } from '../../lib/schema';

/**
 * The subject of reports from `synod backup FOLDER`. A continuous backup uses its destination address as the subject.
 */
export const FULL_BACKUP = 'full';

/** The subject under which `synod backup --check` reports on a continuous backup. */
export function restoreTestOf(subject: string): string {
  return `the restore test of ${subject}`;
}

export const MAX_REPORT_UNITS = 1024;
export const MAX_BACKUP_SUBJECTS = 32;

/** The fields of a backup's report. `problem` says why the run failed and what to do; it is empty after a success. */
export const REPORT_FIELDS = {
  subject: textTo(MAX_REPORT_UNITS),
  problem: textTo(MAX_REPORT_UNITS),
  isOnDataDisk: flag,
};
export const BackupReport = record(REPORT_FIELDS);
export type BackupReport = Of<typeof BackupReport>;

/**
 * The latest report about a backup, with the time since its last success, if any. `succeededAt` changes with each
 * success.
 */
export const BackupHealth = record({ ...REPORT_FIELDS, successAgeMs: optional(count), succeededAt: count });
export type BackupHealth = Of<typeof BackupHealth>;
