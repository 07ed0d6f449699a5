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
const FOLDERS: readonly string[] = [...KINDS, RESTORE_POINTS, INDEXES, ROUNDS];

export interface Listed {
  /** In milliseconds since 1970. */
  readonly writtenMs: number;
  /** The length of the content, before any encryption. */
  readonly bytes: number;
}

/** Each method throws an `ExitError` if the destination cannot be used. */
export interface Destination {
  /** The destination's path or URL, for use in messages to the user. */
  readonly place: string;
  /** The key under which an object is stored. A restore point's manifest is stored under its plain name. */
  keyOf(name: string): string;
  /** All objects, by their keys. */
  list(): Promise<Map<string, Listed>>;
  /** @returns undefined if the object is missing or unreadable */
  read(name: string): Promise<Uint8Array | undefined>;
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
