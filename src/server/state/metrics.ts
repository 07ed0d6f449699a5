/** The server's metrics for monitoring. Collecting them costs a few additions per round, and none per post. */

import type { HealthNotice } from '../../chat/features/alerts/health-notices';
import type { BackupHealth } from '../../chat/values/backup-report';
import type { DiskEvent } from '../../chat/values/disk-events';
import { Durations } from '../../lib/durations';
import type { ServerSummary } from '../../protocol/wire/client';
import type { ServerStatus } from '../../protocol/wire/peer';

/** Counters since the server started. */
export class Counters {
  /** Posts of all clients of the cluster that were applied here. */
  posts = 0;
  leaderChanges = 0;
  badMessages = 0;
  /** How often damage to this server's disk was repaired. */
  repairs = 0;
  /** Commit latency per round: from the leader's `Accept` until the round was committed here. */
  readonly agreements = new Durations();
  /** The latency of each journal write, including its sync. */
  readonly syncs = new Durations();
}

export interface ServerFigures {
  readonly status: ServerStatus;
  readonly counters: Counters;
  /** Whether there is a leader with a majority, and this server has caught up. */
  readonly isServing: boolean;
  /** All servers, as this one sees them. */
  readonly servers: readonly ServerSummary[];
  readonly people: number;
  readonly admins: number;
  readonly healthNotices: readonly HealthNotice[];
  readonly incidents: readonly DiskEvent[];
  readonly backups: readonly BackupHealth[];
  readonly rooms: number;
  /** How many events the search index lags behind. */
  readonly unindexed: number;
}
