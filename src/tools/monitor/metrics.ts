/** Builds the metrics and health status of servers, balancers and gateways from statistics that they already keep. */
import type { BalancerFigures } from '../../balancer/core';
import { type BackupHealth, restoreTestOf } from '../../chat/values/backup-report';
import { restoreTestIn } from '../../chat/values/restore-test';
import { votes } from '../../client/text/cluster';
import type { Durations } from '../../lib/durations';
import { SERVER_STATES } from '../../protocol/wire/client';
import type { OutboxFigures } from '../../server/reports/outbox-figures';
import type { ServerFigures } from '../../server/state/metrics';
import type { Check } from './checks';
import { LEVELS } from './findings';

export interface Sample {
  /** The sample's own name, if it differs from the metric's, such as a histogram's `_bucket`. */
  readonly metricName?: string;
  readonly labels?: Readonly<Record<string, string | number>>;
  readonly value: number;
}

/** One metric with its samples. A counter's `name` omits the `_total` suffix, as in OpenMetrics. */
export interface Metric {
  readonly type: 'counter' | 'gauge' | 'histogram';
  readonly name: string;
  readonly help: string;
  readonly values: readonly Sample[];
}

export interface Health {
  /** Whether the process can serve clients now. */
  readonly isReady: boolean;
  /** The process's state in a word or two, such as `starting` or `no leader`. */
  readonly state: string;
}

/** What a process exposes to monitoring. */
export interface Watched {
  health(): Health;
  metrics(): Promise<readonly Metric[]>;
}

export const STARTING: Watched = {
  health: () => ({ isReady: false, state: 'starting' }),
  metrics: async () => [],
};

export type Part = 'server' | 'balancer' | 'gateway';

/** The metrics that every kind of process exports. */
export function commonMetrics(part: Part, version: string, protocol: number, { isReady }: Health): readonly Metric[] {
  return [
    gauge('build_info', 'The kind and version of this process. Always 1', [
      { labels: { part, version, protocol }, value: 1 },
    ]),
    gauge('ready', 'Whether this process can serve clients now', [{ labels: { part }, value: Number(isReady) }]),
  ];
}

// ---- A server -----------------------------------------------------------------------------------------------------

export type DiskSpace = NonNullable<ServerFigures['status']['disk']>;

export function serverHealth({ status, isServing }: ServerFigures): Health {
  const state = status.leader === 0 && votes(status) ? 'no leader' : status.state;
  return { isReady: isServing && votes(status), state };
}

export function serverMetrics(figures: ServerFigures, disk: DiskSpace | undefined): readonly Metric[] {
  const { status, counters, servers } = figures;
  const states = SERVER_STATES.map((state) => ({ labels: { state }, value: Number(state === status.state) }));
  const lag = servers.find(({ id }) => id === status.id)?.lag ?? 0;
  return [
    gauge('server_id', 'The id of this server', status.id),
    gauge('server_state', '1 for the current state of this server', states),
    counter('server_leader_changes', 'Leader changes seen by this server', counters.leaderChanges),
    gauge('server_committed_rounds', 'Rounds that are committed here', status.committed),
    gauge('server_lag_rounds', 'Rounds that another server has committed and this one has not', lag),
    counter('server_posts', 'Posts applied here. Each server applies all posts', counters.posts),
    histogram('server_agreement_seconds', 'From the proposal of a round until its commit here', counters.agreements),
    histogram('server_sync_seconds', 'A write to the journal with its sync', counters.syncs),
    gauge('server_clients', 'Clients that it serves', status.clients),
    gauge('server_people', 'People that the chat knows', figures.people),
    gauge('server_rooms', 'Rooms and conversations', figures.rooms),
    gauge('server_files', 'Files that people have sent, or are sending', status.files),
    gauge('server_file_bytes', 'Bytes of the file quota that are in use', status.fileBytes),
    gauge('server_file_quota_bytes', 'The quota of all files', status.fileQuota),
    gauge(
      'server_unindexed_events',
      'Events not yet in the search index; up to 255 is normal until the next search',
      figures.unindexed,
    ),
    gauge('server_differing_peers', 'Servers whose history differs from its own', status.differs.length),
    counter('server_bad_messages', 'Messages that it dropped as malformed or misdirected', counters.badMessages),
    counter('server_repairs', 'How often it has repaired damage to its disk', counters.repairs),
    gauge('server_disk_free_bytes', 'Free space on the disk of its data folder', disk?.freeBytes ?? []),
    gauge('server_disk_size_bytes', 'Size of the disk of its data folder', disk?.sizeBytes ?? []),
  ];
}

