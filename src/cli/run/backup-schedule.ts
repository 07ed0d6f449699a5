/** Starts a backup at each interval, in a process of its own, so that it can neither delay nor crash the chat. */
import { once } from 'node:events';
import { constants, setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupConfig } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { logOf } from '../../lib/log';
import { systemTimers, type Timers } from '../../lib/machine';
import { type CommandLine, spawnBound } from '../common/supervise';

/** How often the schedule looks whether a reload has changed it. */
const POLL_MS = 500;
/** A run is killed after this time, as it may hang on a network share. The next one continues with the objects that it has written. */
const DEADLINE_MS = 3_600_000;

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
    await runBackup(commandLine, variables, systemTimers);
  }
}

/** Resolves when the process has ended. */
export async function runBackup(commandLine: CommandLine, variables: NodeJS.ProcessEnv, timers: Timers): Promise<void> {
  const child = spawnBound(commandLine, 'inherit', variables);
  const { pid } = child;
  if (pid) attempt(() => setPriority(pid, constants.priority.PRIORITY_BELOW_NORMAL));
  const cancelDeadline = timers.after(DEADLINE_MS, () => {
    log.warn(
      'the backup has run for an hour, and starts again; if this repeats, check the disk or bucket of backup.to',
    );
    child.kill('SIGKILL');
  });
  await once(child, 'exit').then(
    ([, signal]) => signal && log.warn(`the backup was ended by ${signal}`),
    (error) => log.warn(`cannot start a backup: ${error.message}`),
  );
  cancelDeadline();
}
