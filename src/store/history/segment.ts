/**
 * A segment is an immutable file with all events between two boundaries in the log. The blocks of a room are adjacent, and are
 * packed into chunks. Rooms are sorted by the hash of their key, then by key. The last chunk is the directory. The content
 * depends only on the log, so a segment is byte-identical on every server.
 *
 *   directory: version · number of rooms · room … · chunk … · end
 *   room:      hash and messages (8 bytes)
 *   chunk:     start and messages (8 bytes) · position u32 · offset u32
 *
 * Rooms are numbered in sort order. `start` is twice the number of the chunk's first room, plus one if that room also has blocks
 * in the previous chunk. `position` is that of the chunk's first event, relative to the segment's `after`. `messages` is the
 * room's message count at the end of this segment, or before the chunk: 40 bits, with the upper 8 in the first u32. `end` is a
 * sentinel entry in the format of a chunk.
 */

import { ALL_MESSAGE_KINDS, SEARCHED } from '../../chat/api/event-kinds';
import { Digest } from '../../chat/values/digest';
import { type EventRun, lastPositionOf, sliceRun } from '../../chat/values/events';
import { lowest } from '../../lib/binary-search';
import { addCount } from '../../lib/multimap';
import { count, type Of, record, text } from '../../lib/schema';
import { call, type Work } from '../journal/file-tasks';
import { CHUNK_EXTRA_BYTES, TRAILER_BYTES } from '../journal/storage';
import {
  BLOCK_BYTES,
  BLOCK_EVENTS,
  type Block,
  BlockWriter,
  blocksIn,
  blocksOfRuns,
  runsOf,
  writeBlock,
} from './block';
import { ByteReader, ByteWriter, HistoryError } from './bytes';
import {
  asReply,
  indexKey,
  isInThreadList,
  isTargetIndex,
  TargetIndex,
  type Targets,
  targetsOf,
  threadKey,
} from './target-index';

/** A chunk is closed once it reaches this size. Segments are always read in whole chunks. */
export const CHUNK_BYTES = 16 * 1024;
const VERSION = 2;
const HEADER_WORDS = 2;
const ROOM_WORDS = 2;
const CHUNK_WORDS = 4;
const HASH_BITS = 24;
/** Rooms are split by hash into this many lists, sorted one at a time, so that no single large sort blocks the event loop. */
const BUCKETS = 256;

/** A segment's entry in a snapshot. */
export const SegmentInfo = record({
  name: text,
  /** The size of the whole file. */
  bytes: count,
  /** The segment holds the events after this position (exclusive). */
  after: count,
  /** The position at which the segment ends (inclusive). */
  through: count,
});
export type SegmentInfo = Of<typeof SegmentInfo>;

/** One room's events within a segment file or an in-memory batch. They are read one chunk at a time. */
export interface RoomPart {
  /** A cache key that begins with the file's name and a space. Undefined for an in-memory batch, which can still change. */
  readonly id?: string;
  readonly chunks: number;
  /** The last chunk that begins at or before `position`, or 0 if there is none. */
  chunkAt(position: number): number;
  /** The chunk that holds the message with this index, if any chunk does. */
  chunkWith(index: number): number;
  /** The position of a chunk's first event. For chunk 0 this is only a lower bound. */
  startOf(chunk: number): number;
  /**
   * Only for an index of edits, reactions and replies: returns the messages that the events in a chunk refer to, or
   * undefined if that is not known without reading the chunk.
   */
  targetsIn?(chunk: number): Targets | undefined;
  /** Reads the room's blocks in a chunk, in order. @throws HistoryError */
  read(chunk: number): Work<readonly Block[]>;
}

export function hashOf(room: string): number {
  return new Digest().text(room).firstWord >>> (32 - HASH_BITS);
}

// ---- Reading -------------------------------------------------------------------------------------------------------

/**
 * Remembers, for each large chunk of an index of edits, reactions and replies (target-index.ts), which messages its
 * events refer to. Readers can then skip the chunks that do not concern their messages. An entry is added when a chunk
 * is written or first read. The cache holds no message text.
 */
