/**
 * The last-write marker: a file next to the journal with the sequence number of the last durable write. Recovery uses it to
 * distinguish a torn write, which was never acknowledged, from an acknowledged write that was corrupted later.
 *
 * The marker is overwritten after each journal write, but rarely synced. Killing the process loses only queued updates; a power
 * failure may lose more. The marker may therefore lag behind the journal, but is never ahead of it.
 *
 *   number u48 · CRC-32 u32 · the seed of the frames u32
 *
 * The marker is written to two slots alternately, so that one slot is always intact. The seed (see frames.ts) needs no
 * checksum here, because the checksums of the journal's frames cover it.
 */
import { crc32 } from 'node:zlib';
import { type Disk, type DiskFile, readAround, unlessMissing, using } from './disk';
import { SEED_BYTES } from './frames';

export const LAST_WRITE_MARKER = 'last-write';
const SEED_AT = 10;
const BYTES = SEED_AT + SEED_BYTES;
const SLOT_OFFSETS = [0, 512];

export class LastWriteMarker {
  private written = Promise.resolve();

  private constructor(
    private readonly file: DiskFile,
    /** The sequence number of the last journal write that is known to be durable. */
    public number: number,
    /** The index of the slot that was written last, and so holds `number`. */
    private slot: number,
    /**
     * A copy of the random prefix with which all frames of the journal begin. Undefined before the journal's first
     * write, and in a marker of format 20.
     */
    public seed?: Buffer,
  ) {}

  /** @throws system errors */
  static async create(disk: Disk): Promise<LastWriteMarker> {
    await disk.remove(LAST_WRITE_MARKER);
    const lastWriteMarker = new LastWriteMarker(await disk.open(LAST_WRITE_MARKER, true), 0, 1);
    lastWriteMarker.note(0);
    return lastWriteMarker;
  }

  /**
   * Opens the marker file.
   * @returns undefined if the file is missing or damaged
   * @throws system errors
   */
  static async open(disk: Disk): Promise<LastWriteMarker | undefined> {
    const file = await unlessMissing(disk.open(LAST_WRITE_MARKER, false));
    if (!file) return undefined;
    const newest = await newestSlot(file);
    if (newest) return new LastWriteMarker(file, newest.number, newest.slot, newest.seed);
    await file.close();
    return undefined;
  }

  /** Whether the marker file exists and has at least one intact slot. @throws system errors */
  static async isIntact(disk: Disk): Promise<boolean> {
    const file = await unlessMissing(disk.open(LAST_WRITE_MARKER, false));
    return file !== undefined && (await using(file, newestSlot)) !== undefined;
  }

  /** Updates the marker in the background, because a busy disk may delay the write. The next `sync` throws any error. */
  note(number: number, seed?: Buffer): void {
    this.number = number;
    this.slot = 1 - this.slot;
    this.seed = seed;
    const offset = SLOT_OFFSETS[this.slot] as number;
    const bytes = Buffer.alloc(BYTES);
    bytes.writeUIntBE(number, 0, 6);
    bytes.writeUInt32BE(crc32(bytes.subarray(0, 6)), 6);
    seed?.copy(bytes, SEED_AT);
    this.written = this.written.then(() => this.file.write(offset, [bytes]));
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

async function newestSlot(file: DiskFile) {
  const { bytes } = await readAround(file, 0, Math.max(...SLOT_OFFSETS) + BYTES);
  const slots = SLOT_OFFSETS.flatMap((at, slot) => {
    const checked = bytes.subarray(at, at + SEED_AT);
    const seed = bytes.subarray(at + SEED_AT, at + BYTES);
    if (checked.length < SEED_AT || checked.readUInt32BE(6) !== crc32(checked.subarray(0, 6))) return [];
    const hasSeed = seed.length === SEED_BYTES && seed.some((byte) => byte !== 0);
    return { number: checked.readUIntBE(0, 6), slot, seed: hasSeed ? seed : undefined };
  });
  return slots.sort((a, b) => b.number - a.number)[0];
}
