/**
 * Stops a server whose data folder is deleted or moved while it runs. Writes to its open journal would still succeed,
 * so the server would confirm data that it cannot find after a restart.
 */
import { type Stats, statSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { EXIT, ExitError } from '../../lib/exit';
import { errorCode } from '../../lib/files';
import { LOCK } from '../../store/journal/folder';
import type { Running } from '../common/lifetime';
import { preventRestart } from '../common/supervise';

const POLL_MS = 1000;

/**
 * @param hasPeers whether there are other servers from which this one can fetch its data again
 * @returns the server, which now also fails when the lock file of its data folder is removed or replaced
 */
export function watchFolder(server: Running, dataDir: string, hasPeers: () => boolean): Running {
  const lock = path.join(dataDir, LOCK);
  const opened = statSync(lock);
  let hasEnded = false;
  const untilGone = async (): Promise<Error> => {
    while (!hasEnded && !(await isGone(lock, opened))) await sleep(POLL_MS, undefined, { ref: false });
    return hasEnded ? failed : onGone();
  };
  const onGone = async (): Promise<Error> => {
    const text = `${dataDir}: was deleted or replaced while the server ran`;
    if (hasPeers()) return new ExitError(EXIT.disk, `${text}; restart the server to fetch the data from the others`);
    await preventRestart();
    return new ExitError(EXIT.data, `${text}; put it back, or restore a backup`);
  };
  const end = () => {
    hasEnded = true;
  };
  // If the server fails, check the folder at once: its loss may have made a write fail before the next poll.
  const failed = server.failed.finally(end).then(async (error) => ((await isGone(lock, opened)) ? onGone() : error));
  return { failed: Promise.race([failed, untilGone()]), close: () => server.close().finally(end) };
}

async function isGone(lock: string, opened: Stats): Promise<boolean> {
  try {
    return (await stat(lock)).ino !== opened.ino;
  } catch (error) {
    return errorCode(error) === 'ENOENT';
  }
}
