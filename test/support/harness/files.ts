/** Searches the bytes of files. */

import { type Dirent, existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { openPromise } from 'yauzl';
import { errorCode } from '../../../src/lib/files';

/** The files in and below a folder that contain a text. Files that a running server removes meanwhile are skipped. */
export function filesWith(folder: string, text: string): readonly string[] {
  return entriesBelow(folder)
    .filter((entry) => entry.isFile())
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

/** Lists a folder recursively. Starts again if a subfolder disappears meanwhile, as the search index's folder does during a rebuild. */
function entriesBelow(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { recursive: true, withFileTypes: true });
  } catch (error) {
    if (errorCode(error) !== 'ENOENT' || !existsSync(folder)) throw error;
    return entriesBelow(folder);
  }
}

/** The entries of a zip file, as texts by path. */
export async function unzipped(file: string): Promise<Record<string, string>> {
  const zip = await openPromise(file);
  const texts = {} as Record<string, string>;
  for await (const entry of zip.eachEntry()) texts[entry.fileName] = await text(await zip.openReadStreamPromise(entry));
  return texts;
}
