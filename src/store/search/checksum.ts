/**
 * A checksum of the search index's database file, stored beside it (ADR 40). It is a sum over the pages, so it can be updated for
 * just the pages that change. In WAL mode only a checkpoint writes to the file, and the write-ahead log has checksums of its own.
 */
import { closeSync, existsSync, openSync, readFileSync, readSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { crc32 } from 'node:zlib';

export const PAGE_BYTES = 4096;
/** The write-ahead log is a header, followed by frames that begin with a page number (sqlite.org/fileformat.html, 4.1). */
const WAL_HEADER_BYTES = 32;
const FRAME_BYTES = 24 + PAGE_BYTES;
const EMPTY_PAGE_CRC = crc32(Buffer.alloc(PAGE_BYTES));

export class FileChecksum {
  /** Undefined for a new file, and after an interrupted checkpoint. */
  private sum: number | undefined;
  private readonly sumFile: string;

  constructor(private readonly file: string) {
    this.sumFile = `${file}.sum`;
    const text = existsSync(this.sumFile) ? readFileSync(this.sumFile, 'latin1') : '';
    if (/^\d+\n$/.test(text)) this.sum = Number(text);
  }

  get isKnown(): boolean {
    return this.sum !== undefined;
  }

  get walBytes(): number {
    return statSync(`${this.file}-wal`).size;
  }

  /** Reads the whole file, and throws if it is damaged. If no checksum is known, the file's present one is stored. */
  verify(): void {
    const length = Math.ceil(statSync(this.file).size / PAGE_BYTES);
    const sum = this.sumOf(Array.from({ length }, (_, at) => at + 1));
    if (this.sum === undefined) this.store(sum);
    else if (sum !== this.sum) throw new Error("the search index's file is damaged");
  }

  /** Runs a checkpoint, and updates the checksum. Earlier damage still shows afterwards, even if its page was overwritten. */
  update(checkpoint: () => void): void {
    if (this.sum === undefined) return void checkpoint();
    const length = Math.floor((this.walBytes - WAL_HEADER_BYTES) / FRAME_BYTES);
    const frames = Array.from({ length }, (_, at) => WAL_HEADER_BYTES + at * FRAME_BYTES);
    const numbers = readEach(`${this.file}-wal`, frames, 4, (bytes) => bytes.readUInt32BE());
    const pages = [...new Set(numbers)].filter((page) => page > 0);
    const others = this.sum - this.sumOf(pages);
    rmSync(this.sumFile, { force: true });
    checkpoint();
    this.store((others + this.sumOf(pages)) >>> 0);
  }

  /** A page that was never written counts as 0. The factor makes a page count differently in another place. */
  private sumOf(pages: readonly number[]): number {
    const offsets = pages.map((page) => (page - 1) * PAGE_BYTES);
    const crcs = readEach(this.file, offsets, PAGE_BYTES, (bytes) => crc32(bytes) ^ EMPTY_PAGE_CRC);
    return pages.reduce((sum, page, at) => (sum + Math.imul(crcs[at] as number, 2 * page + 1)) >>> 0, 0);
  }

  private store(sum: number): void {
    this.sum = sum;
    writeFileSync(this.sumFile, `${sum}\n`, { mode: 0o600, flush: true });
  }
}

/** Reads `length` bytes at each offset. Bytes beyond the end of the file are zeros. */
function readEach(file: string, offsets: readonly number[], length: number, map: (bytes: Buffer) => number): number[] {
  const [descriptor, bytes] = [openSync(file, 'r'), Buffer.alloc(length)];
  try {
    return offsets.map((offset) => map(bytes.fill(0, readSync(descriptor, bytes, 0, length, offset))));
  } finally {
    closeSync(descriptor);
  }
}
