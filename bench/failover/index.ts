/** Measures how long users wait when the leader or a balancer is lost. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterReport } from '../../src/tools/monitor/checks';
import { figure } from '../../test/support/harness/figures';
import type { BenchCluster } from '../lib/cluster';
import { Load } from '../lib/load';
import { verified } from '../lib/verify';
import type { Figures, WorkloadSettings } from '../lib/workload';

/** Repeatedly kills or freezes the leader under load, and measures how long no post is acknowledged. */
export async function failover(cluster: BenchCluster, settings: WorkloadSettings): Promise<Figures> {
  const load = await Load.online(cluster.client, { ...settings, name: 'bench' });
  load.start(settings.window);
  await sleep(settings.warmUpSeconds * 1000);
  const killed = await gapsWithout(cluster, load, settings, {
    name: 'kill',
    take: (leader) => cluster.signal(`server ${leader}`, 'SIGKILL'),
    giveBack: (leader) => cluster.startServer(leader),
  });
  const stopped = await gapsWithout(cluster, load, settings, {
    name: 'stop',
    take: (leader) => cluster.signal(`server ${leader}`, 'SIGSTOP'),
    giveBack: (leader) => cluster.signal(`server ${leader}`, 'SIGCONT'),
  });
  await cluster.until(isWhole);
  await load.finish();
  load.dispose();
  return {
    verified: await verified(cluster, load.told, settings),
    longestGapMs: figure(killed.ofAll),
    clientGapMs: figure(killed.ofClients),
    stoppedGapMs: figure(stopped.ofAll),
    stoppedClientGapMs: figure(stopped.ofClients),
  };
}

/** Like `failover`, but the fault hits the busier of two balancers. */
export async function balancers(cluster: BenchCluster, settings: WorkloadSettings): Promise<Figures> {
  const load = await Load.online(cluster.client, { ...settings, name: 'bench' });
  load.start(settings.window);
  await sleep(settings.warmUpSeconds * 1000);
  const gapAfter = async (signal: NodeJS.Signals) => {
    const { ofClients } = await gapsWithout(cluster, load, settings, {
      name: signal,
      whom: (report) => report.balancers.find((one) => 'pid' in one && 2 * one.clients >= settings.clients)?.id ?? 0,
      take: (id) => cluster.signal(cluster.nameOf('balancer', id), signal),
      giveBack: (id) =>
        signal === 'SIGSTOP' ? cluster.signal(cluster.nameOf('balancer', id), 'SIGCONT') : cluster.startBalancer(id),
      // Measure a frozen balancer only once. After a balancer has been silent, clients use a longer timeout for a while, which would
      // distort a second measurement.
      ...(signal === 'SIGSTOP' && { times: 1 }),
    });
    return figure(ofClients);
  };
  const gaps = {
    clientGapMs: await gapAfter('SIGKILL'),
    endedClientGapMs: await gapAfter('SIGTERM'),
    stoppedClientGapMs: await gapAfter('SIGSTOP'),
  };
  await load.finish();
  load.dispose();
  return { verified: await verified(cluster, load.told, settings), ...gaps };
}

/** How a process is stopped and brought back. */
interface Loss {
  readonly name: string;
  /** Chooses the ID of the process to stop, by default the leader. `times` is how often to stop one, by default the `kills` setting. */
  readonly whom?: (report: ClusterReport) => number;
  readonly times?: number;
  readonly take: (id: number) => void;
  readonly giveBack: (id: number) => void;
}

interface Gaps {
  /** For each fault, the longest time in which no client got an acknowledgement. */
  readonly ofAll: readonly number[];
  /** For each fault, the longest wait of any single client. */
  readonly ofClients: readonly number[];
}

async function gapsWithout(cluster: BenchCluster, load: Load, settings: WorkloadSettings, loss: Loss): Promise<Gaps> {
  const ofAll: number[] = [];
  const ofClients: number[] = [];
  const { whom = ({ leader }: ClusterReport) => leader, times: all = settings.kills } = loss;
  for (let time = 1; time <= all; time += 1) {
    settings.progress(`${loss.name} ${time} of ${all}`);
    const id = whom(await cluster.until((report) => whom(report) !== 0 && isWhole(report)));
    load.reset();
    const takenAt = performance.now();
    loss.take(id);
    await acknowledgedBy(load, takenAt);
    // Put the time of the fault before each client's acknowledgement times, so that the wait for the first acknowledgement counts as a gap.
    const times = load.posters.map((poster) => [takenAt, ...poster.ackTimesMs]);
    ofAll.push(longestGap(times.flat().sort((a, b) => a - b)));
    ofClients.push(Math.max(...times.map(longestGap)));
    loss.giveBack(id);
  }
  return { ofAll, ofClients };
}

/** Whether every server is up, has caught up and is in the same ballot, and every balancer serves. */
function isWhole({ servers, balancers }: ClusterReport): boolean {
  if (balancers.some(({ phase }) => phase !== 'serving')) return false;
  const ballots = servers.map((server) => {
    return 'ballot' in server && (server.state === 'leader' || server.state === 'follower') ? server.ballot : '';
  });
  return ballots[0] !== '' && new Set(ballots).size === 1;
}

/** Waits until all clients get acknowledgements again, and for one more second. */
async function acknowledgedBy(load: Load, sinceMs: number): Promise<void> {
  const all = () => load.posters.every(({ ackTimesMs }) => (ackTimesMs[ackTimesMs.length - 1] ?? 0) > sinceMs + 100);
  const deadline = performance.now() + 60_000;
  do {
    await sleep(1000);
    if (performance.now() > deadline) throw new Error('posts did not go on in a minute');
  } while (!all());
  await sleep(1000);
}

export function longestGap(times: readonly number[]): number {
  let longest = 0;
  for (let index = 1; index < times.length; index += 1) {
    longest = Math.max(longest, (times[index] as number) - (times[index - 1] as number));
  }
  return longest;
}
