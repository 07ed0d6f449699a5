/** Deletes the temporary folders that killed processes have left, because they may hold a decrypted copy of the chat. */
import { lstat, readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { errorCode } from './files';
import { logOf } from './log';

const log = logOf('synod');

/**
 * Deletes this user's folders in `parent` that `isAbandoned` selects. Other users can create folders with such names too.
 * @param isAbandoned gets a folder's name, and the time of its last change in milliseconds since 1970
 */
export async function removeOwnFolders(parent: string, isAbandoned: (name: string, changedMs: number) => boolean) {
  for (const name of (await readdir(parent).catch(() => [])).filter((one) => one.startsWith('synod-'))) {
    const folder = path.join(parent, name);
    const stats = await lstat(folder).catch(() => undefined);
    if (!stats || stats.uid !== process.getuid?.() || !isAbandoned(name, stats.mtimeMs)) continue;
    await rm(folder, { recursive: true, force: true }).catch((error) =>
      log.warn(`${folder}: cannot be deleted (${errorCode(error)}); delete it, because it may hold a copy of the chat`),
    );
  }
}
