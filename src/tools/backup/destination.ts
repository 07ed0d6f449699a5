/** Where a backup's objects are kept: a folder, or a bucket (bucket.ts). An object's name is its kind, a slash, and a file name. */

import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { replaceFile, syncDirectory } from '../../lib/directories';
import { EXIT, ExitError } from '../../lib/exit';
import { errorCode } from '../../lib/files';
import { isUnreadable } from '../../store/journal/disk';
import { KINDS } from '../../store/journal/files';

export const RESTORE_POINTS = 'points';
export const INDEXES = 'indexes';
export const ROUNDS = 'rounds';
/** The restore points are listed first, so that one which is added meanwhile does not appear without its objects. */
const FOLDERS: readonly string[] = [RESTORE_POINTS, ...KINDS, INDEXES, ROUNDS];

export interface Listed {
  /** In milliseconds since 1970. */
  readonly writtenMs: number;
  /** The length of the content, before any encryption. */
  readonly bytes: number;
  /** Whether only old versions of the object are left, in a bucket with versioning. */
  readonly isDeleted?: boolean;
  /** The ID of the oldest version, if all were listed and the object was deleted or overwritten. `writtenMs` is then that version's. */
  readonly firstVersion?: string | undefined;
}

/** Each method throws an `ExitError` if the destination cannot be used. */
export interface Destination {
  /** The destination's path or URL, for use in messages to the user. */
  readonly place: string;
  /** When the recovery key that encrypts the objects was created, in milliseconds since 1970; 0 if that is unknown. */
  readonly keyMs?: number;
  /** The same bucket, as it is read with the recovery key that this one's has replaced. */
  readonly withOlderKey?: Destination | undefined;
  /** Whether an old version is read in place of an object that is deleted or damaged. A writer repairs such objects instead. */
  readonly usesOldVersions?: boolean;
  /** Whether `read` has returned an old version because the current one was not intact. */
  readonly hasReadOldVersion?: boolean;
  /** The key under which an object is stored. A restore point's manifest is stored under its plain name. */
  keyOf(name: string): string;
  /**
   * All objects, by their keys.
   * @param withAllDeleted whether to list all deleted objects, which can take long. Otherwise they are listed only as far
   * as is needed to show that the newest restore point was deleted
   */
  list(withAllDeleted?: boolean): Promise<Map<string, Listed>>;
  /**
   * @param isIntact if given, chooses among the versions of the object. If none is intact, the current one is returned
   * @param version the ID of a version to try in place of the current one
   * @returns undefined if the object is missing or unreadable
   */
  read(name: string, isIntact?: (content: Uint8Array) => boolean, version?: string): Promise<Uint8Array | undefined>;
  /** Writes an object, and resolves once it is durable. After a failed write, some S3 servers keep a truncated object. */
  write(name: string, content: Uint8Array): Promise<void>;
  remove(key: string): Promise<void>;
}

export class FolderDestination implements Destination {
  constructor(readonly place: string) {}

  /**
   * Refuses a folder that holds unrelated files, such as a server's, because pruning could delete them.
   * @throws ExitError
   */
  async refuseOtherContent(): Promise<void> {
    const entries = await this.trying('cannot be read', () => entriesOf(this.place));
    const other = entries.find((entry) => !FOLDERS.includes(entry) && entry !== 'lost+found' && !entry.startsWith('.'));
    if (other) throw new ExitError(EXIT.data, `${this.place}: holds ${other}; set backup.to to an empty folder`);
  }

  keyOf(name: string): string {
    return name;
  }

  list(): Promise<Map<string, Listed>> {
    return this.trying('cannot be read', () => {
      const names = FOLDERS.flatMap((kind) => entriesOf(this.pathOf(kind)).map((name) => `${kind}/${name}`));
      const stored = new Map<string, Listed>();
      for (const name of names) {
        // Another writer may remove a file meanwhile.
        const stats = statSync(this.pathOf(name), { throwIfNoEntry: false });
        if (stats) stored.set(name, { writtenMs: stats.mtimeMs, bytes: stats.size });
      }
      return stored;
    });
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.trying('cannot be read', () => {
      try {
        return readFileSync(this.pathOf(name));
      } catch (error) {
        if (errorCode(error) === 'ENOENT' || isUnreadable(error)) return undefined;
        throw error;
      }
    });
  }

  write(name: string, content: Uint8Array): Promise<void> {
    return this.trying('cannot be written', () => {
      replaceFile(this.pathOf(name), content, { flush: true });
      return syncDirectory(path.dirname(this.pathOf(name)));
    });
  }

  remove(key: string): Promise<void> {
    return this.trying('cannot be written', () => rmSync(this.pathOf(key), { force: true }));
  }

  pathOf(name: string): string {
    return path.resolve(this.place, name);
  }

  private async trying<Result>(failure: string, act: () => Result | Promise<Result>): Promise<Result> {
    try {
      return await act();
    } catch (cause) {
      const code = errorCode(cause);
      const isFull = code === 'ENOSPC' || code === 'EDQUOT';
      const advice = isFull ? 'free space there' : 'check that it is mounted, and its owner and permissions';
      throw new ExitError(EXIT.disk, `${this.place}: ${failure} (${code}); ${advice}`, { cause });
    }
  }
}

function entriesOf(folder: string): readonly string[] {
  return existsSync(folder) ? readdirSync(folder) : [];
}
