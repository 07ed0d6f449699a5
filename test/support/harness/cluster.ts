/** A real cluster for end-to-end tests, with processes on free ports and data in a temporary folder that is deleted when it stops. */
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { statusKeys } from '../../../src/cli/common/security';
import { fetchReport } from '../../../src/cli/maintain/status';
import { votes } from '../../../src/client/text/cluster';
import { loadConfig } from '../../../src/config/load';
import { freshRandom } from '../../../src/lib/machine';
import { createZeroMqTransport } from '../../../src/protocol/transport/zeromq';
import { BIN, PATIENCE_MS } from './constants';
import { JsonClient } from './json-client';
import { freePorts } from './ports';
import { type Launch, RealCluster } from './real-cluster';

/** The polling interval for the logs. */
const LOOK_MS = 100;
/** The polling interval for the status, which costs a handshake with every process. */
const STATUS_MS = 250;

const FAULTY_DISK = path.resolve(__dirname, '../../e2e/faulty-disk.js');
const WRONG_CLOCK = path.resolve(__dirname, '../../faults/chaos/wrong-clock.js');

/** Controls the faults that are injected into one server's disk (test/e2e/faulty-disk.js). */
export class FaultyDisk {
  constructor(readonly file: string) {
    this.does('well');
  }

  /** Sets the disk's behaviour from the next write on: `well`, `slow MILLISECONDS` or `fail CODE`. */
  does(what: string): void {
    // Written atomically, because the server may read the file at any moment.
    writeFileSync(`${this.file}.next`, what);
    renameSync(`${this.file}.next`, this.file);
  }

  /** The number of journal writes so far. */
  get syncs(): number {
    const file = `${this.file}.syncs`;
    return existsSync(file) ? statSync(file).size : 0;
  }
}

export interface ServerReport {
  readonly id: number;
  readonly state: string;
  readonly ballot: string;
  readonly pid: number;
  readonly logId: string;
  readonly committed: number;
  readonly applied: number;
  readonly clients: number;
  readonly digest: string;
  readonly position: number;
}

export interface StatusReport {
  readonly leader: number;
  readonly servers: readonly ServerReport[];
  readonly balancers: readonly StatusReport['balancer'][];
  readonly balancer: {
    readonly phase: string;
    readonly clients: number;
    readonly pid: number;
    readonly connected: readonly number[];
  };
}

export interface ClusterSettings {
  readonly membersInvite?: boolean;
  /** The `synod` executable of another version, to use instead of this build. It also runs `synod init` to write the configuration. */
  readonly bin?: string;
  /** More options for `synod init`. */
  readonly initFlags?: readonly string[];
  readonly servers?: number;
  readonly balancers?: number;
  /** Runs each process under a supervisor that restarts it. */
  readonly supervised?: boolean;
  /** Whether the usual rate limits apply to the test's clients. */
  readonly limited?: boolean;
  /** Whether only people who are invited get in, as after a plain `synod init`. */
  readonly closed?: boolean;
}

export class Cluster extends RealCluster {
  private gatewayCommand: readonly string[] = [];
  readonly config = this.file;
  private readonly clients: JsonClient[] = [];
  private readonly disks = new Map<string, FaultyDisk>();
  private readonly clocks = new Map<string, Record<string, string>>();
  /** Extra command line options by process name, such as `balancer` or `server 1`. They apply from the next start of that process. */
  readonly options = new Map<string, readonly string[]>();
  /** Extra environment variables for each process, by name. */
  readonly environments = new Map<string, NodeJS.ProcessEnv>();

  private constructor(private readonly settings: ClusterSettings) {
    super(mkdtempSync(path.join(tmpdir(), 'synod-e2e-')));
    this.isOpen = !settings.closed;
    this.bin = settings.bin ?? BIN;
  }

  /** Writes a configuration on free ports; starts nothing. */
  static async create(settings: ClusterSettings = {}): Promise<Cluster> {
    const cluster = new Cluster(settings);
    await cluster.init(settings.servers ?? 3, settings.balancers ?? 1, ...(settings.initFlags ?? []));
    cluster.configure((written) => {
      written.limits = settings.limited ? {} : { postsPerSecond: 1_000_000, postBurst: 1_000_000 };
      if (settings.membersInvite) Object.assign(written.limits, { invitationsPerMember: 5 });
    });
    return cluster;
  }

  /** Starts the balancer and all servers, and waits until a leader is there and clients are served. */
  static async start(settings: ClusterSettings = {}): Promise<Cluster> {
    const cluster = await Cluster.create(settings);
    cluster.startAll();
    await cluster.untilServing();
    return cluster;
  }

  protected override launchOf(name: string): Launch {
    const { supervised = false } = this.settings;
    const disk = this.disks.get(name);
    const clock = this.clocks.get(name);
    return {
      supervised,
      env: this.environments.get(name) ?? {},
      flags: this.options.get(name) ?? [],
      ...(disk && { preload: FAULTY_DISK, env: { FAULTY_DISK_FILE: disk.file } }),
      ...(clock && { preload: WRONG_CLOCK, env: clock }),
    };
  }

  /** Opens a gateway for IRC clients. @returns its port */
  async startGateway(...flags: readonly string[]): Promise<number> {
    const port = await freePorts(1);
    this.gatewayCommand = ['gateway', '--port', String(port), ...flags];
    await this.openGateway();
    return port;
  }

