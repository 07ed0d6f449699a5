/** Finding lines of a room by something that only grows along it, by halves. */
import { type ChatEvent, eventsOf } from '../../chat/events';
import type { Work } from '../journal/work';
import { type Block, runsOf } from './block';
import type { History } from './history';
import { blocksTo, isMessage } from './reading';

/** A room as the chat knows it. */
export interface RoomSpan {
  readonly room: string;
  /** The index of its last line. */
  readonly messages: number;
  /** What is at or below it is gone. */
  readonly floor: { readonly index: number; readonly position: number };
}

type Reached = (message: Pick<ChatEvent, 'position' | 'time'>) => boolean;

/**
 * The index of the first line that is kept and of which that is true, as it is of all lines after it. The log's time may go back
 * (server/log-clock.ts): then it is one of several lines at which that becomes true.
 * @returns one more than the last line has when there is none
 */
export function* firstMessage({ room, messages, floor }: RoomSpan, history: History, isReached: Reached): Work<number> {
  // Those at or below `low` are not it, that at `high` would be.
  let [low, high] = [floor.index, messages + 1];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    const block = yield* blockWith(history, room, middle);
    // It was let go meanwhile.
    if (!block) low = middle;
    else {
      const first = messagesIn(block).find(isReached)?.index ?? block.messages + 1;
      if (first > block.messagesBefore + 1) low = Math.max(low, first - 1);
      if (first <= block.messages) high = Math.max(low + 1, Math.min(high, first));
    }
  }
  return high;
}

/** The position of a line that is kept, or of the floor for the last one that is not; undefined: it is gone, or not there yet. */
export function* positionOf({ room, floor }: RoomSpan, history: History, index: number): Work<number | undefined> {
  if (index <= floor.index) return index === floor.index ? floor.position : undefined;
  const block = yield* blockWith(history, room, index);
  return block && messagesIn(block)[index - block.messagesBefore - 1]?.position;
}

/** The block with a line; undefined if the room does not keep it, or has no such line yet. */
function* blockWith(history: History, room: string, index: number): Work<Block | undefined> {
  return (yield* blocksTo(history, room, index))?.at(-1);
}

function messagesIn(block: Block): readonly ChatEvent[] {
  return eventsOf(runsOf(block)).filter(isMessage);
}
