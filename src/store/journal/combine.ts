/** Combines two damaged copies of an immutable file (files.ts), chunk by chunk. */
import { crc32 } from 'node:zlib';
import { CHUNK_EXTRA_BYTES, type ChunkOffsets, TRAILER_BYTES } from './storage';

/**
 * Builds the best file that two damaged copies allow. The last chunk lists the offsets of all others, so nothing can be
 * combined if it is damaged in both copies.
 * @param own, other the two copies, each padded or cut to the file's correct length
 * @param sum the seed of the file's checksums
 * @returns a copy of `own` in which each damaged chunk is replaced, if `other` has it intact
 */
export function combine(own: Buffer, other: Buffer, sum: number, offsetsIn: ChunkOffsets): Buffer {
  const result = Buffer.from(own);
  const takeIntact = (from: number, to: number) => {
    const isIntact = (copy: Buffer) =>
      copy.readUInt32BE(from) === crc32(copy.subarray(from + CHUNK_EXTRA_BYTES, to), sum);
    const intact = from >= 0 && from + CHUNK_EXTRA_BYTES < to ? [own, other].find(isIntact) : undefined;
    intact?.copy(result, from, from, to);
    return intact !== undefined;
  };
  const end = own.length - TRAILER_BYTES;
  const starts = [own, other].map((copy) => end - copy.readUInt32BE(end) - CHUNK_EXTRA_BYTES);
  const start = starts.find((from) => takeIntact(from, end));
  if (start === undefined) return result;
  const last = result.subarray(start + CHUNK_EXTRA_BYTES, end);
  result.writeUInt32BE(last.length, end);
  const offsets = offsetsIn(last);
  for (const [at, from] of offsets.entries()) takeIntact(from, offsets[at + 1] ?? start);
  return result;
}
