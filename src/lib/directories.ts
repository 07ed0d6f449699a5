/** Creates and syncs directories so that they survive a power failure, and replaces files in them. */
import { randomBytes } from 'node:crypto';
import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import path from 'node:path';
import { errorCode } from './files';

const OWNER_ONLY = 0o700;
/** A folder mode that only the umask restricts. Pass it to `makeFolder` if other users must traverse the parent folders. */
export const BY_UMASK = 0o777;

/**
 * Durably creates a folder with mode 0700, and any missing parents. Does not use `mkdirSync` with `recursive`, because that loops
 * for ever where the system allows no new folders (/proc).
 * @param above the mode of the parents that are created
 * @throws the system's error
 */
export function makeFolder(folder: string, above = OWNER_ONLY): void {
  makeOne(path.resolve(folder), OWNER_ONLY, above);
}

/** @param hasParent whether this is the second attempt, after the parent was created or found */
function makeOne(folder: string, mode: number, above: number, hasParent = false): void {
  const parent = path.dirname(folder);
  let isNew = true;
  try {
    mkdirSync(folder, { mode });
  } catch (error) {
    // Retry even if the parent exists by now: another process may have created it after our mkdir failed.
    if (errorCode(error) === 'ENOENT' && parent !== folder && !hasParent) {
      makeOne(parent, above, above);
      return makeOne(folder, mode, above, true);
    }
    if (errorCode(error) === 'EEXIST' && statSync(folder, { throwIfNoEntry: false })?.isDirectory()) isNew = false;
    else throw error;
  }
  try {
    const opened = openSync(parent, 'r');
    fsyncSync(opened);
    closeSync(opened);
  } catch (error) {
    // Ignore a failed sync if the folder already existed: this process may lack permission to open its parent.
    if (isNew) throw error;
  }
}

/** Fsyncs a directory, which makes creations, renames and removals in it durable. @throws the system's error */
export async function syncDirectory(directory: string): Promise<void> {
  const opened = await open(directory, 'r');
  try {
    await opened.sync();
  } finally {
    await opened.close();
  }
}

/** Replaces a private file atomically, so that readers never see partial content. Creates its folder. @throws the system's error */
export function replaceFile(file: string, text: string | Uint8Array, { flush = false } = {}): void {
  makeFolder(path.dirname(file));
  const next = `${file}.${randomBytes(4).toString('hex')}`;
  try {
    writeFileSync(next, text, { mode: 0o600, flag: 'wx', flush });
    renameSync(next, file);
  } finally {
    rmSync(next, { force: true });
  }
}
