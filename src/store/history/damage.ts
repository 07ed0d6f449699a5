/**
 * Salvages a history with damaged files. Everything readable is kept. Each unreadable message is replaced by a placeholder of
 * kind `lost`, so that its index is never reused.
 */
import type { EventRun } from '../../chat/values/events';
import { Texts } from '../../chat/values/text';
import { call, unlessDamaged, type Work } from '../journal/file-tasks';
import { CHUNK_EXTRA_BYTES, TRAILER_BYTES } from '../journal/storage';
import { type Block, blocksIn, readBlock } from './block';
import { ByteReader, HistoryError } from './bytes';
import {
  CHUNK_BYTES,
  Events,
  inOrder,
  keepSegment,
  openSegment,
  type Segment,
  type SegmentInfo,
  segmentBytesOf,
} from './segment';
import { NOBODY } from './target-index';

/** An upper bound on the size of a chunk. */
const MAX_CHUNK_BYTES = 1024 * 1024;
/** How many chunks are read at once. Each read costs an event loop turn, so small reads would be too slow on a busy server. */
const CHUNKS_AT_ONCE = 64;
const TEXT = 'this message is lost, because a disk was damaged';

/** A range of unreadable messages in a room. */
export interface Hole {
  readonly room: string;
  /** The indexes of the first and the last missing message. */
  readonly from: number;
  readonly to: number;
  /** The last readable event before the missing messages, and the first one after them. */
  readonly after: Moment;
  readonly before: Moment;
}

export interface Moment {
  /** 0 if there is no such event. */
  readonly position: number;
  /** Milliseconds since the epoch. */
  readonly time: number;
}

/** Calls `onBlock` for every readable block of a segment. @returns whether the whole segment was readable */
export function* readBlocks(info: SegmentInfo, onBlock: (block: Block) => void): Work<boolean> {
  const segment = yield* unlessDamaged(openSegment(info));
  if (segment) return yield* readInSteps(segment, 0, segment.chunks, CHUNKS_AT_ONCE, onBlock);
  yield* readWithoutDirectory(info, onBlock);
  return false;
}

/**
 * Rewrites a segment whose blocks are intact but whose directory, which is needed to locate any message, is damaged.
 * @returns whether the segment was restored
 */
export function* rebuildDirectory(info: SegmentInfo): Work<boolean> {
  const blocks: Block[] = [];
  const isWhole = yield* readBlocks(info, (block) => blocks.push(block));
  if (isWhole || segmentBytesOf(info.after, blocks) !== info.bytes) return false;
  return (yield* keepSegment(info, blocks)).info.name === info.name;
}

/** Reads `step` chunks at a time, and retries a damaged batch chunk by chunk. @returns whether all were readable */
function* readInSteps(
  segment: Segment,
  from: number,
  to: number,
  step: number,
  onBlock: (block: Block) => void,
): Work<boolean> {
  let isWhole = true;
  for (let first = from; first < to; first += step) {
    const count = Math.min(step, to - first);
    const blocks = yield* unlessDamaged(segment.readChunks(first, count));
    if (blocks) blocks.forEach(onBlock);
    else if (count === 1 || !(yield* readInSteps(segment, first, first + count, 1, onBlock))) isWhole = false;
  }
  return isWhole;
}

/**
 * Reads a segment whose directory is damaged, from its start up to the first damaged chunk. Without the directory, each
 * chunk's length is found by trying block boundaries until the checksum matches.
 */
