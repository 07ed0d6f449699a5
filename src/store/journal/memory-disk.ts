/** A `Disk` that keeps its files in memory, for `storage: memory` and for tests. */
import type { Disk, DiskFile } from './disk';

export class MemoryDisk implements Disk {
  private readonly files = new Map<string, MemoryFile>();

  async list(folder: string): Promise<readonly string[]> {
    const start = folder && `${folder}/`;
    const paths = [...this.files.keys()].filter((path) => path.startsWith(start));
    return [...new Set(paths.map((path) => path.slice(start.length).replace(/\/.*/, '')))].sort();
  }

  async makeFolder(): Promise<void> {}

  async open(path: string, create: boolean): Promise<DiskFile> {
    const found = this.files.get(path);
    if (create === (found !== undefined)) throw systemError(create ? 'EEXIST' : 'ENOENT', path);
    const file = found ?? new MemoryFile();
    this.files.set(path, file);
    return file;
  }

  async rename(from: string, to: string): Promise<void> {
    const file = this.files.get(from);
    if (!file) throw systemError('ENOENT', from);
    this.files.delete(from);
    this.files.set(to, file);
  }

  async remove(path: string): Promise<void> {
    for (const one of this.files.keys()) if (one === path || one.startsWith(`${path}/`)) this.files.delete(one);
  }

  async syncFolder(): Promise<void> {}
}

class MemoryFile implements DiskFile {
  /** The file's content up to `end`, followed by spare capacity. */
  private buffer = Buffer.alloc(0);
  private end = 0;

  async size(): Promise<number> {
    return this.end;
  }

  async read(offset: number, length: number): Promise<Buffer> {
    return Buffer.from(this.buffer.subarray(offset, Math.min(offset + length, this.end)));
  }

  async write(offset: number, buffers: readonly Uint8Array[]): Promise<void> {
    const content = Buffer.concat(buffers);
    this.end = Math.max(this.end, offset + content.length);
    if (this.end > this.buffer.length) this.buffer = Buffer.concat([this.buffer], 2 * this.end);
    content.copy(this.buffer, offset);
    // Yield to the event loop, as a write to a real disk does.
    await new Promise(setImmediate);
  }

  writeDurably(offset: number, buffers: readonly Uint8Array[]): Promise<void> {
    return this.write(offset, buffers);
  }

  async sync(): Promise<void> {}
  async close(): Promise<void> {}
}

function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code });
}
