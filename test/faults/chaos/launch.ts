/** What `npm run chaos` and `npm run week` share: each starts its run as another process, and must leave nothing of it running. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { InvalidArgumentError } from 'commander';
import { EXIT } from '../../../src/lib/exit';
import { errorCode } from '../../../src/lib/files';
import { OWN_NAMESPACES } from './tools';

export const MAX_SEED = 999_999_999;

const interrupted = new Promise<number>((resolve) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => resolve(128 + constants.signals[signal]));
  }
});

/** Runs a script as a process group, with the settings as its argument, and kills the group at the end. @returns the exit status */
export async function runApart(script: string, settings: { folder: string }, inNamespaces: boolean): Promise<number> {
  const { folder } = settings;
  const node = [process.execPath, ...process.execArgv, script, JSON.stringify(settings)];
  const [program = '', ...args] = inNamespaces ? ['unshare', ...OWN_NAMESPACES, ...node] : node;
  const env = { ...process.env, XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder, XDG_STATE_HOME: folder };
  const child = spawn(program, args, { detached: true, stdio: ['pipe', 'inherit', 'inherit'], env });
  const ended = once(child, 'exit').then(([status]) => (status === 0 ? EXIT.ok : EXIT.failure));
  const status = await Promise.race([ended, interrupted]);
  try {
    process.kill(-Number(child.pid), 'SIGKILL');
  } catch (error) {
    if (errorCode(error) !== 'ESRCH') throw error;
  }
  await ended;
  return status;
}

export function upTo(max: number): (text: string) => number {
  return (text) => {
    if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`It is a whole number from 1 to ${max}.`);
  };
}
