/** The commands that set the retention of a room and of the whole chat. state/retention.ts decides when messages are deleted. */

import { count, flag, withDefault } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { event, feature, query, type Result, roomChange } from '../../rules/feature';
import { refuseDeletingHistory, refuseInRoom, refuseMuted, requireModerator } from '../../rules/preconditions';
import { ChatRetention, forecast, isShorter, retentionOf } from '../../state/retention';
import type { Room } from '../../state/rooms';
import { DAY_MS } from '../../values/limits';
import { AUDIT_ROOM } from '../../values/names';
import { refuse } from '../../values/refusals';
import { retentionText } from '../../values/retention';
import { adminCommand } from './moderation';

/**
 * Sets a room's retention limit. With 0, only the limit of the whole chat applies. If the new limit would delete
 * messages, the command is refused unless `confirmed` is set.
 */
const retain = roomChange(
  'retain',
  { ageMs: count, confirmed: flag },
  (request, { ageMs, confirmed }, room): Result => {
    const { application, state, person, actor, author } = request;
    const beforeMs = retentionOf(state, room);
    const nowMs = retentionOf(state, { key: room.key, retentionMs: ageMs });
    const isLess = isShorter(nowMs, beforeMs);
    const refusal =
      refuseMuted(state, person.key) ??
      requireModerator(state, room, actor, 'set-retention') ??
      refuseDeletingHistory(state, actor) ??
      (ageMs > nowMs ? refuse('beyond-chat-retention', retentionText(nowMs)) : undefined) ??
      (isLess && !confirmed ? refuseDeletion(application, [room], ageMs, room.name) : undefined) ??
      refuseInRoom(state, room, actor);
    if (refusal) return refusal;
    const before = retentionText(beforeMs);
    const now = retentionText(nowMs);
    const isAudited = isShorter(ageMs, room.retentionMs);
    room.retentionMs = ageMs;
    request.emit(room, { kind: 'retain', ageMs: nowMs });
    if (isAudited) application.audit(author, `set retention of #${room.name}: ${now} (before: ${before})`);
  },
);

const retained = event('retain', {
  details: { ageMs: count },
  format: (change) => `${change.nick} set how long messages are kept here: ${retentionText(change.ageMs)}`,
});

/** Sets the retention limit of the whole chat. It adds no event to the rooms, because there may be very many. */
const setChatRetention = adminCommand(
  'set-chat-retention',
  { ageMs: count, confirmed: withDefault(flag, false) },
  ({ application, state, person }, { ageMs, confirmed }) => {
    if (!confirmed) {
      application.work.chargeScan(person.key, state.roomsByKey.size);
      const isAffected = (room: Room) => room.key !== AUDIT_ROOM && isShorter(ageMs, retentionOf(state, room));
      const refusal = refuseDeletion(application, [...state.roomsByKey.values()].filter(isAffected), ageMs);
      if (refusal) return refusal;
    }
    const before = retentionText(state.table(ChatRetention).of().ageMs);
    state.table(ChatRetention).put({ ageMs });
    return `set retention of the whole chat: ${retentionText(ageMs)} (before: ${before})`;
  },
).publish('set the retention of the whole chat, or 0 for none; for admins');

const chatRetention = query('chat-retention', {
  summary: "the whole chat's retention",
  row: { ageMs: count },
  answer: ({ state }) => [state.table(ChatRetention).of()],
  format: (rows) =>
    rows.map(({ ageMs }) => `direct messages, and rooms without a shorter limit, are kept: ${retentionText(ageMs)}`),
});

export const retention = feature({
  events: [retained],
  commands: [retain, setChatRetention],
  queries: [chatRetention],
  tables: [ChatRetention],
  access: { guests: ['chat-retention'], accounts: ['set-chat-retention'] },
});

/**
 * Asks for confirmation if a new retention limit would delete existing messages; the refusal says how many.
 * @param name the room's name; '' for the whole chat
 */
function refuseDeletion(application: Application, rooms: readonly Room[], ageMs: number, name = ''): Result {
  const { time, monotonicTime } = application;
  let now = 0;
  let afterwards = 0;
  for (const room of rooms) {
    const { through, later } = forecast(room, ageMs, monotonicTime);
    now += through - room.floor.index;
    afterwards += later;
  }
  if (now + afterwards === 0) return undefined;
  const nextDay = Math.max(0, Math.ceil((time - ageMs) / DAY_MS)) * DAY_MS;
  return refuse('confirm-retention', name, now, nextDay, afterwards);
}
