/**
 * A snapshot file holds the chat state at a round, and the list of all history segments before that round. The list includes each
 * segment's hash, so two servers with the same snapshot have the same history.
 *
 *   chunks of the chat state (chat/snapshot.ts) · the head
 *
 * In a large chat, most chunks are separate files, which the head lists (snapshot-parts.ts).
 */

import { ChatMachine } from '../../chat/machine';
import { type ChatImage, SnapshotReader, type SnapshotWalk } from '../../chat/snapshot';
import { ReplacedText, StoredErasure } from '../../chat/state/erasure';
import { count, fromRow, listOf, type Of, record, SchemaError, text, toRow } from '../../lib/schema';
import { type Bad, pack, UNBOUNDED, unpack } from '../../protocol/wire/msgpack';
import { History } from '../history/history';
import { SegmentInfo } from '../history/segment';
import { call, unlessDamaged, type Work } from '../journal/file-tasks';
import { CHUNK_EXTRA_BYTES, type KeptFile } from '../journal/storage';
import { intactCopyOf, type SnapshotPart } from './snapshot-parts';

const VERSION = 2;
/** The maximum number of sessions and rooms in one chunk. A chunk holds fewer if they are large. */
const CHUNK_ITEMS = 1000;
/** Decoding needs no size limits: only servers write snapshots, and the hash in the file name protects them in transit. */
const ANY_SIZE = Number.POSITIVE_INFINITY;

/** A chunk length of 0 in the snapshot's head means that the chunk is stored in a separate file, called a part. */
const IN_PART = 0;

const Head = record({
  /** The snapshot includes all rounds below this one. */
  round: count,
  /** The position of the last event before the snapshot. */
  position: count,
  /** The cumulative size of all rounds below `round`. Determines when the next snapshot is due (checkpoints.ts). */
  size: count,
  /** All segments, ordered by position. Together they hold every retained event. */
  segments: listOf(SegmentInfo, ANY_SIZE),
  /**
   * The event position after which the newest, partly filled history segment begins. The next snapshot merges new
   * events into that segment.
   */
  since: count,
  /** Deletions that could not be erased from disk yet, because a segment that they affect is damaged. Usually empty. */
  owed: listOf(StoredErasure, ANY_SIZE),
  /** The size in bytes of each chunk of the chat state, or `IN_PART`. */
  chunks: listOf(count, ANY_SIZE),
  /** For each pending erasure in `owed`, the old versions of edited texts, which must be erased too. */
  replaced: listOf(listOf(ReplacedText, ANY_SIZE), ANY_SIZE),
  /** The file of each chunk that is `IN_PART`, in order. */
  parts: listOf(record({ name: text, bytes: count }), ANY_SIZE),
});

interface Head extends Omit<Of<typeof Head>, 'owed' | 'replaced'> {
  readonly owed: readonly StoredErasure[];
  readonly parts: readonly KeptFile[];
}

export interface Snapshot extends Omit<Head, 'chunks'> {
  readonly file: KeptFile;
  readonly parts: readonly SnapshotPart[];
  readonly chat: ChatMachine;
}

/**
 * The metadata for writing a new snapshot. Omit `since` if the last history segment is full, and `owed` if no deleted
 * data is still waiting to be erased from disk.
 */
type NewHead = Omit<Head, 'chunks' | 'parts' | 'since' | 'owed'> & Partial<Pick<Head, 'since' | 'owed'>>;

/** Identifies the rows that one part file of a snapshot contains: a range within one of the chat state's lists. `end` is exclusive. */
interface PartRange {
  readonly file: KeptFile;
  readonly list: string;
  readonly start: number;
  readonly end: number;
}

/** The history that a snapshot lists, or an empty history if there is no snapshot. */
export function historyOf(snapshot: Pick<Head, 'segments' | 'position' | 'owed'> | undefined): History {
  return new History(snapshot?.segments ?? [], snapshot?.position ?? 0, snapshot?.owed);
}

/**
 * Generates the chunks of a snapshot file lazily, as the file is written.
 * @param parts the result of `writeParts` for the same state. Without it, the file holds all rows itself
 */
export function* snapshotChunks(
  head: NewHead,
  walk: SnapshotWalk,
  parts: readonly SnapshotPart[] = [],
): Generator<Uint8Array, void> {
  const chunks: number[] = [];
  const remaining = [...parts];
  for (let chunk = walk.next(CHUNK_ITEMS); chunk !== undefined; chunk = walk.next(CHUNK_ITEMS)) {
    const bytes = pack(chunk);
    chunks.push(bytes.length);
    yield bytes;
    while (remaining[0] && walk.skip(remaining[0].list, remaining[0].rows.length)) {
      remaining.shift();
      chunks.push(IN_PART);
    }
  }
  const replaced = head.owed?.map((erasure) => erasure.replaced ?? []) ?? [];
  yield pack([VERSION, ...toRow(Head, { since: head.position, owed: [], ...head, chunks, replaced, parts })]);
}

/**
 * The part files that must be on disk before a snapshot can be opened. Empty if the snapshot's head is invalid;
 * `openSnapshot` then reports that.
 */
