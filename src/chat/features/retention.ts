import { count, flag, text } from '../../lib/schema';
import { command, event, feature, internal, type Result } from '../feature';
import {
  notInRoom,
  refuseInRoom,
  refuseMuted,
  requireModerator,
  requireStrictModerator,
  roomOf,
} from '../preconditions';
import type { Refusal } from '../refusals';
import { forecast, keepsLess, type Retention, retentionText } from '../retention';
import type { EditableRoom } from '../rooms';

/** The retention limits of a room; 0 means no limit. */
const LIMITS = { ageMs: count, count, bytes: count };

/** Sets a room's retention. If that would delete messages, it is refused without `confirmed`, and the refusal says how many. */
const retain = command(
  'retain',
  { room: text, ...LIMITS, confirmed: flag },
  (request, { room: name, ...requested }): Result => {
    const { application, state, person, author } = request;
    const room = roomOf(state, person, name);
    if (!room) return notInRoom(name);
    const limits = { ageMs: requested.ageMs, count: requested.count, bytes: requested.bytes };
    const isLess = keepsLess(limits, room.retention);
    const refusal =
      refuseMuted(state, person.key) ??
      (isLess ? requireStrictModerator : requireModerator)(state, room, person.key, 'set how long messages are kept') ??
      (isLess && !requested.confirmed ? refuseDeletion(room, limits, application.monotonicTime) : undefined) ??
      refuseInRoom(application, person.key, room);
    if (refusal) return refusal;
    const [before, now] = [retentionText(room.retention), retentionText(limits)];
    room.retention = limits;
    request.emit(room, { kind: 'retain', ...limits });
    if (isLess) application.audit(author, `set retention of #${room.name}: ${now} (before: ${before})`);
  },
);

const retained = event('retain', {
  details: LIMITS,
  format: (change) => `${change.nick} set how much of this room is kept: ${retentionText(change)}`,
});

export const retention = feature({ commands: [internal(retain)], events: [retained] });

/** Refuses retention limits that existing messages already exceed, and says how many would be deleted; undefined if none would. */
function refuseDeletion(room: EditableRoom, limits: Retention, monotonicTime: number): Refusal | undefined {
  const { floor, messages, name } = room;
  const { through, later } = forecast(room, limits, monotonicTime);
  if (through === floor.index && later === 0) return undefined;
  const ofAll = `of the ${messages - floor.index} messages of #${name} for everybody`;
  const more = later > 0 ? `, and later up to ${later} more that are beyond the limit already` : '';
  const message =
    through === floor.index
      ? `this would later delete up to ${later} ${ofAll}`
      : `this would delete ${through - floor.index} ${ofAll}, up to message ${through}${more}`;
  return { code: 'deletes-messages', message };
}
