/** `synod backup --check --scheduled`: runs the weekly restore test if it is due. `synod run` starts this command. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { restoreTestOf } from '../../chat/values/backup-report';
import { INTERRUPTED, PROGRESS_MS, progressOf, restoreTestIn } from '../../chat/values/restore-test';
import { attempt } from '../../lib/attempt';
import { systemTimers } from '../../lib/machine';
import { type ConfigFlags, tell } from '../common/context';
import { exitWithParent } from '../common/supervise';
import { healthOf, recordResult, recordSuccess, withServers } from './backup-reports';
import { checkBackup } from './check-backup';
import { continueBackup, isDue, writerOf } from './continuous-backup';

/** @throws ExitError, ConfigError, StorageError */
export function runScheduledTest(flags: ConfigFlags): Promise<void> {
  const writer = writerOf(flags);
  const { config, subject } = writer;
  exitWithParent();
  return withServers(config, async (transport) => {
    const health = await healthOf(config, transport);
    const backups = health[0]?.backups ?? [];
    const test = restoreTestIn(backups, subject);
    // While the backup fails, a test would probably fail for the same reason, and cause needless reads later.
    const isBackedUp = backups.some((one) => one.subject === subject && one.problem === '');
    if (!isBackedUp || !test.isDue || !(await isDue(writer, transport, health))) return;
    // Record an interruption before the new attempt hides it, so that a test that is always killed also backs off.
    if (test.problem && !test.isRetry) await recordResult(config, transport, restoreTestOf(subject), INTERRUPTED);
    // A cluster that cannot record the attempt would start it again and again.
    if (!(await recordSuccess(config, transport, progressOf(subject)))) return;
    const stopReporting = systemTimers.every(PROGRESS_MS, () => recordResult(config, transport, progressOf(subject)));
    try {
      await runTest({ config: config.file }, test.isRetry).finally(stopReporting);
    } catch (error) {
      await recordResult(config, transport, restoreTestOf(subject), error);
      throw error;
    }
  });
}

async function runTest(flags: ConfigFlags, isRetry: boolean): Promise<void> {
  // If memory runs out, Linux must kill the test, and not the server.
  attempt(() => writeFileSync('/proc/self/oom_score_adj', '1000'));
  // `synod run` sets TMPDIR to a folder that does not exist yet, and deletes it afterwards. If it cannot be created
  // here, the test reports that when it first needs the folder.
  attempt(() => mkdirSync(tmpdir(), { mode: 0o700 }));
  // After a failed test, a backup that is not scheduled reads back all objects, and replaces the damaged ones.
  if (isRetry) await continueBackup(flags, tell);
  tell(await checkBackup(undefined, flags));
}
