/** Temporary folders for a measurement. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

const made: string[] = [];
process.once('exit', () => made.forEach(removeFolder));

/** Creates a folder that is removed, at the latest, when this process exits. */
export function temporaryFolder(name: string): string {
  const folder = mkdtempSync(path.join(tmpdir(), `synod-${name}-`));
  made.push(folder);
  return folder;
}

/** Removes a folder. Retries on failure, because processes that are exiting may still write to it. */
export function removeFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
}