export function* partsOf(file: KeptFile): Work<readonly KeptFile[]> {
  const head = yield* headOf(file);
  return 'bad' in head ? [] : head.parts;
}

/** The other files that a snapshot needs: its parts and its history segments. */
export function* filesOf(file: KeptFile): Work<readonly KeptFile[] | Bad> {
  const head = yield* headOf(file);
  return 'bad' in head ? head : [...head.parts, ...head.segments];
}

/**
 * How the parts of a snapshot are read.
 * - `quick` checks only their checksums.
 * - `salvage` checks their hashes, and reads the other copy of a damaged part. The result lists the copies that were read.
 * - `verify` checks their hashes, and the references between their rows. A starting server must not use this mode: it
 * is stricter than `checkSnapshot`, and a server has to be able to start from every snapshot that passed that check.
 */
export type OpenMode = 'quick' | 'salvage' | 'verify';

/** Restores the chat from a snapshot. */
export function* openSnapshot(file: KeptFile, mode: OpenMode = 'quick'): Work<Snapshot | Bad> {
  const head = yield* headOf(file);
  if ('bad' in head) return head;
  const copies: KeptFile[] = [];
  for (const part of head.parts) {
    const copy = mode === 'quick' ? part : yield* intactCopyOf(part);
    if (!copy || (mode === 'verify' && copy.name !== part.name)) return { bad: `${part.name} is missing or damaged` };
    copies.push(copy);
  }
  const reader = new SnapshotReader(true, mode === 'verify' || copies.length === 0);
  const read = yield* readChunks(file, { ...head, parts: copies }, reader);
  if ('bad' in read) return read;
  const chat = new ChatMachine(read.image);
  const parts = read.ranges.map(({ file: part, list, start, end }) => {
    return { ...part, list, rows: read.image.lists[list]?.slice(start, end) ?? [], isReused: false };
  });
  return { ...head, file, parts, chat };
}

/**
 * Reads a newly written snapshot back, to check that a server could start from it. Parts that were reused from an
 * earlier snapshot are skipped.
 * @returns the problem, or undefined if the snapshot is usable
 */
export function* checkSnapshot(file: KeptFile, parts: readonly SnapshotPart[]): Work<Bad | undefined> {
  const head = yield* headOf(file);
  if ('bad' in head) return head;
  const reused = new Map(parts.filter(({ isReused }) => isReused).map((part) => [part.name, part]));
  const read = yield* readChunks(file, head, new SnapshotReader(false, head.parts.length === 0), reused);
  return 'bad' in read ? read : undefined;
}

/**
 * Decodes a snapshot's chunks into an image of the state.
 * @param skipped the parts that need not be read, by file name
 */
function* readChunks(
  { name }: KeptFile,
  head: Head,
  reader: SnapshotReader,
  skipped?: ReadonlyMap<string, SnapshotPart>,
): Work<{ image: ChatImage; ranges: readonly PartRange[] } | Bad> {
  const remaining = [...head.parts];
  const ranges: PartRange[] = [];
  let offset = 0;
  try {
    for (const [number, length] of head.chunks.entries()) {
      const part = length === IN_PART ? remaining.shift() : undefined;
      const known = part && skipped?.get(part.name);
      if (known) reader.skip(known.list, known.rows.length);
      else if (part) ranges.push(yield* readPart(part, number, reader));
      else {
        const [bytes] = yield* call('read', name, offset, [length]);
        reader.add(decode(bytes as Uint8Array));
        offset += CHUNK_EXTRA_BYTES + length;
      }
    }
    const image = reader.end();
    const { position } = image.head;
    if (position === head.position) return { image, ranges };
    return { bad: `the snapshot's state ends at position ${position}, but its header says ${head.position}` };
  } catch (error) {
    if (error instanceof SchemaError) return { bad: error.message };
    throw error;
  }
}

/** Reads a part file, and passes it to `reader` as chunk `number` of the snapshot. @throws SchemaError */
function* readPart(file: KeptFile, number: number, reader: SnapshotReader): Work<PartRange> {
  const bytes = yield* unlessDamaged(call('readLast', file.name));
  if (!bytes) throw new SchemaError(`${file.name} is missing or damaged`);
  const chunk = decode(bytes);
  const list = String(chunk[0]);
  const start = reader.found.get(list) ?? 0;
  reader.add([number, ...chunk]);
  return { file, list, start, end: reader.found.get(list) ?? 0 };
}

function decode(bytes: Uint8Array): readonly unknown[] {
  const chunk = unpack(bytes, (row) => ({ row }), UNBOUNDED);
  if ('bad' in chunk) throw new SchemaError(chunk.bad);
  return chunk.row;
}

function* headOf({ name }: KeptFile): Work<Head | Bad> {
  return unpack(yield* call('readLast', name), readHead, UNBOUNDED);
}

function readHead([version, ...row]: readonly unknown[]): Head {
  if (version !== VERSION)
    throw new SchemaError('the snapshot has an unknown format version; a newer Synod may read it');
  const { replaced, ...head } = fromRow(Head, row, 'the head of a snapshot');
  return { ...head, owed: head.owed.map((erasure, at) => ({ ...erasure, replaced: replaced[at] ?? [] })) };
}
