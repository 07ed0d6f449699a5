/** Measures continuous posting over several runs, in the same way for Synod and for other systems. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Figure, figure, quantile } from '../../test/support/harness/figures';

export interface SustainedSettings {
  /** The size of a post, in bytes. */
  readonly size: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly runs: number;
  readonly progress: (text: string) => void;
}

/** A running load, with its measurements since the last `reset`. */
export interface Posting {
  reset(): void;
  /** The time until the acknowledgement, in milliseconds, for each acknowledged post. */
  latenciesMs(): readonly number[];
  deliveries(): number;
  /** The servers' CPU time so far. @throws if a server has exited */
  serverCpuMs(): number;
  /** The average disk writes per server so far; NaN if unknown. */
  writtenBytes?(): number;
}

export interface Sustained {
  readonly postsPerSec: Figure;
  readonly p50Ms: Figure;
  readonly p99Ms: Figure;
  readonly deliveriesPerSec: Figure;
  readonly serverCpuSecPer100k: Figure;
  readonly diskBytesPerByte?: Figure;
}

/** Measures the throughput, latency and cost of a load over several runs. The load (`posting`) must already be running. */
export async function measureSustained(posting: Posting, settings: SustainedSettings): Promise<Sustained> {
  settings.progress('warming up');
  await sleep(settings.warmUpSeconds * 1000);
  const runs: Awaited<ReturnType<typeof watch>>[] = [];
  for (let run = 1; run <= settings.runs; run += 1) {
    settings.progress(`run ${run} of ${settings.runs}`);
    runs.push(await watch(posting, settings));
  }
  const of = (name: keyof (typeof runs)[number], digits: number) => {
    return figure(
      runs.map((run) => run[name]),
      digits,
    );
  };
  return {
    postsPerSec: of('posts', 0),
    p50Ms: of('p50', 2),
    p99Ms: of('p99', 2),
    deliveriesPerSec: of('deliveries', 0),
    serverCpuSecPer100k: of('cpu', 2),
    ...(runs.every(({ disk }) => disk >= 0) && { diskBytesPerByte: of('disk', 2) }),
  };
}

async function watch(posting: Posting, { seconds: forSeconds, size }: SustainedSettings) {
  posting.reset();
  const written = () => posting.writtenBytes?.() ?? Number.NaN;
  const startedAt = performance.now();
  const cpuBefore = posting.serverCpuMs();
  const writtenBefore = written();
  await sleep(forSeconds * 1000);
  const seconds = (performance.now() - startedAt) / 1000;
  const cpuMs = posting.serverCpuMs() - cpuBefore;
  const writtenBytes = written() - writtenBefore;
  // The clients run in this process, and are blocked during the sort. So use a typed array, which sorts millions of values quickly.
  const latencies = Float64Array.from(posting.latenciesMs()).sort();
  return {
    posts: latencies.length / seconds,
    deliveries: posting.deliveries() / seconds,
    p50: quantile(latencies, 0.5),
    p99: quantile(latencies, 0.99),
    // The factor 100 converts milliseconds per post into seconds per 100,000 posts.
    cpu: (100 * cpuMs) / latencies.length,
    disk: writtenBytes / (latencies.length * size),
  };
}
