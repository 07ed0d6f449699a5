/**
 * The child process for one of the two builds that `--against` compares. It starts a cluster of that build and clients that use that
 * build's code. The clients post only when the parent process asks for it.
 * The parent runs each commit's own version of this file. To stay compatible with older commits, do not move the file, and change the
 * messages between parent and child only by adding to them.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { quantile } from '../../test/support/harness/figures';
import { BenchCluster } from '../lib/cluster';
import { Load } from '../lib/load';

export interface SideSettings {
  readonly servers: number;
  readonly storage: 'disk' | 'memory';
  readonly clients: number;
  readonly rooms: number;
  /** How many unacknowledged posts each client keeps in flight. */
  readonly window: number;
  /** The size of a post, in bytes. */
  readonly size: number;
}

/** A period of posting: a warm-up, and then the measured time. */
export interface Turn {
  readonly warmUpMs: number;
  readonly ms: number;
}

export interface TurnReport {
  /** The number of posts in the turn, including those of the warm-up. */
  readonly posted: number;
  readonly postsPerSec: number;
  readonly deliveriesPerSec: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** Sent once the cluster runs and the clients are in their rooms. */
export interface SideReady {
  /** The servers' process IDs. */
  readonly pids: readonly number[];
}

let cluster: BenchCluster | undefined;
process.once('message', (settings: SideSettings) => void start(settings).then(answer, fail));
// Ignores Ctrl-C, so that this process can clean up. It exits when its parent does.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => {});
process.once('disconnect', () => void Promise.resolve(cluster?.stop()).finally(() => process.exit()));

async function start(settings: SideSettings): Promise<SideReady> {
  cluster = await BenchCluster.create({ ...settings, textBytes: settings.size });
  cluster.broken.catch(fail);
  await cluster.serve();
  // Posts are faster through the leader, so the result of a single client would depend on which server it happens to get. A single-client
  // load therefore uses one client on each server, and these clients post one after the other.
  const loads: Load[] = [];
  while (loads.length < (settings.clients === 1 ? settings.servers : 1)) {
    loads.push(await Load.online(cluster.client, { ...settings, name: `bench${loads.length}` }));
  }
  process.on('message', (turn: Turn) => void post(loads, settings.window, turn).then(answer, fail));
  const { servers } = await cluster.status();
  return { pids: servers.flatMap((server) => ('pid' in server ? [server.pid] : [])) };
}

/** Runs one turn. Resolves when every post has been confirmed and delivered. */
async function post(loads: readonly Load[], window: number, { warmUpMs, ms }: Turn): Promise<TurnReport> {
  let posted = 0;
  let deliveries = 0;
  let seconds = 0;
  let times: readonly number[] = [];
  for (const load of loads) {
    const postedBefore = load.posted;
    load.start(window);
    await sleep(warmUpMs / loads.length);
    load.reset();
    const startedAt = performance.now();
    await sleep(ms / loads.length);
    seconds += (performance.now() - startedAt) / 1000;
    times = times.concat(...load.posters.map(({ latenciesMs }) => latenciesMs));
    deliveries += load.deliveries;
    await load.finish();
    posted += load.posted - postedBefore;
  }
  const latencies = Float64Array.from(times).sort();
  return {
    posted,
    postsPerSec: latencies.length / seconds,
    deliveriesPerSec: deliveries / seconds,
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
  };
}

function answer(message: SideReady | TurnReport): void {
  process.send?.(message);
}

function fail({ message }: Error): void {
  process.stderr.write(`${__filename}: ${message}\n`);
  process.exitCode = 1;
  if (process.connected) process.disconnect?.();
}
