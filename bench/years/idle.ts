/** Waits for the background work of a cluster's servers. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BenchCluster } from '../lib/cluster';
import { cpuMsOf, isBusy } from '../lib/usage';

/** A server begins to build or check its search index at most this long after it starts. */
const INDEX_DELAY_MS = 6000;
/** An idle server uses less CPU time than this in a second. */
const IDLE_CPU_MS = 60;

/** Waits until servers that have just started have built or checked their search index. */
export async function untilIndexed(cluster: BenchCluster): Promise<void> {
  await sleep(INDEX_DELAY_MS);
  await untilIdle(cluster);
}

/**
 * Waits until all servers have been idle for one second. Low CPU time is not enough, because on a busy machine the search index's thread
 * may have work but get almost no CPU time. So this also checks the state of the threads.
 */
export async function untilIdle(cluster: BenchCluster): Promise<void> {
  const before = pidsOf(cluster).map((pid) => ({ pid, cpuMs: cpuMsOf(pid) }));
  let alwaysBusy = pidsOf(cluster);
  for (let sample = 0; sample < 10; sample += 1) {
    alwaysBusy = alwaysBusy.filter(isBusy);
    await sleep(100);
  }
  if (alwaysBusy.length > 0 || before.some(({ pid, cpuMs }) => cpuMsOf(pid) - cpuMs > IDLE_CPU_MS))
    await untilIdle(cluster);
}

export function pidsOf(cluster: BenchCluster): readonly number[] {
  return cluster.serverIds.map((id) => cluster.pidOf(`server ${id}`));
}
