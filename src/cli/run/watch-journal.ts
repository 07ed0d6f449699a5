/** Stops a server whose data are deleted while it runs. Writes to its open journal would still succeed, and count as durable. */
import { type Stats, statSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { EXIT, ExitError } from '../../lib/exit';
import { errorCode } from '../../lib/files';
import { JOURNAL } from '../../store/journal/journal';
import type { Running } from '../common/lifetime';
import { preventRestart } from '../common/supervise';

const POLL_MS = 1000;

/**
 * @param hasPeers false for a single server, which must not be restarted, as it would begin an empty chat
 * @returns the server, which now also fails when the folder of its journal is removed, replaced or emptied
 */
export function watchJournal(server: Running, dataDir: string, hasPeers: () => boolean): Running {
  const folder = path.join(dataDir, JOURNAL);
  const opened = statSync(folder);
  let hasEnded = false;
  const untilGone = async (): Promise<Error> => {
    while (!hasEnded && !(await isGone(folder, opened))) await sleep(POLL_MS, undefined, { ref: false });
    if (hasEnded) return server.failed;
    const text = `${folder}: was deleted or replaced while the server ran`;
    if (hasPeers()) return new ExitError(EXIT.disk, `${text}; start the server while the others run`);
    await preventRestart();
    return new ExitError(EXIT.data, `${text}; put it back, or restore a backup`);
  };
  const end = () => {
    hasEnded = true;
  };
  return { failed: Promise.race([server.failed.finally(end), untilGone()]), close: () => server.close().finally(end) };
}

async function isGone(folder: string, opened: Stats): Promise<boolean> {
  try {
    const { ino, mtimeMs } = await stat(folder);
    // The journal of a new server has no file until its first write.
    return ino !== opened.ino || (mtimeMs !== opened.mtimeMs && (await readdir(folder)).length === 0);
  } catch (error) {
    return errorCode(error) === 'ENOENT';
  }
}
