/** The types that describe a benchmark workload. A workload runs on a cluster of its own, and returns the measured values. */

import type { Figure } from '../../test/support/harness/figures';
import type { BenchCluster } from './cluster';
import type { LoadSettings } from './load';
import type { SustainedSettings } from './sustained';

export interface WorkloadSettings extends Omit<LoadSettings, 'name'>, SustainedSettings {
  /** How often the `failover` workload kills a server. */
  readonly kills: number;
  /** How many unacknowledged posts each client keeps in flight. */
  readonly window: number;
}

export type Figures = Readonly<Record<string, Figure>>;
export type Workload = (cluster: BenchCluster, settings: WorkloadSettings) => Promise<Figures>;
