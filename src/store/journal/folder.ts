/**
 * Whose data a folder has, and whether it is new. Only a folder that is empty or not there is new. Any other that does not
 * say whose it is, or says somebody else's name, is refused.
 *
 *   owner.json   whose data it is; `state` is "creating" or "restoring" until all below has been made, then "ready"
 *   lock         locked by the process that has the folder open
 *   journal/, last-write   what Paxos must not forget (journal.ts)
 *   history/, snapshots/   files that never change (files.ts)
 *   search/      the index of the search, which is built again if it is lost (src/store/search)
 *   erased       names the last erasure that was finished (ADR 37)
 *   damaged/     data that were put aside (set-aside.ts)
 *
 * A crash at any point of the creation leaves a folder that is new, or "creating", and nothing was promised yet.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Disk, using } from './disk';
import { failure, systemFailure } from './failures';
import { StorageError, type StorageIdentity } from './storage';

/** Raised when the layout of the folder changes, or of the values in the log. */
export const FORMAT = 19;
/** Folders of every format from this one on open. One keeps its format until the log switches on what is new. */
export const OLDEST_FORMAT = 18;

export const OWNER = 'owner.json';
export const LOCK = 'lock';
/** The folder for data that were put aside; later ones have a number. */
export const ASIDE = 'damaged';
export const SEARCH = 'search';
export const ERASED = 'erased';
const UNFINISHED = 'owner.json.new';
const MAX_MARK_BYTES = 256;

type OwnerState = 'creating' | 'restoring' | 'ready';

export interface FolderOwner extends StorageIdentity {
  /** `members` only counts once the folder is ready. */
  readonly state: OwnerState;
}

/** What a server finds in its folder. Writes nothing. @throws StorageError if it is not to be used */
export async function examineFolder(disk: Disk, place: string, identity: StorageIdentity): Promise<OwnerState | 'new'> {
  const entries = await disk.list('').catch((cause) => {
    throw systemFailure(place, 'cannot be read', cause);
  });
  if (entries.includes(OWNER)) {
    const { state, ...owner } = await readOwner(disk, place);
    if (state === 'restoring') {
      throw new StorageError(
        'foreign',
        `${place}: is left from a restore that did not finish; run synod restore again`,
      );
    }
    // A folder that is not ready is written again, with the members of now.
    const members = state === 'creating' ? identity.members : owner.members;
    if (isDeepStrictEqual({ ...owner, members }, identity)) return state;
    throw failure('foreign', place, `holds the data of ${formatIdentity(owner)}, not of ${formatIdentity(identity)}`);
  }
  const stranger = entries.find(isOfServer);
  if (stranger !== undefined) {
    throw failure('corrupt', place, `holds ${stranger} but no ${OWNER}: not a data folder of Synod, or a damaged one`);
  }
  return 'new';
}

/** Whether an entry belongs to the server's data: not what was put aside, the index, or the `lost+found` of a fresh volume. */
export function isOfServer(entry: string): boolean {
  return !['lost+found', LOCK, SEARCH, UNFINISHED].includes(entry) && !isAside(entry);
}

export function isAside(entry: string): boolean {
  return entry.replace(/-\d+$/, '') === ASIDE;
}

/** The mark of the last erasure; '' for none. @param folder below the data folder, with a `/` at its end @throws never */
export async function erasedIn(disk: Disk, folder = ''): Promise<string> {
  try {
    return String(await using(await disk.open(folder + ERASED, false), (file) => file.read(0, MAX_MARK_BYTES)));
  } catch {
    return '';
  }
}

/** If the mark gets lost, the erasure is done again. So it need not be durable. @throws the system's errors */
export async function noteErased(disk: Disk, mark: string): Promise<void> {
  await disk.remove(ERASED);
  await using(await disk.open(ERASED, true), (file) => file.write(0, [Buffer.from(mark)]));
}

/** Whose data a folder holds. Undefined when it does not say. @throws never */
export async function ownerOf(disk: Disk): Promise<FolderOwner | undefined> {
  return readOwner(disk, '').catch(() => undefined);
}

/**
 * Whole or not at all: written beside, synced, renamed into place, and the folder synced.
 * @param folder below the data folder, with a `/` at its end
 * @throws StorageError
 */
export async function writeOwner(
  disk: Disk,
  place: string,
  identity: StorageIdentity,
  state: OwnerState,
  folder = '',
): Promise<void> {
  const { cluster, server, members } = identity;
  const text = `${JSON.stringify({ format: FORMAT, cluster, server, members, state })}\n`;
  try {
    await disk.remove(`${folder}${UNFINISHED}`);
    await using(await disk.open(`${folder}${UNFINISHED}`, true), async (file) => {
      await file.write(0, [Buffer.from(text)]);
      await file.sync();
    });
    await disk.rename(`${folder}${UNFINISHED}`, `${folder}${OWNER}`);
    await disk.syncFolder(folder);
  } catch (cause) {
    throw systemFailure(place, 'cannot be written', cause);
  }
}

/** From now on the version before refuses this folder. @throws StorageError */
export async function raiseFormat(disk: Disk, place: string): Promise<void> {
  const owner = await readOwner(disk, place);
  await writeOwner(disk, place, owner, owner.state);
}

/** @throws StorageError */
async function readOwner(disk: Disk, place: string): Promise<FolderOwner> {
  const path = `${place}/${OWNER}`;
  try {
    const content = await using(await disk.open(OWNER, false), async (file) => file.read(0, await file.size()));
    const { format, cluster, server, members, state } = JSON.parse(String(content));
    if (Number.isSafeInteger(format) && (format < OLDEST_FORMAT || format > FORMAT)) throw otherFormat(place, format);
    const isNumbered = Array.isArray(members) && [format, server, ...members].every(Number.isSafeInteger);
    if (isNumbered && typeof cluster === 'string' && ['creating', 'restoring', 'ready'].includes(state)) {
      return { cluster, server, members, state };
    }
  } catch (cause) {
    if (!(cause instanceof SyntaxError || cause instanceof TypeError))
      throw systemFailure(path, 'cannot be read', cause);
  }
  throw failure('corrupt', path, 'not what was written');
}

function otherFormat(place: string, format: number): StorageError {
  const what =
    format > FORMAT
      ? 'which is newer than this version of Synod; install the newer version again'
      : 'which is too old for this version of Synod; start the old version and run its synod backup and synod export, ' +
        'then synod import and synod restore of this one';
  return new StorageError('foreign', `${place}: holds data of format ${format}, ${what}`);
}

function formatIdentity({ cluster, server, members }: StorageIdentity): string {
  return `server ${server} of cluster ${cluster} with the servers ${members.join(', ')}`;
}
