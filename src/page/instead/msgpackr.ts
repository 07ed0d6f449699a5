/**
 * Instead of msgpackr, which would be a sixth of the page: the few types of msgpack that Synod uses (wire/scan.ts). A test compares the two.
 */
const ENCODER = new TextEncoder();
const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });

export class Packr {
  /** @param value booleans, whole numbers from 0, strings, bytes, and arrays of them */
  pack(value: unknown): Uint8Array {
    const out: number[] = [];
    const head = (first: number, number: number) => out.push(first, number >>> 24, number >> 16, number >> 8, number);
    const write = (one: unknown) => {
      if (typeof one === 'boolean') out.push(one ? 0xc3 : 0xc2);
      else if (typeof one === 'number') {
        if (one < 0x80) out.push(one);
        else out.push(0xcb, ...floatOf(one));
      } else if (Array.isArray(one)) {
        head(0xdd, one.length);
        one.forEach(write);
      } else {
        const bytes = typeof one === 'string' ? ENCODER.encode(one) : (one as Uint8Array);
        head(bytes === one ? 0xc6 : 0xdb, bytes.length);
        for (const byte of bytes) out.push(byte);
      }
    };
    write(value);
    return new Uint8Array(out);
  }
}

function floatOf(number: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, number);
  return bytes;
}

export class Unpackr {
  /** @param bytes what `scan` has let through @throws for a type that `pack` does not take */
  unpack(bytes: Uint8Array): unknown {
    let at = 0;
    const take = (length: number) => {
      at += length;
      return bytes.subarray(at - length, at);
    };
    /** A number of 2 ** `power` bytes. */
    const number = (power: number) => take(1 << power).reduce((sum, byte) => 256 * sum + byte);
    const read = (): unknown => {
      const first = bytes[at++] as number;
      if (first < 0x80) return first;
      if (first < 0xa0) return Array.from({ length: first - 0x90 }, read);
      if (first < 0xc0) return DECODER.decode(take(first - 0xa0));
      if (first === 0xc2 || first === 0xc3) return first === 0xc3;
      if (first >= 0xc4 && first <= 0xc6) return take(number(first - 0xc4));
      if (first === 0xcb) return new DataView(bytes.buffer).getFloat64(take(8).byteOffset);
      if (first >= 0xcc && first <= 0xcf) return number(first - 0xcc);
      if (first >= 0xd9 && first <= 0xdb) return DECODER.decode(take(number(first - 0xd9)));
      if (first === 0xdc || first === 0xdd) return Array.from({ length: number(first - 0xdb) }, read);
      throw new RangeError(`${first}`);
    };
    return read();
  }
}
