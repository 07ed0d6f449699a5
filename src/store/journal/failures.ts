/** What the system says when a data folder cannot be used, in the words of `StorageError`. */

import { InvariantError } from '../../lib/assert';
import { errorCode } from '../../lib/files';
import { systemTrouble } from '../../lib/system-errors';
import { StorageError, type StorageErrorCode } from './storage';

const CODES: Readonly<Record<string, StorageErrorCode>> = {
  EACCES: 'not-permitted',
  EPERM: 'not-permitted',
  EROFS: 'not-permitted',
  EISDIR: 'not-permitted',
  ELOOP: 'not-permitted',
  EEXIST: 'not-permitted',
  ENOTDIR: 'not-permitted',
  ENAMETOOLONG: 'not-permitted',
  ENOENT: 'not-permitted',
};

/** Then the server gets what it lacks from the others. */
const REPAIR = 'start the server while the others run, or, if it is the only one, run synod verify --repair';

const ADVICE: Readonly<Record<StorageErrorCode, string>> = {
  corrupt: REPAIR,
  differs: REPAIR,
  'damaged-file': REPAIR,
  foreign: 'name another folder',
  locked: 'stop that server first',
  'not-permitted': 'check its owner and mode, or name another folder',
  failed: 'free space or replace the disk, then start again',
};

/**
 * A failed call to the file system. Errors of our own stay as they are.
 * @param code by default what the system says. After a failed write it is always `failed`: nothing may be said any more
 */
export function systemFailure(path: string, what: string, cause: unknown, code?: StorageErrorCode): Error {
  if (cause instanceof StorageError || cause instanceof InvariantError) return cause;
  const system = errorCode(cause);
  const kind = code ?? CODES[system] ?? 'failed';
  const trouble = kind === 'not-permitted' ? systemTrouble(cause, path) : undefined;
  if (trouble !== undefined) return new StorageError(kind, `${path}: ${what} (${system}): ${trouble}`, { cause });
  return failure(kind, path, `${what} (${system})`, cause);
}

/** An error in the form that all have: where, what, and what to do. */
export function failure(
  code: StorageErrorCode,
  path: string,
  what: string,
  cause?: unknown,
  file?: string,
): StorageError {
  return new StorageError(code, `${path}: ${what}; ${ADVICE[code]}`, file === undefined ? { cause } : { cause, file });
}
