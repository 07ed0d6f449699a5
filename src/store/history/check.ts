/**
 * Verifies a history: each segment must match the hash in its name, and no room may have a gap in its messages. Reads all
 * segments sequentially.
 */
import type { Floor } from '../../chat/state/erasure';
import { call, type Work } from '../journal/file-tasks';
import { type Block, runsOf } from './block';
import { type Hole, type Moment, readBlocks } from './damage';
import type { SegmentInfo } from './segment';

const NO_FLOOR = { position: 0, index: 0, time: 0 };

export interface HistoryCheck {
  readonly bytes: number;
  /** The number of retained events. */
  readonly events: number;
  /** The placeholders in the history that stand for messages which an earlier repair could not recover. */
  readonly lost: readonly { readonly position: number; readonly messages: number }[];
  readonly damaged: readonly SegmentInfo[];
  /** How many bytes of the damaged segments are still readable. A lower value in a later check shows that the damage has grown. */
  readonly salvageable: number;
  /** The ranges of missing messages. */
  readonly holes: readonly Hole[];
  /** Any other problems, as one line of text each. */
  readonly problems: readonly string[];
}

/** What the chat state records about a room, to check the history against. */
export interface RoomMessages {
  readonly room: string;
  /** The index of the room's last message. */
  readonly messages: number;
  /** The position of the room's last event. */
  readonly lastPosition: number;
  readonly lastTime: number;
  /** The point up to which the room's events have expired, so their absence is not an error. */
  readonly floor: Floor & Moment;
}

/** The message count, position and time at the end of a room's last checked block. */
interface Reached extends Moment {
  readonly messages: number;
}

/**
 * Reads the whole history and checks it.
 * @param segments the segments that a snapshot lists
 * @param rooms the rooms in that snapshot
 */
export function* checkHistory(segments: readonly SegmentInfo[], rooms: readonly RoomMessages[]): Work<HistoryCheck> {
  const holes: Hole[] = [];
  const problems: string[] = [];
  const damaged: SegmentInfo[] = [];
  const floors = new Map(rooms.map(({ room, floor }) => [room, floor]));
  const reached = new Map<string, Reached>();
  const lost: HistoryCheck['lost'][number][] = [];
  let bytes = 0;
  let events = 0;
  let salvageable = 0;
  const reachedIn = (room: string): Reached => {
    const { index: messages, position, time } = floors.get(room) ?? NO_FLOOR;
    return reached.get(room) ?? { messages, position, time };
  };
  /**
   * Records a range of missing messages if the room's next event says that more messages precede it (`messagesBefore`)
   * than the check has found so far.
   */
  const onNext = (room: string, messagesBefore: number, next: Moment) => {
    const after = reachedIn(room);
    if (messagesBefore > after.messages)
      holes.push({ room, from: after.messages + 1, to: messagesBefore, after, before: next });
  };
  const onBlock = (block: Block) => {
    const { room, position, last } = block;
    bytes += block.bytes;
    // Skip leftover blocks of expired messages and of rooms that no longer exist.
    if (last <= (floors.get(room)?.position ?? last)) return;
    const known = reached.get(room)?.messages ?? 0;
    if (block.messagesBefore < known) problems.push(`${room}: message ${known} appears twice in the history`);
    const runs = runsOf(block);
    onNext(room, block.messagesBefore, { position, time: runs[0]?.time ?? 0 });
    for (const run of runs) {
      events += run.texts.count;
      if (run.kind === 'lost') lost.push({ position: run.position, messages: run.texts.count });
    }
    reached.set(room, { messages: block.messages, position: last, time: runs.at(-1)?.time ?? 0 });
  };
  for (const info of segments) {
    const bytesBefore = bytes;
    if (!(yield* readBlocks(info, onBlock))) {
      damaged.push(info);
      salvageable += bytes - bytesBefore;
    } else if (!(yield* call('hasItsHash', info.name))) {
      // The checksums are right but the hash is wrong, so there is no way to tell which messages can be trusted.
      problems.push(`${info.name} does not match the hash in its name`);
    }
  }
  for (const { room, messages, lastPosition, lastTime, floor } of rooms) {
    // If retention has removed all of a room's events, there are no messages to count.
    if (!reached.has(room) && lastPosition <= floor.position) continue;
    onNext(room, messages, { position: lastPosition + 1, time: lastTime });
    if (reachedIn(room).messages > messages) {
      problems.push(`${room}: the history ends at message ${reachedIn(room).messages}, the snapshot at ${messages}`);
    }
  }
  return { bytes, events, lost, damaged, salvageable, holes, problems };
}
