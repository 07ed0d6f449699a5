/**
 * Expires old direct messages that the regular retention sweep cannot find (ADR 90). That sweep relies on retention
 * marks, each of which records a room's last message at a certain time. Some messages, such as those stored in
 * data format 20, are covered by no mark. For these, the leader reads their times from the history and proposes their
 * expiry.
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
  // Messages carry only wall-clock times. Compare them with the log's wall time or its monotonic time, whichever is
  // earlier, so that a wall clock that jumps ahead cannot delete messages early.
  const cutoff = Math.min(logClock.now.time, logClock.now.monotonicTime) - ageMs;
  // Select only conversations whose oldest message is overdue by more than a sixteenth of the retention period.
  // Retention marks are closer together than that, so the regular sweep has already expired any message that a mark
  // covers.
  const rooms = [...chat.roomsByKey.values()]
    .filter(({ floor, messages }) => messages > floor.index && floor.nextTime < cutoff - ageMs / 16)
    .filter((room) => isConversation(room.key) && !dueFloor(room, ageMs, logClock.now.monotonicTime));
  // Start at a random conversation. A conversation with a damaged history stays overdue, so enough of those at the
  // start of the list would keep the others from ever being read.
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
 * Finds the point up to which a room's history has expired: just before its first event at or after the time `cutoff`.
 * If `MAX_BLOCKS` blocks are read before that event is found, returns the point after the last event read.
 * @returns undefined if there was nothing to read
 */
function* floorBefore(history: History, room: Room, cutoff: number): Work<Mark | undefined> {
  let to: Mark | undefined;
  let { index } = room.floor;
  for (let blocks = 0; blocks < MAX_BLOCKS && index < room.messages; blocks += 1) {
    const block = yield* blockWith(history, room.key, index + 1);
    if (!block) return undefined;
    for (const run of runsOf(block).filter((one) => lastPositionOf(one) > room.floor.position)) {
      if (isMessage(run)) index = run.index + run.texts.count - 1;
      // The time of a message lost to disk damage is unknown, and a peer may still have the message. So let it expire
      // together with the next readable event.
      if (run.kind === 'lost') continue;
      if (run.time >= cutoff) return { ...(to ?? room.floor), nextTime: run.time };
      to = { position: lastPositionOf(run), index, time: run.time, nextTime: run.time };
    }
  }
  return to;
}