  /** Stops the gateway, runs `meanwhile`, and restarts the gateway with the same ports and flags. */
  async restartGateway(signal: 'SIGKILL' | 'SIGTERM', meanwhile?: () => Promise<unknown>): Promise<void> {
    await this.signal('gateway', signal);
    await meanwhile?.();
    await this.openGateway();
  }

  private async openGateway(): Promise<void> {
    this.logs.delete('gateway');
    this.start('gateway', this.gatewayCommand);
    await this.untilLogged('gateway', /gateway is ready/);
  }

  /** All messages of #lobby. */
  async history(): Promise<string> {
    return (await synod(['history', '--config', this.config, '--room', 'lobby'])).stdout;
  }

  /** Injects disk faults into a server, from its next start on. */
  faultyDisk(id: number): FaultyDisk {
    const disk = this.disks.get(`server ${id}`) ?? new FaultyDisk(path.join(this.folder, `disk-${id}`));
    this.disks.set(`server ${id}`, disk);
    return disk;
  }

  /**
   * Lets a test move a server's clocks forward, from its next start on.
   * @param isMonotonicToo if false, only the wall clock moves, so that no timeout expires
   * @returns a function that sets how far the clocks are ahead
   */
  fastClock(id: number, isMonotonicToo = true): (aheadMs: number) => void {
    const file = path.join(this.folder, `clock-${id}`);
    this.clocks.set(`server ${id}`, { WRONG_CLOCK_FILE: file, WRONG_CLOCK_MONOTONIC: isMonotonicToo ? '1' : '' });
    writeFileSync(file, '0');
    return (aheadMs) => {
      writeFileSync(`${file}.next`, String(aheadMs));
      renameSync(`${file}.next`, file);
    };
  }

  client(nick: string, ...flags: string[]): JsonClient {
    // Joining by link stores a key in the user's data folder, so use a private one that other tests do not see.
    const env = flags.some((flag) => flag.includes('#join=')) ? { XDG_DATA_HOME: this.folder } : {};
    const client = new JsonClient(this.config, nick, flags, this.bin, env);
    this.clients.push(client);
    return client;
  }

  async status(): Promise<StatusReport> {
    const { stdout } = await synod(['status', '--config', this.config, '--json']);
    return JSON.parse(stdout) as StatusReport;
  }

  /** Fetches the status in this process, because starting `synod status` for each poll is too slow. */
  private async fetchReport(): Promise<StatusReport> {
    const config = loadConfig(this.config);
    const keys = statusKeys(config);
    const { security } = keys;
    security.unfollow();
    const transport = createZeroMqTransport({ limits: config.limits.transport, random: freshRandom(), security });
    return (await fetchReport(config, transport, keys).finally(() => transport.close())) as unknown as StatusReport;
  }

  /** Polls the cluster's status until it satisfies `wanted`. */
  async until(wanted: (status: StatusReport) => boolean, what: string): Promise<StatusReport> {
    const deadline = Date.now() + PATIENCE_MS;
    for (;;) {
      const status = await this.fetchReport();
      if (wanted(status)) return status;
      if (Date.now() > deadline) {
        throw new Error(`never came to be: ${what}\n${JSON.stringify(status)}\n${this.showLogs()}`);
      }
      await new Promise((resolve) => setTimeout(resolve, STATUS_MS));
    }
  }

  untilServing(): Promise<StatusReport> {
    return this.until(({ leader, balancer }) => leader !== 0 && balancer.phase === 'serving', 'a serving cluster');
  }

  /** Starts a balancer and waits until it serves. */
  async addBalancer(id: number): Promise<void> {
    this.startBalancer(id);
    await this.until(({ balancers }) => balancers[id - 1]?.phase === 'serving', `balancer ${id}`);
  }

  /** Waits until all servers vote, and have the same log and state. */
  untilEqual(): Promise<StatusReport> {
    return this.until(
      ({ servers }) =>
        servers.every(votes) && new Set(servers.map((server) => `${server.position} ${server.digest}`)).size === 1,
      'equal servers',
    );
  }

  /** Waits until the log of a process matches `text`. */
  async untilLogged(name: string, text: RegExp): Promise<void> {
    const deadline = Date.now() + PATIENCE_MS;
    while (!text.test(this.logs.get(name) ?? '')) {
      if (Date.now() > deadline) throw new Error(`${name} never said ${text}\n${this.showLogs()}`);
      await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
    }
  }

  showLogs(): string {
    return [...this.logs].map(([name, text]) => `--- ${name}\n${text.slice(-3000)}`).join('\n');
  }

  override async stop(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.kill()));
    await super.stop();
  }
}

/** Runs a synod command. @returns its output and exit status; never rejects */
export function synod(
  args: readonly string[],
  input = '',
  env: NodeJS.ProcessEnv = process.env,
  bin = BIN,
): Promise<{ stdout: string; stderr: string; status: number }> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [bin, ...args], { env, maxBuffer: 2 ** 26 }, (error, stdout, stderr) => {
      resolve({ stdout, stderr, status: error ? Number(error.code ?? 1) : 0 });
    });
    child.stdin?.end(input);
  });
}
