/** Rewrites segments without deleted data (ADR 37). The result depends only on the log, so all servers get identical files. */

import { isSuperseded, scrub } from '../../chat/api/scrub';
import { type Erasure, type MovedFloor, TOPIC } from '../../chat/state/erasure';
import { isOfFile, keyOfFile } from '../../chat/values/attachments';
import type { EventRun } from '../../chat/values/events';
import { lowest } from '../../lib/binary-search';
import { unlessDamaged, type Work } from '../journal/file-tasks';
import { type Block, blocksOfRuns, runsOf } from './block';
import { readBlocks } from './damage';
import type { History } from './history';
import { hashOf, inOrder, keepSegment, Segment, type SegmentInfo } from './segment';
import { INDEXED_MESSAGES, indexKey, roomOfIndex } from './target-index';

/**
 * An erasure normally moves a message's edited text into the segment that holds the message, but not once that segment
 * has this size. A segment must fit in memory, and one member could otherwise make it grow without limit by editing
 * old messages.
 */
export const MAX_GROWN_BYTES = 64 * 1024 * 1024;

/** Consecutive segment files (`old`) and their replacement (`by`), which is undefined if all their events were deleted. */
export interface Replacement {
  readonly old: readonly SegmentInfo[];
  readonly by: Segment | undefined;
}

export interface Rewritten {
  readonly replacements: readonly Replacement[];
  /** The deletions that were fully purged from disk. The others stay pending, because a file that they affect is damaged. */
  readonly done: readonly Erasure[];
}

/**
 * Writes the replacement segments. They take effect when the result is passed to `History.onRewritten`.
 * @param through only segments up to this position are considered
 * @param since the segments after this position are merged into one, so that erasures leave no small segments behind
 */
export function* rewrite(
  history: History,
  erasures: readonly Erasure[],
  since: number,
  through: number,
): Work<Rewritten> {
  const segments = history.segments.filter((info) => info.through <= through);
  const touched = new Map<Erasure, ReadonlySet<SegmentInfo>>();
  for (const erasure of erasures) touched.set(erasure, yield* touchedBy(erasure, history, segments));
  const last = segments.filter(({ after }) => after >= since);
  const groups = [...segments.filter(({ after }) => after < since).map((info) => [info]), last];
  const replacements: Replacement[] = [];
  const undone = new Set<Erasure>();
  for (const old of groups) {
    const relevant = erasures.filter((erasure) => old.some((info) => touched.get(erasure)?.has(info)));
    if (relevant.length === 0 && old.length < 2) continue;
    const by = yield* writeAgain(old, relevant);
    if (by === 'damaged') for (const erasure of relevant) undone.add(erasure);
    else if (by !== 'as it is') replacements.push({ old, by });
  }
  return { replacements, done: erasures.filter((erasure) => !undone.has(erasure)) };
}

/**
 * Chooses which recent segments to merge at a checkpoint that is taken before the current segment is full. The merge
 * starts at the first segment after position `since` that has no more events than all later segments together; its
 * starting position is returned. As a result, n events occupy at most log₂ n files, and an erasure usually rewrites
 * only the newest, smallest files.
 */
export function startOfMerge({ segments }: History, since: number, end: number): number {
  return segments.find(({ after, through }) => after >= since && through - after <= end - through)?.after ?? end;
}

function* writeAgain(
  old: readonly SegmentInfo[],
  erasures: readonly Erasure[],
): Work<Segment | undefined | 'as it is' | 'damaged'> {
  const blocks: Block[] = [];
  let isChanged = old.length > 1;
  const mayGrow = old.every(({ bytes }) => bytes < MAX_GROWN_BYTES);
  const onBlock = (block: Block) => {
    const left = erasures.reduce(
      (result, erasure) => result.flatMap((one) => scrubbed(one, erasure, mayGrow)),
      [block],
    );
    isChanged ||= left[0] !== block;
    blocks.push(...left);
  };
  for (const info of old) if (!(yield* readBlocks(info, onBlock))) return 'damaged';
  if (!isChanged) return 'as it is';
  const span = { after: old[0]?.after ?? 0, through: old.at(-1)?.through ?? 0 };
  return blocks.length === 0 ? undefined : yield* keepSegment(span, old.length > 1 ? inOrder(blocks) : blocks);
}

/** Returns a block's events without the deleted content, as zero or more blocks. An unaffected block is returned as is. */
function scrubbed(block: Block, erasure: Erasure, mayGrow: boolean): Block[] {
  if (isOfFile(block.room)) return erasure.hasFile(block.room) ? [] : [block];
  const room = roomOfIndex(block.room);
  if (!erasure.concerns(room)) return [block];
  if (block.last <= (erasure.floorOf(room)?.position ?? 0)) return [];
  const runs = runsOf(block);
  const left = runs.flatMap((run) => scrub(erasure, run, room, mayGrow));
  if (left.length === runs.length && left.every((run, at) => run === runs[at])) return [block];
  return blocksOfRuns(left);
}

