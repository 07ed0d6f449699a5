/** Reads the files of a folder or a zip archive. Nothing is unpacked, so a name in an archive never becomes a path on disk. */
import { closeSync, openSync, readdirSync, readFileSync, readSync, statSync } from 'node:fs';
import path from 'node:path';
import { crc32, inflateRawSync } from 'node:zlib';
import { type Entry, fromFdPromise } from 'yauzl';
import { badInput, clean } from '../../export/records';
import { reading } from './files';

/** The maximum size of a file that is read. Each one is held in memory as a whole. */
export const MAX_ENTRY_BYTES = 256 * 1024 * 1024;
/**
 * The size of the fixed header at the start of a zip entry. The header ends with the lengths of the file name and of
 * the extra field, which come between it and the data.
 */
const LOCAL_HEADER_BYTES = 30;

export interface ArchiveFile {
  /** The path within the archive, with `/` as the separator. */
  readonly name: string;
  readonly bytes: number;
  /** @throws ExitError */
  read(): Buffer;
}

export function isArchive(input: string): boolean {
  return reading(input, () => {
    const stats = statSync(input);
    // A pipe cannot be read twice, so it is never probed.
    if (!stats.isFile()) return stats.isDirectory();
    const descriptor = openSync(input, 'r');
    const signature = readAt(descriptor, 0, 2).toString();
    closeSync(descriptor);
    return signature === 'PK' || /\.zip$/i.test(input);
  });
}

/** Lists the files of an archive, which can be read until `use` has finished. @throws ExitError */
export async function withArchive<Result>(
  input: string,
  use: (files: readonly ArchiveFile[]) => Promise<Result>,
): Promise<Result> {
  if (statSync(input).isDirectory()) return use([...filesBelow(input, '')]);
  const descriptor = reading(input, () => openSync(input, 'r'));
  try {
    return await use(await filesInZip(input, descriptor));
  } finally {
    closeSync(descriptor);
  }
}

function* filesBelow(root: string, folder: string): Iterable<ArchiveFile> {
  const place = path.join(root, folder);
  for (const entry of reading(place, () => readdirSync(place, { withFileTypes: true }))) {
    const name = folder + entry.name;
    const file = path.join(root, name);
    if (entry.isDirectory()) yield* entry.name.startsWith('.') ? [] : filesBelow(root, `${name}/`);
    else if (entry.isFile()) yield fileOnDisk(file, name);
    // Refuse symbolic links, because following one could publish any file of this host in the chat.
    else throw badInput(clean(file), 'is a link or a special file; remove it, or replace it with a copy');
  }
}

/** @throws ExitError */
export function fileOnDisk(file: string, name = file): ArchiveFile {
  return { name, bytes: reading(file, () => statSync(file).size), read: () => reading(file, () => readFileSync(file)) };
}

async function filesInZip(input: string, descriptor: number): Promise<readonly ArchiveFile[]> {
  const files: ArchiveFile[] = [];
  try {
    const zip = await fromFdPromise(descriptor, { decodeStrings: false, autoClose: false });
    for await (const entry of zip.eachEntry()) files.push(fileInZip(input, descriptor, entry));
  } catch {
    throw badInput(input, 'is not a zip file, or is cut off; download it again');
  }
  return files.filter(({ name }) => !name.endsWith('/'));
}

/**
 * Returns a file in a zip archive. Its content is inflated and checked here in one call, and not through yauzl's
 * streams, which are slow for many small files and verify no checksums.
 */
function fileInZip(input: string, descriptor: number, entry: Entry): ArchiveFile {
  const { relativeOffsetOfLocalHeader: offset, compressedSize, compressionMethod, uncompressedSize: bytes } = entry;
  // Slack writes names in UTF-8 without setting the flag that says so.
  const name = entry.fileNameRaw.toString().replaceAll('\\', '/');
  const read = () => {
    try {
      const header = readAt(descriptor, offset, LOCAL_HEADER_BYTES);
      const start = offset + LOCAL_HEADER_BYTES + header.readUInt16LE(26) + header.readUInt16LE(28);
      const stored = readAt(descriptor, start, Math.min(compressedSize, MAX_ENTRY_BYTES));
      const sizes = { maxOutputLength: bytes + 1, chunkSize: bytes + 64 };
      const content = compressionMethod === 0 ? stored : inflateRawSync(stored, sizes);
      if (crc32(content) === entry.crc32) return content;
    } catch {}
    throw badInput(`${input}/${clean(name)}`, 'is damaged or encrypted; download the export again, or unpack it');
  };
  return { name, bytes, read };
}

function readAt(descriptor: number, position: number, length: number): Buffer {
  const buffer = Buffer.allocUnsafe(length);
  return buffer.subarray(0, readSync(descriptor, buffer, 0, length, position));
}
