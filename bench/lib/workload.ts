/** A workload runs on a cluster of its own, and gives figures. */

import type { Figure } from '../../test/support/harness/figures';
import type { BenchCluster } from './cluster';
import type { LoadSettings } from './load';
import type { SustainedSettings } from './sustained';

export interface WorkloadSettings extends Omit<LoadSettings, 'name'>, SustainedSettings {
  /** Servers to kill, for `failover`. */
  readonly kills: number;
  /** Posts of each client that are sent and not acknowledged. */
  readonly window: number;
}

export type Figures = Readonly<Record<string, Figure>>;
export type Workload = (cluster: BenchCluster, settings: WorkloadSettings) => Promise<Figures>;
