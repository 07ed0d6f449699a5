/** Starts a backup at each interval, in a process of its own, so that it can neither delay nor crash the chat. */
import { once } from 'node:events';
import { constants, setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupConfig } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { logOf } from '../../lib/log';
import { systemTimers, type Timers } from '../../lib/machine';
import { type CommandLine, spawnBound } from '../common/supervise';

/** How often to check whether a backup is due. Polling picks up an interval that a reload has changed. */
const POLL_MS = 500;
/**
 * A backup process is killed after this time, because it may hang on a network share. The next backup reuses the objects that it has
 * already written.
 */
const DEADLINE_MS = 3_600_000;

const log = logOf('synod');

/**
 * Removes the S3 variables from this process's environment, so that a gateway does not inherit them.
 * @returns the variables
 */
export function takeS3Variables(): NodeJS.ProcessEnv {
  const taken = Object.entries(process.env).filter(([name]) => name.startsWith('AWS_'));
  for (const [name] of taken) delete process.env[name];
  return Object.fromEntries(taken);
}

/**
 * Runs a backup at each interval, forever. A running backup exits with this process, and logs its own errors.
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
    await runBackup(commandLine, variables, systemTimers);
  }
}

/** Runs one backup at low priority, and resolves when its process has exited. */
export async function runBackup(commandLine: CommandLine, variables: NodeJS.ProcessEnv, timers: Timers): Promise<void> {
  const child = spawnBound(commandLine, 'inherit', variables);
  const { pid } = child;
  if (pid) attempt(() => setPriority(pid, constants.priority.PRIORITY_BELOW_NORMAL));
  const cancelDeadline = timers.after(DEADLINE_MS, () => {
    log.warn(
      'the backup has run for an hour, and is being restarted; if this repeats, check the disk or bucket of backup.to',
    );
    child.kill('SIGKILL');
  });
  await once(child, 'exit').then(
    ([, signal]) => signal && log.warn(`the backup was ended by ${signal}`),
    (error) => log.warn(`cannot start a backup: ${error.message}`),
  );
  cancelDeadline();
}
