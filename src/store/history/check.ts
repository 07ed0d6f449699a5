/**
 * Whether a history is whole: each volume has the hash in its name, and each room's lines have no gap. All of it is read, in the
 * order in which it lies there.
 */
import type { Floor } from '../../chat/erasure';
import { call, type Work } from '../journal/work';
import { type Block, runsOf } from './block';
import { type Hole, type Moment, readBlocks } from './damage';
import type { VolumeInfo } from './segment';

const NO_FLOOR = { position: 0, index: 0, time: 0 };

export interface HistoryCheck {
  readonly blocks: number;
  readonly bytes: number;
  /** Those that are kept. */
  readonly events: number;
  /** Lines among them that were lost before, and have another one in their place. */
  readonly lost: number;
  readonly damaged: readonly VolumeInfo[];
  /** Lines that are missing. */
  readonly holes: readonly Hole[];
  /** What is wrong besides, a line each. */
  readonly problems: readonly string[];
}

/** A room of the state, and how far its lines go. */
export interface RoomMessages {
  readonly room: string;
  /** The index of its last line. */
  readonly messages: number;
  /** Of its last event. */
  readonly lastPosition: number;
  readonly lastTime: number;
  /** Nothing up to here has to be there. */
  readonly floor: Floor & Moment;
}

/** Where the blocks of a room have come to. */
interface Reached extends Moment {
  readonly messages: number;
}

/** @param volumes those that a snapshot names, and `rooms` are as they were there */
export function* checkHistory(volumes: readonly VolumeInfo[], rooms: readonly RoomMessages[]): Work<HistoryCheck> {
  const [holes, problems, damaged]: [Hole[], string[], VolumeInfo[]] = [[], [], []];
  const floors = new Map(rooms.map(({ room, floor }) => [room, floor]));
  const reached = new Map<string, Reached>();
  let [blocks, bytes, events, lost] = [0, 0, 0, 0];
  const reachedIn = (room: string): Reached => {
    const { index: messages, position, time } = floors.get(room) ?? NO_FLOOR;
    return reached.get(room) ?? { messages, position, time };
  };
  /** What comes next in a room has so many lines before it. */
  const onNext = (room: string, messagesBefore: number, next: Moment) => {
    const after = reachedIn(room);
    if (messagesBefore > after.messages) holes.push({ room, from: after.messages + 1, to: messagesBefore, after, before: next });
  };
  const onBlock = (block: Block) => {
    const { room, position, last } = block;
    blocks += 1;
    bytes += block.bytes;
    // Of what is gone, some may be left: deleted lines, and rooms that have ended.
    if (last <= (floors.get(room)?.position ?? last)) return;
    const known = reached.get(room)?.messages ?? 0;
    if (block.messagesBefore < known) problems.push(`${room}: message ${known} is there twice`);
    const runs = runsOf(block);
    onNext(room, block.messagesBefore, { position, time: runs[0]?.time ?? 0 });
    for (const run of runs) {
      events += run.texts.count;
      if (run.kind === 'lost') lost += run.texts.count;
    }
    reached.set(room, { messages: block.messages, position: last, time: runs.at(-1)?.time ?? 0 });
  };
  for (const info of volumes) {
    if (!(yield* readBlocks(info, onBlock))) damaged.push(info);
    // With the right checksums and the wrong hash, nothing tells which of its lines can be trusted.
    else if (!(yield* call('hasItsHash', info.name))) {
      problems.push(`${info.name} does not have the hash in its name`);
    }
  }
  for (const { room, messages, lastPosition, lastTime, floor } of rooms) {
    // Where retention let go of everything, nothing is left to be counted.
    if (!reached.has(room) && lastPosition <= floor.position) continue;
    onNext(room, messages, { position: lastPosition + 1, time: lastTime });
    if (reachedIn(room).messages > messages) {
      problems.push(`${room}: the last message is ${reachedIn(room).messages}, it should be ${messages}`);
    }
  }
  return { blocks, bytes, events, lost, damaged, holes, problems };
}
