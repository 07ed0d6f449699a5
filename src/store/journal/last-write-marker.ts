/**
 * The last-write marker: a file next to the journal with the sequence number of the last durable write. Recovery uses it to
 * distinguish a torn write, which was never acknowledged, from an acknowledged write that was corrupted later.
 *
 * The marker is overwritten after each journal write, but rarely synced. Killing the process loses only queued updates; a power
 * failure may lose more. The marker may therefore lag behind the journal, but is never ahead of it.
 *
 *   number u48 · CRC-32 u32, written to two slots alternately, so that one slot is always intact
 */
import { crc32 } from 'node:zlib';
import type { Disk, DiskFile } from './disk';

export const LAST_WRITE_MARKER = 'last-write';
const BYTES = 10;
const SLOT_OFFSETS = [0, 512];

export class LastWriteMarker {
  private written = Promise.resolve();

  private constructor(
    private readonly file: DiskFile,
    /** The sequence number of the last journal write that is known to be durable. */
    public number: number,
  ) {}

  /** @throws system errors */
  static async create(disk: Disk): Promise<LastWriteMarker> {
    await disk.remove(LAST_WRITE_MARKER);
    const lastWriteMarker = new LastWriteMarker(await disk.open(LAST_WRITE_MARKER, true), 0);
    lastWriteMarker.note(0);
    return lastWriteMarker;
  }

  /** @returns undefined if the marker file is missing or damaged @throws system errors */
  static async open(disk: Disk): Promise<LastWriteMarker | undefined> {
    if (!(await disk.list('')).includes(LAST_WRITE_MARKER)) return undefined;
    const file = await disk.open(LAST_WRITE_MARKER, false);
    const numbers = await Promise.all(SLOT_OFFSETS.map(async (at) => numberIn(await file.read(at, BYTES))));
    const number = Math.max(...numbers);
    if (number >= 0) return new LastWriteMarker(file, number);
    await file.close();
    return undefined;
  }

  /** Updates the marker in the background, because a busy disk may delay the write. The next `sync` throws any error. */
  note(number: number): void {
    this.number = number;
    const bytes = Buffer.alloc(BYTES);
    bytes.writeUIntBE(number, 0, 6);
    bytes.writeUInt32BE(crc32(bytes.subarray(0, 6)), 6);
    this.written = this.written.then(() => this.file.write(SLOT_OFFSETS[number % 2] as number, [bytes]));
    this.written.catch(() => {});
  }

  /** @throws system errors */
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
