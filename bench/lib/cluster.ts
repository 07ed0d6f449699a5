/**
 * A private cluster for a measurement, with real processes and fresh data folders. Stopping it ends the processes and deletes the folders.
 */

import { statusKeys } from '../../src/cli/common/security';
import { fetchReport } from '../../src/cli/maintain/status';
import { DEFAULT_LIMITS } from '../../src/config/limits';
import { loadConfig } from '../../src/config/load';
import type { ClusterConfig } from '../../src/config/schema';
import { seededRandom } from '../../src/lib/prng';
import { keyOfSeed, signerOfKey } from '../../src/lib/secret-keys';
import { KEY_BYTES, keyText, type Signer } from '../../src/lib/signer';
import type { Transport } from '../../src/protocol/transport/transport';
import { createZeroMqTransport } from '../../src/protocol/transport/zeromq';
import type { ClusterReport, ServerReport } from '../../src/tools/monitor/checks';
import { type End, type Launch, RealCluster } from '../../test/support/harness/real-cluster';
import { clientsOf, type NewClient } from './client';
import { temporaryFolder } from './folders';
import { newSigner } from './signer';
import { cpuMsOf, residentMbOf, writtenBytesOn } from './usage';

const START_MS = 300_000;
/** The number of distinct people that clients log in as. */
const PEOPLE = 256;
/** The default polling interval for the status. */
const LOOK_MS = 50;

export interface ClusterSettings {
  readonly servers: number;
  readonly balancers?: number;
  readonly storage: 'disk' | 'memory';
  /** The maximum size of a post, if the default is too small. */
  readonly textBytes?: number;
  /** Turns off rate limits for everybody, including bots, whose keys are not known beforehand. */
  readonly isUnlimited?: boolean;
  /** The `synod` executable to run, if another version than this build is measured. */
  readonly bin?: string;
}

export class BenchCluster extends RealCluster {
  // The next four fields are assigned by `BenchCluster.create`, not by the constructor.
  config!: ClusterConfig;
  private transport!: Transport;
  /** Creates a client in this process. Each call uses the next test account, and these accounts have no rate limit. */
  client!: NewClient;
  /** The public key of the account that the first client logs in with. */
  firstKey!: string;
  /** The process that exited unexpectedly, if any. */
  private failure: string | undefined;
  private onBroken: (error: Error) => void = () => {};
  /** Rejects when a process exits unexpectedly. */
  readonly broken = new Promise<never>((_, reject) => {
    this.onBroken = reject;
  });

  private constructor() {
    super(temporaryFolder('bench'));
    this.broken.catch(() => {}); // Avoids an unhandled rejection if nothing awaits it.
  }

  /** Starts all processes and waits until clients are served. */
  static async start(settings: ClusterSettings): Promise<BenchCluster> {
    const cluster = await BenchCluster.create(settings);
    await cluster.serve();
    return cluster;
  }

  /** Writes the configuration, without starting any process. */
  static async create({
    servers,
    balancers = 1,
    storage,
    textBytes = 0,
    isUnlimited,
    bin,
  }: ClusterSettings): Promise<BenchCluster> {
    const cluster = new BenchCluster();
    cluster.bin = bin ?? cluster.bin;
    const people = Array.from({ length: PEOPLE }, newSigner);
    // Give the first client a fixed key, so that chat data generated for that key in an earlier benchmark run can be reused.
    people[1] = signerOfKey(keyOfSeed(new Uint8Array(KEY_BYTES)));
    const unlimited = people.map(({ key }) => keyText(key));
    await cluster.init(servers, balancers, `--storage=${storage}`, `--admin=${unlimited[0]}`);
    cluster.configure((written) => {
      written.people = { ...written.people, unlimited, anonymousUsers: true };
      written.limits.textBytes = Math.max(DEFAULT_LIMITS.textBytes, textBytes);
      if (isUnlimited) Object.assign(written.limits, { postsPerSecond: 1_000_000, postBurst: 1_000_000 });
    });
    const config = loadConfig(cluster.file);
    const { security } = statusKeys(config);
    const transport = createZeroMqTransport({ limits: config.limits.transport, random: seededRandom(1), security });
    let clients = 0;
    const client = clientsOf(config, transport, () => people[++clients % people.length] as Signer);
    cluster.config = config;
    cluster.transport = transport;
    cluster.client = client;
    cluster.firstKey = unlimited[1] as string;
    return cluster;
  }

  /** Starts all processes and waits until clients are served. */
  async serve(): Promise<void> {
    this.startAll();
    await this.until(
      ({ leader, balancer, servers: all }) =>
        leader !== 0 &&
        balancer.phase === 'serving' &&
        all.every(({ state }) => state === 'leader' || state === 'follower'),
    );
  }

  /** The CPU time of the balancer and of the servers so far. */
  cpuMs(): { readonly balancer: number; readonly servers: number } {
    const servers = this.config.servers.reduce((sum, { id }) => sum + cpuMsOf(this.pidOf(`server ${id}`)), 0);
    return { balancer: cpuMsOf(this.pidOf('balancer')), servers };
  }

  /** The bytes written to disk so far, averaged over the servers; NaN if the kernel does not report them. */
  writtenBytes(): number {
    return writtenBytesOn(this.folder) / this.config.servers.length;
  }

  /** Resident memory of the balancer. */
  balancerMb(): number {
    return residentMbOf(this.pidOf('balancer'));
  }

  /** Resident memory of the balancer and all servers together. */
  totalMb(): number {
    return this.config.servers.reduce(
      (sum, { id }) => sum + residentMbOf(this.pidOf(`server ${id}`)),
      this.balancerMb(),
    );
  }

  /** The highest ballot number. Its increase over time counts the elections. */
  async ballots(): Promise<number> {
    const { servers } = await this.status();
    return Math.max(...servers.map((server) => ('ballot' in server ? Number.parseInt(server.ballot, 10) : 0)));
  }

  status(): Promise<ClusterReport> {
    return fetchReport(this.config, this.transport);
  }

  /** Polls the cluster's status until it satisfies `wanted`. */
  async until(wanted: (report: ClusterReport) => boolean, lookMs = LOOK_MS): Promise<ClusterReport> {
    const deadline = performance.now() + START_MS;
    for (;;) {
      const report = await this.status();
      if (this.failure) throw new Error(this.failure);
      if (wanted(report)) return report;
      if (performance.now() > deadline) throw new Error(`the cluster did not come to be: ${JSON.stringify(report)}`);
      await new Promise((resolve) => setTimeout(resolve, lookMs));
    }
  }

  /** Waits until all servers have the same state. @returns its position and digest */
  async untilEqual(): Promise<string> {
    const { servers } = await this.until((report) => {
      return report.servers.every((server) => 'pid' in server) && new Set(report.servers.map(stateOf)).size === 1;
    });
    return stateOf(servers[0] as ServerReport);
  }

  override async stop(): Promise<void> {
    await super.stop();
    await this.transport.close();
  }

  protected override launchOf(): Launch {
    return { env: { SYNOD_LOG: 'error' }, log: 'inherit' };
  }

  protected override onUnexpectedEnd(name: string, end: End): void {
    this.failure = `${name} ended with ${end}`;
    this.onBroken(new Error(this.failure));
  }
}

function stateOf(server: ServerReport): string {
  return 'pid' in server ? `position ${server.position}, digest ${server.digest}` : server.state;
}
