/** The only module that uses msgpackr. It packs arrays, and unpacks only bytes that `scan` has validated. */
import { Packr, Unpackr } from 'msgpackr';
import { fromRow, isCount, type Schema, SchemaError, toRow } from '../../lib/schema';
import { PROTOCOL_VERSION } from './frames';
import { MAX_PAYLOAD_BYTES, MAX_VALUES } from './limits';
import { scan } from './scan';

const OPTIONS = { useRecords: false, mapsAsObjects: true, structuredClone: false, int64AsType: 'number' } as const;
const packr = new Packr(OPTIONS);
const unpackr = new Unpackr(OPTIONS);
const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });

/** Why received or stored bytes were refused. */
export interface Bad {
  readonly bad: string;
}

/** Decoding limits: the maximum size in bytes, and the maximum number of values. */
export interface PayloadBounds {
  readonly bytes: number;
  readonly values: number;
}

const WIDEST: PayloadBounds = { bytes: MAX_PAYLOAD_BYTES, values: MAX_VALUES };
/** For stored files, whose checksums have been verified. */
export const UNBOUNDED: PayloadBounds = { bytes: Infinity, values: Infinity };

/** Encodes an array as msgpack. The result can be sent without copying, and must not be modified. */
export function pack(value: readonly unknown[]): Buffer {
  return packr.pack(value);
}

/**
 * Unpacks one array and gives it to `read`. Never throws: returns Bad if the bytes are malformed or `read` throws.
 * @param read may throw SchemaError. Its message then says why the bytes were refused.
 */
export function unpack<Result>(
  bytes: Uint8Array,
  read: (row: readonly unknown[]) => Result,
  bounds: PayloadBounds = WIDEST,
): Result | Bad {
  if (bytes.length > bounds.bytes) return { bad: `${bytes.length} bytes, more than ${bounds.bytes}` };
  const bomTexts: Uint8Array[] = [];
  const refusal = scan(bytes, bounds.values, bomTexts);
  if (refusal !== '') return { bad: refusal };
  try {
    const value: unknown = unpackr.unpack(bytes);
    if (!Array.isArray(value)) return { bad: 'not an array' };
    return read(bomTexts.length > 0 ? restoreBoms(value, bomTexts) : value);
  } catch (error) {
    // Malformed bytes may make the decoder throw anything. That is not a bug in Synod.
    return { bad: error instanceof SchemaError ? error.message : 'undecodable' };
  }
}

/**
 * msgpackr drops a byte order mark at the start of a text of more than 64 bytes, but only where its optional native add-on is
 * missing. All servers must read the same text, so these texts are decoded here.
 */
function restoreBoms(row: readonly unknown[], bomTexts: readonly Uint8Array[]): readonly unknown[] {
  let textIndex = 0;
  const restore = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(restore);
    const bytes = typeof value === 'string' ? bomTexts[textIndex++] : undefined;
    return bytes ? DECODER.decode(bytes) : value;
  };
  return row.map(restore);
}

// ---- Payloads -----------------------------------------------------------------------------------------------------

/**
 * The version in the payloads of clients and tools, and in those to clients. It does not rise with `OLDEST_VERSION`, because the
 * previous release sends it too. A client that is too old is refused at its `hello`.
 */
export const LOWEST_PAYLOAD_VERSION = 19;

/** Encodes a payload: the protocol version and the cluster name, followed by the fields of the message. */
export function packPayload<Value>(
  cluster: string,
  schema: Schema<Value>,
  value: Value,
  version = LOWEST_PAYLOAD_VERSION,
): Buffer {
  return pack([version, cluster, ...toRow(schema, value)]);
}

/**
 * Decodes a payload. Never throws: returns Bad for malformed bytes, an unsupported version or another cluster.
 * Texts and long binary fields of the result are views of `bytes`.
 */
export function unpackPayload<Value>(
  cluster: string,
  schema: Schema<Value>,
  bytes: Uint8Array,
  bounds?: PayloadBounds,
  newest = PROTOCOL_VERSION,
): Value | Bad {
  const read = ([version, name, ...row]: readonly unknown[]): Value | Bad => {
    if (!isCount(version)) return { bad: 'no version' };
    if (version < LOWEST_PAYLOAD_VERSION || version > newest)
      return { bad: `protocol version ${version}, not ${LOWEST_PAYLOAD_VERSION} to ${newest}` };
    return name === cluster ? fromRow(schema, row, 'message') : { bad: 'of another cluster' };
  };
  return unpack(bytes, read, bounds);
}
