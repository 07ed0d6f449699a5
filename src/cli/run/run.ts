/**
 * `synod run`: runs all of a cluster that belongs on this host, each part as a process of its own; a cluster with one server gets one
 * process for all. A process that crashes or is stuck is started again. SIGHUP reloads.
 * While the chat has no operator, the last line of the start is a link for the first one.
 */
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { constants } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterConfig } from '../../config/schema';
import { EXIT } from '../../lib/exit';
import { logOf } from '../../lib/log';
import { systemTimers } from '../../lib/machine';
import { ROOT } from '../../lib/version';
import type { Health } from '../../monitor/metrics';
import { keepNotifying, systemdNotify } from '../../monitor/systemd';
import { chatCommand, configOf } from '../context';
import { type HostFlags, type HostPart, partsOf } from './host-parts';
import type { EndingSignal } from './lifetime';
import { REPORTS, type Report } from './monitor';
import { Supervised, synod, watchOver } from './supervise';

/** A process that misses so many looks is stuck. They are counted, so that a pause of this process makes nobody seem so. */
const LOOK_MS = 5000;
const STUCK_LOOKS = 4;
/** How long a process is given to become ready before the next step. Without a majority it never does. */
const READY_MS = 30_000;
const POLL_MS = 50;
/** At the first start these mean that the cluster runs already. */
const TAKEN = [EXIT.system, EXIT.locked];
const GATEWAY = 'gateway';
/** The name of the process that runs all parts. */
const ALL = 'the chat';

const log = logOf('synod');

/** @returns the exit status @throws ConfigError */
export function run(flags: HostFlags): Promise<number> {
  const host = new Host(flags);
  return watchOver(
    (signal) => host.stop(signal),
    () => host.reload(),
    () => void host.start(),
    host.ended,
  );
}

/** The command line of a process. An option `webPort` becomes `--web-port`. */
export function commandOf(command: string, options: object): readonly string[] {
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  return [command, ...given.map(([name, value]) => `--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}=${value}`)];
}

class Host {
  readonly ended: Promise<number>;
  private onEnd = (_: number) => {};
  private readonly parts = new Map<string, Part>();
  private readonly config: ClusterConfig;
  private readonly wanted: readonly HostPart[];
  /** What the servers and balancers were started with. */
  private loaded: string;
  /** Set when it ends. */
  private status: number | undefined;
  private reloading = Promise.resolve();

  constructor(private readonly flags: HostFlags) {
    this.config = configOf(flags);
    this.wanted = partsOf(this.config, flags);
    this.loaded = stateOfFiles(this.config);
    this.ended = new Promise((resolve) => {
      this.onEnd = resolve;
    });
  }

  async start(): Promise<void> {
    const notify = process.env.NOTIFY_SOCKET ? systemdNotify(log) : undefined;
    // systemd would take the signs of life of any one child for those of all.
    delete process.env.NOTIFY_SOCKET;
    process.env[REPORTS] = '1';
    const inOneProcess = onlyServerOf(this.config, this.wanted);
    if (inOneProcess) this.add(ALL, commandOf('run', { ...this.flags, config: this.config.file, inOneProcess }));
    else this.addEach(this.wanted);
    systemTimers.every(LOOK_MS, () => {
      for (const part of this.parts.values()) part.look();
    });
    const welcomed = this.welcome();
    await Promise.race([welcomed, sleep(READY_MS)]);
    if (notify) keepNotifying(notify, () => this.health(), systemTimers, process.env.WATCHDOG_USEC);
  }

  /** The gateway ends first, as it still has to tell the servers how far its clients have read. */
  stop(signal: EndingSignal, status = 128 + constants.signals[signal]): void {
    this.status ??= status;
    const gateway = this.parts.get(GATEWAY);
    for (const part of gateway ? [gateway] : this.parts.values()) part.process.stop(signal);
    if (this.parts.size === 0) this.onEnd(this.status);
  }

  reload(): void {
    this.reloading = this.reloading.then(() =>
      this.reloadNow().catch((error: Error) => log.warn(`${error.message}; nothing is reloaded`)),
    );
  }

  /** @throws before anything is stopped, if the configuration cannot be used */
  private async reloadNow(): Promise<void> {
    const config = configOf(this.flags);
    const wanted = partsOf(config, this.flags);
    const gateway = wanted.find((part) => part.kind === 'gateway');
    if (gateway) (await import('./gateway')).checkGateway(gateway.flags);
    const state = stateOfFiles(config);
    const hasChanged = state !== this.loaded;
    this.loaded = state;
    const all = this.parts.get(ALL);
    if (!all) await this.reloadParts(config, wanted, hasChanged);
    else if (!onlyServerOf(config, wanted)) await this.split(all, wanted);
    else if (hasChanged) await this.restartCluster(config);
    else all.process.signal('SIGHUP');
    if (!this.isEnding) log.info('reloaded');
  }

  /** The gateway restarts only with the cluster, and after it, so that its clients reconnect once. */
  private async reloadParts(config: ClusterConfig, wanted: readonly HostPart[], hasChanged: boolean): Promise<void> {
    if (hasChanged) await this.restartCluster(config);
    if (this.isEnding) return;
    const gateway = this.parts.get(GATEWAY);
    const commands = new Map(wanted.map(({ name, kind, flags }) => [name, commandOf(kind, flags)]));
    for (const [name, command] of commands) if (!this.parts.has(name)) this.add(name, command, false);
    if (gateway && gateway.command.join() !== commands.get(GATEWAY)?.join())
      log.warn('changes of "door" count only after a restart');
    if (hasChanged) gateway?.replace();
    else gateway?.process.signal('SIGHUP');
  }