export function checkMetrics(checks: readonly Check[]): readonly Metric[] {
  const samples = checks.map(({ subject, name, level }) => ({
    labels: { subject, name },
    value: LEVELS.indexOf(level),
  }));
  return [gauge('check', 'A check of synod status, as this server sees it. 0: ok, 1: warning, 2: problem', samples)];
}

/** The metrics of the continuous backups that are configured, which are those whose restore test has a check. */
export function backupMetrics(backups: readonly BackupHealth[], checks: readonly Check[]): readonly Metric[] {
  const configured = backups.filter(({ subject }) => checks.some(({ name }) => name === restoreTestOf(subject)));
  const samples = (read: (backup: BackupHealth) => number | undefined, divisor = 1) =>
    configured.flatMap((backup) => {
      const value = read(backup);
      return value === undefined ? [] : { labels: { backup: backup.subject }, value: value / divisor };
    });
  const ages = samples(({ successAgeMs }) => successAgeMs, 1000);
  const sizes = samples(({ bytes }) => bytes);
  const results = samples(({ subject }) => Number(restoreTestIn(backups, subject).result === 'passed'));
  const testAges = samples(({ subject }) => restoreTestIn(backups, subject).successAgeMs, 1000);
  return [
    gauge('backup_age_seconds', 'Time since the continuous backup last succeeded', ages),
    gauge('backup_size_bytes', 'Size of the continuous backup', sizes),
    gauge(
      'restore_test_passed',
      '1 if the last restore test passed; 0 if it failed, is overdue, or never ran',
      results,
    ),
    gauge('restore_test_age_seconds', 'Time since the restore test last passed', testAges),
  ];
}

/**
 * The metrics of the whole cluster's notifications, which are the same on each server. One that is catching up leaves them
 * out, because Prometheus would take its old counts for a reset.
 */
export function outboxMetrics({ isServing }: ServerFigures, outbox: OutboxFigures | undefined): readonly Metric[] {
  if (!isServing || !outbox) return [];
  const attempts = outbox.attempts.map(({ attempts: value, ...labels }) => ({ labels, value }));
  return [
    counter('notification_attempts', 'Attempts to send a notification. Each server counts all attempts', attempts),
    histogram(
      'page_acceptance_seconds',
      'From the first page of an escalation until a service has accepted one. Each server counts all escalations',
      outbox.pageWaits,
    ),
    gauge(
      'oldest_unaccepted_page_age_seconds',
      'How long Synod or a confirmed webhook has been paging without any service accepting a page; 0 if none is',
      outbox.oldestPageMs / 1000,
    ),
  ];
}

// ---- A balancer ---------------------------------------------------------------------------------------------------

export function balancerHealth({ phase }: BalancerFigures): Health {
  return { isReady: phase === 'serving', state: phase };
}

export function balancerMetrics(figures: BalancerFigures): readonly Metric[] {
  return [
    gauge('balancer_clients', 'Clients that are connected', figures.clients),
    gauge('balancer_waiting_clients', 'Clients that have no server', figures.waiting),
    gauge('balancer_connected_servers', 'Servers that are connected', figures.connected.length),
    counter('balancer_throttled_frames', 'Frames dropped because their client sent too many', figures.throttled),
  ];
}

// ---- A gateway -------------------------------------------------------------------------------------------------------

/** @param problem why the cluster does not answer through the gateway; '' if it does */
export function gatewayHealth(problem: string): Health {
  return { isReady: problem === '', state: problem || 'serving' };
}

export function gatewayMetrics(connections: number): readonly Metric[] {
  return [gauge('gateway_connections', 'IRC clients and browsers that are connected', connections)];
}

// ---- Kinds of metrics ---------------------------------------------------------------------------------------------

function gauge(name: string, help: string, value: number | readonly Sample[]): Metric {
  return { type: 'gauge', name: `synod_${name}`, help, values: typeof value === 'number' ? [{ value }] : value };
}

function counter(name: string, help: string, value: number | readonly Sample[]): Metric {
  return { ...gauge(name, help, value), type: 'counter' };
}

function histogram(name: string, help: string, durations: Pick<Durations, 'count' | 'sumMs' | 'buckets'>): Metric {
  const sample = (suffix: string, value: number) => ({ metricName: `synod_${name}_${suffix}`, value });
  const buckets = durations.buckets().map(({ boundMs, count }) => {
    return { ...sample('bucket', count), labels: { le: Number.isFinite(boundMs) ? boundMs / 1000 : '+Inf' } };
  });
  const values = [...buckets, sample('count', durations.count), sample('sum', durations.sumMs / 1000)];
  return { ...gauge(name, help, values), type: 'histogram' };
}
