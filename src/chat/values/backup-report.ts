/**
 * The result that a backup or a restore test reports to the servers, so that health checks can notice failures (ADR
 * 73). A report's `subject` names the backup that it is about.
 */
import { count, flag, type Of, optional, record, textTo, type ValuesOf } from '../../lib/schema';

/**
 * The subject of reports from `synod backup FOLDER`. A continuous backup uses its destination address as the subject.
 */
export const FULL_BACKUP = 'full';

/** The subject under which `synod backup --check` reports on a continuous backup. */
export function restoreTestOf(subject: string): string {
  return `the restore test of ${subject}`;
}

/** Whether a report is about a continuous backup itself. Its subject is then an address or an absolute path. */
export function isContinuous({ subject }: { readonly subject: string }): boolean {
  return /^(s3:|\/)/.test(subject);
}

export const MAX_REPORT_UNITS = 1024;
export const MAX_BACKUP_SUBJECTS = 32;

/** The fields of a backup's report. `problem` says why the run failed and what to do; it is empty after a success. */
export const REPORT_FIELDS = {
  subject: textTo(MAX_REPORT_UNITS),
  problem: textTo(MAX_REPORT_UNITS),
  isOnDataDisk: flag,
};

/** What a run knows about its backup, even if it has failed. A number that a report leaves out keeps its recorded value. */
export const FIGURE_FIELDS = {
  /** The time of the newest restore point that was written, in milliseconds since the epoch. */
  pointMs: optional(count),
  /** The size of the backup. */
  bytes: optional(count),
  /** When the recovery key that wrote the backup was created. The recorded time never goes back. */
  keyMs: optional(count),
};
export type BackupFigures = ValuesOf<typeof FIGURE_FIELDS>;

export const BackupReport = record({ ...REPORT_FIELDS, ...FIGURE_FIELDS });
export type BackupReport = Of<typeof BackupReport>;

/**
 * The latest report about a backup, with the time since its last success, if any. `succeededAt` changes with each
 * success.
 */
export const HEALTH_FIELDS = { ...REPORT_FIELDS, successAgeMs: optional(count), succeededAt: count };
/** `streakMs` is the time since the reports began to be all successes, or all failures. Format 21 does not store it. */
export const BackupHealth = record({ ...HEALTH_FIELDS, ...FIGURE_FIELDS, streakMs: optional(count) });
export type BackupHealth = Of<typeof BackupHealth>;