  /** Replaces the shared process by one process for each part, because the cluster now has several servers. */
  private async split(all: Part, wanted: readonly HostPart[]): Promise<void> {
    all.isSplit = true;
    all.process.stop('SIGTERM');
    await all.process.ended;
    if (!this.isEnding) this.addEach(wanted);
  }

  private addEach(wanted: readonly HostPart[]): void {
    for (const { name, kind, flags } of wanted) this.add(name, commandOf(kind, flags));
  }

  /** All at once, as those of a new version may not talk to the old ones. */
  private async restartCluster({ storage }: ClusterConfig): Promise<void> {
    if (storage === 'memory') return log.warn('the servers stay as they are, as a restart would lose their data');
    log.info('the configuration or the version has changed: servers and balancers start again');
    const parts = [...this.parts].flatMap(([name, part]) => (name === GATEWAY ? [] : part));
    for (const part of parts) part.replace();
    await this.until(() => parts.every(({ isReady }) => isReady), READY_MS);
  }

  /** @param isNeeded whether all end if it cannot run. A reload must not end what has worked */
  private add(name: string, command: readonly string[], isNeeded = true): void {
    const part = new Part(name, command);
    this.parts.set(name, part);
    part.process.start();
    void part.process.ended.then((status) => {
      this.parts.delete(name);
      if (!this.isEnding && (part.isSplit || this.goesOnWithout(name, status, isNeeded))) return;
      if (!this.isEnding || name === GATEWAY || this.parts.size === 0) this.stop('SIGTERM', status);
    });
  }

  private goesOnWithout(name: string, status: number, isNeeded: boolean): boolean {
    // The server was removed from a cluster that has grown. Its balancer and its gateway still serve the others.
    if (name === ALL && status === EXIT.removed) this.addEach(this.wanted.filter(({ kind }) => kind !== 'server'));
    const goesOn = (status === EXIT.removed || !isNeeded) && this.parts.size > 0;
    if (goesOn) log.warn(`goes on without ${name === ALL ? 'its server' : name}`);
    return goesOn;
  }

  private get isEnding(): boolean {
    return this.status !== undefined;
  }

  private health(): Health {
    const waiting = [...this.parts].filter(([, part]) => !part.isReady).map(([name]) => name);
    const isReady = waiting.length === 0;
    return { isAlive: true, isReady, state: isReady ? 'serving' : `not ready: ${waiting.join(', ')}` };
  }

  private async until(holds: () => boolean, maxMs = Number.POSITIVE_INFINITY): Promise<void> {
    for (const endMs = performance.now() + maxMs; !holds() && performance.now() < endMs; ) await sleep(POLL_MS);
  }

  private async welcome(): Promise<void> {
    const { config } = this;
    await this.until(() => !this.isEnding && this.health().isReady);
    const hasGateway = this.wanted.some(({ kind }) => kind === 'gateway');
    log.info(hasGateway && config.url ? `ready at ${config.url}` : `ready. Chat with: ${chatCommand(config, {})}`);
    if (!hasGateway || config.firstNick === undefined) return;
    const { inviteFirstOperator } = await import('./first-admin');
    await inviteFirstOperator(config, config.firstNick, this.flags.log === 'json', log);
  }
}

/** One process, and the next ones in its place. */
class Part {
  readonly process: Supervised;
  isReady = false;
  /** Whether it is stopped because other processes take its place. */
  isSplit = false;
  private child: ChildProcess | undefined;
  /** Undefined until its first report: a start may take long. */
  private silentLooks: number | undefined;

  constructor(
    private readonly name: string,
    readonly command: readonly string[],
  ) {
    const onStart = (child: ChildProcess) => {
      this.child = child;
      child.on('message', (report: Report) => child === this.child && this.onReport(report));
      child.once('exit', () => child === this.child && this.forget());
    };
    this.process = new Supervised('synod', name, synod(command), { finalAtFirst: TAKEN, onStart });
  }

  replace(): void {
    this.forget();
    this.process.replace();
  }

  look(): void {
    if (this.silentLooks === undefined) return;
    this.silentLooks += 1;
    if (this.silentLooks <= STUCK_LOOKS) return;
    log.error(`${this.name} is stuck, and is killed`);
    this.process.signal('SIGKILL');
  }

  private onReport({ isAlive, isReady, isServerReady }: Report): void {
    this.isReady = isReady;
    // Reading a long journal may hold a server up, so it is watched from when it has served.
    if (isReady || (isAlive && (isServerReady || this.silentLooks !== undefined))) this.silentLooks = 0;
  }

  private forget(): void {
    this.child = undefined;
    this.isReady = false;
    this.silentLooks = undefined;
  }
}

/** The id of the cluster's only server, if it belongs here. Not of one without a disk, whose data a crash of the gateway would take. */
function onlyServerOf({ servers, storage }: ClusterConfig, parts: readonly HostPart[]): number | undefined {
  const isHere = parts.some(({ kind }) => kind === 'server');
  return isHere && servers.length === 1 && storage === 'disk' ? servers[0]?.id : undefined;
}

/** Changes with the configuration, and with the version that is installed. */
function stateOfFiles({ file }: ClusterConfig): string {
  return [file, path.join(ROOT, 'package.json')].map((one) => readFileSync(one, 'utf8')).join();
}
