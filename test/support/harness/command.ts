/** Exit handling and progress output for measurement commands. */
import { constants } from 'node:os';

/**
 * Exits the process when the measurement ends, because open clients would keep it alive. If the measurement fails, prints a one-line error
 * and exits with status 1.
 */
export function endWith(measurement: Promise<void>): void {
  // Without signal handlers, the cleanup on exit would not run.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  }
  measurement.then(
    () => process.exit(0),
    (error: Error) => {
      process.stderr.write(`bench: ${error.message}\n`);
      process.exit(1);
    },
  );
}

/** Overwrites one progress line, if standard error is a terminal. */
export function progress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\u001b[K${text}`);
}
