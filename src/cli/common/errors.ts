/** Turns the expected errors of all modules into an exit status and one line of text. */
import { ConfigError } from '../../config/problems';
import { EXIT, ExitError } from '../../lib/exit';
import { fileProblem, formatSystemError, isDiskError } from '../../lib/system-errors';
import { TransportError } from '../../protocol/transport/transport';
import { HistoryError } from '../../store/history/bytes';
import { StorageError, type StorageErrorCode } from '../../store/journal/storage';

const STORAGE_STATUS: Readonly<Record<StorageErrorCode, number>> = {
  corrupt: EXIT.data,
  differs: EXIT.data,
  foreign: EXIT.data,
  empty: EXIT.data,
  locked: EXIT.locked,
  'damaged-file': EXIT.data,
  'not-permitted': EXIT.system,
  failed: EXIT.disk,
};

const TRANSPORT_TEXTS: Readonly<Record<TransportError['code'], string>> = {
  'address-in-use': 'the address is in use; stop the other process, or configure another port',
  'not-permitted': 'no permission to listen there; configure a port above 1023 and an address of this host',
  'bad-address':
    'not an address of this host; start this process on the right host, or set "listen" in the configuration',
};

/** Creates the error for an invalid command line. */
export function usageError(message: string): ExitError {
  return new ExitError(EXIT.usage, message);
}

/** Converts an expected error to an ExitError. @returns undefined for any other error, which indicates a bug */
export function toExitError(error: unknown): ExitError | undefined {
  if (error instanceof ExitError) return error;
  if (error instanceof ConfigError) return new ExitError(EXIT.config, error.message, { cause: error });
  if (error instanceof StorageError) return new ExitError(STORAGE_STATUS[error.code], error.message, { cause: error });
  if (error instanceof HistoryError) return new ExitError(EXIT.data, error.message, { cause: error });
  if (!(error instanceof TransportError)) return fromSystemError(error);
  return new ExitError(EXIT.system, `${error.address}: ${TRANSPORT_TEXTS[error.code]}`, { cause: error });
}

/** Maps a failed system call that no command has handled to an ExitError; undefined for any other error. */
function fromSystemError(cause: unknown): ExitError | undefined {
  const { syscall, path, dest = path } = (cause ?? {}) as NodeJS.ErrnoException & { dest?: string };
  if (syscall === undefined || formatSystemError(cause, '.') === undefined) return undefined;
  const file = dest ?? (syscall === 'uv_cwd' ? 'the current folder' : 'a file');
  const status = isDiskError(cause) ? EXIT.disk : EXIT.system;
  return new ExitError(status, fileProblem(file, 'cannot be used', cause), { cause });
}
