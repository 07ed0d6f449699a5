/**
 * The file of a snapshot: the chat as it was at a round, and the list of all volumes of history before it. The list has
 * the hash of each volume, so two servers with the same snapshot have the same history.
 *
 *   chunks of the chat (chat/snapshot.ts) · the head
 */
import { StoredErasure } from '../../chat/erasure';
import { ChatMachine } from '../../chat/machine';
import { type ChatImage, SnapshotReader, type SnapshotWalk } from '../../chat/snapshot';
import { count, fromRow, listOf, type Of, record, SchemaError, toRow } from '../../lib/schema';
import { type Bad, pack, unpack } from '../../protocol/wire/msgpack';
import { History } from '../history/history';
import { SegmentInfo } from '../history/segment';
import { CHUNK_EXTRA_BYTES, type KeptFile } from '../journal/storage';
import { call, type Work } from '../journal/work';

const VERSION = 1;
/** The most sessions and rooms in one chunk. If they have much data, there are fewer. */
const CHUNK_ITEMS = 1000;
/** Whatever was written can be read. Only servers write snapshots, and the hash in a file's name guards it on its way. */
const ANY_SIZE = Number.POSITIVE_INFINITY;
const UNBOUNDED = { bytes: ANY_SIZE, values: ANY_SIZE };

const Head = record({
  /** The chat has all rounds below this one. */
  round: count,
  /** The position of the last event before the snapshot. */
  position: count,
  /** The total size of all rounds below (checkpoints.ts). */
  size: count,
  /** All volumes, in the order of their events. Together they have every event that is kept. */
  segments: listOf(SegmentInfo, ANY_SIZE),
  /** The volume after this position is not full: the next checkpoint adds to it. */
  since: count,
  /** Erasures that need a damaged volume. Mostly none. */
  owed: listOf(StoredErasure, ANY_SIZE),
  /** The bytes of each chunk of the chat. */
  chunks: listOf(count, ANY_SIZE),
});
type Head = Of<typeof Head>;

export interface Snapshot extends Omit<Head, 'chunks'> {
  readonly file: KeptFile;
  readonly chat: ChatMachine;
}

/** By default the last volume is full, and all erasures are done. */
type NewHead = Omit<Head, 'chunks' | 'since' | 'owed'> & Partial<Pick<Head, 'since' | 'owed'>>;

/** The history that a snapshot names; without one, an empty one. */
export function historyOf(snapshot: Pick<Head, 'segments' | 'position' | 'owed'> | undefined): History {
  return new History(snapshot?.segments ?? [], snapshot?.position ?? 0, snapshot?.owed);
}

/** The content of the file, made while it is written. */
export function* snapshotChunks(head: NewHead, walk: SnapshotWalk): Generator<Uint8Array, void> {
  const chunks: number[] = [];
  for (let chunk = walk.next(CHUNK_ITEMS); chunk !== undefined; chunk = walk.next(CHUNK_ITEMS)) {
    const bytes = pack(chunk);
    chunks.push(bytes.length);
    yield bytes;
  }
  yield pack([VERSION, ...toRow(Head, { since: head.position, owed: [], ...head, chunks })]);
}

/** Restores the chat from a snapshot. */
export function* openSnapshot(file: KeptFile): Work<Snapshot | Bad> {
  const read = yield* readChunks(file, new SnapshotReader(true));
  return 'bad' in read ? read : { ...read.head, file, chat: new ChatMachine(read.image) };
}

/** Reads a snapshot as `openSnapshot` does, but keeps nothing of it. @returns undefined: it can be used */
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
    return { bad: `it ends at position ${position}, not ${head.position}` };
  } catch (error) {
    if (error instanceof SchemaError) return { bad: error.message };
    throw error;
  }
}

function readHead([version, ...row]: readonly unknown[]): Head {
  if (version !== VERSION) throw new SchemaError('a snapshot of an unknown version');
  return fromRow(Head, row, 'the head of a snapshot');
}
