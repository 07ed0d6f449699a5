/** Directories that outlive a loss of power. */
import { closeSync, fsyncSync, mkdirSync, openSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import path from 'node:path';
import { errorCode } from './files';

const OWNER_ONLY = 0o700;
/** For what is above a folder, if others may look for it there. */
export const BY_UMASK = 0o777;

/**
 * Makes a folder that is its owner's alone, and what is missing above it. Does not use `mkdirSync` with `recursive`, because
 * that loops for ever where the system allows no new folders (/proc).
 * @param above the mode of folders above it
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
    // Another process may have created the parent since mkdir failed, so an existing parent is no reason to give up.
    if (errorCode(error) === 'ENOENT' && parent !== folder && !hasParent) {
      makeOne(parent, above, above);
      return makeOne(folder, mode, above, true);
    }
    if (errorCode(error) === 'EEXIST' && isThere(folder)) isNew = false;
    else throw error;
  }
  try {
    const opened = openSync(parent, 'r');
    fsyncSync(opened);
    closeSync(opened);
  } catch (error) {
    // Of a folder that was there, the parent may be one that this process cannot open.
    if (isNew) throw error;
  }
}

function isThere(folder: string): boolean {
  return statSync(folder, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** What was made, renamed or removed in a directory is durable from here on. @throws the system's error */
export async function syncDirectory(directory: string): Promise<void> {
  const opened = await open(directory, 'r');
  try {
    await opened.sync();
  } finally {
    await opened.close();
  }
}
