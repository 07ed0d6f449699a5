/**
 * The long lists of a snapshot are stored in parts, so that the next snapshot writes only the parts that changed (ADR 54). A part
 * is a file with consecutive rows of one list.
 *
 * Where a part ends depends only on its rows (content-defined chunking). All servers therefore write the same parts, whichever
 * they had before, and a row that is added or removed does not move the boundaries of distant parts.
 */

import { type ChatImage, sizeOf, TABLES } from '../../chat/snapshot';
import { Digest } from '../../chat/values/digest';
import type { Schema } from '../../lib/schema';
import { pack } from '../../protocol/wire/msgpack';
import { call, type Work } from '../journal/file-tasks';
import { type KeptFile, withNumber } from '../journal/storage';

/** A part can exist in this many copies, which differ only in the number in their names. */
export const PART_COPIES = 2;
/** The smallest and the largest part, as multiples of `partBytes`. The last row may exceed the maximum. */
const [MIN_FACTOR, MAX_FACTOR] = [1 / 2, 4];

export interface SnapshotPart extends KeptFile {
  readonly list: string;
  /** The objects of the chat state that the file holds. The state replaces a row to change it, so identity means equal content. */
  readonly rows: readonly unknown[];
  /** Whether the file was validated for an earlier snapshot. */
  readonly isReused: boolean;
}

export interface PartOptions {
  /** The approximate size of a part. It must be the same on all servers. */
  readonly partBytes: number;
  /** Which copy of each part the snapshot uses, below `PART_COPIES`. */
  readonly copy: number;
  /** The parts of an earlier snapshot of the same state object, which are reused if their rows have not changed. */
  readonly earlier: readonly SnapshotPart[];
}

/** Makes all parts of a state durable. The rows after the last part of each list are left to the snapshot file. */
export function* writeParts({ lists }: ChatImage, options: PartOptions): Work<readonly SnapshotPart[]> {
  const parts: SnapshotPart[] = [];
  for (const { name: list, row } of TABLES) {
    const rows = lists[list] ?? [];
    const earlier = new Map(options.earlier.filter((part) => part.list === list).map((part) => [part.rows[0], part]));
    for (let start = 0; start < rows.length; ) {
      const known = earlier.get(rows[start]);
      const isUnchanged = known?.rows.every((one, at) => one === rows[start + at]);
      let part = known && isUnchanged ? yield* reuse(known, options.copy) : undefined;
      if (!part) {
        const values = encodePart(row, rows, start, options.partBytes);
        if (!values) break;
        const file = yield* call('keep', 'parts', options.copy, [pack([list, values])]);
        part = { ...file, list, rows: rows.slice(start, start + values.length / row.width), isReused: false };
      }
      parts.push(part);
      start += part.rows.length;
    }
  }
  return parts;
}

/** The names of all copies that a part may have on disk. */
export function copiesOf({ name }: KeptFile): readonly string[] {
  return Array.from({ length: PART_COPIES }, (_, copy) => withNumber(name, copy));
}

/** The part itself if its hash is right, or else its other copy. Undefined if both are missing or damaged. */
export function* intactCopyOf(part: KeptFile): Work<KeptFile | undefined> {
  for (const name of new Set([part.name, ...copiesOf(part)]))
    if (yield* call('hasItsHash', name)) return { ...part, name };
  return undefined;
}

/**
 * Reuses a copy of an unchanged part. Its checksum is verified, because the new snapshot allows the log to be truncated.
 * @returns undefined if that copy is missing or damaged
 */
function* reuse(part: SnapshotPart, copy: number): Work<SnapshotPart | undefined> {
  const name = withNumber(part.name, copy);
  return (yield* call('hasItsChecksum', name)) ? { ...part, name, isReused: true } : undefined;
}

/** Encodes the rows from `start` to the next boundary into one flat array. @returns undefined if the list ends first */
function encodePart(schema: Schema<unknown>, rows: readonly unknown[], start: number, partBytes: number) {
  const values: unknown[] = [];
  for (let at = start, bytes = 0; at < rows.length; at += 1) {
    schema.write(rows[at], values);
    const row = values.slice(-schema.width);
    const rowBytes = sizeOf(row);
    bytes += rowBytes;
    if (bytes < MIN_FACTOR * partBytes) continue;
    // A row is a boundary with a probability in proportion to its size, so that the parts of all lists have similar sizes.
    const isBoundary = new Digest().row(row).firstWord / 2 ** 32 < rowBytes / partBytes;
    if (isBoundary || bytes >= MAX_FACTOR * partBytes) return values;
  }
  return undefined;
}
