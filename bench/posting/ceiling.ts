/**
 * The ceiling is the best possible result: bare sockets in Synod's topology, with the same post size, encryption and
 * syncs, and nothing else. It is measured in the same run as Synod, on the same machine.
 * docs/explanation/performance.md says what Synod does beyond that.
 */
import { type ChildProcess, fork } from 'node:child_process';
import path from 'node:path';
import { curveKeyPair, Dealer } from 'zeromq';
import { defaultLimits } from '../../src/config/limits';
import type { KeyPair } from '../../src/protocol/transport/security';
import { freePorts } from '../../test/harness/ports';
import { removeFolder, temporaryFolder } from '../lib/folders';
import { measureSustained } from '../lib/sustained';
import { cpuMsOf } from '../lib/usage';
import type { Figures, WorkloadSettings } from '../lib/workload';
import {
  ACKNOWLEDGED,
  address,
  BOTH,
  type CeilingPart,
  connectingOptions,
  DELIVERED,
  HELLO,
  listen,
  POSTS,
  postBytes,
} from './ceiling-parts';

export interface CeilingSettings extends WorkloadSettings {
  readonly servers: number;
  readonly storage: 'disk' | 'memory';
}

/** Measures the ceiling in the same way as Synod. */
export async function ceiling(settings: CeilingSettings): Promise<Figures> {
  const parts = await CeilingCluster.start(settings);
  try {
    const clients = Array.from({ length: settings.clients }, () => new CeilingClient(parts, settings));
    await Promise.all(clients.map((client) => client.online));
    for (const client of clients) client.post(settings.window);
    const seen = await measureSustained(
      {
        reset: () => {
          for (const client of clients) client.reset();
        },
        latenciesMs: () => clients.flatMap((client) => client.latenciesMs),
        deliveries: () => clients.reduce((sum, client) => sum + client.deliveries, 0),
        serverCpuMs: () => parts.serverCpuMs(),
      },
      { ...settings, progress: (text) => settings.progress(`ceiling: ${text}`) },
    );
    for (const client of clients) client.close();
    return {
      ceilingPostsPerSec: seen.postsPerSec,
      ceilingP50Ms: seen.p50Ms,
      ceilingP99Ms: seen.p99Ms,
      ...(isShared(settings) && { ceilingDeliveriesPerSec: seen.deliveriesPerSec }),
      ceilingServerCpuSecPer100k: seen.serverCpuSecPer100k,
    };
  } finally {
    parts.stop();
  }
}

/** Whether clients share rooms, so that posts are delivered to all of them, and not only acknowledged. */
function isShared({ rooms, clients }: CeilingSettings): boolean {
  return rooms < clients;
}

class CeilingCluster {
  private readonly children: ChildProcess[] = [];
  /** Set if a process has exited unexpectedly. */
  private failure: Error | undefined;
  private readonly folder = temporaryFolder('ceiling');

  private constructor(
    private readonly settings: CeilingSettings,
    readonly basePort: number,
    readonly keys: KeyPair,
  ) {}

  static async start(settings: CeilingSettings): Promise<CeilingCluster> {
    const cluster = new CeilingCluster(settings, await freePorts(2 + 2 * settings.servers), curveKeyPair());
    const balancer = cluster.fork('balancer', 0);
    const ready = new Promise((resolve, reject) => {
      balancer.once('message', resolve);
      for (let id = 1; id <= settings.servers; id += 1) cluster.fork('server', id);
      for (const child of cluster.children) {
        child.once('exit', () => {
          cluster.failure = new Error('a part of the ceiling ended');
          reject(cluster.failure);
        });
      }
    });
    await ready.catch((error) => {
      cluster.stop();
      throw error;
    });
    return cluster;
  }

  /** The servers' CPU time so far. @throws if a process has exited */
  serverCpuMs(): number {
    if (this.failure) throw this.failure;
    return this.children.slice(1).reduce((sum, { pid }) => sum + cpuMsOf(pid as number), 0);
  }

  stop(): void {
    for (const child of this.children) child.kill('SIGKILL');
    removeFolder(this.folder);
  }

  private fork(role: CeilingPart['role'], id: number): ChildProcess {
    const { servers, storage } = this.settings;
    const deliver = isShared(this.settings);
    const { pipelineRounds, batchBytes } = defaultLimits().paxos;
    const child = fork(path.join(__dirname, 'ceiling-parts.ts'), {
      execArgv: ['-r', 'ts-node/register/transpile-only'],
    });
    const file = storage === 'disk' ? path.join(this.folder, `log-${id}`) : undefined;
    const { basePort, keys } = this;
    child.send({ role, id, servers, basePort, keys, file, pipelineRounds, batchBytes, deliver } satisfies CeilingPart);
    this.children.push(child);
    return child;
  }
}

/** A client that keeps its window full. */
class CeilingClient {
  latenciesMs: number[] = [];
  deliveries = 0;
  readonly online: Promise<void>;
  private readonly dealer: Dealer;
  /** When each of the posts under way was sent, oldest first. */
  private sentAt: number[] = [];
  private oldest = 0;
  private readonly route = Buffer.from([POSTS, 0, 0, 0, 0]);

  constructor(
    { basePort, keys }: CeilingCluster,
    private readonly settings: CeilingSettings,
  ) {
    this.dealer = new Dealer({ ...connectingOptions(keys), ...BOTH });
    this.dealer.connect(address(basePort, 0));
    void this.dealer.send([Buffer.from([HELLO, 0, 0, 0, 0]), Buffer.alloc(4)]);
    this.online = new Promise((resolve) => {
      void listen(this.dealer, ([route, payload]) => {
        if (route?.[0] === HELLO) resolve();
        else if (route?.[0] === ACKNOWLEDGED && payload) this.onAcknowledged(payload);
        else if (route?.[0] === DELIVERED && payload) this.deliveries += postBytes(payload) / settings.size;
      });
    });
  }

  post(count: number): void {
    const now = performance.now();
    for (let post = 0; post < count; post += 1) this.sentAt.push(now);
    void this.dealer.send([this.route, Buffer.alloc(count * this.settings.size, 'x')]);
  }

  reset(): void {
    this.latenciesMs = [];
    this.deliveries = 0;
  }

  close(): void {
    this.dealer.close();
  }

  private onAcknowledged(payload: Buffer): void {
    if (this.dealer.closed) return; // Frames that were already read still arrive after closing.
    const count = payload.readUInt32BE(0) / this.settings.size;
    const now = performance.now();
    for (let post = 0; post < count; post += 1)
      this.latenciesMs.push(now - (this.sentAt[this.oldest + post] as number));
    this.oldest += count;
    if (this.oldest > 10_000) {
      this.sentAt = this.sentAt.slice(this.oldest);
      this.oldest = 0;
    }
    // The socket may have been closed in the middle of a burst of frames.
    if (!this.dealer.closed) this.post(count);
  }
}