class TargetCache {
  private readonly known = new Map<string, Targets>();

  get(chunk: number, key: string): Targets | undefined {
    return this.known.get(`${chunk} ${key}`);
  }

  add(chunk: number, blocks: readonly Block[]): void {
    const sizes = new Map<string, number>();
    for (const { room, bytes } of blocks) if (isTargetIndex(room)) addCount(sizes, room, bytes);
    for (const [key, bytes] of sizes) {
      // Cache only large indexes. Most are small, and skipping those would not be worth the memory.
      if (bytes < CHUNK_BYTES / 2 || this.get(chunk, key)) continue;
      this.known.set(`${chunk} ${key}`, targetsOf(blocks.filter(({ room }) => room === key).flatMap(runsOf)));
    }
  }
}

/** An open segment. Its directory is in memory, which costs 8 bytes per room and 16 per chunk. */
export class Segment {
  private readonly rooms: Uint32Array;
  private readonly table: Uint32Array;

  /**
   * @param directory the last chunk of the file, which is its table of contents
   * @throws HistoryError
   */
  constructor(
    readonly info: SegmentInfo,
    directory: Uint8Array,
    private readonly targets = new TargetCache(),
  ) {
    const reader = new ByteReader(directory);
    const version = reader.word();
    const rooms = reader.word();
    const words = directory.length / 4 - HEADER_WORDS - ROOM_WORDS * rooms;
    const isWhole = version === VERSION && words > 0 && words % CHUNK_WORDS === 0;
    this.rooms = reader.words(isWhole ? ROOM_WORDS * rooms : 0);
    this.table = reader.words(isWhole ? words : 0);
    if (!isWhole || this.startOf(this.chunks) !== 2 * rooms)
      throw new HistoryError(`${info.name}: the table of contents of this history file is invalid`);
  }

  get chunks(): number {
    return this.table.length / CHUNK_WORDS - 1;
  }

  /**
   * Finds a room's data in this segment. Returns nothing if the room had fewer than `messages` messages by the segment's end. The
   * lookup is by hash, so a collision can give several results.
   */
  partsOf(room: string, hash: number, messages = 0): readonly RoomPart[] {
    const parts: RoomPart[] = [];
    for (let number = this.firstWith(hash); this.hashAt(number) === hash; number += 1) {
      if (messagesAt(this.rooms, ROOM_WORDS * number) >= messages) parts.push(this.partOf(room, number));
    }
    return parts;
  }

  /** Reads the blocks of `count` consecutive chunks with a single read. @throws HistoryError */
  *readChunks(first: number, count: number): Work<readonly Block[]> {
    const lengths = Array.from({ length: count }, (_, at) => this.lengthOf(first + at));
    return (yield* call('read', this.info.name, this.field(first, 3), lengths)).flatMap(blocksIn);
  }

  /** The offset of each chunk in the file. */
  get offsets(): readonly number[] {
    return Array.from({ length: this.chunks }, (_, chunk) => this.field(chunk, 3));
  }

  /** Whether the segment has a room with this hash. */
  has(hash: number): boolean {
    return this.hashAt(this.firstWith(hash)) === hash;
  }

  /** Records in `TargetCache` which messages each large chunk of edits refers to, so that readers can skip irrelevant ones. */
  *loadTargets(): Work<void> {
    for (let chunk = 0; chunk < this.chunks; chunk += 1) {
      const lastRoom = (this.startOf(chunk + 1) - 1) >>> 1;
      // Read only the large chunks that end with an index of edits, reactions and replies. The directory stores no
      // keys, but such an index differs from a room in having a message count of 0.
      if (this.lengthOf(chunk) >= BLOCK_BYTES && messagesAt(this.rooms, ROOM_WORDS * lastRoom) === 0)
        this.targets.add(chunk, yield* this.readChunks(chunk, 1));
    }
  }

  private firstWith(hash: number): number {
    return lowest(this.rooms.length / ROOM_WORDS, (number) => this.hashAt(number) >= hash);
  }

