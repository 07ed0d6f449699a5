/** The cluster under test, driven with an operator's commands. Its processes have names like `server-1`, `balancer-1` and `gateway`. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { EXIT } from '../../../src/lib/exit';
import { freePorts } from '../../support/harness/ports';
import { type End, type Launch, RealCluster } from '../../support/harness/real-cluster';
import type { Network } from './network';
import { PATIENCE_S, run, untilNone } from './tools';

/** A low snapshot threshold, so that servers often write and transfer snapshots although the simulated users post slowly. */
const LIMITS = { snapshotBytes: 64 * 1024 };
const WRONG_CLOCK = path.join(__dirname, 'wrong-clock.js');

function idOf(name: string): string {
  return name.replace(/^\D+/, '');
}

/** Extracts the names of the servers whose disk was reverted to an older copy from one problem line of `synod status`. */
function revertedIn(problem: string): readonly string[] {
  return [...problem.matchAll(/the disk of server (\d+) was reverted/g)].map(([, id]) => `server-${id}`);
}

export class Cluster extends RealCluster {
  readonly config = this.file;
  readonly balancers = ['balancer-1', 'balancer-2'];
  gatewayPort = 0;
  /** The URL of the gateway's HTTP API. */
  gatewayUrl = '';
  /** The leader in the latest report of `synod status`. */
  leader = '';
  /** The servers whose data folder a fault has replaced by an older copy, until `synod acknowledge` has cleared the resulting warning. */
  readonly reverted = new Set<string>();
  private problems: readonly string[] = [];
  private gatewayStarts = 0;
  /** Resolves when the gateway that was last killed has exited. */
  gatewayExit: Promise<unknown> = Promise.resolve();
  private reports = 0;
  private lastId = 0;
  private readonly ports = new Set<number>();

  /** If `hosts` is given, each server gets its own network namespace and file system. */
  constructor(
    folder: string,
    private readonly fail: (why: string) => void,
    private readonly hosts?: { readonly network: Network; readonly diskBytes: number },
  ) {
    super(folder);
  }

  get network(): Network {
    if (!this.hosts) throw new Error('there are no namespaces');
    return this.hosts.network;
  }

  get servers(): string[] {
    return this.read().servers.map(({ id }) => `server-${id}`);
  }

  async create(servers: number): Promise<void> {
    await this.init(servers, this.balancers.length);
    this.lastId = servers;
    const config = this.read();
    const addresses = async (name: string) => {
      const { host, port } = await this.addHost(name);
      return [`tcp://${host}:${port}`, `tcp://${host}:${port + 1}`] as const;
    };
    for (const one of config.balancers ?? []) [one.clients, one.servers] = await addresses(`balancer-${one.id}`);
    for (const server of config.servers) [server.pub, server.rep] = await addresses(`server-${server.id}`);
    this.configure((written) => Object.assign(written, config, { limits: LIMITS }));
    for (const balancer of this.balancers) this.restart(balancer);
    for (const server of this.servers) await this.install(server);
    this.watch();
    await this.untilHealthy();
    this.gatewayPort = await this.freePair();
    this.gatewayUrl = `http://127.0.0.1:${this.gatewayPort + 1}`;
    await this.startGateway();
  }

  /** Runs `synod members`, and starts the new servers once it has admitted them. Removed servers must exit by themselves. */
  async changeMembers(action: 'add' | 'remove' | 'replace', leavers: readonly string[], comers: number): Promise<void> {
    const newcomers = Array.from({ length: comers }, (_, at) => `server-${this.lastId + 1 + at}`);
    this.lastId += comers;
    const words = leavers.map(idOf);
    for (const name of newcomers) {
      const { host, port } = await this.addHost(name);
      words.push(`${idOf(name)}=${host}:${port}`);
    }
    for (const name of leavers) this.allow(name, EXIT.removed);
    await this.kill('status');
    await Promise.all([
      this.synod('members', action, ...words, '--timeout', `${PATIENCE_S}`),
      ...newcomers.map(async (name) => {
        await untilNone(() => (this.servers.includes(name) ? [] : [`${name} is not in the configuration`]));
        await this.install(name);
      }),
    ]);
    for (const name of leavers) await this.untilEnded(name);
    this.watch();
  }

  /** Allocates an IP address and two consecutive free ports for a new process. @returns the address and the first port */
  private async addHost(name: string): Promise<{ host: string; port: number }> {
    return { host: (await this.hosts?.network.add(name)) ?? '127.0.0.1', port: await this.freePair() };
  }

  /** Sets up the disk and the clock of a configured server, and starts it. */
  private async install(server: string): Promise<void> {
    if (this.hosts) {
      const data = path.join(this.diskOf(server), 'data');
      mkdirSync(this.diskOf(server));
      await run('mount', ['-t', 'tmpfs', '-o', `size=${this.hosts.diskBytes}`, server, this.diskOf(server)]);
      for (const folder of [data, this.dataOf(server)]) mkdirSync(folder, { recursive: true });
      // Copy the data folder's contents before mounting over it. It holds the permit file without which the cluster cannot be bootstrapped.
      await cp(this.dataOf(server), data, { recursive: true });
      await run('mount', ['--bind', data, this.dataOf(server)]);
    }
    this.setClock(server, 0);
    this.restart(server);
  }

  /** Starts a server or a balancer that is not running. */
  restart(name: string): void {
    if (this.balancers.includes(name)) this.startBalancer(Number(idOf(name)));
    else this.startServer(Number(idOf(name)));
  }

