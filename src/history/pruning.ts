/** What rooms no longer keep goes once it is half of a volume. All servers do this after the same rounds, with the same result. */

import { unlessDamaged, type Work } from '../storage/work';
import type { Block } from './block';
import { readBlocks } from './damage';
import type { History } from './history';
import { roomOfIndex } from './targets';
import { hashOf, keepVolume, lowest, Volume, type VolumeInfo } from './volume';

const DEAD_SHARE = 1 / 2;

/** The last event that a room deleted, and the index of the last line up to there. */
export interface Floor {
  readonly position: number;
  readonly index: number;
}

/**
 * The volumes of which about half is dead, by what their directories say. Only floors that moved make a difference.
 * @param before the floors when this was asked for the last time
 */
export function* mostlyDead(
  history: History,
  floors: ReadonlyMap<string, Floor>,
  before: ReadonlyMap<string, Floor>,
): Work<readonly VolumeInfo[]> {
  const { volumes } = history;
  const touched = new Set<VolumeInfo>();
  const lines = new Map<number, number>();
  for (const [room, { position, index }] of floors) {
    const hash = hashOf(room);
    // Of rooms with the same hash the one that deleted less counts.
    lines.set(hash, Math.min(index, lines.get(hash) ?? index));
    const last = before.get(room)?.position ?? 0;
    if (position <= last) continue;
    for (let at = lowest(volumes.length, (one) => (volumes[one] as VolumeInfo).through > last); ; at += 1) {
      const info = volumes[at];
      if (!info || info.after >= position) break;
      touched.add(info);
    }
  }
  const found: VolumeInfo[] = [];
  for (const info of touched) {
    const volume = yield* unlessDamaged(history.open(info));
    if (volume instanceof Volume && volume.deadShare((hash) => lines.get(hash) ?? -1) >= DEAD_SHARE) found.push(info);
  }
  return found.sort((a, b) => a.after - b.after);
}

/**
 * A volume without the blocks that have nothing above the floor of their room.
 * @returns undefined if nothing is left
 */
export function* withoutDead(
  info: VolumeInfo,
  floorOf: (room: string) => number,
): Work<Volume | undefined | 'as it is'> {
  const alive: Block[] = [];
  let [all, dead] = [0, 0];
  const isWhole = yield* readBlocks(info, (block) => {
    all += block.bytes;
    if (block.last > floorOf(roomOfIndex(block.room))) alive.push(block);
    else dead += block.bytes;
  });
  if (!isWhole) return 'as it is';
  if (alive.length === 0) return undefined;
  return dead < DEAD_SHARE * all ? 'as it is' : yield* keepVolume(info, alive);
}
