/**
 * What is left of a history with damaged files. All that can be read is kept. Each line that cannot gets one of the kind `lost`
 * in its place, so that no other line ever has its index.
 */
import type { EventRun } from '../../chat/events';
import { Texts } from '../../chat/text';
import { CHUNK_EXTRA_BYTES } from '../journal/storage';
import { call, unlessDamaged, type Work } from '../journal/work';
import { type Block, blocksIn, readBlock } from './block';
import { ByteReader, HistoryError } from './bytes';
import { CHUNK_BYTES, Events, inOrder, keepVolume, openVolume, type Volume, type VolumeInfo } from './segment';

/** No chunk has more. */
const MOST_CHUNK_BYTES = 1024 * 1024;
/** Each read waits for the event loop. With fewer chunks in it, a busy server would erase more slowly than its log grows. */
const CHUNKS_AT_ONCE = 64;
const NOBODY = { session: '0'.repeat(16), nick: '*', author: 0 };
const TEXT = 'this message is lost, because a disk was damaged';

/** Lines of a room that cannot be read. */
export interface Hole {
  readonly room: string;
  /** The indexes of the first and the last one. */
  readonly from: number;
  readonly to: number;
  /** The last event that is there before them, and the first one after them. */
  readonly after: Moment;
  readonly before: Moment;
}

export interface Moment {
  /** 0: there is no such event. */
  readonly position: number;
  /** Milliseconds since the epoch. */
  readonly time: number;
}

/** Passes on all blocks of a volume that can be read. @returns whether these are all */
export function* readBlocks(info: VolumeInfo, onBlock: (block: Block) => void): Work<boolean> {
  const volume = yield* unlessDamaged(openVolume(info));
  if (volume) return yield* readInSteps(volume, 0, volume.chunks, CHUNKS_AT_ONCE, onBlock);
  yield* readWithoutDirectory(info, onBlock);
  return false;
}

/** Reads `step` chunks at a time, and one by one where any of them is damaged. @returns whether all could be read */
function* readInSteps(
  volume: Volume,
  from: number,
  to: number,
  step: number,
  onBlock: (block: Block) => void,
): Work<boolean> {
  let isWhole = true;
  for (let first = from; first < to; first += step) {
    const count = Math.min(step, to - first);
    const blocks = yield* unlessDamaged(volume.readChunks(first, count));
    if (blocks) blocks.forEach(onBlock);
    else if (count === 1 || !(yield* readInSteps(volume, first, first + count, 1, onBlock))) isWhole = false;
  }
  return isWhole;
}

/** Up to the next chunk that is damaged: each ends with one of its blocks, and then has the right checksum. */
function* readWithoutDirectory({ name }: VolumeInfo, onBlock: (block: Block) => void): Work<void> {
  for (let offset = 0, chunk: Uint8Array | undefined; ; offset += CHUNK_EXTRA_BYTES + chunk.length) {
    const bytes = yield* unlessDamaged(call('readPiece', name, offset + CHUNK_EXTRA_BYTES, MOST_CHUNK_BYTES));
    chunk = undefined;
    for (const length of lengthsIn(bytes ?? new Uint8Array(0))) {
      chunk = (yield* unlessDamaged(call('read', name, offset, [length])))?.[0];
      if (chunk) break;
    }
    if (!chunk) return;
    blocksIn(chunk).forEach(onBlock);
  }
}

/** How long the chunk may be that begins there, the likeliest first. */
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
 * Writes a damaged volume again with all that can be read, and with a line of the kind `lost` for each that cannot.
 * @param holes those of the whole history, each in the volumes that are damaged
 * @returns the volume, if anything is in it, and what is left of the holes for the damaged volumes after it
 */
export function* withoutDamage(
  info: VolumeInfo,
  holes: readonly Hole[],
): Work<{ readonly volume: Volume | undefined; readonly holes: readonly Hole[] }> {
  const blocks: Block[] = [];
  yield* readBlocks(info, (block) => blocks.push(block));
  const others = holes.flatMap((hole) => {
    // Where exactly the lines were is lost as well. There is room for all of them, because they were there.
    const position = Math.max(hole.after.position, info.after) + 1;
    const end = Math.min(hole.before.position, info.through + 1);
    const messages = Math.min(hole.to - hole.from + 1, end - position);
    if (messages <= 0) return [hole];
    const lost = new Events(info.after);
    lost.add(lostMessages(hole, position, messages));
    blocks.push(...lost.blocks());
    return hole.from + messages > hole.to ? [] : [{ ...hole, from: hole.from + messages }];
  });
  return { volume: blocks.length === 0 ? undefined : yield* keepVolume(info, inOrder(blocks)), holes: others };
}

function lostMessages({ room, from, after }: Hole, position: number, messages: number): EventRun {
  const texts = Texts.of(new Array<string>(messages).fill(TEXT));
  const { time } = after;
  return { kind: 'lost', position, round: 0, time, room, index: from, ...NOBODY, seq: 0, texts };
}
