/**
 * Health notices: alerts for all admins about a missing host, a full disk, a certificate or the backup (ADR 63). The leader decides
 * what to say (tools/monitor/announcer.ts). The log records it, so that no later leader says it again.
 */

import { count, flag, listOf, type Of, record, text, textTo, typed } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { feature, listed, query } from '../../rules/feature';
import { tellAdmins } from '../../rules/notices';
import { onlyAdminsMay } from '../../rules/preconditions';
import type { ChatState } from '../../state/state';
import { singleRow, table } from '../../state/table';
import { ALERT_REPORT } from '../../values/alerts';
import {
  type BackupHealth,
  type BackupReport,
  FIGURE_FIELDS,
  isContinuous,
  MAX_BACKUP_SUBJECTS,
  REPORT_FIELDS,
} from '../../values/backup-report';
import { formatDiskEvent } from '../../values/disk-events';
import { DAY_MS } from '../../values/limits';
import { BACKUP_ROW, backupFacts, restoreTestIn } from '../../values/restore-test';
import { shorten } from '../../values/text';
import { alertAdmins } from './admin-alerts';
import { openDiskEvents } from './disk-events';

/** A resolved health notice is deleted after this long. If its checks fail again before then, it counts as the same problem recurring. */
export const FORGET_MS = 12 * 3_600_000;
export const MAX_ANNOUNCED = 64;

const Label = textTo(1024);
/** The failing checks that the admins were told about; empty once they were told that the problem is over. */
const Announced = listOf(record({ name: Label, isProblem: flag }), MAX_ANNOUNCED);

/**
 * `key` names a host, or a subject such as the disks. `text` is the last message to the admins, and `changedAt` its
 * time on the log's monotonic clock.
 */
const HealthNotice = record({ key: Label, announced: Announced, incidents: count, changedAt: count, text });
export type HealthNotice = Of<typeof HealthNotice>;

/**
 * The fields of a log entry that changes a health notice. It is ignored unless `after` equals the notice's `changedAt`
 * (0 for a new notice), so a duplicate does nothing.
 */
const CHANGE = { key: Label, after: count, announced: Announced, text };
/** The log entry that sends `text` to all admins. It occurs only in rounds of format 20. */
export const Announce = typed('announce', CHANGE);
export const AnnounceAlerts = typed('announce-alerts', { ...CHANGE, ...ALERT_REPORT });
export type AnnounceAlerts = Of<typeof AnnounceAlerts>;

/**
 * Records that a backup has all rounds below `round`. Round 0 means that there is no backup yet, and starts the grace
 * period for the first.
 */
export const BackedUp = typed('backed-up', { round: count });
export type BackedUp = Of<typeof BackedUp>;

/** When the last backup ended: `at` is on the log's monotonic clock, and `time` is in milliseconds since the epoch. */
export const LastBackup = singleRow('lastBackup', record({ round: count, at: count, time: count }), {
  round: 0,
  at: 0,
  time: 0,
});

export const ReportBackup = typed('backup-report', REPORT_FIELDS);
/** Like `ReportBackup`, for a report with figures. Rounds of format 21 do not have it. */
export const ReportBackupFigures = typed('backup-figures', { ...REPORT_FIELDS, ...FIGURE_FIELDS });

/**
 * The latest report about each backup. `at` and `succeededAt` are on the log's monotonic clock; 0 means never. Only the
 * holder of a server's key can add rows.
 */
const BackupReports = table('backupReports', {
  row: record({ ...REPORT_FIELDS, at: count, succeededAt: count }),
  key: ({ subject }) => subject,
  bounds: () => ({ rows: MAX_BACKUP_SUBJECTS }),
  firstFormat: 21,
});

/** The figures of the backups in `BackupReports`. They have their own table, because the stored rows of that one cannot gain fields. */
const BackupFigures = table('backupFigures', {
  row: record({ subject: REPORT_FIELDS.subject, ...FIGURE_FIELDS, streakAt: count }),
  key: ({ subject }) => subject,
  bounds: () => ({ rows: MAX_BACKUP_SUBJECTS }),
  firstFormat: 22,
});

/**
 * The health notices, one for each host or subject. The declared size limit is 0 rows, because that limit covers only
 * rows that members can create, and only the servers create these.
 */
export const HealthNotices = table('alerts', {
  row: HealthNotice,
  key: ({ key }) => key,
  bounds: (limits) => ({ rows: 0, text: limits.textBytes }),
});

export function recordBackup(state: ChatState, round: number): void {
  const last = state.table(LastBackup);
  if (last.size === 0 || round > last.of().round) last.put({ round, at: state.monotonicTime, time: state.time });
}

/** Returns the log entry that records a report. A round of format 21 must not have the figures. */
export function backupEntryOf(state: ChatState, report: BackupReport) {
  const hasFigures = (report.pointMs ?? report.bytes ?? report.keyMs) !== undefined && state.isPastFormat(21);
  return { ...report, type: hasFigures ? 'backup-figures' : 'backup-report' } as const;
}

