/** Binary search over a room's messages by an increasing property, such as position or time. */
import { type ChatEvent, eventsOf } from '../../chat/values/events';
import type { Work } from '../journal/file-tasks';
import { type Block, runsOf } from './block';
import type { History } from './history';
import { blockWith, isMessage } from './reading';

/** The range of a room's messages, according to the chat state. */
export interface RoomSpan {
  readonly room: string;
  /** The index of the room's last message. */
  readonly messages: number;
  /** The retention floor: everything at or below this index and position is deleted. */
  readonly floor: { readonly index: number; readonly position: number };
}

type Reached = (message: Pick<ChatEvent, 'position' | 'time'>) => boolean;

/**
 * Finds the index of the first retained message that satisfies `isReached`, which must also hold for all later messages. Log time
 * can go backwards (server/state/log-clock.ts); the result is then any of the messages at which the predicate turns true.
 * @returns the last message's index plus one if no message matches
 */
export function* firstMessage({ room, messages, floor }: RoomSpan, history: History, isReached: Reached): Work<number> {
  // Invariant: the result is greater than `low` and at most `high`.
  let low = floor.index;
  let high = messages + 1;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    const block = yield* blockWith(history, room, middle);
    // Retention removed this message during the search.
    if (!block) low = middle;
    else {
      const first = messagesIn(block).find(isReached)?.index ?? block.messages + 1;
      if (first > block.messagesBefore + 1) low = Math.max(low, first - 1);
      if (first <= block.messages) high = Math.max(low + 1, Math.min(high, first));
    }
  }
  return high;
}

/**
 * The log position of the room's message number `index`. Undefined if that message is not yet posted or has expired.
 * The last expired message (`floor.index`) is an exception, and gives `floor.position`.
 */
export function* positionOf({ room, floor }: RoomSpan, history: History, index: number): Work<number | undefined> {
  if (index <= floor.index) return index === floor.index ? floor.position : undefined;
  const block = yield* blockWith(history, room, index);
  return block && messagesIn(block)[index - block.messagesBefore - 1]?.position;
}

function messagesIn(block: Block): readonly ChatEvent[] {
  return eventsOf(runsOf(block)).filter(isMessage);
}
