/**
 * Writes to standard output, and lets the process wait for the last write before it exits. Node queues what a pipe
 * cannot take yet, and exiting would discard that queue.
 */
import { clearProgress } from './progress';

let lastWrite: Promise<unknown> = Promise.resolve();
let onlyPrints = false;

/**
 * Writes to standard output. Await the result before writing much more. It also resolves on an error, which main.ts
 * handles.
 */
export function writeOutput(text: string): Promise<unknown> {
  clearProgress();
  lastWrite = new Promise((resolve) => process.stdout.write(text, resolve));
  return lastWrite;
}

export function outputFlushed(): Promise<unknown> {
  return lastWrite;
}

/**
 * Makes this process exit when standard output is closed, as by `| head`. Only commands that do nothing but print call
 * this. All others finish their work first, and exit with their own status.
 */
export function exitWhenReaderLeaves(): void {
  onlyPrints = true;
}

export function needsReader(): boolean {
  return onlyPrints;
}
