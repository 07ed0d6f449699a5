/**
 * Measures the failover of another system, such as etcd, for comparison with Synod. Repeatedly kills the leader under load, and measures
 * how long no post is acknowledged.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Figure, figure } from '../../test/support/harness/figures';
import { longestGap } from '../failover';
import type { WorkloadSettings } from '../lib/workload';
import type { PeerNodes } from './nodes';
import { NODES, type PeerClient, type PeerCluster } from './peer';

/** The most times that the leader is killed. It is low, because the nodes of some systems take long to restart. */
const MAX_KILLS = 5;
const RETRY_MS = 10;
/**
 * The interval at which a client sends an extra post, even if it already has the maximum number of posts in flight. Posts that were sent to
 * a dead leader stay in flight until they time out, and block new posts. Without the extra posts, the benchmark would measure that timeout
 * instead of the failover. In etcd, such a post waits for 7 s, even though the same server already confirms newer ones.
 */
const PROBE_EVERY_MS = 50;
const GIVE_UP_MS = 60_000;

export async function failover(
  cluster: PeerCluster,
  nodes: PeerNodes,
  settings: WorkloadSettings,
): Promise<Readonly<Record<string, Figure>>> {
  const kills = Math.min(settings.kills, MAX_KILLS);
  const gaps: number[] = [];
  const clientGaps: number[] = [];
  for (let kill = 1; kill <= kills; kill += 1) {
    settings.progress(`kill ${kill} of ${kills}`);
    const leader = await nodes.until(() => cluster.leader());
    const posters = Array.from(
      { length: settings.clients },
      (_, client) => new Poster(cluster, client, leader + client),
    );
    for (const poster of posters) poster.start(settings.window);
    await sleep(settings.warmUpSeconds * 1000);
    const killedAt = performance.now();
    nodes.kill(leader);
    await acknowledgedBy(posters, killedAt);
    const times = posters.map((poster) => [killedAt, ...poster.ackTimesMs.filter((time) => time > killedAt)]);
    gaps.push(longestGap(times.flat().sort((a, b) => a - b)));
    clientGaps.push(Math.max(...times.map(longestGap)));
    for (const poster of posters) poster.stop();
    nodes.restart(leader);
  }
  return { longestGapMs: figure(gaps), clientGapMs: figure(clientGaps) };
}

/** Waits until all clients get acknowledgements again, and for one more second. */
async function acknowledgedBy(posters: readonly Poster[], sinceMs: number): Promise<void> {
  const all = () => posters.every(({ ackTimesMs }) => (ackTimesMs.at(-1) ?? 0) > sinceMs + 100);
  const deadline = performance.now() + GIVE_UP_MS;
  do {
    await sleep(1000);
    if (performance.now() > deadline) throw new Error('posts did not go on in a minute');
  } while (!all());
  await sleep(1000);
}

/** A client that moves to the next node when it loses its own, and retries failed posts. */
class Poster {
  readonly ackTimesMs: number[] = [];
  private posting = false;
  private probes: NodeJS.Timeout | undefined;
  private connected: Promise<PeerClient> | undefined;

  constructor(
    private readonly cluster: PeerCluster,
    private readonly client: number,
    private node: number,
  ) {}

  start(window: number): void {
    this.posting = true;
    for (let count = 0; count < window; count += 1) void this.keepPosting();
    this.probes = setInterval(() => this.post().catch(() => {}), PROBE_EVERY_MS);
  }

  stop(): void {
    this.posting = false;
    clearInterval(this.probes);
    this.connected?.then((client) => client.close()).catch(() => {});
  }

  private async keepPosting(): Promise<void> {
    while (this.posting) await this.post().catch(() => sleep(RETRY_MS));
  }

  private async post(): Promise<void> {
    const client = await this.open();
    await new Promise<void>((resolve, reject) => {
      client.post((error) => (error ? reject(error) : resolve()));
    });
    this.ackTimesMs.push(performance.now());
  }

  /** Returns the client, after reconnecting to the next node if its connection was lost. */
  private async open(): Promise<PeerClient> {
    const before = this.connected;
    const client = await before?.catch(() => undefined);
    if (client?.isOpen) return client;
    // The first caller to notice reconnects, and the others share that connection.
    if (this.connected === before) {
      client?.close().catch(() => {});
      this.connected = this.cluster.connect(this.client, this.node % NODES);
      this.node += 1;
    }
    return this.connected as Promise<PeerClient>;
  }
}
