/** Turns common file system errors into messages that explain the cause and what the operator should do. */
import { statSync } from 'node:fs';
import { userInfo } from 'node:os';
import path from 'node:path';
import { attempt } from './attempt';
import { errorCode } from './files';

const DISK_FULL = 'the disk is full; free some space';
const TOO_MANY_FILES = 'too many files are open; raise the limit with ulimit -n';

const ERROR_TEXTS: Readonly<Record<string, string>> = {
  ENOENT: 'it or its folder does not exist; check the path',
  EEXIST: 'something else is there already; move it away',
  EROFS: 'the file system is read-only; choose a place that can be written to',
  ELOOP: 'its symbolic links form a loop; correct them',
  ENAMETOOLONG: 'the name is too long; choose a shorter one',
  ENOSPC: DISK_FULL,
  EDQUOT: DISK_FULL,
  EIO: 'the disk reports an I/O error; see what dmesg says',
  EMFILE: TOO_MANY_FILES,
  ENFILE: TOO_MANY_FILES,
};

/** Whether a call failed because of the disk, and not because of a path or a permission. */
export function isDiskError(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT', 'EIO'].includes(errorCode(error));
}

/**
 * Explains why a file system call failed, and what to do. Inspects the disk to name the path component at fault.
 * @param file used if the error has no path
 * @returns undefined if there is no advice for this error code
 */
export function formatSystemError(error: unknown, file: string): string | undefined {
  const { code = '', path: failed = file, dest } = error as NodeJS.ErrnoException & { dest?: string };
  if (code === 'EISDIR') return `${dest ?? failed} is a folder; name a file instead, or move it away`;
  if (code !== 'EACCES' && code !== 'EPERM' && code !== 'ENOTDIR') return ERROR_TEXTS[code];
  const { place, uid, mode } = nearest(failed);
  if (code === 'ENOTDIR') return `${place} is a file; name a folder instead, or move it away`;
  const owner = uid === process.getuid?.() ? 'this user' : uid === 0 ? 'root' : `user ${uid}`;
  const found = `${place} belongs to ${owner} and has mode 0${(mode & 0o777).toString(8)}`;
  return `the user ${userName() || process.getuid?.()} has no permission, as ${found}; check its owner and mode, or run this as another user`;
}

/** A complete error message with file, error code and advice. @param what the failure, such as `cannot be read` */
export function fileProblem(file: string, what: string, error: unknown): string {
  return `${file}: ${what} (${errorCode(error)}): ${formatSystemError(error, file) ?? 'check the path'}`;
}

/** The path itself or its nearest ancestor for which `stat` succeeds, with its owner and mode. */
function nearest(file: string): { place: string; uid: number; mode: number } {
  const found = attempt(() => statSync(file));
  if (!found && path.dirname(file) !== file) return nearest(path.dirname(file));
  return { place: file, uid: found?.uid ?? 0, mode: found?.mode ?? 0 };
}

/** The user's name in the system; '' if there is none. */
export function userName(): string {
  return attempt(() => userInfo().username) ?? '';
}
