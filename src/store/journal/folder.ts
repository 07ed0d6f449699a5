/**
 * The layout and ownership of a data folder. A folder counts as new only if it is empty or missing. Any other folder is refused
 * if it has no owner.json, or if that file names another server or cluster.
 *
 *   owner.json   cluster and server; `state` is "creating" or "restoring" until all entries below exist, then "ready"
 *   lock         locked by the process that has the folder open
 *   journal/, last-write   the durable Paxos state (journal.ts)
 *   history/, snapshots/, parts/   immutable files (files.ts)
 *   search/      the search index, which is rebuilt if it is lost (src/store/search)
 *   erased       identifies the last completed erasure (ADR 37)
 *   founding-permit   allows a server without data to bootstrap a new cluster; deleted once the log has an ID (ADR 72)
 *   scrubbed     the last file that the scrubber has read
 *   incidents    the disk events (losses, reverts, repairs) that are not yet in the log, or await acknowledgement
 *   damaged/     damaged data that was set aside (set-aside.ts)
 *
 * A crash during creation leaves the folder new or "creating". Both are safe: the server has made no Paxos promise yet.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Disk, isUnreadable, using } from './disk';
import { systemFailure } from './failures';
import { failure, type Note, StorageError, type StorageIdentity } from './storage';

/** The data format version. Increment it when the folder layout or the encoding of log values changes. */
export const FORMAT = 23;
/** The oldest format that can be opened. Never raise it. A folder keeps its format until the cluster commits the upgrade to its log. */
export const OLDEST_FORMAT = 20;

export const OWNER = 'owner.json';
export const LOCK = 'lock';
/** The folder for damaged data that was set aside. Later ones are numbered: `damaged-2`, and so on. */
export const ASIDE = 'damaged';
export const SEARCH = 'search';
export const ERASED = 'erased';
export const PERMIT = 'founding-permit';
const UNFINISHED = 'owner.json.new';
const MAX_NOTE_BYTES = 64 * 1024;

type OwnerState = 'creating' | 'restoring' | 'ready';

export interface FolderOwner extends StorageIdentity {
  /** Whether the folder is ready for use, or is still being created or restored. */
  readonly state: OwnerState;
}

/** Returns the state of a data folder without writing to it. @throws StorageError if this server must not use it */
export async function examineFolder(disk: Disk, place: string, identity: StorageIdentity): Promise<OwnerState | 'new'> {
  const entries = await disk.list('').catch((cause) => {
    throw systemFailure(place, 'cannot be read', cause);
  });
  if (entries.includes(OWNER)) {
    const { state, ...owner } = await readOwner(disk, place);
    if (state === 'restoring') {
      throw new StorageError(
        'foreign',
        `${place}: is left from a restore that did not finish; run synod restore again, or synod import`,
      );
    }
    // An unfinished folder is created again with the current members, so its stored members need not match.
    const members = state === 'creating' ? identity.members : owner.members;
    if (isDeepStrictEqual({ ...owner, members }, identity)) return state;
    throw failure('foreign', place, `holds the data of ${formatIdentity(owner)}, not of ${formatIdentity(identity)}`);
  }
  const entry = entries.find(isOfServer);
  if (entry !== undefined) {
    throw failure('corrupt', place, `holds ${entry} but no ${OWNER}: not a data folder of Synod, or a damaged one`);
  }
  return 'new';
}

/** Whether a folder entry is server data. Quarantined data, the search index, the lock, the bootstrap permit and `lost+found` are not. */
export function isOfServer(entry: string): boolean {
  return !['lost+found', LOCK, SEARCH, PERMIT, UNFINISHED].includes(entry) && !isAside(entry);
}

export function isAside(entry: string): boolean {
  return entry.replace(/-\d+$/, '') === ASIDE;
}

/**
 * Reads a note, one of the small text files in the data folder. Never throws.
 * @param folder the subfolder that contains the note, ending in `/`
 * @returns undefined if the file is missing or unreadable
 */
