/** Throughput and latency of clients that post continuously. */

import { figure } from '../../test/support/harness/figures';
import type { BenchCluster } from '../lib/cluster';
import { Load } from '../lib/load';
import { measureSustained, type Sustained } from '../lib/sustained';
import { verified } from '../lib/verify';
import type { Figures, WorkloadSettings } from '../lib/workload';
import { halfLoad } from './half-load';

/** Measures continuous posting, over several runs. */
export function posting(cluster: BenchCluster, settings: WorkloadSettings): Promise<Figures> {
  return onLoad(cluster, settings, (load) => full(cluster, load, settings));
}

/** Like `posting`, followed by a measurement at half the load. */
export function delivery(cluster: BenchCluster, settings: WorkloadSettings): Promise<Figures> {
  return onLoad(cluster, settings, async (load) => {
    const max = await full(cluster, load, settings);
    return { ...max, ...(await halfLoad(load, max.postsPerSec.median, settings)) };
  });
}

/** Connects the clients, runs `use`, and counts the elections meanwhile. */
async function onLoad(
  cluster: BenchCluster,
  settings: WorkloadSettings,
  use: (load: Load) => Promise<Figures>,
): Promise<Figures> {
  const load = await Load.online(cluster.client, { ...settings, name: 'bench' });
  const ballots = await cluster.ballots();
  const figures = await use(load);
  const elections = figure([(await cluster.ballots()) - ballots]);
  load.dispose();
  return { ...figures, elections, verified: await verified(cluster, load.told, settings) };
}

async function full(cluster: BenchCluster, load: Load, settings: WorkloadSettings): Promise<Figures & Sustained> {
  load.start(settings.window);
  const seen = await measureSustained(
    {
      reset: () => load.reset(),
      latenciesMs: () => load.posters.flatMap((poster) => poster.latenciesMs),
      deliveries: () => load.deliveries,
      serverCpuMs: () => cluster.cpuMs().servers,
      writtenBytes: () => cluster.writtenBytes(),
    },
    settings,
  );
  await load.finish();
  return { ...seen };
}
