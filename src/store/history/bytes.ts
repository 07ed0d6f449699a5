/**
 * The binary encoding of numbers, strings and bytes in segments. Numbers are varints: seven bits per byte, least significant
 * first, with the high bit set if another byte follows.
 */

/**
 * Thrown if a history segment cannot be decoded although its checksums are right. That is not disk damage: another
 * version of Synod, or a bug, must have written it.
 */
export class HistoryError extends Error {
  override readonly name = 'HistoryError';
}

const MORE = 0x80;
/** The sign bit in the first byte of a signed number. */
const NEGATIVE = 0x40;
const ID_BYTES = 8;

export class ByteWriter {
  length = 0;
  private bytes: Buffer;
  /** Whether `view` has returned a part of `bytes`, which then must not be overwritten. */
  private isShared = false;

  constructor(size: number) {
    this.bytes = Buffer.allocUnsafe(size);
  }

  /** Ensures capacity for `more` bytes. Call it before writing: the write methods do not grow the buffer. */
  reserve(more: number): void {
    if (this.length + more <= this.bytes.length) return;
    const larger = Buffer.allocUnsafe(Math.max(this.length + more, 2 * this.bytes.length));
    larger.set(this.bytes.subarray(0, this.length));
    this.bytes = larger;
  }

  number(value: number): void {
    let rest = value;
    for (; rest >= MORE; rest = Math.floor(rest / MORE)) this.bytes[this.length++] = (rest % MORE) + MORE;
    this.bytes[this.length++] = rest;
  }

  signed(value: number): void {
    const size = Math.abs(value);
    const first = (size % NEGATIVE) + (value < 0 ? NEGATIVE : 0);
    this.bytes[this.length++] = size < NEGATIVE ? first : first + MORE;
    if (size >= NEGATIVE) this.number(Math.floor(size / NEGATIVE));
  }

  /** Writes the low 32 bits, little-endian. */
  word(value: number): void {
    this.length = this.bytes.writeUInt32LE(value >>> 0, this.length);
  }

  /** Writes an ID of 16 hexadecimal digits as 8 bytes. */
  id(id: string): void {
    this.length += this.bytes.write(id, this.length, ID_BYTES, 'hex');
  }

  text(text: string): void {
    const bytes = Buffer.from(text);
    this.number(bytes.length);
    this.raw(bytes);
  }

  raw(bytes: Uint8Array): void {
    this.bytes.set(bytes, this.length);
    this.length += bytes.length;
  }

  /** The bytes written so far, without copying. The view stays valid after further writes and after `take`. */
  view(): Uint8Array {
    this.isShared = true;
    return this.bytes.subarray(0, this.length);
  }

  /** Returns a view of the written bytes and resets the writer. The next write overwrites the view. */
  flush(): Uint8Array {
    const view = this.bytes.subarray(0, this.length);
    this.length = 0;
    return view;
  }

  /** Returns the written bytes for the caller to keep, and resets the writer with the same capacity. */
  take(): Uint8Array {
    const { bytes, length } = this;
    // A view would retain the whole buffer, so copy the bytes unless the buffer is at least three quarters full.
    const isFull = 4 * length >= 3 * bytes.length;
    const taken = isFull ? bytes.subarray(0, length) : new Uint8Array(bytes.subarray(0, length));
    if (isFull || this.isShared) this.bytes = Buffer.allocUnsafe(bytes.length);
    this.isShared = false;
    this.length = 0;
    return taken;
  }
}

/** Decodes the output of `ByteWriter`. Methods throw `HistoryError` if the input is truncated or malformed. */
export class ByteReader {
  at = 0;
  private readonly bytes: Buffer;

  constructor(bytes: Uint8Array) {
    this.bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  get isAtEnd(): boolean {
    return this.at === this.bytes.length;
  }

  number(): number {
    let value = 0;
    let unit = 1;
    for (;;) {
      const byte = this.bytes[this.skip(1)] as number;
      value += (byte % MORE) * unit;
      if (value > Number.MAX_SAFE_INTEGER) throw new HistoryError('a number in a history file is too large');
      if (byte < MORE) return value;
      unit *= MORE;
    }
  }

  signed(): number {
    const first = this.bytes[this.skip(1)] as number;
    const size = (first % NEGATIVE) + (first >= MORE ? this.number() * NEGATIVE : 0);
    return (first & NEGATIVE) === 0 ? size : -size;
  }

  word(): number {
    return this.bytes.readUInt32LE(this.skip(4));
  }

  words(count: number): Uint32Array {
    const words = new Uint32Array(count);
    for (let at = 0; at < count; at += 1) words[at] = this.word();
    return words;
  }

  id(): string {
    const at = this.skip(ID_BYTES);
    return this.bytes.toString('hex', at, this.at);
  }

  text(): string {
    const at = this.skip(this.number());
    return this.bytes.toString('utf8', at, this.at);
  }

  /** Returns the next `length` bytes as a view, not a copy. */
  raw(length: number): Uint8Array {
    const at = this.skip(length);
    return this.bytes.subarray(at, this.at);
  }

  /** Advances by `length` bytes. @returns the offset before advancing */
  private skip(length: number): number {
    const { at } = this;
    if (at + length > this.bytes.length) throw new HistoryError('the data in a history file is truncated');
    this.at = at + length;
    return at;
  }
}