  kill(name: string): Promise<void> {
    return this.signal(name, 'SIGKILL');
  }

  shutDown(name: string): Promise<void> {
    void this.signal(name, 'SIGTERM');
    return this.untilEnded(name);
  }

  untilEnded(name: string): Promise<void> {
    return untilNone(() => (this.endOf(name) === undefined ? [`${name} has not ended`] : []));
  }

  /** The name of a process, which is also that of its network namespace and its log file. */
  override nameOf(kind: string, id: number): string {
    return `${kind}-${id}`;
  }

  protected override launchOf(name: string): Launch {
    const isServer = name.startsWith('server');
    const hasHost = isServer || this.balancers.includes(name);
    return {
      log: { file: this.logOf(name) },
      ...(hasHost && this.hosts && { wrapper: this.hosts.network.enter(name) }),
      ...(isServer && { preload: WRONG_CLOCK, env: { WRONG_CLOCK_FILE: this.clockOf(name) } }),
    };
  }

  protected override onUnexpectedEnd(name: string, end: End): void {
    this.fail(`${name} ended with ${end}: see ${this.logOf(name)}`);
  }

  /** Kills the gateway, and starts it again. */
  async crashGateway(): Promise<void> {
    this.gatewayExit = this.kill('gateway');
    await this.gatewayExit;
    await this.startGateway();
  }

  /** Starts the gateway, and resolves when it is ready. */
  private startGateway(): Promise<void> {
    this.gatewayStarts += 1;
    this.start('gateway', ['gateway', '--port', `${this.gatewayPort}`, '--web-port', `${this.gatewayPort + 1}`]);
    const timesReady = () => readFileSync(this.logOf('gateway'), 'utf8').split('gateway is ready').length - 1;
    return untilNone(() => (timesReady() < this.gatewayStarts ? ['the gateway is not ready'] : []));
  }

  setClock(server: string, aheadMs: number): void {
    writeFileSync(this.clockOf(server), `${aheadMs}`);
  }

  dataOf(server: string): string {
    return this.dataDir(Number(idOf(server)));
  }

  /** The mount point of the server's own small file system, which holds its data folder and which the `full-disk` fault fills. */
  diskOf(server: string): string {
    return path.join(this.folder, `${server}.disk`);
  }

  /** Copies the data folders to the real disk, so that they can be inspected after the namespaces are gone. */
  async keepData(): Promise<void> {
    for (const server of this.servers.filter((one) => existsSync(this.diskOf(one)))) {
      await this.kill(server);
      await run('umount', [this.dataOf(server)]);
      await cp(path.join(this.diskOf(server), 'data'), this.dataOf(server), { recursive: true });
    }
  }

  synod(...args: string[]): Promise<string> {
    return run(process.execPath, [this.bin, ...args, '--config', this.file]);
  }

  /** Starts `synod status --watch` for the servers that are currently configured. */
  private watch(): void {
    const { stdout } = this.start('status', ['status', '--json', '--watch'], 'pipe');
    if (!stdout) return;
    createInterface({ input: stdout }).on('line', (line) => {
      const { leader, problems } = JSON.parse(line);
      if (leader !== 0) this.leader = `server-${leader}`;
      this.problems = problems;
      this.reports += 1;
    });
  }

  /** Waits until `synod status` reports no problem. Warnings about disks that this test has reverted are acknowledged, but no others. */
  async untilHealthy(): Promise<void> {
    await this.untilOnlyReverts();
    const reported = this.problems.flatMap(revertedIn);
    if (reported.length > 0) {
      await this.untilLogged(reported);
      await this.synod('acknowledge');
      await this.untilStatus(() => this.problems);
      for (const server of reported) this.reverted.delete(server);
    }
    // A server creates the folder `damaged` when it discards data that it finds wrong. No chaos fault corrupts data, so that means that its
    // state diverged from the other servers', which is a bug.
    const damaged = this.servers.find((server) => existsSync(path.join(this.dataOf(server), 'damaged')));
    if (damaged) throw new Error(`${damaged} set its data aside: see ${this.logOf(damaged)}`);
  }

  /**
   * Waits until the servers' disk events are in the log. `synod status` shows a disk event at once, but it can be acknowledged only after
   * it was logged. Until then, the server keeps it in a file.
   */
  private untilLogged(servers: readonly string[]): Promise<void> {
    const hasUnlogged = (server: string) => existsSync(path.join(this.dataOf(server), 'incidents'));
    return untilNone(() => servers.filter(hasUnlogged).map((server) => `the incident of ${server} is not in the log`));
  }

  private untilOnlyReverts(): Promise<void> {
    const isExpected = (servers: readonly string[]) =>
      servers.length > 0 && servers.every((one) => this.reverted.has(one));
    return this.untilStatus(() => this.problems.filter((one) => !isExpected(revertedIn(one))));
  }

  private untilStatus(wrong: () => readonly string[]): Promise<void> {
    // The next status report may describe the cluster as it was before this call, so wait for the report after that.
    const fresh = this.reports + 2;
    return untilNone(() => (this.reports < fresh ? ['synod status prints nothing'] : wrong()));
  }

  private async freePair(): Promise<number> {
    for (;;) {
      const port = await freePorts(2);
      if (this.ports.has(port) || this.ports.has(port + 1)) continue;
      this.ports.add(port).add(port + 1);
      return port;
    }
  }

  private logOf(name: string): string {
    return path.join(this.folder, `${name}.log`);
  }

  private clockOf(server: string): string {
    return path.join(this.folder, `${server}.clock`);
  }
}
