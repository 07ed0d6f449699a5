/**
 * Numbers, texts and bytes one after the other, as volumes have them. A number takes seven bits of each byte, the lowest first;
 * the highest bit says that there is more.
 */

/** What a volume says cannot be. Its bytes are what was written, so another server or another version wrote them. */
export class HistoryError extends Error {
  override readonly name = 'HistoryError';
}

const MORE = 0x80;
/** In the first byte of a signed number. */
const NEGATIVE = 0x40;
const ID_BYTES = 8;

export class ByteWriter {
  length = 0;
  private bytes: Buffer;
  /** Whether `view` has given out a part of `bytes`, which then must not be overwritten. */
  private isShared = false;

  constructor(size: number) {
    this.bytes = Buffer.allocUnsafe(size);
  }

  /** Makes room for so many more bytes. Call it before they are written. */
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

  /** The lower 32 bits. */
  word(value: number): void {
    this.length = this.bytes.writeUInt32LE(value >>> 0, this.length);
  }

  /** 16 hexadecimal digits. */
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

  /** What was written so far, without a copy. It stays valid while more is written, and after `take`. */
  view(): Uint8Array {
    this.isShared = true;
    return this.bytes.subarray(0, this.length);
  }

  /** A view of what was written. It is only valid until something else is written, which begins anew. */
  flush(): Uint8Array {
    const view = this.bytes.subarray(0, this.length);
    this.length = 0;
    return view;
  }

  /** What was written. What comes begins anew, with about as much room. */
  take(): Uint8Array {
    const { bytes, length } = this;
    // A view keeps all of the memory.
    const isFull = 4 * length >= 3 * bytes.length;
    const taken = isFull ? bytes.subarray(0, length) : new Uint8Array(bytes.subarray(0, length));
    if (isFull || this.isShared) this.bytes = Buffer.allocUnsafe(bytes.length);
    this.isShared = false;
    this.length = 0;
    return taken;
  }
}

/** Its functions throw HistoryError where the bytes end too early, or are not what is asked for. */
export class ByteReader {
  private readonly bytes: Buffer;

  constructor(
    bytes: Uint8Array,
    public at = 0,
  ) {
    this.bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  get isAtEnd(): boolean {
    return this.at === this.bytes.length;
  }

  number(): number {
    let [value, unit] = [0, 1];
    for (;;) {
      const byte = this.bytes[this.skip(1)] as number;
      value += (byte % MORE) * unit;
      if (value > Number.MAX_SAFE_INTEGER) throw new HistoryError('a number is too large');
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

  /** A view, not a copy. */
  raw(length: number): Uint8Array {
    const at = this.skip(length);
    return this.bytes.subarray(at, this.at);
  }

  /** @returns where the next so many bytes begin, and goes on behind them */
  private skip(length: number): number {
    const { at } = this;
    if (at + length > this.bytes.length) throw new HistoryError('something ends too early');
    this.at = at + length;
    return at;
  }
}
