/** Implements `Disk` on a folder of the real file system. */

import fs from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { attempt } from '../../lib/attempt';
import { makeFolder, syncDirectory } from '../../lib/directories';
import { errorCode } from '../../lib/files';
import { type Disk, type DiskFile, PAGE_BYTES, unlessMissing } from './disk';

// The callback API is faster than the file handles of `node:fs/promises`.
const open = promisify(fs.open);
const close = promisify(fs.close);
const stat = promisify(fs.fstat);
const read = promisify(fs.read);
const writev = promisify(fs.writev);
const datasync = promisify(fs.fdatasync);

/** Declared here because Node's type definitions do not include the WebAssembly global. */
declare const WebAssembly: { Memory: new (size: { initial: number }) => { readonly buffer: ArrayBuffer } };

/** The size of one uncached read, in WebAssembly's pages of 64 KiB. */
const UNCACHED_PAGES = 4;
/** Unused buffers for uncached reads. O_DIRECT needs aligned memory, which Node offers only through WebAssembly. */
const alignedBuffers: Buffer[] = [];

export class FolderDisk implements Disk {
  /** @param flags the flags for opening existing files */
  constructor(
    private readonly folder: string,
    private readonly flags: 'r+' | 'r' = 'r+',
  ) {}

  async list(folder: string): Promise<readonly string[]> {
    try {
      return (await fs.promises.readdir(this.at(folder))).sort();
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return [];
      throw error;
    }
  }

  async makeFolder(folder: string): Promise<void> {
    makeFolder(this.at(folder));
  }

  async open(name: string, create: boolean): Promise<DiskFile> {
    return new FolderFile(this.at(name), await open(this.at(name), create ? 'wx+' : this.flags, 0o600));
  }

  rename(from: string, to: string): Promise<void> {
    return fs.promises.rename(this.at(from), this.at(to));
  }

  remove(name: string): Promise<void> {
    return fs.promises.rm(this.at(name), { force: true, recursive: true });
  }

  syncFolder(folder: string): Promise<void> {
    return syncDirectory(this.at(folder));
  }

  private at(name: string): string {
    return path.join(this.folder, name);
  }
}

class FolderFile implements DiskFile {
  /** A second descriptor for the file, opened with O_DSYNC, so that a durable write takes one system call, not two. */
  private durable: number | undefined;

  constructor(
    private readonly path: string,
    private readonly file: number,
  ) {}

  async size(): Promise<number> {
    return (await stat(this.file)).size;
  }

  async read(offset: number, length: number, isUncached = false): Promise<Buffer> {
    const uncached = isUncached && (await this.readUncached(offset, length));
    if (uncached) return uncached;
    const bytes = Buffer.allocUnsafe(length);
    let done = 0;
    while (done < length) {
      const { bytesRead } = await read(this.file, bytes, done, length - done, offset + done);
      if (bytesRead === 0) break;
      done += bytesRead;
    }
    return bytes.subarray(0, done);
  }

  write(offset: number, buffers: readonly Uint8Array[]): Promise<void> {
    return writeAll(this.file, offset, buffers);
  }

  async writeDurably(offset: number, buffers: readonly Uint8Array[]): Promise<void> {
    this.durable ??= await unlessMissing(open(this.path, fs.constants.O_WRONLY | fs.constants.O_DSYNC));
    if (this.durable !== undefined) return writeAll(this.durable, offset, buffers);
    // The file was deleted after it was opened, so write through the old descriptor. This is not an error, because a
    // write would also succeed if the file were deleted a moment later.
    await this.write(offset, buffers);
    await this.sync();
  }

  sync(): Promise<void> {
    return datasync(this.file);
  }

  async close(): Promise<void> {
    await close(this.file);
    if (this.durable !== undefined) await close(this.durable);
  }

  /**
   * Reads from the device with O_DIRECT, bypassing the page cache.
   * @returns undefined if the file system lacks O_DIRECT, or if the address space is too small to allocate an aligned
   * buffer through WebAssembly
   */
  private async readUncached(offset: number, length: number): Promise<Buffer | undefined> {
    const aligned =
      alignedBuffers.pop() ?? attempt(() => Buffer.from(new WebAssembly.Memory({ initial: UNCACHED_PAGES }).buffer));
    if (!aligned) return undefined;
    let file: number | undefined;
    try {
      file = await open(this.path, fs.constants.O_RDONLY | fs.constants.O_DIRECT);
      const start = offset - (offset % PAGE_BYTES);
      const pieces: Buffer[] = [];
      for (let at = start, more = true; more && at < offset + length;) {
        const wanted = Math.min(aligned.length, Math.ceil((offset + length - at) / PAGE_BYTES) * PAGE_BYTES);
        const { bytesRead } = await read(file, aligned, 0, wanted, at);
        pieces.push(Buffer.from(aligned.subarray(0, bytesRead)));
        at += bytesRead;
        more = bytesRead > 0 && bytesRead % PAGE_BYTES === 0;
      }
      return Buffer.concat(pieces).subarray(offset - start, offset - start + length);
    } catch (error) {
      if (errorCode(error) === 'EINVAL') return undefined;
      throw error;
    } finally {
      alignedBuffers.push(aligned);
      if (file !== undefined) await close(file);
    }
  }
}

async function writeAll(file: number, offset: number, buffers: readonly Uint8Array[]): Promise<void> {
  const length = buffers.reduce((sum, buffer) => sum + buffer.length, 0);
  let { bytesWritten: done } = await writev(file, buffers, offset);
  // Continue after a short write: the disk is nearly full, or the data exceeds what one system call accepts.
  while (done < length) {
    const rest = Buffer.concat(buffers).subarray(done);
    done += (await writev(file, [rest], offset + done)).bytesWritten;
  }
}