  /** The hash of a room by its number; -1 after the last room. */
  private hashAt(number: number): number {
    return ROOM_WORDS * number < this.rooms.length ? (this.rooms[ROOM_WORDS * number] as number) >>> 8 : -1;
  }

  private partOf(room: string, number: number): RoomPart {
    const first = Math.max(0, lowest(this.chunks, (chunk) => this.startOf(chunk) > 2 * number) - 1);
    const chunks = lowest(this.chunks, (chunk) => this.startOf(chunk) > 2 * number + 1) - first;
    const positionOf = (chunk: number) => this.info.after + this.field(first + chunk, 2);
    const messagesBefore = (chunk: number) => messagesAt(this.table, CHUNK_WORDS * (first + chunk));
    const start = (chunk: number) => this.startOf(first + chunk) >>> 1;
    const readChunk = (chunk: number) => this.readChunks(first + chunk, 1);
    const { targets } = this;
    return {
      id: `${this.info.name} ${number} ${room}`,
      chunks,
      chunkAt: (position) => lowest(chunks - 1, (chunk) => positionOf(chunk + 1) > position),
      chunkWith: (index) => lowest(chunks - 1, (chunk) => messagesBefore(chunk + 1) >= index),
      startOf: positionOf,
      targetsIn: (chunk) => targets.get(first + chunk, room),
      *read(chunk) {
        const blocks = yield* readChunk(chunk);
        if (isTargetIndex(room)) targets.add(first + chunk, blocks);
        let at = start(chunk);
        return blocks.filter((block, index) => {
          if (index > 0 && block.room !== blocks[index - 1]?.room) at += 1;
          // Compare the key too, because another room may have the same hash.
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

/** Decodes a 40-bit message count from the low 8 bits of `words[at]` and all of the next word. */
function messagesAt(words: Uint32Array, at: number): number {
  return ((words[at] as number) & 0xff) * 2 ** 32 + (words[at + 1] as number);
}

export function* openSegment(info: SegmentInfo): Work<Segment> {
  return new Segment(info, yield* call('readLast', info.name));
}

/** Reads a whole segment into memory. A segment is about as large as `limits.snapshotBytes`. */
export function* readSegment(info: SegmentInfo): Work<readonly Block[]> {
  const segment = yield* openSegment(info);
  return yield* segment.readChunks(0, segment.chunks);
}

// ---- Writing -------------------------------------------------------------------------------------------------------

interface RoomEvents {
  readonly room: string;
  readonly hash: number;
  /** The full blocks. `writer` holds the unfinished one. */
  readonly blocks: Block[];
  readonly writer: BlockWriter;
  /** Set if this entry is not a room, but an index of the edits, reactions and replies to a range of messages (target-index.ts). */
  readonly index: TargetIndex | undefined;
  /** The position of the room's last searchable event. 0 if there is none, or if this entry is an index rather than a room. */
  lastSearched: number;
}

/** A batch of events not yet written to a segment file, grouped by room. It is read through the same interface as a file. */
export class Events {
  private readonly rooms = new Map<string, RoomEvents>();
  private readonly buckets: readonly RoomEvents[][] = Array.from({ length: BUCKETS }, () => []);
  /** The position of the last event. */
  through: number;

  /** @param after the position of the last event before these */
  constructor(readonly after: number) {
    this.through = after;
  }

  add(run: EventRun): void {
    this.through = lastPositionOf(run);
    if (run.target) this.addToIndexes(ALL_MESSAGE_KINDS.has(run.kind) ? asReply(run) : run);
    this.write(run);
  }

  private addToIndexes(run: EventRun): void {
    const { room, target = 0 } = run;
    this.eventsOf(indexKey(room, target), true).index?.add(run);
    if (isInThreadList(run)) this.write({ ...run, room: threadKey(room, target), index: 0 });
  }

  private write(run: EventRun): void {
    const events = this.eventsOf(run.room);
    if (SEARCHED.has(run.kind)) events.lastSearched = this.through;
    for (const part of cut(run)) {
      const block = events.writer.add(part);
      if (block) events.blocks.push(block);
    }
  }

  private eventsOf(room: string, hasIndex = false): RoomEvents {
    const known = this.rooms.get(room);
    if (known) return known;
    const hash = hashOf(room);
    const index = hasIndex ? new TargetIndex(room) : undefined;
    const events = { room, hash, blocks: [], writer: new BlockWriter(), index, lastSearched: 0 };
    this.rooms.set(room, events);
    this.buckets[Math.floor((hash * BUCKETS) / 2 ** HASH_BITS)]?.push(events);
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
    return [{ chunks: 1, chunkAt: () => 0, chunkWith: () => 0, startOf: () => this.after, read }];
  }

  /** The blocks with events after `position`, unordered, for the search index. Skips rooms with no new searchable event. */
  searchedAfter(position: number): readonly Block[] {
    return [...this.rooms.values()]
      .filter(({ lastSearched }) => lastSearched > position)
      .flatMap((events) => blocksOf(events).filter(({ last }) => last > position));
  }

  *blocks(): Iterable<Block> {
    for (const bucket of this.buckets) {
      bucket.sort((a, b) => a.hash - b.hash || (a.room < b.room ? -1 : 1));
      for (const events of bucket) yield* blocksOf(events);
    }
  }
}

function blocksOf({ index, blocks, writer }: RoomEvents): readonly Block[] {
  if (index) return blocksOfRuns(index.runs);
  const { block } = writer;
  return block ? [...blocks, block] : blocks;
}

/** Splits a run (consecutive events by one author) that is too large for a block into runs that fit. */
function cut(run: EventRun): readonly EventRun[] {
  const { count: events, bytes } = run.texts;
  if (events === 1 || (events <= BLOCK_EVENTS && bytes.length <= BLOCK_BYTES)) return [run];
  const middle = events >>> 1;
  return [...cut(sliceRun(run, 0, middle)), ...cut(sliceRun(run, middle, events))];
}

/** Writes a finished batch of in-memory events to disk as a segment file. */
export function* writeSegment(events: Events): Work<Segment> {
  return yield* keepSegment(events, events.blocks());
}

/** Sorts blocks into segment order: by room hash, then room key, then position. */
export function inOrder(blocks: readonly Block[]): readonly Block[] {
  const hashed = blocks.map((block) => ({ block, room: block.room, hash: hashOf(block.room) }));
  hashed.sort(
    (a, b) => a.hash - b.hash || (a.room === b.room ? a.block.position - b.block.position : a.room < b.room ? -1 : 1),
  );
  return hashed.map(({ block }) => block);
}

/** Writes blocks as a segment and opens it. The blocks must be in segment order (see `inOrder`). */
export function* keepSegment(
  { after, through }: Pick<SegmentInfo, 'after' | 'through'>,
  blocks: Iterable<Block>,
): Work<Segment> {
  const targets = new TargetCache();
  const { name, bytes } = yield* call('keep', 'history', after, chunksOf(after, blocks, targets));
  return new Segment({ name, bytes, after, through }, yield* call('readLast', name), targets);
}

/** The size of the file that `keepSegment` would write. */
export function segmentBytesOf(after: number, blocks: Iterable<Block>): number {
  let bytes = TRAILER_BYTES;
  for (const { length } of chunksOf(after, blocks, new TargetCache())) bytes += CHUNK_EXTRA_BYTES + length;
  return bytes;
}

/** Encodes a segment, directory last. The buffer is reused, so each chunk is valid only until the next is requested. */
function* chunksOf(after: number, blocks: Iterable<Block>, targets: TargetCache): Iterable<Uint8Array> {
  const writer = new ByteWriter(2 * CHUNK_BYTES);
  const rooms: number[] = [];
  const table: number[] = [];
  const withMessages = (value: number, messages: number) => [value * 256 + Math.floor(messages / 2 ** 32), messages];
  let last: Block | undefined;
  let offset = 0;
  const inChunk: Block[] = [];
  const take = () => {
    targets.add(table.length / CHUNK_WORDS - 1, inChunk.splice(0));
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
    inChunk.push(block);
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
