/** `synod backup --check`: restores a backup into a temporary folder, and loads it as a server would. */
import path from 'node:path';
import { RESTORE_TEST } from '../../chat/values/backup-report';
import { EXIT, ExitError } from '../../lib/exit';
import { loadStored } from '../../store/data-folder/load';
import { openStorage } from '../../store/journal/server-storage';
import { type Destination, FolderDestination } from '../../tools/backup/destination';
import { Points } from '../../tools/backup/points';
import { withScratch } from '../../tools/backup/reading';
import { restoreBackup } from '../../tools/backup/restore';
import { destinationAt, withSource } from '../common/backup-source';
import { type ConfigFlags, configOf } from '../common/context';
import { showProgress } from '../common/progress';
import { readSetup } from '../hosts/recovery';
import { contentOf } from './backup';
import { recordResult, withServers } from './backup-reports';
import { destinationOf } from './continuous-backup';

const IDENTITY = { cluster: 'check', server: 1, members: [1] };

/**
 * @param source a folder or a recovery file. By default the continuous backup, and then the servers are told the result
 * @returns what to print @throws ExitError, ConfigError, StorageError
 */
export async function checkBackup(source: string | undefined, flags: ConfigFlags): Promise<string> {
  if (source !== undefined) return restoreAsTest(await destinationAt(source));
  const config = configOf(flags);
  const destination = await destinationOf(config);
  return withServers(config, async (transport) => {
    const summary = await restoreAsTest(destination).catch(async (error) => {
      await recordResult(config, transport, RESTORE_TEST, error);
      throw error;
    });
    await recordResult(config, transport, RESTORE_TEST);
    return summary;
  });
}

async function restoreAsTest(destination: Destination): Promise<string> {
  const fail = (what: string) => {
    throw new ExitError(EXIT.data, `${what}; run synod backup, and check again`);
  };
  const options = { progress: showProgress, warn: fail };
  if (!(destination instanceof FolderDestination)) await readSetup(await Points.open(destination), options);
  const restoreInto = async (folder: string) => {
    const dataDir = path.join(folder, 'server');
    const restored = await withSource(destination, options, (from) =>
      restoreBackup(from, [{ dataDir, identity: IDENTITY }]),
    );
    const storage = await openStorage(dataDir, IDENTITY);
    const { snapshot, missing } = await loadStored(storage).finally(() => storage.close());
    if (snapshot?.chat.digest() !== restored.chat.digest() || missing.length > 0)
      fail(`${destination.place}: a server would not start with the data that were restored`);
    return `${destination.place}: restored and verified ${contentOf(restored)}`;
  };
  return withScratch(restoreInto);
}
