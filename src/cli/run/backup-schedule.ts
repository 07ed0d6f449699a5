/** Starts a backup at each interval, in a process of its own, so that it can neither delay nor crash the chat. */
import { once } from 'node:events';
import { constants, setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupConfig } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { logOf } from '../../lib/log';
import { type CommandLine, spawnBound } from '../common/supervise';

/** How often the schedule looks whether a reload has changed it. */
const POLL_MS = 500;

const log = logOf('synod');

/** Removes the variables for S3 from this process's environment, so that a gateway does not inherit them. @returns them */
export function takeS3Variables(): NodeJS.ProcessEnv {
  const taken = Object.entries(process.env).filter(([name]) => name.startsWith('AWS_'));
  for (const [name] of taken) delete process.env[name];
  return Object.fromEntries(taken);
}

/**
 * Never resolves. A run that is under way ends with this process, and says by itself why it fails.
 * @param configNow returns undefined while no backups are wanted
 */
export async function keepBackingUp(
  configNow: () => BackupConfig | undefined,
  commandLine: CommandLine,
  variables: NodeJS.ProcessEnv,
): Promise<never> {
  for (let lastMs = Number.NEGATIVE_INFINITY; ; await sleep(POLL_MS)) {
    const backup = configNow();
    if (!backup || performance.now() < lastMs + backup.everyMinutes * 60_000) continue;
    lastMs = performance.now();
    const child = spawnBound(commandLine, 'inherit', variables);
    const { pid } = child;
    if (pid) attempt(() => setPriority(pid, constants.priority.PRIORITY_BELOW_NORMAL));
    await once(child, 'exit').then(
      ([, signal]) => signal && log.warn(`the backup was ended by ${signal}`),
      (error) => log.warn(`cannot start a backup: ${error.message}`),
    );
  }
}
