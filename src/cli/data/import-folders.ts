/**
 * Finds the data folders that an import writes to, and keeps the import from destroying data that are already there.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, renameSync, statSync } from 'node:fs';
import path from 'node:path';
import { loadConfig } from '../../config/load';
import { type ClusterConfig, hostOf } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { shellWord } from '../../lib/format';
import { inFolder } from '../../tools/backup/folder';
import { type DataFolder, usageOf } from '../../tools/backup/restore';
import { serverOf, tell } from '../common/context';
import { usageError } from '../common/errors';
import { identityOf } from '../common/folders';
import { FILE, folderOf } from '../hosts/host-folders';
import { serversHere } from './backup';

/**
 * Returns the data folder of every server. `isForCopy` is true if it lies in a folder that `synod init --hosts` made to
 * be copied to another host.
 * @throws ExitError
 */
export function dataFoldersOf(config: ClusterConfig): readonly (DataFolder & { readonly isForCopy: boolean })[] {
  return config.servers.map((server) => {
    const copy = path.join(path.dirname(config.file), folderOf(hostOf(server.pub)), FILE);
    const isForCopy = existsSync(copy);
    if (!isForCopy && !serversHere(config).includes(server)) {
      const advice = 'import into the folder that synod init made, or use --out and then synod restore on each host';
      throw usageError(`${config.file}: server ${server.id} is on another host; ${advice}`);
    }
    const { dataDir } = isForCopy ? serverOf(loadConfig(copy), server.id) : server;
    return { dataDir, identity: identityOf(config, server), isForCopy };
  });
}

/**
 * Returns those of `folders` that already hold data.
 * @throws ExitError if a server is running, or if a folder holds data and `replace` is not set
 */
export async function usedFolders(folders: readonly DataFolder[], { replace = false }): Promise<readonly string[]> {
  const used: string[] = [];
  const advice = replace ? 'import again' : 'add --replace, which moves its accounts and messages aside';
  for (const { dataDir, identity } of folders) {
    const usage = await usageOf(dataDir, identity);
    if (usage === 'running')
      throw new ExitError(EXIT.locked, `${dataDir}: the cluster is running; stop it, and ${advice}`);
    if (usage === 'used') used.push(dataDir);
  }
  if (replace || used.length === 0) return used;
  throw new ExitError(
    EXIT.data,
    `${used[0]}: cannot import into a cluster that was started before and already has data; ${advice}`,
  );
}

/**
 * Renames a data folder, so that an import does not overwrite it.
 * @returns its new name
 * @throws StorageError
 */
export function moveAway(dataDir: string): string {
  const target = `${dataDir}.before-import-${new Date().toISOString().replace(/[-:]/g, '')}`;
  inFolder(dataDir, 'cannot be renamed', () => renameSync(dataDir, target));
  return target;
}

/**
 * After an import by root, gives the new files to the user who owns the folder. That user's server could not open them
 * otherwise.
 */
export function giveToOwner(dataDir: string): void {
  const owner = [dataDir, path.dirname(dataDir)].map((folder) => statSync(folder)).find(({ uid }) => uid !== 0);
  if (!owner || process.getuid?.() !== 0) return;
  const args = ['-hR', `${owner.uid}:${owner.gid}`, dataDir];
  if (spawnSync('chown', args, { stdio: 'ignore' }).status !== 0)
    tell(`${dataDir} still belongs to root; before you start the server, run: chown ${args.map(shellWord).join(' ')}`);
}
