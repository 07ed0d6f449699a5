/**
 * A sweep is the entry of the log in which time takes effect. It scans every session, person and room, which takes milliseconds
 * at the size limits. The leader proposes one only if something is due. The order of its steps is replicated.
 */

import { invariant } from '../lib/assert';
import { FEATURES } from './api/features';
import type { Application } from './rules/application';
import type { Now } from './rules/feature';
import { dueFloor } from './state/retention';
import { isAbandoned } from './state/rooms';
import type { ChatState } from './state/state';

const TIMED_WORK = FEATURES.flatMap(({ timedWork }) => timedWork ?? []).sort((a, b) => a.order - b.order);
invariant(
  TIMED_WORK.every(({ order }, at) => order === at + 1),
  'the timed work of the features is not numbered 1, 2, 3',
);

export function isSweepDue(state: ChatState, now: Now): boolean {
  const { monotonicTime } = now;
  for (const session of state.sessions.values()) if (state.isExpired(session, monotonicTime)) return true;
  for (const room of state.roomsByKey.values())
    if (dueFloor(room, monotonicTime) || isAbandoned(room, monotonicTime)) return true;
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
  for (const room of state.roomsByKey.values()) {
    if (isAbandoned(room, monotonicTime)) {
      state.removeRoom(room.key);
      continue;
    }
    const floor = dueFloor(room, monotonicTime);
    if (!floor) continue;
    state.moveFloor(state.editRoom(room.key), floor);
    for (const member of room.members) application.onAttentionChanged(member, room.key);
  }
}
