/**
 * The encoding of the journal's files. Each write is one frame:
 *
 *   frame   seed u32 · CRC-32 u32 · number u48 · length of the metadata u32 · length of the values u32 · metadata · values
 *   value   round f64 · counter of the ballot f64 · its server u16 · length u32 · bytes
 *
 * The metadata (a JSON array) is the complete Paxos state at the time of the write. The first value is a marker, not a
 * vote: its round is -1, and its counter is one above the highest round ever written. Frames of format 20
 * lack this marker. Numbers are big-endian.
 *
 * The seed is a random number with which every frame of a journal begins, and frames are found by searching for it. It
 * is random so that nobody can post a text that looks like a frame.
 */
import { crc32 } from 'node:zlib';
import { count, fromRow, listOf, type Of, optional, record, text, toRow } from '../../lib/schema';
import { Ballot, type Round, ServerId } from '../../paxos/ballot';
import { type AcceptedValue, CrashVector, VoterStanding, VoteSummary } from '../../paxos/messages';

export const SEED_BYTES = 4;
const HEAD_BYTES = 22;
const VALUE_HEAD_BYTES = 22;
/** The offset in a frame at which the checksummed bytes begin. */
const CHECKED_FROM = 8;
/** The round number of the marker value with which each frame records where the log ends. */
const END_OF_LOG = -1;

const Metadata = record({
  state: record({
    promised: Ballot,
    committed: count,
    incarnation: count,
    standing: VoterStanding,
    vector: CrashVector,
    voteSummary: listOf(VoteSummary),
  }),
  /** The lowest round that has not been truncated. */
  first: count,
  /** The sequence number of the oldest journal record (frame) that is still needed. */
  oldest: count,
  /** The cluster membership. It belongs to `state`, but is stored as a separate field. */
  members: optional(record({ generation: count, servers: listOf(ServerId), disk: text })),
});
export type Metadata = Of<typeof Metadata>;

/**
 * The values needed to find and verify the frames (records) of one journal file: the random prefix, or seed, with which
 * they all begin, and the initial CRC value.
 */
export interface FileKey {
  readonly seed: Buffer;
  readonly sum: number;
}

/** A journal frame with a valid checksum: its sequence number, the content of the whole file, and its offsets in the file. */
export interface Frame {
  readonly number: number;
  readonly bytes: Buffer;
  readonly at: number;
  readonly valuesAt: number;
  readonly end: number;
}

export function lengthOf(buffers: readonly Uint8Array[]): number {
  return buffers.reduce((sum, buffer) => sum + buffer.length, 0);
}

/**
 * Encodes the Paxos values of one journal write. The result is a list of buffers, so that no value has to be copied.
 * @param end one above the highest round that was ever written to the journal
 */
export function encodeValues(accepted: readonly AcceptedValue[], end: Round): Uint8Array[] {
  const mark = { round: END_OF_LOG, ballot: { counter: end, server: 0 }, value: new Uint8Array(0) };
  return [headOf(mark), ...accepted.flatMap((value) => [headOf(value), value.value])];
}

function headOf({ round, ballot, value }: AcceptedValue): Buffer {
  const head = Buffer.allocUnsafe(VALUE_HEAD_BYTES);
  head.writeDoubleBE(round, 0);
  head.writeDoubleBE(ballot.counter, 8);
  head.writeUInt16BE(ballot.server, 16);
  head.writeUInt32BE(value.length, 18);
  return head;
}

/**
 * Encodes one journal write.
 * @param values the result of `encodeValues`
 * @returns the frame as a list of buffers, head first
 */
export function encodeFrame(
  { seed, sum }: FileKey,
  number: number,
  metadata: Metadata,
  values: readonly Uint8Array[],
): Uint8Array[] {
  const row = Buffer.from(JSON.stringify(toRow(Metadata, metadata)));
  const head = Buffer.allocUnsafe(HEAD_BYTES);
  head.set(seed);
  head.writeUIntBE(number, 8, 6);
  head.writeUInt32BE(row.length, 14);
  head.writeUInt32BE(lengthOf(values), 18);
  // Skip empty values: Node's `crc32` discards the running checksum when given an empty array with no backing memory.
  const checked = [head.subarray(CHECKED_FROM), row, ...values.filter(({ length }) => length > 0)];
  head.writeUInt32BE(
    checked.reduce((crc, buffer) => crc32(buffer, crc), sum),
    4,
  );
  return [head, row, ...values];
}

/** The intact frames in the content of a file. They are found by searching for the seed, their common prefix. */
export function framesIn(bytes: Buffer, key: FileKey): readonly Frame[] {
  const frames: Frame[] = [];
  // The seed is the prefix that identifies frames. If it is all zeros, it comes from an unwritten or unreadable sector.
  // Reject it, because anybody could post a text that looks like a frame with that seed.
  if (key.seed.every((byte) => byte === 0)) return frames;
  for (let at = bytes.indexOf(key.seed); at !== -1;) {
    const frame = frameAt(bytes, at, key);
    if (frame) frames.push(frame);
    at = bytes.indexOf(key.seed, frame?.end ?? at + 1);
  }
  return frames;
}

function frameAt(bytes: Buffer, at: number, { sum }: FileKey): Frame | undefined {
  if (at + HEAD_BYTES > bytes.length) return undefined;
  const valuesAt = at + HEAD_BYTES + bytes.readUInt32BE(at + 14);
  const end = valuesAt + bytes.readUInt32BE(at + 18);
  if (end > bytes.length) return undefined;
  if (bytes.readUInt32BE(at + 4) !== crc32(bytes.subarray(at + CHECKED_FROM, end), sum)) return undefined;
  return { number: bytes.readUIntBE(at + 8, 6), bytes, at, valuesAt, end };
}

export function metadataOf({ bytes, at, valuesAt }: Frame): Metadata {
  return fromRow(Metadata, JSON.parse(bytes.toString('utf8', at + HEAD_BYTES, valuesAt)), 'journal');
}

/**
 * One above the highest round that was written up to and including this frame. Undefined for a frame of
 * format 20, which does not record it.
 */
export function logEndOf({ bytes, valuesAt, end }: Frame): Round | undefined {
  return valuesAt < end && bytes.readDoubleBE(valuesAt) === END_OF_LOG ? bytes.readDoubleBE(valuesAt + 8) : undefined;
}

/** A frame's accepted values, as views of its file's content rather than copies. */
export function valuesOf({ bytes, valuesAt, end }: Frame): readonly AcceptedValue[] {
  const values: AcceptedValue[] = [];
  for (let at = valuesAt; at < end;) {
    const round = bytes.readDoubleBE(at);
    const ballot = { counter: bytes.readDoubleBE(at + 8), server: bytes.readUInt16BE(at + 16) };
    const start = at + VALUE_HEAD_BYTES;
    const length = bytes.readUInt32BE(at + 18);
    const value = new Uint8Array(bytes.buffer, bytes.byteOffset + start, length);
    if (round !== END_OF_LOG) values.push({ round, ballot, value });
    at = start + length;
  }
  return values;
}
