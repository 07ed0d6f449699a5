/** Finds intact copies of damaged history files. A file's name has the hash of its content, so a copy from anywhere can be trusted. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { type ClusterConfig, hostOf } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { EXIT, ExitError } from '../../lib/exit';
import { copyFromAny } from '../../store/history/copying';
import { isAside } from '../../store/journal/folder';
import { openUnlocked } from '../../store/journal/server-storage';
import type { Storage } from '../../store/journal/storage';
import type { Backup, FindCopies } from '../../tools/backup/folder';

/** The files of all data folders on this host, and of the damaged data that were set aside in them. */
export function copiesHere({ servers }: ClusterConfig): readonly Storage[] {
  return servers.flatMap(({ dataDir }) => {
    const aside = attempt(() => readdirSync(dataDir).filter(isAside));
    return aside ? ['', ...aside].map((name) => openUnlocked(path.join(dataDir, name))) : [];
  });
}

function hasHistory(dataDir: string): boolean {
  return attempt(() => readdirSync(path.join(dataDir, 'history'))) !== undefined;
}

/** Searches this host. Unless `acceptLoss` is set, it refuses to give up a file that a server on another host may have. */
export function findCopiesFor(config: ClusterConfig, { files, folder }: Backup, acceptLoss = false): FindCopies {
  return async (damaged, tried) => {
    const lacking: string[] = [];
    for (const file of damaged) if (!(await copyFromAny(file, copiesHere(config), files))) lacking.push(file.name);
    const unread = config.servers.filter(({ id, dataDir }) => !tried.includes(id) && !hasHistory(dataDir));
    if (lacking.length === 0 || unread.length === 0 || acceptLoss) return lacking.length === 0;
    const what = `no backup was made, as no intact copy of ${lacking.join(', ')} was found`;
    const places = unread.map(({ id, pub }) => `server ${id} on ${hostOf(pub)}`).join(' or ');
    const copy = `copy that from the data folder of ${places} into ${path.join(folder, 'history')}, and run this again`;
    throw new ExitError(EXIT.data, `${what}; ${copy}. If no copy is left, add --accept-loss`);
  };
}