export async function readNote(disk: Disk, note: Note, folder = ''): Promise<string | undefined> {
  try {
    return String(await using(await disk.open(folder + note, false), (file) => file.read(0, MAX_NOTE_BYTES)));
  } catch {
    return undefined;
  }
}

/**
 * Replaces a note (a small text file) durably but not atomically, or deletes it if `text` is undefined.
 * @throws system errors
 */
export async function writeNote(disk: Disk, note: Note, text?: string): Promise<void> {
  await disk.remove(note);
  if (text !== undefined) await using(await disk.open(note, true), (file) => file.writeDurably(0, [Buffer.from(text)]));
  await disk.syncFolder('');
}

/** The content of owner.json, or undefined if that file is missing or unusable. Never throws. */
export async function ownerOf(disk: Disk): Promise<FolderOwner | undefined> {
  return readOwner(disk, '').catch(() => undefined);
}

/**
 * Writes owner.json atomically: writes a temporary file, syncs it, renames it, and syncs the folder.
 * @param folder a subfolder of the data folder, ending in `/`
 * @throws StorageError
 */
export async function writeOwner(
  disk: Disk,
  place: string,
  identity: StorageIdentity,
  state: OwnerState,
  folder = '',
  format = FORMAT,
): Promise<void> {
  const { cluster, server, members } = identity;
  const text = `${JSON.stringify({ format, cluster, server, members, state })}\n`;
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

/** Raises the format in owner.json, so that older versions refuse the folder. Never lowers it. @throws StorageError */
export async function raiseFormat(disk: Disk, place: string, ofLog: number): Promise<void> {
  // The simulator runs later protocol versions on this program, which must still be able to open the folder.
  const format = Math.min(ofLog, FORMAT);
  const owner = await readOwner(disk, place);
  if ((await readJson(disk, OWNER)).format < format) await writeOwner(disk, place, owner, owner.state, '', format);
}

/**
 * Refuses a data folder or backup whose format is too old, without locking or changing it. Any other problem is ignored
 * here, and is reported when the folder is opened.
 * @param name the file that records the format
 * @throws StorageError
 */
export async function refuseOldFormat(disk: Disk, place: string, name = OWNER): Promise<void> {
  const format = (await readJson(disk, name).catch(() => undefined))?.format;
  if (Number.isSafeInteger(format) && format < OLDEST_FORMAT) throw otherFormat(place, format);
}

async function readJson(disk: Disk, name: string) {
  return JSON.parse(String(await using(await disk.open(name, false), async (file) => file.read(0, await file.size()))));
}

/** @throws StorageError */
async function readOwner(disk: Disk, place: string): Promise<FolderOwner> {
  const path = `${place}/${OWNER}`;
  try {
    const { format, cluster, server, members, state } = await readJson(disk, OWNER);
    if (Number.isSafeInteger(format) && (format < OLDEST_FORMAT || format > FORMAT)) throw otherFormat(place, format);
    const isNumbered = Array.isArray(members) && [format, server, ...members].every(Number.isSafeInteger);
    if (isNumbered && typeof cluster === 'string' && ['creating', 'restoring', 'ready'].includes(state)) {
      return { cluster, server, members, state };
    }
  } catch (cause) {
    if (!(cause instanceof SyntaxError || cause instanceof TypeError || isUnreadable(cause)))
      throw systemFailure(path, 'cannot be read', cause);
  }
  throw failure('corrupt', path, 'the file is damaged');
}

function otherFormat(place: string, format: number): StorageError {
  const what =
    format > FORMAT
      ? 'which is newer than this version of Synod; install the newer version again. ' +
        `If no newer version has ever run here, ${OWNER} is damaged: delete it, and the server writes it again`
      : 'which is too old for this version of Synod; export them with the old version, and import that (docs/how-to/upgrade.md)';
  return new StorageError('foreign', `${place}: holds data of format ${format}, ${what}`);
}

function formatIdentity({ cluster, server, members }: StorageIdentity): string {
  return `server ${server} of cluster ${cluster} with the servers ${members.join(', ')}`;
}
