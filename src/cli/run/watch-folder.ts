/** Stops a server whose data folder is deleted or moved while it runs. Writes to its open journal would still succeed, and count as durable. */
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
 * @param hasPeers false for a single server, which has nobody to get its data from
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
    if (hasPeers()) return new ExitError(EXIT.disk, `${text}; start the server while the others run`);
    await preventRestart();
    return new ExitError(EXIT.data, `${text}; put it back, or restore a backup`);
  };
  const end = () => {
    hasEnded = true;
  };
  // A write may fail for the lack of the folder before the next poll.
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
