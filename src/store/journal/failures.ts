/** Converts system errors on a data folder to `StorageError`. */

import { InvariantError } from '../../lib/assert';
import { errorCode } from '../../lib/files';
import { formatSystemError } from '../../lib/system-errors';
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

/** The advice for damaged data. A server that starts while its peers run fetches the missing data from them. */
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
 * Wraps a file system error in a `StorageError`. A `StorageError` or `InvariantError` is returned unchanged.
 * @param code by default derived from the system error. Pass `failed` after a failed write: the server must go silent
 */
export function systemFailure(path: string, what: string, cause: unknown, code?: StorageErrorCode): Error {
  if (cause instanceof StorageError || cause instanceof InvariantError) return cause;
  const system = errorCode(cause);
  const kind = code ?? CODES[system] ?? 'failed';
  const trouble = kind === 'not-permitted' ? formatSystemError(cause, path) : undefined;
  if (trouble !== undefined) return new StorageError(kind, `${path}: ${what} (${system}): ${trouble}`, { cause });
  return failure(kind, path, `${what} (${system})`, cause);
}

/** Builds a `StorageError` with the standard message format: the path, the problem, and advice. */
export function failure(
  code: StorageErrorCode,
  path: string,
  what: string,
  cause?: unknown,
  file?: string,
): StorageError {
  return new StorageError(code, `${path}: ${what}; ${ADVICE[code]}`, file === undefined ? { cause } : { cause, file });
}
