/** Runs a whole cluster in this process, on real sockets. It can drop published messages to simulate a lossy network. */

import { type RunningBalancer, runBalancer } from '../../../src/balancer/process';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { fetchReport } from '../../../src/cli/maintain/status';
import { Client } from '../../../src/client/session/client';
import type { ClientEvent } from '../../../src/client/session/events';
import {
  DEFAULT_LIMITS,
  DEFAULT_TIMEOUTS,
  type LimitSettings,
  type Limits,
  limitsOf,
} from '../../../src/config/limits';
import type { ClusterConfig } from '../../../src/config/schema';
import { createLogger } from '../../../src/lib/log';
import { thisMachine } from '../../../src/lib/machine';
import { seededRandom } from '../../../src/lib/prng';
import type { Transport } from '../../../src/protocol/transport/transport';
import { type RunningServer, runServer } from '../../../src/server/process';
import { memoryStorage } from '../../../src/store/journal/server-storage';
import type { Storage } from '../../../src/store/journal/storage';
import type { ClusterReport } from '../../../src/tools/monitor/checks';
import { freeAddress, PATIENCE_MS } from '../../support/harness/until';
import { person } from '../../support/people';
import { createTestTransport } from '../protocol/transport/limits';
import { type LossPolicy, type LossyTransport, lossyTransport } from '../protocol/transport/lossy';
import { memoryIndex } from '../store/search/in-memory';

const NEVER_MS = 3_600_000;

/** Disables the silence timeouts. With a single server there is nothing to fail over to, and silence only means a slow machine. */
function withoutSilenceTimeouts(limits: Limits): Limits {
  return {
    ...limits,
    balancer: { ...limits.balancer, deadAfterMs: NEVER_MS, clientDeadAfterMs: NEVER_MS },
    client: { ...limits.client, silenceMs: NEVER_MS },
  };
}

export class LocalCluster {
  readonly log = createLogger('test', 'error', (line) => process.stderr.write(line));
  private readonly servers: RunningServer[] = [];
  private readonly clients: Client[] = [];
  private balancer: RunningBalancer | undefined;
  readonly transports: LossyTransport[] = [];
  private readonly clientTransport: Transport = createTestTransport();

  private constructor(readonly config: ClusterConfig) {}

  static async start(
    size: number,
    policy: (server: number) => LossPolicy,
    storageOf: (server: number) => Storage = () => memoryStorage(),
    settings: Partial<LimitSettings> = {},
    access = OPEN_TO_ALL,
  ): Promise<LocalCluster> {
    const addresses = await Promise.all(Array.from({ length: 2 + 2 * size }, () => freeAddress()));
    const next = () => addresses.pop() as string;
    const limits = limitsOf(DEFAULT_TIMEOUTS, {
      ...DEFAULT_LIMITS,
      postsPerSecond: 1_000_000,
      postBurst: 1_000_000,
      ...settings,
    });
    const config: ClusterConfig = {
      file: 'test',
      cluster: 'test',
      servers: Array.from({ length: size }, (_, index) => ({ id: index + 1, pub: next(), rep: next(), dataDir: '' })),
      founders: Array.from({ length: size }, (_, index) => index + 1),
      balancers: [{ id: 1, clients: next(), servers: next() }],
      storage: 'memory',
      maxBackupAgeHours: 0,
      scrubHours: 24,
      pagers: [],
      keys: '',
      access,
      limits: {
        ...(size === 1 ? withoutSilenceTimeouts(limits) : limits),
        // A tiny part size makes even a small test chat split its snapshots into several parts.
        server: { ...limits.server, snapshotPartBytes: 100 },
      },
    };
    const cluster = new LocalCluster(config);
    const { log } = cluster;
    cluster.balancer = await runBalancer({ config, transport: createTestTransport(), machine: thisMachine, log });
    for (const { id } of config.servers) {
      const transport = lossyTransport(createTestTransport(), policy(id));
      cluster.transports.push(transport);
      const random = seededRandom(id);
      const storage = storageOf(id);
      cluster.servers.push(
        await runServer({ config, id, storage, index: memoryIndex(), transport, machine: thisMachine, random, log }),
      );
    }
    return cluster;
  }

  client(nick: string, onEvent: (event: ClientEvent) => void): Client {
    const client = new Client({
      endpoints: this.config.balancers.map(({ clients }) => clients),
      cluster: 'test',
      nick,
      signer: person(this.clients.length),
      device: 'test',
      history: 0,
      limits: this.config.limits.client,
      transport: this.clientTransport,
      machine: thisMachine,
      onEvent,
    });
    this.clients.push(client);
    return client;
  }

  /** Polls the cluster status until the condition holds. */
  async until(what: string, wanted: (report: ClusterReport) => boolean): Promise<ClusterReport> {
    const deadline = performance.now() + PATIENCE_MS;
    for (;;) {
      const report = await fetchReport(this.config, this.clientTransport);
      if (wanted(report)) return report;
      if (performance.now() > deadline) throw new Error(`never came to be: ${what}\n${JSON.stringify(report)}`);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }

  async stop(): Promise<void> {
    for (const client of this.clients) client.dispose();
    await Promise.all(this.servers.map((server) => server.close()));
    await this.balancer?.close();
    await this.clientTransport.close();
  }
}
