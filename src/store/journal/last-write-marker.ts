/**
 * The number of the last durable write, in a file beside the journal. It tells a write that was not finished, of which
 * nobody was told, from one that got damaged later.
 *
 * It is written in place after each write, and rarely synced. A kill loses only the updates that were not written yet. A loss of
 * power may lose more. So it may lag behind, never lead.
 *
 *   number u48 · CRC-32 u32, in two places in turn, so that one of them is always whole
 */
import { crc32 } from 'node:zlib';
import type { Disk, DiskFile } from './disk';

export const LAST_WRITE_MARKER = 'last-write';
const BYTES = 10;
const PLACES = [0, 512];

export class LastWriteMarker {
  private written = Promise.resolve();

  private constructor(
    private readonly file: DiskFile,
    /** The last write that is known to be durable. */
    public number: number,
  ) {}

  /** @throws the system's errors */
  static async create(disk: Disk): Promise<LastWriteMarker> {
    await disk.remove(LAST_WRITE_MARKER);
    const lastWriteMarker = new LastWriteMarker(await disk.open(LAST_WRITE_MARKER, true), 0);
    lastWriteMarker.note(0);
    return lastWriteMarker;
  }

  /** @returns undefined if it is missing or damaged @throws the system's errors */
  static async open(disk: Disk): Promise<LastWriteMarker | undefined> {
    if (!(await disk.list('')).includes(LAST_WRITE_MARKER)) return undefined;
    const file = await disk.open(LAST_WRITE_MARKER, false);
    const numbers = await Promise.all(PLACES.map(async (at) => numberIn(await file.read(at, BYTES))));
    const number = Math.max(...numbers);
    if (number >= 0) return new LastWriteMarker(file, number);
    await file.close();
    return undefined;
  }

  /** Does not wait, as the system may take its time while the disk is busy. Whatever fails, `sync` throws. */
  note(number: number): void {
    this.number = number;
    const bytes = Buffer.alloc(BYTES);
    bytes.writeUIntBE(number, 0, 6);
    bytes.writeUInt32BE(crc32(bytes.subarray(0, 6)), 6);
    this.written = this.written.then(() => this.file.write(PLACES[number % 2] as number, [bytes]));
    this.written.catch(() => {});
  }

  /** @throws the system's errors */
  async sync(): Promise<void> {
    await this.written;
    await this.file.sync();
  }

  async close(): Promise<void> {
    try {
      await this.sync();
    } finally {
      await this.file.close();
    }
  }
}

function numberIn(bytes: Buffer): number {
  const isWhole = bytes.length === BYTES && bytes.readUInt32BE(6) === crc32(bytes.subarray(0, 6));
  return isWhole ? bytes.readUIntBE(0, 6) : -1;
}
