/**
 * Damaged data are moved to a folder of their own, in which people can look for what is missing. It stays until the next erasure.
 */
import type { Disk } from './disk';
import { systemFailure } from './failures';
import { ASIDE, ERASED, erasedIn, isAside, ownerOf, writeOwner } from './folder';
import { JOURNAL } from './journal';
import { LAST_WRITE_MARKER } from './last-write-marker';
import { StorageError } from './storage';

/** So often data are put aside. A server that is damaged again and again would fill the disk. */
const MAX_ASIDE = 5;

/**
 * Moves what a server remembers, so that it goes on without memory. The history stays where it is, as the names of its files
 * say whether they are whole. But if the server has another history than the others, that is moved as well. The new folder is
 * a data folder.
 * @returns where the data are now, within the data folder
 * @throws StorageError
 */
export async function setAside(disk: Disk, place: string, history: boolean): Promise<string> {
  try {
    const owner = await ownerOf(disk);
    const folders = [JOURNAL, 'snapshots', ...(history ? ['history'] : [])];
    // The witness first: without it, whatever is left after a crash on the way is still a damaged journal.
    const entries = await disk.list('');
    const paths: string[] = [LAST_WRITE_MARKER, ERASED].filter((name) => entries.includes(name));
    for (const folder of folders) paths.push(...(await disk.list(folder)).map((name) => `${folder}/${name}`));
    const aside = await moveAside(disk, place, paths, folders);
    if (owner) await writeOwner(disk, place, owner, 'ready', `${aside}/`);
    if (owner) await writeOwner(disk, place, owner, 'creating');
    return aside;
  } catch (cause) {
    throw systemFailure(place, 'what is in it cannot be put aside', cause);
  }
}

/**
 * Moves files, in their order, to a new folder within the data folder.
 * @param folders those that the files are in
 * @returns the new folder
 */
export async function moveAside(
  disk: Disk,
  place: string,
  paths: readonly string[],
  folders: readonly string[],
): Promise<string> {
  const aside = await freeName(disk, place);
  for (const folder of [aside, ...folders.map((name) => `${aside}/${name}`)]) await disk.makeFolder(folder);
  for (const path of paths) await disk.rename(path, `${aside}/${path}`);
  for (const folder of folders) for (const changed of [`${aside}/${folder}`, folder]) await disk.syncFolder(changed);
  await disk.syncFolder(aside);
  await disk.syncFolder('');
  return aside;
}

/** Deletes all that was put aside, unless this erasure was finished in it. @throws the system's errors */
export async function eraseAside(disk: Disk, mark: string): Promise<void> {
  for (const name of (await disk.list('')).filter(isAside)) {
    if ((await erasedIn(disk, `${name}/`)) !== mark) await disk.remove(name);
  }
}

async function freeName(disk: Disk, place: string): Promise<string> {
  for (let number = 1; number <= MAX_ASIDE; number += 1) {
    const name = number === 1 ? ASIDE : `${ASIDE}-${number}`;
    if ((await disk.list(name)).length === 0) return name;
  }
  const what = `${place}: the data of this server were put aside ${MAX_ASIDE} times before; find out why, then delete ${place}/${ASIDE}*`;
  throw new StorageError('corrupt', what);
}