export function applyBackupReport(state: ChatState, report: BackupReport): void {
  const { subject, problem, isOnDataDisk } = report;
  const reports = state.table(BackupReports);
  const figures = state.table(BackupFigures);
  const at = state.monotonicTime;
  const [oldest] = reports.rows().toSorted((a, b) => a.at - b.at);
  if (oldest && !reports.has(subject) && reports.size >= MAX_BACKUP_SUBJECTS) {
    reports.delete(oldest.subject);
    figures.delete(oldest.subject);
  }
  const succeededAt = problem === '' ? at : (reports.get(subject)?.succeededAt ?? 0);
  const hasTurned = (problem === '') !== (reports.get(subject)?.problem === '');
  reports.put({ subject, problem, isOnDataDisk, at, succeededAt });
  if (!state.isPastFormat(21)) return;
  const before = figures.get(subject);
  const { pointMs = before?.pointMs, bytes = before?.bytes } = report;
  const keyMs = Math.max(report.keyMs ?? 0, before?.keyMs ?? 0) || undefined;
  figures.put({ subject, pointMs, bytes, keyMs, streakAt: before && !hasTurned ? before.streakAt : at });
}

/** Forgets the newest restore points and their keys. A restored cluster may write to another backup, with another key. */
export function forgetRestorePoints(state: ChatState): void {
  const figures = state.table(BackupFigures);
  for (const row of figures.rows()) figures.put({ ...row, pointMs: undefined, keyMs: undefined });
}

/** Returns each backup's latest report, with the age of its last success. `now` is on the log's monotonic clock. */
export function backupHealthOf(state: ChatState, now: number): readonly BackupHealth[] {
  const reports = state.table(BackupReports).rows();
  return reports.map(({ subject, problem, isOnDataDisk, succeededAt }) => {
    const successAgeMs = succeededAt ? Math.max(0, now - succeededAt) : undefined;
    const { pointMs, bytes, keyMs, streakAt } = state.table(BackupFigures).get(subject) ?? {};
    const streakMs = streakAt === undefined ? undefined : Math.max(0, now - streakAt);
    return { subject, problem, isOnDataDisk, successAgeMs, succeededAt, pointMs, bytes, keyMs, streakMs };
  });
}

export function applyAnnounce(application: Application, entry: Of<typeof Announce> | AnnounceAlerts): void {
  const { state, monotonicTime: now } = application;
  const { key, after, announced, text } = entry;
  const table = state.table(HealthNotices);
  if (after !== (table.get(key)?.changedAt ?? 0)) return;
  table.deleteAll(table.rows().filter((one) => one.announced.length === 0 && now - one.changedAt >= FORGET_MS));
  const { incidents = 0, changedAt = 0, announced: before = [] } = table.get(key) ?? {};
  const begun = before.length === 0 ? 1 : 0;
  table.put({
    key,
    announced,
    text: shorten(text, state.limits.textBytes),
    incidents: incidents + begun,
    changedAt: Math.max(now, changedAt + 1),
  });
  if (entry.type === 'announce') tellAdmins(application, text);
  else alertAdmins(application, entry, text);
}

const health = query('health', {
  summary: 'the time of the last backup, or 0, and under `alerts` the health notices that are not resolved; for admins',
  row: { lastBackup: count, alerts: listOf(text) },
  answer: ({ state, actor }) => {
    if (!state.actsAsAdmin(actor)) return onlyAdminsMay(state, actor, 'see backups and health notices');
    const { round, time } = state.table(LastBackup).of();
    const all = state.table(HealthNotices).rows();
    const diskEvents = openDiskEvents(state, state.monotonicTime).map(formatDiskEvent);
    const notices = all.flatMap((one) => (one.announced.length > 0 ? one.text : []));
    return [{ lastBackup: round && time, alerts: [...diskEvents, ...notices] }];
  },
  format: (rows, _, dateOf) =>
    rows.flatMap((row) => [`last backup: ${row.lastBackup ? dateOf(row.lastBackup) : 'never'}`, ...row.alerts]),
});

const backups = query('backups', {
  summary:
    'the continuous backups: the `time` of the last success, the size, and the result of the restore test with the time of its last success. 0 means never or unknown; for admins',
  row: BACKUP_ROW,
  answer: ({ state, actor }) => {
    if (!state.actsAsAdmin(actor)) return onlyAdminsMay(state, actor, 'see backups and health notices');
    const all = backupHealthOf(state, state.monotonicTime);
    const timeOf = (ageMs: number | undefined) => (ageMs === undefined ? 0 : Math.max(0, state.time - ageMs));
    // The log does not know the configuration, so a backup that has stopped reporting counts as no longer in use.
    const reports = state.table(BackupReports).rows().filter(isContinuous);
    const inUse = reports.filter(({ at }) => reports.every((other) => other.at - at < DAY_MS));
    return all
      .filter(({ subject }) => inUse.some((one) => one.subject === subject))
      .map(({ subject, successAgeMs, bytes = 0 }) => {
        const test = restoreTestIn(all, subject);
        return { subject, time: timeOf(successAgeMs), bytes, test: test.result, testTime: timeOf(test.successAgeMs) };
      });
  },
  format: (rows, _, dateOf) =>
    listed('backups', rows, (row) => `${row.subject}: ${backupFacts(row, (time) => dateOf(time, true)).join('; ')}`),
});

export const healthNotices = feature({
  queries: [health, backups],
  tables: [HealthNotices, LastBackup, BackupReports, BackupFigures],
});
