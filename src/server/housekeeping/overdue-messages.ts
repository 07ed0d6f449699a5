/** The leader's search for expired direct messages that no retention mark covers, such as those from before 0.5.0 (ADR 90). */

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
  // Messages have only wall-clock times. The earlier clock counts, so that clocks which jump ahead delete nothing early.
  const cutoff = Math.min(logClock.now.time, logClock.now.monotonicTime) - ageMs;
  // Ordinary marks are closer than a sixteenth of the limit, so this leaves their messages to the sweep.
  const rooms = [...chat.roomsByKey.values()]
    .filter(({ floor, messages }) => messages > floor.index && floor.nextTime < cutoff - ageMs / 16)
    .filter((room) => isConversation(room.key) && !dueFloor(room, ageMs, logClock.now.monotonicTime));
  // Unreadable conversations stay overdue. If each pass began with the same ones, they could keep out all others.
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

/** The mark before the room's first event from `cutoff` on, or as far towards it as one pass reads; undefined if it learns nothing. */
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
