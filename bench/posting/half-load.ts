/** Delivery latency at half of the maximum throughput, where no queues build up. */
import { setTimeout as sleep } from 'node:timers/promises';
import { figure, quantile } from '../../test/support/harness/figures';
import type { Load } from '../lib/load';
import { Pacer } from '../lib/pacer';
import type { SustainedSettings } from '../lib/sustained';
import type { Figures } from '../lib/workload';

/** Measures the delivery latency at half of `maxPerSec`, the maximum throughput that was measured before. */
export async function halfLoad(
  load: Load,
  maxPerSec: number,
  { seconds, warmUpSeconds, runs, progress }: SustainedSettings,
): Promise<Figures> {
  const seen: (readonly [posts: number, p50: number, p99: number])[] = [];
  for (let run = 1; run <= runs; run += 1) {
    progress(`half of the load, run ${run} of ${runs}`);
    // Use a new pacer for each run. Sorting a million latencies between runs blocks posting. A pacer that kept running would then send all
    // overdue posts in a burst at the start of the next run.
    const pacer = new Pacer(load.posters, maxPerSec / 2);
    await sleep(warmUpSeconds * 1000);
    load.reset();
    const startedAt = performance.now();
    await sleep(seconds * 1000);
    const postsPerSec = (1000 * load.acknowledged) / (performance.now() - startedAt);
    pacer.stop();
    const delays = load.delaysMs().sort();
    seen.push([postsPerSec, quantile(delays, 0.5), quantile(delays, 0.99)]);
  }
  await load.finish();
  return {
    halfLoadPostsPerSec: figure(seen.map(([posts]) => posts)),
    halfLoadP50Ms: figure(
      seen.map(([, p50]) => p50),
      2,
    ),
    halfLoadP99Ms: figure(
      seen.map(([, , p99]) => p99),
      2,
    ),
  };
}
