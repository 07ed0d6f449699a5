/**
 * A snapshot file holds the chat state at a round, and the list of all history segments before that round. The list includes each
 * segment's hash, so two servers with the same snapshot have the same history.
 *
 *   chunks of the chat state (chat/snapshot.ts) · the head
 */
import { ReplacedText, StoredErasure } from '../../chat/erasure';
import { ChatMachine } from '../../chat/machine';
import { type ChatImage, SnapshotReader, type SnapshotWalk } from '../../chat/snapshot';
import { count, fromRow, listOf, type Of, record, SchemaError, toRow } from '../../lib/schema';
import { type Bad, pack, unpack } from '../../protocol/wire/msgpack';
import { History } from '../history/history';
import { SegmentInfo } from '../history/segment';
import { call, type Work } from '../journal/file-tasks';
import { CHUNK_EXTRA_BYTES, type KeptFile } from '../journal/storage';

const VERSION = 1;
/** The maximum number of sessions and rooms in one chunk. A chunk holds fewer if they are large. */
const CHUNK_ITEMS = 1000;
/** Decoding needs no size limits: only servers write snapshots, and the hash in the file name protects them in transit. */
const ANY_SIZE = Number.POSITIVE_INFINITY;
const UNBOUNDED = { bytes: ANY_SIZE, values: ANY_SIZE };

const Head = record({
  /** The snapshot includes all rounds below this one. */
  round: count,
  /** The position of the last event before the snapshot. */
  position: count,
  /** The cumulative size of all rounds below `round`. Determines when the next snapshot is due (checkpoints.ts). */
  size: count,
  /** All segments, ordered by position. Together they hold every retained event. */
  segments: listOf(SegmentInfo, ANY_SIZE),
  /** The position after which the last, partly filled segment begins. The next snapshot merges new events into that segment. */
  since: count,
  /** Deletions that could not be erased from disk yet, because a segment that they affect is damaged. Usually empty. */
  owed: listOf(StoredErasure, ANY_SIZE),
  /** The size in bytes of each chunk of the chat state. */
  chunks: listOf(count, ANY_SIZE),
});
type Head = Omit<Of<typeof Head>, 'owed'> & { readonly owed: readonly StoredErasure[] };
/** The replaced texts of each erasure in `owed`. They follow the head only if there are any, so that 0.2.0 can read it. */
const OwedTexts = listOf(listOf(ReplacedText, ANY_SIZE), ANY_SIZE);

export interface Snapshot extends Omit<Head, 'chunks'> {
  readonly file: KeptFile;
  readonly chat: ChatMachine;
}

/**
 * The metadata of a new snapshot. Omit `since` if the last segment file is full, and `owed` if no deleted data awaits purging.
 */
type NewHead = Omit<Head, 'chunks' | 'since' | 'owed'> & Partial<Pick<Head, 'since' | 'owed'>>;

/** The history that a snapshot lists, or an empty history if there is no snapshot. */
export function historyOf(snapshot: Pick<Head, 'segments' | 'position' | 'owed'> | undefined): History {
  return new History(snapshot?.segments ?? [], snapshot?.position ?? 0, snapshot?.owed);
}

/** Generates the chunks of a snapshot file lazily, as the file is written. */
export function* snapshotChunks(head: NewHead, walk: SnapshotWalk): Generator<Uint8Array, void> {
  const chunks: number[] = [];
  for (let chunk = walk.next(CHUNK_ITEMS); chunk !== undefined; chunk = walk.next(CHUNK_ITEMS)) {
    const bytes = pack(chunk);
    chunks.push(bytes.length);
    yield bytes;
  }
  const replaced = head.owed?.map((erasure) => erasure.replaced ?? []) ?? [];
  const tail = replaced.flat().length > 0 ? toRow(OwedTexts, replaced) : [];
  yield pack([VERSION, ...toRow(Head, { since: head.position, owed: [], ...head, chunks }), ...tail]);
}

/** Restores the chat from a snapshot. */
export function* openSnapshot(file: KeptFile): Work<Snapshot | Bad> {
  const read = yield* readChunks(file, new SnapshotReader(true));
  return 'bad' in read ? read : { ...read.head, file, chat: new ChatMachine(read.image) };
}

/** Validates a snapshot like `openSnapshot`, without keeping its content. @returns undefined if it is usable */
export function* checkSnapshot(file: KeptFile): Work<Bad | undefined> {
  const read = yield* readChunks(file, new SnapshotReader(false));
  return 'bad' in read ? read : undefined;
}

function* readChunks(file: KeptFile, reader: SnapshotReader): Work<{ head: Head; image: ChatImage } | Bad> {
  const head = unpack(yield* call('readLast', file.name), readHead, UNBOUNDED);
  if ('bad' in head) return head;
  let offset = 0;
  try {
    for (const length of head.chunks) {
      const [bytes] = yield* call('read', file.name, offset, [length]);
      const chunk = unpack(bytes as Uint8Array, (row) => ({ row }), UNBOUNDED);
      if ('bad' in chunk) return chunk;
      reader.add(chunk.row);
      offset += CHUNK_EXTRA_BYTES + length;
    }
    const image = reader.end();
    const { position } = image.head;
    if (position === head.position) return { head, image };
    return { bad: `the snapshot's state ends at position ${position}, but its header says ${head.position}` };
  } catch (error) {
    if (error instanceof SchemaError) return { bad: error.message };
    throw error;
  }
}

function readHead([version, ...row]: readonly unknown[]): Head {
  if (version !== VERSION) throw new SchemaError('the snapshot has an unknown format version');
  const head = fromRow(Head, row.slice(0, Head.width), 'the head of a snapshot');
  const replaced = row.length > Head.width ? fromRow(OwedTexts, row.slice(Head.width), 'the head of a snapshot') : [];
  return { ...head, owed: head.owed.map((erasure, at) => ({ ...erasure, replaced: replaced[at] ?? [] })) };
}
