/**
 * Writes volumes again without what was deleted (ADR 37). The result follows from the log alone, so all servers get the same files.
 */
import { isOfFile, keyOfFile } from '../../chat/attachments';
import type { Erasure, MovedFloor } from '../../chat/erasure';
import { scrub } from '../../chat/scrub';
import { unlessDamaged, type Work } from '../journal/work';
import { type Block, blocksOfRuns, runsOf } from './block';
import { readBlocks } from './damage';
import type { History } from './history';
import { hashOf, inOrder, keepVolume, lowest, Volume, type VolumeInfo } from './segment';
import { INDEXED_MESSAGES, indexKey, roomOfIndex } from './targets';

/** Volumes in a row, and the one that takes their place; undefined: nothing is left of them. */
export interface Replacement {
  readonly old: readonly VolumeInfo[];
  readonly by: Volume | undefined;
}

export interface Rewritten {
  readonly replacements: readonly Replacement[];
  /** The erasures that are done. The others need a volume that is damaged. */
  readonly done: readonly Erasure[];
}

/**
 * Writes the new volumes. `History.onRewritten` makes them count.
 * @param through only volumes up to this position
 * @param since the volumes after this position become one. So erasures leave no small volumes behind
 */
export function* rewrite(
  history: History,
  erasures: readonly Erasure[],
  since: number,
  through: number,
): Work<Rewritten> {
  const volumes = history.volumes.filter((info) => info.through <= through);
  const touched = new Map<Erasure, ReadonlySet<VolumeInfo>>();
  for (const erasure of erasures) touched.set(erasure, yield* touchedBy(erasure, history, volumes));
  const last = volumes.filter(({ after }) => after >= since);
  const groups = [...volumes.filter(({ after }) => after < since).map((info) => [info]), last];
  const replacements: Replacement[] = [];
  const undone = new Set<Erasure>();
  for (const old of groups) {
    const own = erasures.filter((erasure) => old.some((info) => touched.get(erasure)?.has(info)));
    if (own.length === 0 && old.length < 2) continue;
    const by = yield* writeAgain(old, own);
    if (by === 'damaged') for (const erasure of own) undone.add(erasure);
    else if (by !== 'as it is') replacements.push({ old, by });
  }
  return { replacements, done: erasures.filter((erasure) => !undone.has(erasure)) };
}

function* writeAgain(
  old: readonly VolumeInfo[],
  erasures: readonly Erasure[],
): Work<Volume | undefined | 'as it is' | 'damaged'> {
  const blocks: Block[] = [];
  let isChanged = old.length > 1;
  const onBlock = (block: Block) => {
    const left = erasures.reduce((sofar, erasure) => sofar.flatMap((one) => scrubbed(one, erasure)), [block]);
    isChanged ||= left[0] !== block;
    blocks.push(...left);
  };
  for (const info of old) if (!(yield* readBlocks(info, onBlock))) return 'damaged';
  if (!isChanged) return 'as it is';
  const span = { after: old[0]?.after ?? 0, through: old.at(-1)?.through ?? 0 };
  return blocks.length === 0 ? undefined : yield* keepVolume(span, old.length > 1 ? inOrder(blocks) : blocks);
}

/** What is left of a block: the block itself, if nothing changes. */
function scrubbed(block: Block, erasure: Erasure): Block[] {
  if (isOfFile(block.room)) return erasure.hasFile(block.room) ? [] : [block];
  const room = roomOfIndex(block.room);
  if (!erasure.concerns(room)) return [block];
  if (block.last <= (erasure.floorOf(room)?.position ?? 0)) return [];
  const runs = runsOf(block);
  const left = runs.flatMap((run) => scrub(erasure, run, room));
  if (left.length === runs.length && left.every((run, at) => run === runs[at])) return [block];
  return blocksOfRuns(left);
}

/** The volumes that may have something to erase: lines, later events about them, or pieces of files. */
function* touchedBy(erasure: Erasure, history: History, volumes: readonly VolumeInfo[]): Work<ReadonlySet<VolumeInfo>> {
  if (erasure.hasAuthors) return new Set(volumes);
  const touched = new Set<VolumeInfo>();
  const firstWith = (position: number) => lowest(volumes.length, (at) => (volumes[at]?.through ?? 0) >= position);
  /** The hashes of indexes and files. */
  const keys = new Set<number>();
  let oldest = volumes.length;
  for (const { room, index, position } of erasure.messages) {
    const at = firstWith(position);
    for (const info of volumes.slice(at, at + 1)) touched.add(info);
    keys.add(hashOf(indexKey(room, index)));
    oldest = Math.min(oldest, at);
  }
  for (const floor of erasure.floors) {
    const { room, from, to } = floor;
    const at = firstWith(from.position + 1);
    for (const info of yield* belowFloor(floor, history, volumes.slice(at))) touched.add(info);
    for (let index = from.index; index < to.index + INDEXED_MESSAGES; index += INDEXED_MESSAGES)
      keys.add(hashOf(indexKey(room, index)));
    oldest = Math.min(oldest, at);
  }
  for (const { number, after } of erasure.files) {
    keys.add(hashOf(keyOfFile(number)));
    oldest = Math.min(oldest, firstWith(after + 1));
  }
  for (const info of volumes.slice(oldest)) {
    const volume = yield* unlessDamaged(history.open(info));
    if (!(volume instanceof Volume) || volume.hasAnyOf(keys)) touched.add(info);
  }
  return touched;
}

/** The volumes that have events of a room at or below its floor, or are damaged. */
function* belowFloor({ room, to }: MovedFloor, history: History, volumes: readonly VolumeInfo[]): Work<VolumeInfo[]> {
  const found: VolumeInfo[] = [];
  for (const info of volumes) {
    const blocks = yield* unlessDamaged(firstBlocks(room, history, info));
    const [first] = blocks ?? [];
    if (first && first.position > to.position && first.messagesBefore >= to.index) break;
    if (first || !blocks) found.push(info);
  }
  return found;
}

function* firstBlocks(room: string, history: History, info: VolumeInfo): Work<readonly Block[]> {
  const blocks: Block[] = [];
  for (const part of (yield* history.open(info)).partsOf(room, hashOf(room))) blocks.push(...(yield* part.read(0)));
  return blocks;
}
