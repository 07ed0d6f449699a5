/**
 * Moves damaged data into a quarantine folder (`damaged`), where an operator can inspect it. The next erasure of
 * deleted messages removes that folder, because it may contain those messages.
 *
 * The damaged files may be the only remaining copy of some messages. In that case the caller first records a disk
 * event (`lastCopyDiskEvent`), and erasures keep the folder until an admin has acknowledged that event.
 */
import type { Disk } from './disk';
import { systemFailure } from './failures';
import { ASIDE, ERASED, isAside, ownerOf, readNote, writeOwner } from './folder';
import { JOURNAL } from './journal';
import { LAST_WRITE_MARKER } from './last-write-marker';
import { StorageError } from './storage';

/** The maximum number of quarantine folders for damaged data. Without a limit, repeated damage would fill the disk. */
const MAX_ASIDE = 5;

/**
 * Moves the journal and the snapshots to a quarantine folder, so that the server restarts without Paxos state. The
 * quarantine folder is itself a valid data folder.
 * @param history true to move the history too, because it differs from the cluster's. Otherwise the history stays,
 * since each of its files can be verified against the hash in its name
 * @returns the new folder, relative to the data folder
 * @throws StorageError
 */
export async function setAside(disk: Disk, place: string, history: boolean): Promise<string> {
  try {
    const owner = await ownerOf(disk);
    const folders = [JOURNAL, 'snapshots', 'parts', ...(history ? ['history'] : [])];
    // Move the last-write marker file first. If the process crashes midway, its absence stops the partial journal from loading.
    const entries = await disk.list('');
    const paths: string[] = [LAST_WRITE_MARKER, ERASED].filter((name) => entries.includes(name));
    for (const folder of folders) paths.push(...(await disk.list(folder)).map((name) => `${folder}/${name}`));
    const aside = await nextAside(disk, place);
    await moveAside(disk, aside, paths, folders);
    if (owner) await writeOwner(disk, place, owner, 'ready', `${aside}/`);
    if (owner) await writeOwner(disk, place, owner, 'creating');
    return aside;
  } catch (cause) {
    throw systemFailure(place, 'its contents cannot be moved aside', cause);
  }
}

/**
 * Moves files, in the given order, to the folder that `nextAside` has named.
 * @param folders the subfolders that contain the files
 */
export async function moveAside(
  disk: Disk,
  aside: string,
  paths: readonly string[],
  folders: readonly string[],
): Promise<void> {
  for (const folder of [aside, ...folders.map((name) => `${aside}/${name}`)]) await disk.makeFolder(folder);
  for (const path of paths) await disk.rename(path, `${aside}/${path}`);
  for (const folder of folders) for (const changed of [`${aside}/${folder}`, folder]) await disk.syncFolder(changed);
  await disk.syncFolder(aside);
  await disk.syncFolder('');
}

/**
 * Deletes the quarantine folders, because they may hold deleted content. A folder is kept if it had already completed
 * the erasure with the ID `mark` when it was set aside.
 * @throws system errors
 */
export async function eraseAside(disk: Disk, mark: string): Promise<void> {
  for (const name of (await disk.list('')).filter(isAside)) {
    if ((await readNote(disk, ERASED, `${name}/`)) !== mark) await disk.remove(name);
  }
}

/**
 * The name of the next unused quarantine folder, relative to the data folder.
 * @throws StorageError if all are in use
 */
export async function nextAside(disk: Disk, place: string): Promise<string> {
  for (let number = 1; number <= MAX_ASIDE; number += 1) {
    const name = number === 1 ? ASIDE : `${ASIDE}-${number}`;
    if ((await disk.list(name)).length === 0) return name;
  }
  const what = `${place}: damaged data of this server was set aside ${MAX_ASIDE} times before; find out why, then delete ${place}/${ASIDE}*`;
  throw new StorageError('corrupt', what);
}
