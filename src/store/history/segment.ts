/**
 * A volume: a file that never changes, with all events between two boundaries. Blocks of a room lie side by side, in chunks; the
 * rooms are in the order of a hash of their keys, and of the keys where that is the same. The last chunk is the directory. All of
 * it follows from the log alone, so a volume has the same bytes on every server.
 *
 *   directory: version · number of rooms · room … · chunk … · end
 *   room:      hash and lines (8 bytes)
 *   chunk:     start and lines (8 bytes) · position u32 · offset u32
 *
 * Rooms are numbered in their order. `start` is twice the number of the room that the chunk begins with, and one more
 * if that room has blocks in the chunk before. `position` is that of its first event, above the volume's `after`.
 * `lines` is how many lines the room has with this volume, or before the chunk: 40 bits, the upper ones in the first
 * u32. `end` is like a chunk after the last one.
 */

import { Digest } from '../../chat/digest';
import { type EventRun, lastPositionOf, sliceRun } from '../../chat/events';
import { SEARCHED } from '../../chat/kinds';
import { count, type Of, record, text } from '../../lib/schema';
import { CHUNK_EXTRA_BYTES } from '../journal/storage';
import { call, type Work } from '../journal/work';
import { BLOCK_BYTES, BLOCK_EVENTS, type Block, BlockWriter, blocksIn, blocksOfRuns, writeBlock } from './block';
import { ByteReader, ByteWriter, HistoryError } from './bytes';
import { indexKey, isIndex, TargetIndex } from './targets';

/** A chunk with so many bytes is full. What is read of a volume is whole chunks. */
export const CHUNK_BYTES = 16 * 1024;
const VERSION = 2;
const HEADER_WORDS = 2;
const ROOM_WORDS = 2;
const CHUNK_WORDS = 4;
const HASH_BITS = 24;
/** Rooms are collected in so many heaps, each of which is put in order when its turn comes. */
const HEAPS = 256;

/** A volume as a snapshot names it. */
export const VolumeInfo = record({
  name: text,
  /** Of the whole file. */
  bytes: count,
  /** It has the events above this position, … */
  after: count,
  /** … up to this one. */
  through: count,
});
export type VolumeInfo = Of<typeof VolumeInfo>;

/** What a volume, or what is in none yet, has of a room: pieces that are read at once, in order. */
export interface RoomPart {
  readonly pieces: number;
  /** The last piece that begins at or below a position; 0: none does. */
  pieceAt(position: number): number;
  /** The piece that has a line, if one does. */
  pieceWith(index: number): number;
  /** The position at which a piece begins; for the first one, maybe a lower one. */
  startOf(piece: number): number;
  /** All blocks of the room in a piece, in order. @throws HistoryError */
  read(piece: number): Work<readonly Block[]>;
}

export function hashOf(room: string): number {
  return new Digest().text(room).firstWord >>> (32 - HASH_BITS);
}

