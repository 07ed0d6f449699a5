/** One measurement: a workload on its own cluster. */
import { execFileSync } from 'node:child_process';
import { cpus, totalmem } from 'node:os';
import { progress } from '../test/support/harness/command';
import { balancers, failover } from './failover';
import { flood } from './flood';
import { http } from './http';
import { BenchCluster } from './lib/cluster';
import type { Figures, Workload, WorkloadSettings } from './lib/workload';
import { peers } from './peers';
import { compare } from './peers/table';
import { delivery, posting } from './posting';
import type { Result } from './result';

/** The workloads that `--workload` can select. */
export const WORKLOADS: Readonly<Record<string, Workload>> = {
  throughput: posting,
  latency: posting,
  delivery,
  failover,
  balancers,
  flood,
  http,
};

/** The workloads that post at a fixed rate, however many posts are unacknowledged. */
const PACED: readonly string[] = ['flood'];

export interface Measurement extends Omit<WorkloadSettings, 'warmUpSeconds' | 'progress'> {
  readonly servers: number;
  readonly storage: 'disk' | 'memory';
  readonly workload: string;
  /** Also measures other systems, such as etcd. */
  readonly peers?: boolean;
}

const WARM_UP_SECONDS = 3;
/** The latency workload needs a long warm-up: the JIT compiler settles only after about 12,000 posts, and they are sent one at a time. */
const LATENCY_WARM_UP_SECONDS = 25;

/** Runs one measurement, and removes its processes and folders afterwards. */
export async function measure(measurement: Measurement): Promise<Result> {
  const { workload, servers, storage, clients, rooms, window, size, runs, kills } = measurement;
  const warmUpSeconds = workload === 'latency' ? LATENCY_WARM_UP_SECONDS : WARM_UP_SECONDS;
  const settings = { ...measurement, warmUpSeconds, progress };
  const figures = await ofProduct(measurement, settings);
  const beside = measurement.peers ? compare(figures, await peers(settings)) : undefined;
  progress('');
  return {
    workload,
    servers,
    storage,
    clients,
    ...(!PACED.includes(workload) && { rooms, window }),
    size,
    ...figures,
    ...(beside && { peers: beside }),
    runs: workload === 'failover' || workload === 'balancers' ? kills : runs,
    ...measuredHere(),
  };
}

/** Describes the measured commit and the machine that ran the measurement. */
export function measuredHere(): { readonly commit: string; readonly machine: string } {
  const machine = `${cpus().length} cores, ${Math.round(totalmem() / 2 ** 30)} GiB, node ${process.version}`;
  return { commit: commit(), machine };
}

async function ofProduct(
  { workload: name, servers, storage, size }: Measurement,
  settings: WorkloadSettings,
): Promise<Figures> {
  const workload = WORKLOADS[name];
  if (!workload) throw new Error(`no workload ${name}`);
  progress('starting a cluster');
  const started = await BenchCluster.start({
    servers,
    balancers: name === 'balancers' ? 2 : 1,
    storage,
    textBytes: size,
    isUnlimited: name === 'http',
  });
  try {
    return await Promise.race([workload(started, settings), started.broken]);
  } finally {
    await started.stop();
  }
}

function commit(): string {
  try {
    return execFileSync('git', ['rev-parse', '--short', 'HEAD'], { stdio: ['ignore', 'pipe', 'ignore'] })
      .toString()
      .trim();
  } catch {
    return 'unknown';
  }
}
