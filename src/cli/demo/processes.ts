/** The demo's processes, and the faults that the user can cause in them. Nothing restarts a process by itself. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { isInStep } from '../../client/text/cluster';
import type { Fault } from '../../terminal/state/state';
import { configOf, transportOf } from '../common/context';
import { serverKeys } from '../common/security';
import { requestFrom } from '../common/server-requests';
import { spawnBound, synod } from '../common/supervise';

/**
 * A shell script that cleans up after the demo. Each line of its input lists the demo's current process groups. When the input closes, it
 * kills those and deletes the demo's folder, retrying because a dying server may still create files. It is a separate process so that it
 * works even if the demo is killed while a server is frozen, and so cannot exit by itself.
 */
const CLEANUP = `trap '' HUP INT TERM
while read -r line; do groups=$line; done
kill -s KILL -- $groups
rm -rf "$FOLDER" || { sleep 1; rm -rf "$FOLDER"; }`;

/** Processes are named `server 1`, `balancer 2` or `gateway`. */
export class DemoProcesses {
  readonly faults = new Map<string, Fault>();
  /** What the user has done, such as `killed server 1`. */
  readonly actions = new Set<string>();
  private readonly children = new Map<string, ChildProcess>();
  private readonly cleanup;
  private readonly cleanedUp: Promise<unknown>;

  /** @param folder the folder with the cluster's configuration. It is deleted when this process ends, for whatever reason */
  constructor(private readonly folder: string) {
    const env = { PATH: process.env.PATH, FOLDER: folder };
    this.cleanup = spawn('/bin/sh', ['-c', CLEANUP], { stdio: ['pipe', 'ignore', 'ignore'], env, detached: true });
    this.cleanup.stdin.on('error', () => {});
    this.cleanedUp = once(this.cleanup, 'exit');
  }

  /** Starts a process that is not running, or lets a frozen one continue. */
  start(name: string, flags: readonly string[] = []): void {
    if (this.cleanup.stdin.writableEnded) return;
    this.faults.delete(name);
    if (this.children.get(name)?.kill('SIGCONT')) return;
    const [command = '', id] = name.split(' ');
    const log = openSync(path.join(this.folder, 'cluster.log'), 'a');
    const child = spawnBound(synod([command, ...(id ? ['--id', id] : []), ...flags, '--config', this.folder]), log);
    closeSync(log);
    child.once('exit', (_, signal) => {
      this.children.delete(name);
      this.faults.set(name, signal ? 'killed' : 'exited');
      this.reportGroups();
    });
    this.children.set(name, child);
    this.reportGroups();
  }

  async kill(name: string): Promise<void> {
    const child = this.children.get(name);
    if (!child?.kill('SIGKILL')) return;
    this.actions.add(`killed ${name}`);
    await once(child, 'exit');
  }

  freeze(name: string): void {
    if (!this.children.get(name)?.kill('SIGSTOP')) return;
    this.faults.set(name, 'frozen');
    this.actions.add(`froze ${name}`);
  }

  /**
   * Kills a server and deletes its data.
   * @throws Error unless both other servers currently report that they are healthy
   */
  async wipe(name: string): Promise<void> {
    const config = configOf({ config: this.folder });
    const server = config.servers.find(({ id }) => name === `server ${id}`);
    if (!server) throw new Error('a balancer has no data to wipe; select a server with F9');
    const others = config.servers.map(({ id }) => id).filter((id) => id !== server.id);
    const running = others.filter((id) => !this.faults.has(`server ${id}`));
    const transport = transportOf(config, serverKeys(config).security);
    const replies = await requestFrom(config, transport, running, { type: 'StatusRequest' }, 'StatusReply');
    await transport.close();
    if (replies.filter(({ status }) => isInStep(status)).length < others.length)
      throw new Error(`${name} was not wiped: that is safe only while both other servers are healthy`);
    await this.kill(name);
    await rm(server.dataDir, { recursive: true, force: true });
    this.faults.set(name, 'wiped');
    this.actions.add(`wiped ${name}`);
  }

  /** Resolves when all processes have ended and the folder is gone. */
  async stop(): Promise<void> {
    this.cleanup.stdin.end();
    await Promise.all([this.cleanedUp, ...Array.from(this.children.keys(), (name) => this.kill(name))]);
  }

  private reportGroups(): void {
    const groups = Array.from(this.children.values(), ({ pid }) => `-${pid}`);
    if (this.cleanup.stdin.writable) this.cleanup.stdin.write(`${groups.join(' ')}\n`);
  }
}
