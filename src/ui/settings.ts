/** The settings that follow the person to all their devices. The servers hold them, and send them after each change. Pure. */

import { clockOf, dateTimeOf } from '#local-times';
import { isPaused } from '../chat/features/settings/quiet-hours';
import { DEFAULT_SETTINGS } from '../chat/features/settings/settings';
import { fold, isConversation } from '../chat/values/names';
import type { AnswerEvent } from '../client/session/events';
import { isSameDay, localTimeZone } from '../client/text/dates';
import { settingsLines } from '../client/text/events';
import { toDate } from '../lib/format';
import { memoizeLast } from '../lib/memoize';
import type { ChatModel } from './model';
import type { RoomModel } from './room-model';
import { changeRooms, notice, roomsOf, viewerOf } from './rooms';
import { updateUnread } from './unread';

export function onSettings(model: ChatModel, event: AnswerEvent<'own-settings'>): ChatModel {
  const changed = { ...model, settings: event.rows[0] ?? DEFAULT_SETTINGS };
  const next = changeRooms(changed, (room) => updateUnread(room, viewerOf(changed)));
  const lines = model.session === '' ? [] : settingsLines(event, model.settings);
  return lines.length === 0 ? next : notice(next, lines.join('; '));
}

const keysOf = memoizeLast((names: readonly string[]) => new Set(names.map(fold)));

export function isFavourite({ settings }: ChatModel, { name }: Pick<RoomModel, 'name'>): boolean {
  return keysOf(settings.favourites).has(fold(name));
}

/** Where a room is listed: 0 among the favourites, 1 among the other rooms, 2 among the direct messages. */
export function sectionOf(model: ChatModel, room: RoomModel): number {
  return isFavourite(model, room) ? 0 : isConversation(room.name) ? 2 : 1;
}

/** The open rooms in the order in which the views list them. */
export function roomsBySection(model: ChatModel): readonly RoomModel[] {
  return roomsOf(model).toSorted((a, b) => sectionOf(model, a) - sectionOf(model, b));
}

/** Until when notifications are paused, such as `07:00`; '' if they are not. */
export function formatPauseEnd({ settings, time }: ChatModel): string {
  const { pausedUntil, quietHours } = settings;
  if (time < pausedUntil) return isSameDay(time, pausedUntil) ? clockOf(pausedUntil) : dateTimeOf(pausedUntil);
  if (!quietHours || !isPaused(settings, time)) return '';
  const { to, timeZone = settings.timeZone } = quietHours;
  // The date is only needed to format the time of day. Any day without a daylight saving change works.
  const end = clockOf(toDate(`2001-01-10T${to}`).getTime());
  return timeZone === localTimeZone() ? end : `${end} ${timeZone}`;
}
