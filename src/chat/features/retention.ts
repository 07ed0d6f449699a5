/** Setting how much of a room is kept. ../retention.ts says when lines are deleted. */
import { auditMessageNoun } from '../../lib/legacy-names';
import { count, flag, text } from '../../lib/schema';
import { notInRoom, refuseInRoom, refuseMuted, requireOperator, requireOwner, roomOf } from '../checks';
import { command, event, feature, internal, type Result } from '../feature';
import type { Refusal } from '../refusals';
import { forecast, keepsLess, type Retention, retentionText } from '../retention';
import type { EditableRoom } from '../rooms';

/** 0: no such limit. */
const LIMITS = { ageMs: count, count, bytes: count };

/** If lines would be deleted, it is refused without `confirmed`, and the refusal says how many. */
const retain = command(
  'retain',
  { room: text, ...LIMITS, confirmed: flag },
  (request, { room: name, ...asked }): Result => {
    const { application, state, person, author } = request;
    const room = roomOf(state, person, name);
    if (!room) return notInRoom(name);
    const limits = { ageMs: asked.ageMs, count: asked.count, bytes: asked.bytes };
    const isLess = keepsLess(limits, room.retention);
    const refusal =
      refuseMuted(state, person.key) ??
      (isLess ? requireOwner : requireOperator)(state, room, person.key, 'set how much is kept') ??
      (isLess && !asked.confirmed ? refuseDeletion(room, limits, application.steady) : undefined) ??
      refuseInRoom(application, person.key, room);
    if (refusal) return refusal;
    const noun = auditMessageNoun(state);
    const [before, now] = [retentionText(room.retention, noun), retentionText(limits, noun)];
    room.retention = limits;
    request.emit(room, { kind: 'retain', ...limits });
    if (isLess) application.audit(author, `set retention of #${room.name}: ${now} (before: ${before})`);
  },
);

const retained = event('retain', {
  details: LIMITS,
  words: (change) => `${change.nick} set how much of this room is kept: ${retentionText(change)}`,
});

export const retention = feature({ commands: [internal(retain)], events: [retained] });

/** Refuses a retention that lines of the room are beyond already, and says how many; undefined: none is. */
function refuseDeletion(room: EditableRoom, limits: Retention, steady: number): Refusal | undefined {
  const { floor, messages, name } = room;
  const { through, later } = forecast(room, limits, steady);
  if (through === floor.index && later === 0) return undefined;
  const ofAll = `of the ${messages - floor.index} messages of #${name} for everybody`;
  const more = later > 0 ? `, and later up to ${later} more that are beyond the limit already` : '';
  const message =
    through === floor.index
      ? `this would later delete up to ${later} ${ofAll}`
      : `this would delete ${through - floor.index} ${ofAll}, up to message ${through}${more}`;
  return { code: 'deletes-messages', message };
}
