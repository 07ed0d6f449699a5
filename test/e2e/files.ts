/** Searches the bytes of files. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { errorCode } from '../../src/lib/files';

/** The files in a folder, and below it, that have a text. A running server may remove some meanwhile. */
export function filesWith(folder: string, text: string): readonly string[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return files
    .map((entry) => path.join(entry.parentPath, entry.name))
    .filter((file) => {
      try {
        return readFileSync(file).includes(text);
      } catch (error) {
        if (errorCode(error) !== 'ENOENT') throw error;
        return false;
      }
    })
    .sort();
}
