/** Local file access for the terminal client: reads files to upload, and saves downloads. */

import { constants, existsSync } from 'node:fs';
import { open, readdir, rm, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import path from 'node:path';
import { safeName } from '../chat/values/attachments';
import type { WindowCommand } from '../client/commands/actions';
import { withoutLocation } from '../client/session/photo-location';
import type { FileToSend } from '../client/session/transfers';
import { sanitizeLine } from '../client/text/sanitize';
import { errorCode } from '../lib/files';
import { fileProblem } from '../lib/system-errors';
import { MAX_CANDIDATES } from '../ui/completion';
import { unescapePath } from './state/paths';

/** If a download's file name exists already, numeric suffixes are tried up to this number. */
const MAX_COPIES = 1000;

/** Resolves `~`, quotes and backslash escapes in a path that was typed, or pasted by dropping a file on the terminal. */
export function pathOf(typed: string): string {
  return existsSync(typed) ? typed : unescapePath(typed).replace(/^~(?=\/|$)/, homedir);
}

/** Chooses the path and the caption of `/upload`. If the whole argument names a file, there is no caption. */
export function pathAndCaption({ path, parts }: Omit<Extract<WindowCommand, { type: 'upload' }>, 'type'>) {
  return parts && !existsSync(pathOf(path)) ? parts : { path, caption: '' };
}

/**
 * Lists the entries of a folder that begin with `start`, for Tab completion. Folders get a trailing slash. Names with
 * characters that the input line cannot display are left out.
 */
export async function listFiles(typedFolder: string, start: string): Promise<readonly string[]> {
  const folder = typedFolder.replace(/^~(?=\/)/, homedir) || './';
  const all = await readdir(folder).catch((cause) => {
    throw new Error(fileProblem(folder, 'cannot be read', cause));
  });
  const found = all.filter((name) => (start ? name.startsWith(start) : name[0] !== '.') && name === sanitizeLine(name));
  const withSlash = async (name: string) => ((await isFolderAt(folder + name)) ? `${name}/` : name);
  return Promise.all(found.sort().slice(0, MAX_CANDIDATES).map(withSlash));
}

const isFolderAt = async (place: string) => (await stat(place).catch(() => undefined))?.isDirectory();

/**
 * Prepares a file for upload. Each read reopens it, so the caller has nothing to close.
 * @param keepsLocation whether a photo keeps its location data
 * @throws Error with a user-facing message
 */
export async function fileAt(
  file: string,
  keepsLocation = false,
): Promise<Pick<FileToSend, 'name' | 'bytes' | 'read'>> {
  const failed = (cause: unknown): never => {
    throw new Error(fileProblem(file, 'cannot be read', cause));
  };
  const before = await stat(file).catch(failed);
  if (!before.isFile())
    throw new Error(
      `${file}: not a file; ${before.isDirectory() ? 'make an archive of the folder' : 'save it as a regular file'} first`,
    );
  const read = async (offset: number, length: number) => {
    const handle = await open(file, constants.O_RDONLY | constants.O_NONBLOCK).catch(failed);
    try {
      // Compare inodes, not sizes: a log file may legitimately grow during the upload.
      if ((await handle.stat()).ino !== before.ino)
        throw new Error('the file was replaced during the upload; send it again');
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(length), 0, length, offset);
      return buffer.subarray(0, bytesRead);
    } finally {
      await handle.close();
    }
  };
  await read(0, 0);
  const original = { name: safeName(path.basename(file)), bytes: before.size, read };
  return keepsLocation ? original : { ...original, ...(await withoutLocation(original)) };
}

/**
 * Saves a download. Never overwrites a file, and deletes the partial file after a failure.
 * @param place a folder or a new file's path; '' for the Downloads folder if it exists, else the working directory
 * @returns the path of the saved file
 * @throws Error with a user-facing message
 */
export async function saveFile(place: string, name: string, content: AsyncIterable<Uint8Array>): Promise<string> {
  const downloads = process.env.XDG_DOWNLOAD_DIR || path.join(homedir(), 'Downloads');
  const wanted = place || (existsSync(downloads) ? downloads : '.');
  const isFolder = await isFolderAt(wanted);
  const { name: start, ext } = path.parse(safeName(name));
  for (let copy = 1; ; copy += 1) {
    const file = path.resolve(wanted, isFolder ? `${start}${copy > 1 ? `-${copy}` : ''}${ext}` : '');
    const handle = await open(file, 'wx').catch((cause) => {
      if (errorCode(cause) !== 'EEXIST') throw new Error(fileProblem(file, 'cannot be written', cause));
      if (!isFolder || copy === MAX_COPIES) throw new Error(`${file}: already exists; choose another name`);
    });
    if (!handle) continue;
    try {
      for await (const bytes of content) await handle.appendFile(bytes);
      return file;
    } catch (cause) {
      await rm(file, { force: true });
      throw new Error(`${name} was not saved: ${(cause as Error).message}`);
    } finally {
      await handle.close();
    }
  }
}