function* readWithoutDirectory({ name, bytes: size }: SegmentInfo, onBlock: (block: Block) => void): Work<void> {
  for (let offset = 0, chunk: Uint8Array | undefined; ; offset += CHUNK_EXTRA_BYTES + chunk.length) {
    const bytes = yield* unlessDamaged(call('readRange', name, offset + CHUNK_EXTRA_BYTES, MAX_CHUNK_BYTES));
    chunk = undefined;
    for (const length of lengthsIn(bytes ?? new Uint8Array(0))) {
      chunk = (yield* unlessDamaged(call('read', name, offset, [length])))?.[0];
      if (chunk) break;
    }
    // Stop at the last chunk, which is the directory. If only the file's trailer is damaged, that chunk has a valid
    // checksum, and could by chance be decoded as blocks of events.
    if (!chunk || offset + CHUNK_EXTRA_BYTES + chunk.length + TRAILER_BYTES === size) return;
    blocksIn(chunk).forEach(onBlock);
  }
}

/** The candidate lengths of the chunk at the start of `bytes`, most likely first. */
function lengthsIn(bytes: Uint8Array): readonly number[] {
  const lengths: number[] = [];
  const reader = new ByteReader(bytes);
  try {
    while (reader.at < CHUNK_BYTES) {
      readBlock(reader);
      lengths.unshift(reader.at);
    }
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
  }
  return lengths;
}

/**
 * Rewrites the damaged segments of a history.
 * @param borrowed lost events that were recovered from an earlier copy of the history, such as a backup. `holes` lists
 * only what is still missing after that
 * @returns all segments that are now in use
 */
export function* withoutDamage(
  all: readonly SegmentInfo[],
  { damaged, holes }: { readonly damaged: readonly SegmentInfo[]; readonly holes: readonly Hole[] },
  borrowed: readonly EventRun[] = [],
): Work<SegmentInfo[]> {
  const segments: SegmentInfo[] = [];
  let left = holes;
  for (const info of all) {
    const rest = damaged.includes(info)
      ? yield* rewriteDamaged(info, left, borrowed)
      : { segment: { info }, holes: left };
    left = rest.holes;
    if (rest.segment) segments.push(rest.segment.info);
  }
  return segments;
}

/**
 * Rewrites a damaged segment with all readable blocks, and a placeholder of kind `lost` for each unreadable message.
 * @param holes the ranges of missing messages in the whole history; all of them lie in damaged segments
 * @returns the new segment, unless it would be empty, and the missing ranges that are left for later damaged segments
 */
function* rewriteDamaged(
  info: SegmentInfo,
  holes: readonly Hole[],
  borrowed: readonly EventRun[],
): Work<{ readonly segment: Segment | undefined; readonly holes: readonly Hole[] }> {
  const blocks: Block[] = [];
  yield* readBlocks(info, (block) => blocks.push(block));
  const added = new Events(info.after);
  for (const run of borrowed) if (run.position > info.after && run.position <= info.through) added.add(run);
  // Besides the recovered events, `added` has their entries for the indexes of edits, reactions and replies
  // (target-index.ts). Use such an index block only if the damaged segment's own block for that index is lost.
  const rooms = new Set(borrowed.map(({ room }) => room));
  const survived = new Set(blocks.map(({ room }) => room));
  for (const block of added.blocks()) if (rooms.has(block.room) || !survived.has(block.room)) blocks.push(block);
  const others = holes.flatMap((hole) => {
    // The lost messages' positions are unknown, so give the placeholders the earliest positions in the gap that they left.
    const position = Math.max(hole.after.position, info.after) + 1;
    const end = Math.min(hole.before.position, info.through + 1);
    const messages = Math.min(hole.to - hole.from + 1, end - position);
    if (messages <= 0) return [hole];
    const lost = new Events(info.after);
    lost.add(lostMessages(hole, position, messages));
    blocks.push(...lost.blocks());
    return hole.from + messages > hole.to ? [] : [{ ...hole, from: hole.from + messages }];
  });
  return { segment: blocks.length === 0 ? undefined : yield* keepSegment(info, inOrder(blocks)), holes: others };
}

function lostMessages({ room, from, after }: Hole, position: number, messages: number): EventRun {
  const texts = Texts.of(new Array<string>(messages).fill(TEXT));
  const { time } = after;
  return { kind: 'lost', position, round: 0, time, room, index: from, ...NOBODY, seq: 0, texts };
}
