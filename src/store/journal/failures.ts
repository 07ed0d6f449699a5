/** Converts system errors on a data folder to `StorageError`. */

import { InvariantError } from '../../lib/assert';
import { errorCode } from '../../lib/files';
import { formatSystemError } from '../../lib/system-errors';
import { type ErrorDetails, StorageError, type StorageErrorCode } from './storage';

/** The system errors that point to a wrong path or permission, rather than to a failing disk. */
const PATH_ERRORS = ['EACCES', 'EPERM', 'EROFS', 'EISDIR', 'ELOOP', 'EEXIST', 'ENOTDIR', 'ENAMETOOLONG', 'ENOENT'];

/** The advice for damaged data. A server that starts while its peers run fetches the missing data from them. */
const REPAIR = 'start the server while the others run, or, if it is the only one, run synod verify --repair';

export const ADVICE: Readonly<Record<StorageErrorCode, string>> = {
  corrupt: REPAIR,
  differs: REPAIR,
  'damaged-file': REPAIR,
  foreign: 'name another folder',
  empty: 'mount the volume, correct "dataDir", or run synod restore. Only synod init begins a new chat',
  locked: 'stop that server first',
  'not-permitted': 'check its owner and mode, or name another folder',
  failed: 'free space or replace the disk, then start again',
};

/**
 * Wraps a file system error in a `StorageError`. A `StorageError` or `InvariantError` is returned unchanged.
 * @param code by default derived from the system error. Pass `failed` after a failed write: the server must stop sending
 */
export function systemFailure(path: string, what: string, cause: unknown, code?: StorageErrorCode): Error {
  if (cause instanceof StorageError || cause instanceof InvariantError) return cause;
  const system = errorCode(cause);
  const kind = code ?? (PATH_ERRORS.includes(system) ? 'not-permitted' : 'failed');
  const trouble = kind === 'not-permitted' ? formatSystemError(cause, path) : undefined;
  if (trouble !== undefined) return new StorageError(kind, `${path}: ${what} (${system}): ${trouble}`, { cause });
  return failure(kind, path, `${what} (${system})`, { cause });
}

/** Builds a `StorageError` with the standard message format: the path, the problem, and advice. */
export function failure(code: StorageErrorCode, path: string, what: string, details?: ErrorDetails): StorageError {
  return new StorageError(code, `${path}: ${what}; ${ADVICE[code]}`, details);
}
