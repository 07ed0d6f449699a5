/** Standard output. Node queues what a pipe cannot take yet, and an exit discards that queue. */
import { clearProgress } from './progress';

let lastWrite: Promise<unknown> = Promise.resolve();
let onlyPrints = false;

/** @returns a promise to await before writing much more. It also resolves on an error, which main.ts handles */
export function writeOutput(text: string): Promise<unknown> {
  clearProgress();
  lastWrite = new Promise((resolve) => process.stdout.write(text, resolve));
  return lastWrite;
}

export function outputFlushed(): Promise<unknown> {
  return lastWrite;
}

/** For a command that does nothing but print, at length. Others finish their work, and exit with their own status. */
export function exitWhenReaderLeaves(): void {
  onlyPrints = true;
}

export function needsReader(): boolean {
  return onlyPrints;
}
