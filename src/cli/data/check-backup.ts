/** `synod backup --check`: restores a backup into a temporary folder, and loads it as a server would. */

import path from 'node:path';
import { restoreTestOf } from '../../chat/values/backup-report';
import { readRecovery, recoveryFileOf } from '../../config/keys/recovery-file';
import { isBucket } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { loadStored } from '../../store/data-folder/load';
import { openStorage } from '../../store/journal/server-storage';
import { type Destination, FolderDestination } from '../../tools/backup/destination';
import { withScratch } from '../../tools/backup/reading';
import { restoreBackup } from '../../tools/backup/restore';
import { RestorePoints } from '../../tools/backup/restore-points';
import { bucketOf, destinationAt, withSource } from '../common/backup-source';
import type { ConfigFlags } from '../common/context';
import { showProgress } from '../common/progress';
import { requestFrom } from '../common/server-requests';
import { readSetup } from '../hosts/recovery';
import { contentOf } from './backup';
import { healthOf, recordResult, recordSuccess, withServers } from './backup-reports';
import { backupConfigOf, lossIn, writerOf } from './continuous-backup';

const IDENTITY = { cluster: 'check', server: 1, members: [1] };

/**
 * Tests that a backup can be restored, and returns the summary to print.
 * @param source a folder or a recovery file. If omitted, tests the continuous backup and reports the result to the
 * servers
 * @throws ExitError, ConfigError, StorageError
 */
export async function checkBackup(source: string | undefined, flags: ConfigFlags): Promise<string> {
  if (source !== undefined) return restoreAsTest(await destinationAt(source));
  const { config, subject } = writerOf(flags);
  const { to } = backupConfigOf(config);
  const destination = isBucket(to)
    ? await bucketOf({ ...readRecovery(recoveryFileOf(config)), to })
    : new FolderDestination(to);
  return withServers(config, async (transport) => {
    const ids = config.servers.map(({ id }) => id);
    const replies = await requestFrom(config, transport, ids, { type: 'StatusRequest' }, 'StatusReply');
    const logIds = replies.map(({ status }) => status.logId);
    const test = async () => {
      const reports = (await healthOf(config, transport)).flatMap(({ backups }) => backups);
      const recorded = reports.filter((one) => one.subject === subject);
      const loss = await lossIn(await RestorePoints.open(destination), recorded);
      if (loss) throw loss;
      return restoreAsTest(destination, logIds);
    };
    const summary = await test().catch(async (error) => {
      await recordResult(config, transport, restoreTestOf(subject), error);
      throw error;
    });
    if (logIds.length > 0 && (await recordSuccess(config, transport, restoreTestOf(subject)))) return summary;
    const unknown =
      logIds.length > 0
        ? 'the cluster could not record the result'
        : 'no server answers to confirm that the backup is of this cluster';
    throw new ExitError(EXIT.unreachable, `${summary}, but ${unknown}; see synod status, and check again`);
  });
}

/**
 * Restores a backup into a temporary folder.
 * @param logIds the log IDs of the running servers, if any. The backup must match one
 */
async function restoreAsTest(destination: Destination, logIds: readonly string[] = []): Promise<string> {
  const fail = (what: string) => {
    throw new ExitError(EXIT.data, `${what}; run synod backup, and check again`);
  };
  const options = { progress: showProgress, warn: fail, logIds };
  if (!(destination instanceof FolderDestination)) await readSetup(destination, options);
  const restoreInto = async (folder: string) => {
    const dataDir = path.join(folder, 'server');
    const restored = await withSource(destination, options, (from) => {
      if (logIds.length > 0 && !logIds.includes(from.label()?.logId ?? ''))
        fail(`${destination.place}: the newest restore point does not belong to the running cluster`);
      return restoreBackup(from, [{ dataDir, identity: IDENTITY }]);
    });
    const storage = await openStorage(dataDir, IDENTITY);
    const { snapshot, missing } = await loadStored(storage).finally(() => storage.close());
    if (snapshot?.chat.digest() !== restored.chat.digest() || missing.length > 0)
      fail(`${destination.place}: a server would not start with the data that were restored`);
    return `${destination.place}: restored and verified ${contentOf(restored)}`;
  };
  return withScratch(restoreInto);
}
