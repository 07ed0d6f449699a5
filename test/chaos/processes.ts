/** The processes of a cluster, by name. Each has a log file, and it is a failure if one ends that should not. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import path from 'node:path';
import { untilNone } from './tools';

type End = number | NodeJS.Signals;

export class Processes {
  private readonly running = new Map<string, { child: ChildProcess; allowed: End[] }>();

  constructor(
    private readonly folder: string,
    private readonly fail: (why: string) => void,
  ) {}

  logOf(name: string): string {
    return path.join(this.folder, `${name}.log`);
  }

  start(name: string, [program = '', ...args]: readonly string[], env: NodeJS.ProcessEnv = {}): ChildProcess {
    const log = openSync(this.logOf(name), 'a');
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', log], env: { ...process.env, ...env } });
    closeSync(log);
    const allowed: End[] = [];
    this.running.set(name, { child, allowed });
    child.once('exit', (status, signal) => {
      this.running.delete(name);
      const end = signal ?? status ?? 0;
      if (!allowed.includes(end)) this.fail(`${name} ended with ${end}: see ${this.logOf(name)}`);
    });
    return child;
  }

  signal(name: string, signal: NodeJS.Signals): void {
    this.running.get(name)?.child.kill(signal);
  }

  /** From now on the process may end in this way. */
  allow(name: string, end: End): void {
    this.running.get(name)?.allowed.push(end);
  }

  untilEnded(name: string): Promise<void> {
    return untilNone(() => (this.running.has(name) ? [`${name} has not ended`] : []));
  }

  kill(name: string): Promise<void> {
    this.allow(name, 'SIGKILL');
    this.signal(name, 'SIGKILL');
    return this.untilEnded(name);
  }

  shutDown(name: string): Promise<void> {
    this.allow(name, 128 + 15);
    this.signal(name, 'SIGTERM');
    return this.untilEnded(name);
  }
}