/** The lowest number below `end` of which that is true, as it is of all after it; `end` if of none. */
export function lowest(end: number, isTrue: (number: number) => boolean): number {
  let [low, high] = [0, end];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isTrue(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

// ---- Reading -------------------------------------------------------------------------------------------------------

/** A volume that can be read: its directory is in memory, 8 bytes for each room and 16 for each chunk. */
export class Volume {
  private readonly rooms: Uint32Array;
  private readonly table: Uint32Array;

  /** @param directory the last chunk @throws HistoryError */
  constructor(
    readonly info: VolumeInfo,
    directory: Uint8Array,
  ) {
    const reader = new ByteReader(directory);
    const [version, rooms] = [reader.word(), reader.word()];
    const words = directory.length / 4 - HEADER_WORDS - ROOM_WORDS * rooms;
    const isWhole = version === VERSION && words > 0 && words % CHUNK_WORDS === 0;
    this.rooms = reader.words(isWhole ? ROOM_WORDS * rooms : 0);
    this.table = reader.words(isWhole ? words : 0);
    if (!isWhole || this.startOf(this.chunks) !== 2 * rooms) throw new HistoryError(`${info.name}: not a directory`);
  }

  get chunks(): number {
    return this.table.length / CHUNK_WORDS - 1;
  }

  /** One for each room with that hash, if it has so many lines: mostly one, or none. */
  partsOf(room: string, hash: number, messages = 0): readonly RoomPart[] {
    const parts: RoomPart[] = [];
    const hashAt = (number: number) => (this.rooms[ROOM_WORDS * number] as number) >>> 8;
    const rooms = this.rooms.length / ROOM_WORDS;
    for (
      let number = lowest(rooms, (at) => hashAt(at) >= hash);
      number < rooms && hashAt(number) === hash;
      number += 1
    ) {
      if (messagesAt(this.rooms, ROOM_WORDS * number) >= messages) parts.push(this.partOf(room, number));
    }
    return parts;
  }

  /** The blocks of some chunks in a row, with one read. @throws HistoryError */
  *readChunks(first: number, count: number): Work<readonly Block[]> {
    const lengths = Array.from({ length: count }, (_, at) => this.lengthOf(first + at));
    return (yield* call('read', this.info.name, this.field(first, 3), lengths)).flatMap(blocksIn);
  }

  /** Whether it has a room with one of these hashes. */
  hasAnyOf(hashes: ReadonlySet<number>): boolean {
    return this.rooms.some((word, at) => at % ROOM_WORDS === 0 && hashes.has(word >>> 8));
  }

  private partOf(room: string, number: number): RoomPart {
    const first = Math.max(0, lowest(this.chunks, (chunk) => this.startOf(chunk) > 2 * number) - 1);
    const pieces = lowest(this.chunks, (chunk) => this.startOf(chunk) > 2 * number + 1) - first;
    const positionOf = (piece: number) => this.info.after + this.field(first + piece, 2);
    const messagesBefore = (piece: number) => messagesAt(this.table, CHUNK_WORDS * (first + piece));
    const start = (piece: number) => this.startOf(first + piece) >>> 1;
    const readChunk = (piece: number) => this.readChunks(first + piece, 1);
    return {
      pieces,
      pieceAt: (position) => lowest(pieces - 1, (piece) => positionOf(piece + 1) > position),
      pieceWith: (index) => lowest(pieces - 1, (piece) => messagesBefore(piece + 1) >= index),
      startOf: positionOf,
      *read(piece) {
        const blocks = yield* readChunk(piece);
        let at = start(piece);
        return blocks.filter((block, index) => {
          if (index > 0 && block.room !== blocks[index - 1]?.room) at += 1;
          // Another room may have the same hash.
          return at === number && block.room === room;
        });
      },
    };
  }

  private startOf(chunk: number): number {
    return this.field(chunk, 0) >>> 8;
  }

  private lengthOf(chunk: number): number {
    return this.field(chunk + 1, 3) - this.field(chunk, 3) - CHUNK_EXTRA_BYTES;
  }

  private field(chunk: number, field: number): number {
    return this.table[CHUNK_WORDS * chunk + field] as number;
  }
}

/** The number of lines in two words, of which the first one has something else in its upper bits. */
function messagesAt(words: Uint32Array, at: number): number {
  return ((words[at] as number) & 0xff) * 2 ** 32 + (words[at + 1] as number);
}

export function* openVolume(info: VolumeInfo): Work<Volume> {
  return new Volume(info, yield* call('readLast', info.name));
}

/** All of a volume, which is about as large as `limits.snapshotBytes`. */
export function* readVolume(info: VolumeInfo): Work<readonly Block[]> {
  const volume = yield* openVolume(info);
  return yield* volume.readChunks(0, volume.chunks);
}

// ---- Writing -------------------------------------------------------------------------------------------------------

interface RoomEvents {
  readonly room: string;
  readonly hash: number;
  /** Full ones. */
  readonly blocks: Block[];
  readonly writer: BlockWriter;
  /** Only if this is no room, but an index of one. Then it has the events. */
  readonly index: TargetIndex | undefined;
  /** The position of its last event that a search can find; 0 if there is none, and for an index. */
  lastSearched: number;
}

/** What happened since a boundary, by room. It can be read like a volume. */
export class Events {
  private readonly rooms = new Map<string, RoomEvents>();
  private readonly heaps: readonly RoomEvents[][] = Array.from({ length: HEAPS }, () => []);
  private last: number;

  /** @param after the position of the last event before these */
  constructor(readonly after: number) {
    this.last = after;
  }

  get through(): number {
    return this.last;
  }

  add(run: EventRun): void {
    const { room, target } = run;
    this.last = lastPositionOf(run);
    if (target) this.eventsOf(indexKey(room, target)).index?.add(run);
    const events = this.eventsOf(room);
    if (SEARCHED.has(run.kind)) events.lastSearched = this.last;
    for (const part of cut(run)) {
      const block = events.writer.add(part);
      if (block) events.blocks.push(block);
    }
  }

  private eventsOf(room: string): RoomEvents {
    const known = this.rooms.get(room);
    if (known) return known;
    const [hash, index] = [hashOf(room), isIndex(room) ? new TargetIndex(room) : undefined];
    const events = { room, hash, blocks: [], writer: new BlockWriter(), index, lastSearched: 0 };
    this.rooms.set(room, events);
    this.heaps[Math.floor((hash * HEAPS) / 2 ** HASH_BITS)]?.push(events);
    return events;
  }

  partsOf(room: string, _hash: number, messages = 0): readonly RoomPart[] {
    const events = this.rooms.get(room);
    const blocks = events ? blocksOf(events) : [];
    if ((blocks.at(-1)?.messages ?? -1) < messages) return [];
    // biome-ignore lint/correctness/useYield: nothing has to be read
    const read = function* (): Work<readonly Block[]> {
      return blocks;
    };
    return [{ pieces: 1, pieceAt: () => 0, pieceWith: () => 0, startOf: () => this.after, read }];
  }

  /** The blocks above a position, of those rooms that have something there that a search can find. In any order. */
  searchedAfter(position: number): readonly Block[] {
    return [...this.rooms.values()]
      .filter(({ lastSearched }) => lastSearched > position)
      .flatMap((events) => blocksOf(events).filter(({ last }) => last > position));
  }

  *blocks(): Iterable<Block> {
    for (const heap of this.heaps) {
      heap.sort((a, b) => a.hash - b.hash || (a.room < b.room ? -1 : 1));
      for (const events of heap) yield* blocksOf(events);
    }
  }
}

function blocksOf({ index, blocks, writer }: RoomEvents): readonly Block[] {
  if (index) return blocksOfRuns(index.runs);
  const { block } = writer;
  return block ? [...blocks, block] : blocks;
}

/** A run that is larger than a block, in parts. */
function cut(run: EventRun): readonly EventRun[] {
  const { count: events, bytes } = run.texts;
  if (events === 1 || (events <= BLOCK_EVENTS && bytes.length <= BLOCK_BYTES)) return [run];
  const middle = events >>> 1;
  return [...cut(sliceRun(run, 0, middle)), ...cut(sliceRun(run, middle, events))];
}

/** Makes a volume of what `History.takeVolume` gave. */
export function* writeVolume(events: Events): Work<Volume> {
  return yield* keepVolume(events, events.blocks());
}

/** Blocks in the order that a volume has. */
export function inOrder(blocks: readonly Block[]): readonly Block[] {
  const hashed = blocks.map((block) => ({ block, room: block.room, hash: hashOf(block.room) }));
  hashed.sort(
    (a, b) => a.hash - b.hash || (a.room === b.room ? a.block.position - b.block.position : a.room < b.room ? -1 : 1),
  );
  return hashed.map(({ block }) => block);
}

/** Makes a volume of blocks in their order. */
export function* keepVolume(
  { after, through }: Pick<VolumeInfo, 'after' | 'through'>,
  blocks: Iterable<Block>,
): Work<Volume> {
  const { name, bytes } = yield* call('keep', 'history', after, chunksOf(after, blocks));
  return yield* openVolume({ name, bytes, after, through });
}

/** A chunk is only valid until the next one is asked for. */
function* chunksOf(after: number, blocks: Iterable<Block>): Iterable<Uint8Array> {
  const writer = new ByteWriter(2 * CHUNK_BYTES);
  const [rooms, table]: [number[], number[]] = [[], []];
  const withMessages = (value: number, messages: number) => [value * 256 + Math.floor(messages / 2 ** 32), messages];
  let last: Block | undefined;
  let offset = 0;
  const take = () => {
    offset += writer.length + CHUNK_EXTRA_BYTES;
    return writer.flush();
  };
  for (const block of blocks) {
    const { room, position, messagesBefore } = block;
    const isNew = room !== last?.room;
    if (last && isNew) rooms.push(...withMessages(hashOf(last.room), last.messages));
    if (writer.length === 0) {
      table.push(...withMessages(rooms.length + (isNew ? 0 : 1), messagesBefore), position - after, offset);
    }
    writeBlock(block, writer);
    last = block;
    if (writer.length >= CHUNK_BYTES) yield take();
  }
  if (last) rooms.push(...withMessages(hashOf(last.room), last.messages));
  if (writer.length > 0) yield take();
  const words = [VERSION, rooms.length / ROOM_WORDS, ...rooms, ...table, ...withMessages(rooms.length, 0), 0, offset];
  writer.reserve(4 * words.length);
  for (const word of words) writer.word(word);
  yield writer.flush();
}
