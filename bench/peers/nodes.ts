/** Manages the server processes and the temporary data folder of a system that Synod is compared with, such as etcd. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { removeFolder, temporaryFolder } from '../lib/folders';
import { cpuMsOf } from '../lib/usage';

const START_MS = 120_000;
const LOOK_MS = 200;

export class PeerNodes {
  readonly folder = temporaryFolder('peer');
  private readonly servers: ChildProcess[] = [];
  /** For each server, a function that restarts it. */
  private readonly starting: (() => ChildProcess)[] = [];
  private readonly helpers: ChildProcess[] = [];
  /** An error that names a process that exited unexpectedly, and quotes its last output. Undefined if none has exited. */
  private failure: Error | undefined;

  /** Creates a subfolder of the cluster's folder. */
  folderOf(name: string): string {
    const folder = path.join(this.folder, name);
    mkdirSync(folder, { recursive: true });
    return folder;
  }

  /** Starts a server. */
  start(name: string, command: readonly string[], env: NodeJS.ProcessEnv = {}): void {
    const start = () => this.spawn(name, command, env);
    this.starting.push(start);
    this.servers.push(start());
  }

  /** Kills the server with this index (from 0), without waiting for it to exit. */
  kill(node: number): void {
    const server = this.servers[node] as ChildProcess;
    server.removeAllListeners('exit');
    server.kill('SIGKILL');
  }

  /** Restarts a killed server. */
  restart(node: number): void {
    this.servers[node] = (this.starting[node] as () => ChildProcess)();
  }

  /** Starts an auxiliary process, which is not measured as a server. */
  startHelper(name: string, command: readonly string[], env: NodeJS.ProcessEnv = {}): void {
    this.helpers.push(this.spawn(name, command, env));
  }

  /** The servers' CPU time so far. @throws if a process has exited */
  cpuMs(): number {
    if (this.failure) throw this.failure;
    return this.servers.reduce((sum, { pid }) => sum + cpuMsOf(pid as number), 0);
  }

  /** Retries an attempt until it succeeds. @throws its last error after a timeout, or the reason why a process exited */
  async until<T>(attempt: () => Promise<T>): Promise<T> {
    const deadline = performance.now() + START_MS;
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        if (this.failure) throw this.failure;
        if (performance.now() > deadline) throw error;
      }
      await sleep(LOOK_MS);
    }
  }

  async stop(): Promise<void> {
    const running = [...this.servers, ...this.helpers].filter(isRunning);
    const ended = running.map((child) => new Promise((resolve) => child.once('exit', resolve)));
    for (const child of running) child.kill('SIGKILL');
    await Promise.all(ended);
    removeFolder(this.folder);
  }

  private spawn(name: string, command: readonly string[], env: NodeJS.ProcessEnv): ChildProcess {
    const file = path.join(this.folder, `${name}.log`);
    const output = openSync(file, 'a');
    // The kernel kills the child when this process ends, however that happens.
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], {
      stdio: ['ignore', output, output],
      env: { ...process.env, ...env },
      cwd: this.folder,
    });
    closeSync(output);
    const fail = (how: string) => {
      this.failure ??= new Error(`${name} ended (${how}): ${lastLine(file)}`);
    };
    child.once('error', ({ message }) => fail(message));
    child.once('exit', (status, signal) => fail(String(signal ?? status)));
    return child;
  }
}

function isRunning({ pid, exitCode, signalCode }: ChildProcess): boolean {
  return pid !== undefined && exitCode === null && signalCode === null;
}

function lastLine(file: string): string {
  return readFileSync(file, 'utf8').trim().split('\n').pop() ?? '';
}
