/**
 * A sweep is the log entry that performs all work that has become due, such as ending idle sessions, sending reminders
 * and deleting expired messages. Because it is in the log, all servers do that work at the same point.
 *
 * A sweep scans every session, person and room, which takes milliseconds at the size limits, so the leader proposes one
 * only if something is due. The order of its steps affects the replicated state, and must not change.
 */

import { invariant } from '../lib/assert';
import { FEATURES } from './api/features';
import { expireHistory } from './features/alerts/open-work';
import type { Application } from './rules/application';
import type { Now } from './rules/feature';
import { dueFloor, isExpired, type Mark, retentionOf } from './state/retention';
import { isAbandoned } from './state/rooms';
import type { ChatState } from './state/state';

/**
 * The maximum number of rooms in which one sweep deletes expired history. If more are due, the next sweep follows at
 * once.
 */
export const MAX_EXPIRING_ROOMS = 1000;

const TIMED_WORK = FEATURES.flatMap(({ timedWork }) => timedWork ?? []).sort((a, b) => a.order - b.order);
invariant(
  TIMED_WORK.every(({ order }, at) => order === at + 1),
  'the `order` values in the timedWork of all features must be 1, 2, 3 and so on, without gaps or duplicates',
);

export function isSweepDue(state: ChatState, now: Now): boolean {
  const { monotonicTime } = now;
  for (const session of state.sessions.values()) if (state.isExpired(session, monotonicTime)) return true;
  for (const room of state.roomsByKey.values())
    if (dueFloor(room, retentionOf(state, room), monotonicTime) || isAbandoned(room, monotonicTime)) return true;
  for (const table of state.tables) {
    const { expiresAt, sweepDelayMs } = table.declaration;
    for (const row of table.expired(monotonicTime))
      if ((expiresAt?.(row) ?? 0) + (sweepDelayMs?.(row, state) ?? 0) < monotonicTime) return true;
  }
  return TIMED_WORK.some(({ isDue }) => isDue(state, now));
}

export function applySweep(application: Application): void {
  const { state, monotonicTime } = application;
  for (const session of [...state.sessions.values()]) {
    if (state.isExpired(session, monotonicTime)) application.end(state.edit(session.id));
  }
  for (const { run } of TIMED_WORK) run(application);
  for (const table of state.tables) table.deleteAll(table.expired(monotonicTime));
  let expiring = 0;
  for (const room of state.roomsByKey.values()) {
    if (isAbandoned(room, monotonicTime)) {
      state.removeRoom(room.key);
      continue;
    }
    const floor = dueFloor(room, retentionOf(state, room), monotonicTime);
    if (!floor) continue;
    const isSpent = expiring === MAX_EXPIRING_ROOMS || (expiring > 0 && application.work.isSpent);
    if (isSpent && state.isPastFormat(20)) {
      application.cleanUp = 'partial';
      return;
    }
    expiring += 1;
    expireHistory(application, room.key, floor);
  }
}

/**
 * Deletes a conversation's expired history up to the checkpoint `to`. If the history is already deleted exactly that far, this only records
 * the time of the oldest remaining message, so that the leader need not read that message again. The log entry may be applied late, when
 * more is already deleted or the retention limit has been raised. It then does nothing.
 */
export function applyExpireMessages(application: Application, key: string, to: Mark): void {
  const { state, monotonicTime } = application;
  const room = state.roomsByKey.get(key);
  if (!room || to.position < room.floor.position || to.position > room.lastPosition) return;
  if (to.position === room.floor.position) state.editRoom(key).floor = { ...room.floor, nextTime: to.nextTime };
  else if (isExpired(retentionOf(state, room), to.time, monotonicTime)) expireHistory(application, key, to);
}
