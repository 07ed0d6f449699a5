/** Reads and writes the text files that contain keys, and checks who may read or change them. */

import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, linkSync, lstatSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { type FileHandle, open, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import type * as z from 'zod';
import { attempt } from '../../lib/attempt';
import { syncDirectory } from '../../lib/directories';
import { errorCode } from '../../lib/files';
import { shellWord } from '../../lib/format';
import { fileProblem } from '../../lib/system-errors';
import { decodeText, NOT_UTF8 } from '../../lib/user-text';
import { ConfigError } from '../problems';

/** The mode of a file that only its owner may read. */
export const OWNER_ONLY = 0o600;
/** In a folder with this mode bit, only the owner of a file can delete or rename it. */
const STICKY = 0o1000;
const GROUP_WRITES = 0o020;

/** Reads a text file. Throws a `ConfigError` if it cannot be read or is not UTF-8. `remedy` is the advice to give if it is missing. */
export function textOf(file: string, remedy: string): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    const problem = code === 'ENOENT' ? `${file}: not found; ${remedy}` : fileProblem(file, 'cannot be read', cause);
    throw new ConfigError([problem], { cause });
  }
  const text = decodeText(bytes);
  if (text === undefined) throw new ConfigError([`${file}: ${NOT_UTF8}`]);
  return text;
}

/**
 * Throws if a file has any of the forbidden mode bits. Does nothing if the file does not exist.
 * @param bits the mode bits that must not be set
 * @param what the error text if they are
 * @param fix the argument of chmod that removes them
 * @throws ConfigError with the chmod command to run
 */
function refuseMode(file: string, bits: number, what: string, fix: string): void {
  const mode = statSync(file, { throwIfNoEntry: false })?.mode ?? 0;
  if ((mode & bits) === 0) return;
  const octal = `0${(mode & 0o777).toString(8)}`;
  throw new ConfigError([`${file}: ${what} (mode ${octal}): chmod ${fix} ${shellWord(file)}`]);
}

/** Throws a `ConfigError`, with the chmod command to run, if anybody but its owner may access a secret key file. */
export function requireOwnerOnly(file: string): void {
  const owner = statSync(file, { throwIfNoEntry: false })?.uid;
  const { bits, fix } = forbiddenFor(owner, process.getuid?.());
  refuseMode(file, bits, 'other users may read this secret key', fix);
}

/**
 * The mode bits that a secret key must not have. A file that root owns may be readable for its group, because
 * Kubernetes mounts secrets that way. PostgreSQL has the same rule.
 * @param owner the user id of the file's owner
 * @param reader the user id of this process
 */
export function forbiddenFor(owner: number | undefined, reader: number | undefined): { bits: number; fix: string } {
  return owner === 0 && reader !== 0 ? { bits: 0o037, fix: '640' } : { bits: 0o077, fix: '600' };
}

/**
 * Removes the group's permissions from a file, if this user owns it and one of the user's groups may write to it.
 * @returns whether the mode was changed
 */
export function closeToOwnGroup(file: string): boolean {
  const stats = attempt(() => lstatSync(file));
  if (!stats || stats.isSymbolicLink() || stats.uid !== process.getuid?.()) return false;
  if ((stats.mode & GROUP_WRITES) === 0 || !process.getgroups?.().includes(stats.gid)) return false;
  // On a read-only volume this fails, and the later permission checks report the file.
  attempt(() => chmodSync(file, stats.mode & ~0o070));
  return lstatSync(file).mode !== stats.mode;
}

/** Throws a `ConfigError` if anybody but its owner may change or replace a file. */
export function refuseWriters(file: string): void {
  const folder = path.dirname(file);
  // A sticky folder may be world-writable, since nobody can replace another user's file in it. Kubernetes mounts secrets that
  // way.
  const isSticky = ((statSync(folder, { throwIfNoEntry: false })?.mode ?? 0) & STICKY) !== 0;
  for (const each of isSticky ? [file] : [folder, file]) {
    refuseMode(each, 0o022, 'other users may write to it', 'go-w');
  }
}

/**
 * Parses and validates a file's JSON. If that fails, throws a `ConfigError` with the file's name, the text `wrong` and
 * the advice `remedy`. The error omits the content, which may be secret.
 */
export function parsed<Schema extends z.ZodType>(
  file: string,
  text: string,
  schema: Schema,
  wrong: string,
  remedy: string,
): z.output<Schema> {
  const checked = schema.safeParse(attempt(() => JSON.parse(text)));
  if (checked.success) return checked.data;
  const [issue] = checked.error.issues;
  const where = issue && issue.path.length > 0 ? `: see ${issue.path.join('.')}` : '';
  throw new ConfigError([`${file}: ${wrong}${where}; ${remedy}`]);
}

/** Creates a file that only its owner may read, atomically, so that processes may race. @returns false if it exists already */
export function createSecretFile(file: string, content: string | Buffer): boolean {
  const next = `${file}.${randomBytes(4).toString('hex')}`;
  try {
    // Sync the secret before it is used: losing it in a crash would lose access to everything that it protects.
    writeFileSync(next, content, { mode: OWNER_ONLY, flag: 'wx', flush: true });
    linkSync(next, file);
    return true;
  } catch (error) {
    if (errorCode(error) === 'EEXIST') return false;
    throw error;
  } finally {
    if (existsSync(next)) rmSync(next);
  }
}

/** Writes JSON. Readers see the old or the new content, never a part of it, even after a power failure. */
export async function writeAtomically(file: string, content: unknown, mode: number): Promise<void> {
  const next = `${file}.${randomBytes(4).toString('hex')}`;
  const opened = await open(next, 'wx', mode);
  try {
    await opened.chmod(mode);
    if (process.getuid?.() === 0) await keepOwner(opened, file);
    await opened.writeFile(`${JSON.stringify(content, null, 2)}\n`);
    await opened.sync();
    await rename(next, file);
  } catch (error) {
    await rm(next, { force: true });
    throw error;
  } finally {
    await opened.close();
  }
  await syncDirectory(path.dirname(file));
}

/** If run as root, gives a new file to the owner of the old file (or of the folder), so that the servers can still read it. */
async function keepOwner(opened: FileHandle, file: string): Promise<void> {
  const folder = statSync(path.dirname(file));
  // Any user can create a file in a sticky folder, so the existing file's owner cannot be trusted.
  if ((folder.mode & STICKY) !== 0) return;
  const { uid, gid } = statSync(file, { throwIfNoEntry: false }) ?? folder;
  // In containers and on network file systems, even root may be unable to chown.
  await opened.chown(uid, gid).catch(() => {});
}
