/** The subset of Protocol Buffers and gRPC framing that etcd's puts and watches need. */

/** A field of a message: its number, and its bytes or varint value. */
export type Field = readonly [number: number, value: Buffer | bigint];

const VARINT = 0;
const BYTES = 2;
const FRAME_HEAD_BYTES = 5;

/** Encodes a message whose fields are all length-delimited: strings, bytes or nested messages. */
export function encode(fields: readonly (readonly [number: number, bytes: Buffer])[]): Buffer {
  return Buffer.concat(fields.flatMap(([number, bytes]) => [varint(8 * number + BYTES), varint(bytes.length), bytes]));
}

/** Yields the fields in order. @throws RangeError if truncated, Error for a wire type that etcd does not use */
export function* decode(message: Buffer): Generator<Field> {
  let at = 0;
  const next = (): bigint => {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = message.readUInt8(at);
      at += 1;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
  };
  while (at < message.length) {
    const tag = Number(next());
    const value = next();
    if (tag % 8 === VARINT) yield [tag >> 3, value];
    else if (tag % 8 === BYTES) {
      const end = at + Number(value);
      yield [tag >> 3, message.subarray(at, end)];
      at = end;
    } else throw new Error(`a field of wire type ${tag % 8}`);
  }
}

/** Wraps a message in a gRPC frame. */
export function frame(message: Buffer): Buffer {
  const head = Buffer.alloc(FRAME_HEAD_BYTES);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

/** Cuts a stream of bytes into messages. */
export class Unframer {
  private rest: Buffer = Buffer.alloc(0);

  /** Returns the messages that these bytes complete. */
  push(bytes: Buffer): readonly Buffer[] {
    this.rest = this.rest.length === 0 ? bytes : Buffer.concat([this.rest, bytes]);
    const messages: Buffer[] = [];
    while (this.rest.length >= FRAME_HEAD_BYTES) {
      const end = FRAME_HEAD_BYTES + this.rest.readUInt32BE(1);
      if (this.rest.length < end) break;
      messages.push(this.rest.subarray(FRAME_HEAD_BYTES, end));
      this.rest = this.rest.subarray(end);
    }
    return messages;
  }
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  for (let left = value; ; left = Math.floor(left / 128)) {
    if (left < 128) return Buffer.from([...bytes, left]);
    bytes.push((left % 128) + 128);
  }
}