/** The segment files that may hold data to purge: deleted messages, edits of or reactions to them, or deleted uploads. */
function* touchedBy(
  erasure: Erasure,
  history: History,
  segments: readonly SegmentInfo[],
): Work<ReadonlySet<SegmentInfo>> {
  if (erasure.hasAuthors) return new Set(segments);
  const touched = yield* withReplacedTexts(erasure, history, segments);
  const firstWith = (position: number) => lowest(segments.length, (at) => (segments[at]?.through ?? 0) >= position);
  /**
   * The hashes of the keys to look up in each segment's directory: the keys of deleted uploads, and of the indexes that
   * list the edits and reactions of deleted messages.
   */
  const keys = new Set<number>();
  let oldest = segments.length;
  for (const { room, index, position } of erasure.messages) {
    const at = firstWith(position);
    for (const info of segments.slice(at, at + 1)) touched.add(info);
    keys.add(hashOf(indexKey(room, index)));
    oldest = Math.min(oldest, at);
  }
  for (const floor of erasure.floors) {
    const { room, from, to } = floor;
    const at = firstWith(from.position + 1);
    for (const info of yield* belowFloor(floor, history, segments.slice(at))) touched.add(info);
    for (let index = from.index; index < to.index + INDEXED_MESSAGES; index += INDEXED_MESSAGES)
      keys.add(hashOf(indexKey(room, index)));
    oldest = Math.min(oldest, at);
  }
  for (const { number, after } of erasure.files) {
    keys.add(hashOf(keyOfFile(number)));
    oldest = Math.min(oldest, firstWith(after + 1));
  }
  const hashes = [...keys];
  for (const info of segments.slice(oldest)) {
    const segment = yield* unlessDamaged(history.open(info));
    if (!(segment instanceof Segment) || hashes.some((hash) => segment.has(hash))) touched.add(info);
  }
  return touched;
}

/**
 * Finds the segments that may hold outdated text: an edited message, any of its edits, or a replaced room topic.
 * Segments that are too damaged to check are included.
 */
function* withReplacedTexts(
  erasure: Erasure,
  history: History,
  segments: readonly SegmentInfo[],
): Work<Set<SegmentInfo>> {
  const found = new Set<SegmentInfo>();
  const searched = new Set<string>();
  for (const { room, index, position } of erasure.replaced.toSorted((a, b) => a.position - b.position)) {
    const isTopic = index === TOPIC;
    const later = isTopic ? segments : segments.filter(({ through }) => through >= position);
    if (!isTopic && later[0]) found.add(later[0]);
    const key = isTopic ? room : indexKey(room, index);
    if (searched.has(key)) continue;
    searched.add(key);
    // The index lists only a segment's last edit of each message. So a segment with any edit of the message must be
    // rewritten, even if that edit is the current one, because it may also hold earlier edits.
    const isWanted = (run: EventRun) =>
      isTopic
        ? run.kind === 'topic' && isSuperseded(erasure, run, room)
        : run.kind === 'edit' && erasure.replacedAt(room, run.target as number) !== undefined;
    for (const info of later.toReversed()) {
      const first = yield* unlessDamaged(firstPosition(history, info, key, isWanted));
      if (first !== 0) found.add(info);
      // Stop searching at the room's previous topic. Still older topics were erased when that topic was set.
      if (first && first < position && isTopic) break;
    }
  }
  return found;
}

/** The position of the first event in a segment that belongs to the room or index `key` and satisfies `isWanted`; 0 if none does. */
function* firstPosition(
  history: History,
  info: SegmentInfo,
  key: string,
  isWanted: (run: EventRun) => boolean,
): Work<number> {
  for (const part of (yield* history.open(info)).partsOf(key, hashOf(key))) {
    for (let chunk = 0; chunk < part.chunks; chunk += 1) {
      const run = (yield* part.read(chunk)).flatMap(runsOf).find(isWanted);
      if (run) return run.position;
    }
  }
  return 0;
}

/** The segments that hold expired events of the room. Damaged segments are included, because they cannot be checked. */
function* belowFloor(
  { room, to }: MovedFloor,
  history: History,
  segments: readonly SegmentInfo[],
): Work<SegmentInfo[]> {
  const found: SegmentInfo[] = [];
  for (const info of segments) {
    const blocks = yield* unlessDamaged(firstBlocks(room, history, info));
    const [first] = blocks ?? [];
    if (first && first.position > to.position) break;
    if (first || !blocks) found.push(info);
  }
  return found;
}

function* firstBlocks(room: string, history: History, info: SegmentInfo): Work<readonly Block[]> {
  const blocks: Block[] = [];
  for (const part of (yield* history.open(info)).partsOf(room, hashOf(room))) blocks.push(...(yield* part.read(0)));
  return blocks;
}
