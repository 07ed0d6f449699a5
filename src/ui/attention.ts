/** Notification levels of rooms, absent people, and typing indicators. Pure. */

import { fold, isConversation } from '../chat/values/names';
import { type Level, usualLevel } from '../chat/values/notification-levels';
import { countUnread } from '../chat/values/sidebar-row';
import type { AnswerEvent, TypingEvent } from '../client/session/events';
import { answerLines } from '../client/text/events';
import { type Author, nameOf } from '../client/text/names';
import { isIgnored } from '../client/text/relevance';
import { TYPING_AGAIN_MS, TYPING_MS } from '../config/client-limits';
import { noEffects, sendCommand, type Updated } from './effects';
import type { ChatModel } from './model';
import type { RoomModel } from './room-model';
import { changeRooms, findRoom, NO_ROOM, notice } from './rooms';

/** Max people who are tracked as typing at the same time. */
const MAX_TYPISTS = 32;
/** Max people whom the typing indicator lists by name. */
const MAX_NAMED = 2;

// ---- Levels -------------------------------------------------------------------------------------------------------

const LEVEL_TEXTS: Readonly<Record<Level, string>> = {
  all: 'every message here notifies you',
  mentions: 'only mentions notify you here',
  muted: 'muted: nothing here notifies you, or counts as unread',
};

export function onLevels(model: ChatModel, { rows }: AnswerEvent<'levels'>): ChatModel {
  const levels = new Map(rows.map(({ room, level }) => [fold(room), level]));
  const next = changeRooms({ ...model, levels }, (room) => {
    const level = levels.get(fold(room.name)) ?? usualLevel(room.name);
    return level === room.level ? room : { ...room, level };
  });
  const { level } = next.current;
  return level === model.current.level || model.session === '' ? next : notice(next, LEVEL_TEXTS[level]);
}

/** The counts to show in a room list; zero for a muted room. */
export function countsOf({ name, level, isKicked, unreadSet }: RoomModel): ReturnType<typeof countUnread> {
  if (level === 'muted' || isKicked) return { unread: 0, replies: 0, mentions: 0, capped: false };
  return countUnread(name, unreadSet);
}

/** A room's number of unread messages outside of threads, with a `+` if there may be more. */
export function formatUnread({ name, unreadSet }: RoomModel): string {
  const { unread, replies, capped } = countUnread(name, unreadSet);
  return `${unread - replies}${capped ? '+' : ''}`;
}

// ---- People whom a message does not reach ---------------------------------------------------------------------------

export function onAbsent(model: ChatModel, event: AnswerEvent<'absent'>): ChatModel {
  const outside = event.rows.filter(({ why, room }) => why === 'outside' && !isConversation(room));
  const next = { ...model, outsiders: outside[0] && { room: outside[0].room, people: outside } };
  if (!model.hasButtons) return notice(next, answerLines(event).join('\n'));
  // The web app does not show these rows as notices. It lists mentioned non-members in a banner, and shows ambiguous or
  // unknown names next to the input field.
  const unclear = event.rows.filter(({ typed, room }) => typed && findRoom(model, room) === model.current);
  const rows = event.rows.filter((row) => !outside.includes(row) && !unclear.includes(row));
  const unnotified = { room: model.current.key, lines: answerLines({ ...event, rows: unclear }) };
  return notice({ ...next, unnotified }, ...answerLines({ ...event, rows }));
}

/** Adds to the room those people whom the user's last message mentioned but who are not its members. */
export function addOutsiders(model: ChatModel): Updated {
  const { room = '', people = [] } = model.outsiders ?? {};
  const effects = people.map(({ person, name }) => sendCommand({ type: 'add-to-room', room, nick: person || name }));
  return { model: { ...model, outsiders: undefined }, effects };
}

// ---- Typing -------------------------------------------------------------------------------------------------------

export function onTyping(
  model: ChatModel,
  { room: name, nick, author, on }: Author & Pick<TypingEvent, 'room' | 'on'>,
): ChatModel {
  const room = findRoom(model, name)?.key;
  const who = { nick, author };
  const others = model.typists.filter((one) => one.who.author !== author || one.room !== room);
  const isShown = on && !isIgnored(model.settings.ignored, who);
  return { ...model, typists: isShown ? [...others, { room, who, time: model.time }].slice(-MAX_TYPISTS) : others };
}

/** The text of the typing indicator for the current room; '' if nobody is typing. */
export function formatTyping({ typists, current, time, profiles }: ChatModel): string {
  // Compare the absolute time difference, because this machine's clock may have been set back.
  const here = typists.filter((one) => one.room === current.key && Math.abs(time - one.time) < TYPING_MS);
  const nicks = here.map(({ who }) => nameOf(profiles, who)).sort();
  if (nicks.length > MAX_NAMED) return 'several people are typing';
  return nicks.length === 0 ? '' : `${nicks.join(' and ')} ${nicks.length === 1 ? 'is' : 'are'} typing`;
}

/** Reports "typing" (throttled) while the user writes a message, and "stopped" once the draft is empty or a slash command. */
export function tellTyping(before: ChatModel, model: ChatModel): Updated {
  const { typed, time, connection } = model;
  const isInThread = model.thread && before.thread && model.thread.draft !== before.thread.draft;
  const [was, { name: room, draft, draftId }] = isInThread
    ? [before.thread, model.thread]
    : [before.current, model.current];
  if (draft === was.draft || draftId !== was.draftId || room === NO_ROOM) return noEffects(model);
  const on = /^(?!\/)\s*\S|^\/(reply|me) /.test(draft);
  const sinceMs = typed?.room === room ? Math.abs(time - typed.time) : Number.POSITIVE_INFINITY;
  // Do not report "stopped typing" after the user has posted: the message itself clears the indicator for the others.
  const isNew = on ? sinceMs >= TYPING_AGAIN_MS : sinceMs < TYPING_MS && model.posts === before.posts;
  const next = { ...model, typed: !on ? undefined : isNew ? { room, time } : typed };
  return { model: next, effects: isNew && connection.state === 'online' ? [{ type: 'typing', room, on }] : [] };
}
