/** `synod verify --repair`: sets aside the damaged data of a single-server cluster, so that the server can start with the rest. */
import { isConversation } from '../../chat/values/names';
import { clockOf, dateOf } from '../../client/text/dates';
import type { ClusterConfig, ServerConfig } from '../../config/schema';
import type { LostMessages } from '../../store/data-folder/examine';
import { planRepair } from '../../store/data-folder/repair';
import { ownerOf } from '../../store/journal/folder';
import { FolderDisk } from '../../store/journal/folder-disk';
import { JOURNAL } from '../../store/journal/journal';
import { restoreOwner } from '../../store/journal/server-storage';
import { moveAside } from '../../store/journal/set-aside';
import { StorageError } from '../../store/journal/storage';
import { identityOf, openFolderOf, withoutOwner } from '../common/folders';

/** @returns one line for each action taken; empty if nothing is damaged @throws ExitError, StorageError if repair is impossible */
export async function repair(config: ClusterConfig, server: ServerConfig): Promise<readonly string[]> {
  const { dataDir } = server;
  const disk = new FolderDisk(dataDir);
  const done: string[] = [];
  const storage = await openFolderOf(config, server).catch(async (error) => {
    const isDamaged = error instanceof StorageError && error.code === 'corrupt';
    if (!isDamaged) throw error;
    if (!(await restoreOwner(dataDir, identityOf(config, server))))
      throw (await ownerOf(disk)) ? error : withoutOwner(dataDir, error);
    done.push(`${dataDir}/owner.json was damaged, and is written again; nothing is lost with it`);
    return openFolderOf(config, server);
  });
  try {
    const journal = (await disk.list(JOURNAL)).map((name) => `${JOURNAL}/${name}`);
    const plan = await planRepair(storage);
    if (!plan) return done;
    const { lost, keptUntilMs } = plan;
    const unneeded = await plan.apply();
    const files = [...(await storage.names('snapshots')), ...(await storage.names('history'))];
    const old = [...(keptUntilMs === undefined ? [] : journal), ...files.filter((name) => unneeded.includes(name))];
    done.push(...lost.map(formatLost));
    if (keptUntilMs !== undefined) {
      done.push(`the journal was damaged; what was posted after ${momentOf(keptUntilMs)} may be lost`);
    } else if (lost.length === 0) done.push('nothing is lost: all that was in the damaged files could be restored');
    if (old.length > 0) {
      const aside = await moveAside(disk, dataDir, old, [JOURNAL, 'snapshots', 'history']);
      done.push(`what was damaged is in ${dataDir}/${aside} now`);
    }
    return done;
  } finally {
    await storage.close();
  }
}

/** Describes which messages of a room are lost, and when they were posted. */
export function formatLost({ room, from, to, sinceMs, untilMs, isFile }: LostMessages): string {
  const where = isConversation(room) ? 'a conversation' : `#${room}`;
  if (isFile)
    return from === 0
      ? 'a part of an upload or a picture is lost'
      : `${where}: a part of the file of message ${from} is lost`;
  const lines = from === to ? `message ${from} is` : `messages ${from} to ${to} are`;
  const when = sinceMs === 0 ? `before ${momentOf(untilMs)}` : `between ${momentOf(sinceMs)} and ${momentOf(untilMs)}`;
  return `${where}: ${lines} lost, posted ${when}`;
}

function momentOf(ms: number): string {
  return `${dateOf(ms)} ${clockOf(ms, 'seconds')}`;
}
