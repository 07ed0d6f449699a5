/** Creates the files that a killed client leaves behind. */
import { spawnSync } from 'node:child_process';
import { readdirSync, renameSync } from 'node:fs';
import path from 'node:path';
import { type FileKind, openWindowFile } from '../../../../src/terminal/window-files';

/** The ID of a process that has exited. */
export const GONE = spawnSync(process.execPath, ['-e', '']).pid;

interface Left<Content> {
  readonly folder: string;
  readonly owner: string;
  readonly kind: FileKind<Content>;
  readonly content: Content;
}

/** Writes the file that a killed client leaves behind, and returns its path. `start` distinguishes processes that had the same ID. */
export function leftBehind<Content>(left: Left<Content>, pid = GONE, start = 1): string {
  const { folder, owner, kind, content } = left;
  // Saves under a placeholder owner first, so that opening the file does not take over one of the real owner's files.
  openWindowFile(folder, 'nobody', kind).save(content);
  const own = readdirSync(folder).find((file) => file.startsWith(`${kind.prefix}-nobody-`)) ?? '';
  const name = own.replace('nobody', owner).replace(/-\d+-\d+\.json$/, `-${pid}-${start}.json`);
  renameSync(path.join(folder, own), path.join(folder, name));
  return path.join(folder, name);
}
