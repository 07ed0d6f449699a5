/** Converts system errors on a data folder to `StorageError`. */

import { InvariantError } from '../../lib/assert';
import { errorCode } from '../../lib/files';
import { formatSystemError } from '../../lib/system-errors';
import { failure, StorageError, type StorageErrorCode } from './storage';

/** The system errors that point to a wrong path or permission, rather than to a failing disk. */
const PATH_ERRORS = ['EACCES', 'EPERM', 'EROFS', 'EISDIR', 'ELOOP', 'EEXIST', 'ENOTDIR', 'ENAMETOOLONG', 'ENOENT'];

/**
 * Wraps a file system error in a `StorageError`. A `StorageError` or `InvariantError` is returned unchanged.
 * @param code the error code, by default derived from the system error. Pass `failed` after a failed write, because
 * the server must then stop without sending any more messages
 */
export function systemFailure(path: string, what: string, cause: unknown, code?: StorageErrorCode): Error {
  if (cause instanceof StorageError || cause instanceof InvariantError) return cause;
  const system = errorCode(cause);
  const kind = code ?? (PATH_ERRORS.includes(system) ? 'not-permitted' : 'failed');
  const trouble = kind === 'not-permitted' ? formatSystemError(cause, path) : undefined;
  if (trouble !== undefined) return new StorageError(kind, `${path}: ${what} (${system}): ${trouble}`, { cause });
  return failure(kind, path, `${what} (${system})`, { cause });
}
