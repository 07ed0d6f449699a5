/** How a measurement ends, and what it says meanwhile. */
import { constants } from 'node:os';

/** Ends the process with the measurement: 0, or 1 with why in one line. Its clients would keep it going. */
export function endWith(measurement: Promise<void>): void {
  // Without these nothing would be cleaned up.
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

/** One line that is written over; only where somebody looks. */
export function progress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\u001b[K${text}`);
}
