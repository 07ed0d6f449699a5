/**
 * Expires old direct messages that the regular sweep cannot find (ADR 90). The sweep relies on retention marks, which
 * record how far a room's messages had got at a certain time. Some messages have no mark, such as those from before
 * 0.5.0, so the leader reads their times from the history and proposes their expiry.
 */

import { ChatRetention, dueFloor, type Mark } from '../../chat/state/retention';
import type { Room } from '../../chat/state/rooms';
import { lastPositionOf } from '../../chat/values/events';
import { isConversation } from '../../chat/values/names';
import { randomInt } from '../../lib/prng';
import { encodeEntry } from '../../protocol/wire/batch';
import { runsOf } from '../../store/history/block';
import type { History } from '../../store/history/history';
import { blockWith, isMessage } from '../../store/history/reading';
import { unlessDamaged, type Work } from '../../store/journal/file-tasks';
import type { ServerContext } from '../state/context';

/** One pass reads at most this many conversations, and this many blocks of each. Later passes do the rest. */
const MAX_READ_CONVERSATIONS = 128;
const MAX_BLOCKS = 8;

export function expireOverdueMessages(context: ServerContext): void {
  const { chat, logClock, files, propose, options } = context;
  const { ageMs } = chat.table(ChatRetention).of();
  if (ageMs === 0) return;
  // Messages carry only wall-clock times. Use the earlier of the two log clocks, so that a wall clock that jumps ahead
  // cannot delete messages early.
  const cutoff = Math.min(logClock.now.time, logClock.now.monotonicTime) - ageMs;
  // Regular retention marks are less than a sixteenth of the retention period apart. Selecting only conversations that
  // are overdue by more than that leaves the messages with marks to the sweep.
  const rooms = [...chat.roomsByKey.values()]
    .filter(({ floor, messages }) => messages > floor.index && floor.nextTime < cutoff - ageMs / 16)
    .filter((room) => isConversation(room.key) && !dueFloor(room, ageMs, logClock.now.monotonicTime));
  // Start at a random conversation. Those with damaged history stay overdue, and could otherwise fill every pass.
  const first = rooms.length > MAX_READ_CONVERSATIONS ? randomInt(options.random, 0, rooms.length) : 0;
  const chosen = [...rooms.slice(first), ...rooms.slice(0, first)].slice(0, MAX_READ_CONVERSATIONS);
  function* reading(): Work<readonly Uint8Array[]> {
    const entries: Uint8Array[] = [];
    for (const room of chosen) {
      const to = yield* unlessDamaged(floorBefore(context.history, room, cutoff));
      if (to) entries.push(encodeEntry({ type: 'expire-messages', room: room.key, to }));
    }
    return entries;
  }
  if (rooms.length > 0) files.read(reading, propose, () => {});
}

/**
 * Finds the retention mark just before the room's first event at or after `cutoff`. If the pass reaches its block limit
 * first, returns a mark for the last event that it read. Undefined if there was nothing to read.
 */
function* floorBefore(history: History, room: Room, cutoff: number): Work<Mark | undefined> {
  let to: Mark | undefined;
  let { index } = room.floor;
  for (let blocks = 0; blocks < MAX_BLOCKS && index < room.messages; blocks += 1) {
    const block = yield* blockWith(history, room.key, index + 1);
    if (!block) return undefined;
    for (const run of runsOf(block).filter((one) => lastPositionOf(one) > room.floor.position)) {
      if (isMessage(run)) index = run.index + run.texts.count - 1;
      // The time of a lost message is unknown, and a peer may still have it. So it expires with the event after it.
      if (run.kind === 'lost') continue;
      if (run.time >= cutoff) return { ...(to ?? room.floor), nextTime: run.time };
      to = { position: lastPositionOf(run), index, time: run.time, nextTime: run.time };
    }
  }
  return to;
}
