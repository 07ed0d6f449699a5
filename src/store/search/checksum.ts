/**
 * A checksum of the search index's database file, stored beside it (ADR 40). It is a sum over the pages, so it can be updated for
 * just the pages that change. In WAL mode only a checkpoint writes to the file, and the write-ahead log has checksums of its own.
 * The file formats are described at sqlite.org/fileformat.html.
 */
import { closeSync, existsSync, openSync, readFileSync, readSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { crc32 } from 'node:zlib';

export const PAGE_BYTES = 4096;
/** The write-ahead log is a header, followed by frames that begin with a page number. */
const WAL_HEADER_BYTES = 32;
const FRAME_BYTES = 24 + PAGE_BYTES;
const EMPTY_PAGE_CRC = crc32(Buffer.alloc(PAGE_BYTES));

export class FileChecksum {
  private sum = 0;
  /**
   * The database pages that are left out of the checksum, because an SQLite checkpoint is writing them. Initially this
   * is page 1, which SQLite writes when it creates the file.
   */
  private pending = [1];
  /** How many pages `verify` has read, and their sum. */
  private readonly verified = { pages: 0, sum: 0 };
  private readonly sumFile: string;

  constructor(private readonly file: string) {
    this.sumFile = `${file}.sum`;
    if (!existsSync(file)) return;
    const text = existsSync(this.sumFile) ? readFileSync(this.sumFile, 'latin1') : '';
    if (!/^\d[\d ]*\n$/.test(text))
      throw new Error('the search index was built by another version, or has lost its checksum');
    [this.sum = 0, ...this.pending] = text.split(' ').map(Number);
  }

  get walBytes(): number {
    return statSync(`${this.file}-wal`).size;
  }

  /**
   * Reads the next `maxBytes` of the database file, as one step in comparing it with its checksum.
   * @returns whether the end of the file was reached
   * @throws at the end of the file, if the checksum does not match
   */
  verify(maxBytes: number): boolean {
    const { verified } = this;
    const left = Math.ceil(statSync(this.file).size / PAGE_BYTES) - verified.pages;
    const length = Math.min(left, Math.ceil(maxBytes / PAGE_BYTES));
    const sum = this.sumOf(Array.from({ length }, (_, at) => verified.pages + at + 1));
    verified.sum = (verified.sum + sum) >>> 0;
    verified.pages += length;
    if (length === left && verified.sum !== this.sum) throw new Error("the search index's file is damaged");
    return length === left;
  }

  /**
   * Runs an SQLite checkpoint, which also completes an interrupted one, and updates the checksum. The update is
   * incremental, so earlier damage still causes a mismatch afterwards, even if the damaged page was overwritten.
   */
  update(checkpoint: () => void): void {
    const length = Math.floor((this.walBytes - WAL_HEADER_BYTES) / FRAME_BYTES);
    const frames = Array.from({ length }, (_, at) => WAL_HEADER_BYTES + at * FRAME_BYTES);
    const numbers = readEach(`${this.file}-wal`, frames, 4, (bytes) => bytes.readUInt32BE());
    const pages = [...new Set([...this.pending, ...numbers])].filter((page) => page > 0);
    if (pages.length === 0) return;
    this.adjustSum(pages.slice(this.pending.length), -1);
    this.store(pages);
    checkpoint();
    this.adjustSum(pages, 1);
    this.store([]);
  }

  /** Adds pages to the checksum, or subtracts them. Pages that `verify` has already read change its running sum too. */
  private adjustSum(pages: readonly number[], sign: 1 | -1): void {
    const { verified } = this;
    const behind = this.sumOf(pages.filter((page) => page <= verified.pages));
    const ahead = this.sumOf(pages.filter((page) => page > verified.pages));
    verified.sum = (verified.sum + sign * behind) >>> 0;
    this.sum = (this.sum + sign * (behind + ahead)) >>> 0;
  }

  /** A page that was never written counts as 0. Each CRC is weighted by its page number, so that swapped pages change the sum. */
  private sumOf(pages: readonly number[]): number {
    const offsets = pages.map((page) => (page - 1) * PAGE_BYTES);
    const crcs = readEach(this.file, offsets, PAGE_BYTES, (bytes) => crc32(bytes) ^ EMPTY_PAGE_CRC);
    return pages.reduce((sum, page, at) => (sum + Math.imul(crcs[at] as number, 2 * page + 1)) >>> 0, 0);
  }

  private store(pending: number[]): void {
    this.pending = pending;
    writeFileSync(`${this.sumFile}.new`, `${[this.sum, ...pending].join(' ')}\n`, { mode: 0o600, flush: true });
    renameSync(`${this.sumFile}.new`, this.sumFile);
  }
}

/** Reads `length` bytes at each offset. Bytes beyond the end of the file are zeros. */
function readEach(file: string, offsets: readonly number[], length: number, map: (bytes: Buffer) => number): number[] {
  const descriptor = openSync(file, 'r');
  const bytes = Buffer.alloc(length);
  try {
    return offsets.map((offset) => map(bytes.fill(0, readSync(descriptor, bytes, 0, length, offset))));
  } finally {
    closeSync(descriptor);
  }
}
