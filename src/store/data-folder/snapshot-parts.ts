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

/** A part file is stored in up to this many identical copies. Their file names differ only in the copy number. */
export const PART_COPIES = 2;
/** The minimum and maximum size of a part file, as multiples of `partBytes`. A part's last row may take it over the maximum. */
const MIN_FACTOR = 1 / 2;
const MAX_FACTOR = 4;

export interface SnapshotPart extends KeptFile {
  readonly list: string;
  /**
   * The rows of the chat state that this file holds. Rows are replaced and never mutated, so an identical object means
   * unchanged content.
   */
  readonly rows: readonly unknown[];
  /** Whether the file is taken over from an earlier snapshot, and so has been validated already. */
  readonly isReused: boolean;
}

export interface PartOptions {
  /** The approximate size of a part. It must be the same on all servers. */
  readonly partBytes: number;
  /** Which of the `PART_COPIES` copies of each part file the new snapshot uses, counted from 0. */
  readonly copy: number;
  /** The parts of an earlier snapshot of the same state object, which are reused if their rows have not changed. */
  readonly earlier: readonly SnapshotPart[];
}

/** Writes the part files of a snapshot durably. The rows after each list's last part go into the snapshot file itself. */
export function* writeParts({ lists }: ChatImage, options: PartOptions): Work<readonly SnapshotPart[]> {
  const parts: SnapshotPart[] = [];
  for (const { name: list, row } of TABLES) {
    const rows = lists[list] ?? [];
    const earlier = new Map(options.earlier.filter((part) => part.list === list).map((part) => [part.rows[0], part]));
    for (let start = 0; start < rows.length;) {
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

/** Finds a copy of a part file that matches its hash, trying the given one first. Undefined if both are missing or damaged. */
export function* intactCopyOf(part: KeptFile): Work<KeptFile | undefined> {
  for (const name of new Set([part.name, ...copiesOf(part)]))
    if (yield* call('hasItsHash', name)) return { ...part, name };
  return undefined;
}

/**
 * Reuses the existing file of a part whose rows have not changed. Its checksum is verified first, because once the new
 * snapshot exists, the log from which the part could be rebuilt is truncated.
 * @returns undefined if that copy of the file is missing or damaged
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
    // End the part after this row with a probability proportional to the row's size. Parts then have similar sizes in
    // bytes, however large their rows are.
    const isBoundary = new Digest().row(row).firstWord / 2 ** 32 < rowBytes / partBytes;
    if (isBoundary || bytes >= MAX_FACTOR * partBytes) return values;
  }
  return undefined;
}
