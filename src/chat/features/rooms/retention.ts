/** The command that sets a room's retention limit. ../retention.ts decides when messages are deleted. */

import { count, flag } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { event, feature, type Result, roomChange } from '../../rules/feature';
import { refuseDeletingHistory, refuseInRoom, refuseMuted, requireModerator } from '../../rules/preconditions';
import { forecast, retentionText } from '../../state/retention';
import type { EditableRoom } from '../../state/rooms';
import { DAY_MS } from '../../values/limits';
import { type Refusal, refuse } from '../../values/refusals';

/** Sets a room's retention; 0 keeps everything. If that would delete messages, it is refused without `confirmed`. */
const retain = roomChange(
  'retain',
  { ageMs: count, confirmed: flag },
  (request, { ageMs, confirmed }, room): Result => {
    const { application, state, person, actor, author } = request;
    const isLess = ageMs > 0 && (room.retentionMs === 0 || ageMs < room.retentionMs);
    const refusal =
      refuseMuted(state, person.key) ??
      requireModerator(state, room, actor, 'set-retention') ??
      refuseDeletingHistory(state, actor) ??
      (isLess && !confirmed ? refuseDeletion(room, ageMs, application) : undefined) ??
      refuseInRoom(state, room, actor);
    if (refusal) return refusal;
    const [before, now] = [retentionText(room.retentionMs), retentionText(ageMs)];
    room.retentionMs = ageMs;
    request.emit(room, { kind: 'retain', ageMs });
    if (isLess) application.audit(author, `set retention of #${room.name}: ${now} (before: ${before})`);
  },
);

const retained = event('retain', {
  details: { ageMs: count },
  format: (change) => `${change.nick} set how long messages are kept here: ${retentionText(change.ageMs)}`,
});

export const retention = feature({ commands: [retain], events: [retained] });

/** Refuses a retention limit that existing messages already exceed, and says how many would be deleted; undefined if none would. */
function refuseDeletion(room: EditableRoom, ageMs: number, { time, monotonicTime }: Application): Refusal | undefined {
  const { floor, name } = room;
  const { through, later } = forecast(room, ageMs, monotonicTime);
  if (through === floor.index && later === 0) return undefined;
  const nextDay = Math.max(0, Math.ceil((time - ageMs) / DAY_MS)) * DAY_MS;
  return refuse('confirm-retention', name, through - floor.index, nextDay, later);
}
