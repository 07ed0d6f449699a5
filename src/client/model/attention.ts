/** Notification levels of rooms, the inbox, and typing indicators. Pure. */

import { fold, isConversation, nicksIn } from '../../chat/names';
import { type Level, usualLevel } from '../../chat/notification-levels';
import { TYPING_AGAIN_MS, TYPING_MS } from '../../config/client-limits';
import { linkTo } from '../commands/history-location';
import type { AnswerEvent, InboxEvent, TypingEvent } from '../session/events';
import { latestOf } from '../session/mention-queries';
import { isIgnored, isMention, withoutIgnored } from '../text/relevance';
import { type Effect, noEffects, sendQuery, type Updated } from './effects';
import { goToPlace } from './goto';
import { messagesIn } from './messages';
import type { ChatModel } from './model';
import type { RoomModel } from './room';
import { changeRooms, findRoom, NO_ROOM, notice, openRoom, roomsOf, showRoom, viewerOf } from './rooms';

export interface Attention {
  /** Notification levels that differ from the default, by room key. Kept for rooms that are opened later. */
  readonly levels: ReadonlyMap<string, Level>;
  /** The log position at which this client first came online, if it has. `@here` counts as a mention only in later messages. */
  readonly onlineAfter: number | undefined;
  /** The contents of the inbox; undefined unless it is open. */
  readonly inbox: Pick<InboxEvent, 'conversations' | 'messages'> | undefined;
  /** Other people who are typing. `room`: the room's key. `time`: when their indicator was last refreshed. */
  readonly typists: readonly { readonly room: string; readonly nick: string; readonly time: number }[];
  /** The room and time of the user's latest typing notification. */
  readonly typed: { readonly room: string; readonly time: number } | undefined;
}

export const NO_ATTENTION: Attention = {
  levels: new Map(),
  onlineAfter: undefined,
  inbox: undefined,
  typists: [],
  typed: undefined,
};

/** Max people who are tracked as typing at the same time. */
const MAX_TYPISTS = 32;
/** Max people whom the typing indicator lists by name. */
const MAX_NAMED = 2;
/** The ID of the automatic query for notification levels, whose answer is not printed. */
export const LEVELS_ID = 'levels';

// ---- Levels -------------------------------------------------------------------------------------------------------

export const QUERY_LEVELS: Effect = sendQuery({ type: 'query', what: 'levels', name: '' }, LEVELS_ID);

const LEVEL_TEXTS: Readonly<Record<Level, string>> = {
  all: 'every message here notifies you',
  mentions: 'only mentions notify you here',
  muted: 'muted: nothing here notifies you, or counts as unread',
};

export function onLevels(model: ChatModel, { rows }: AnswerEvent<'levels'>): ChatModel {
  const levels = new Map(rows.map(({ room, level }) => [fold(room), level]));
  return changeRooms({ ...model, levels }, (room) => {
    const level = levels.get(room.key) ?? usualLevel(room.key);
    return level === room.level ? room : { ...room, level };
  });
}

/** Adds a notice if the current room's notification level has changed, here or on another device. */
export function announceLevelChange({ current: before }: ChatModel, model: ChatModel): ChatModel {
  const { level } = model.current;
  return level === before.level ? model : notice(model, LEVEL_TEXTS[level]);
}

/** The unread and mention counts to show in a room list. They are zero for a muted room. */
export function countsOf(room: RoomModel): Pick<RoomModel, 'unread' | 'mentions'> {
  return room.level === 'muted' ? { unread: 0, mentions: 0 } : room;
}

// ---- The inbox ----------------------------------------------------------------------------------------------------

/** A direct conversation with unread messages, or a message that mentions the user. */
export type InboxItem = InboxEvent['conversations'][number] | InboxEvent['messages'][number];

/** Stores the inbox. The server finds only mentions by nick, so add loaded messages with `@here` or the user's keywords. */
export function onInbox(model: ChatModel, { conversations, messages: found }: InboxEvent): ChatModel {
  const viewer = viewerOf(model);
  const rooms = roomsOf(model).filter(({ name, level }) => !isConversation(name) && level !== 'muted');
  const loaded = rooms.flatMap(({ entries }) => messagesIn(entries)).filter((message) => isMention(message, viewer));
  const all = new Map([...loaded, ...withoutIgnored(viewer.ignored, found)].map((one) => [one.position, one]));
  // Prefer the local read position, because the servers' read markers may lag behind it.
  const messages = Array.from(all.values(), ({ unread, ...message }: InboxEvent['messages'][number]) => {
    const read = findRoom(model, message.room)?.readThrough;
    return (read === undefined ? unread : message.index > read) ? { ...message, unread: true as const } : message;
  });
  const waiting = conversations
    .map(({ room, unread }) => ({ room, unread: findRoom(model, room)?.unread ?? unread }))
    .filter(({ unread }) => unread > 0)
    .filter(({ room }) => findRoom(model, room) || !nicksIn(room).some((nick) => isIgnored(viewer.ignored, { nick })));
  return { ...model, inbox: { conversations: waiting, messages: latestOf(messages) } };
}

/** The rows of the inbox: unread direct conversations, then mentions from newest to oldest. */
export function inboxItems({ inbox }: ChatModel): readonly InboxItem[] {
  return inbox ? [...inbox.conversations, ...inbox.messages.filter(({ deleted }) => !deleted).toReversed()] : [];
}

/** Closes the inbox, and jumps to the conversation or message that the user selected in it. */
export function openItem(before: ChatModel, item: InboxItem): Updated {
  const model = { ...before, inbox: undefined };
  if ('position' in item) return goToPlace(model, linkTo(item.room, item.position));
  return noEffects(showRoom(openRoom(model, item.room), item.room));
}

// ---- Typing -------------------------------------------------------------------------------------------------------

export function onTyping(
  model: ChatModel,
  { room: name, nick, on }: Pick<TypingEvent, 'room' | 'nick' | 'on'>,
): ChatModel {
  const room = fold(name);
  const others = model.typists.filter((one) => one.nick !== nick || one.room !== room);
  const isShown = on && !isIgnored(model.settings.ignored, { nick });
  return { ...model, typists: isShown ? [...others, { room, nick, time: model.time }].slice(-MAX_TYPISTS) : others };
}

/** The text of the typing indicator for the current room; '' if nobody is typing. */
export function formatTyping({ typists, current, time }: ChatModel): string {
  // An absolute difference, because this machine's clock may have been set back.
  const here = typists.filter((one) => one.room === current.key && Math.abs(time - one.time) < TYPING_MS);
  const nicks = here.map(({ nick }) => nick).sort();
  if (nicks.length > MAX_NAMED) return 'several people are typing';
  return nicks.length === 0 ? '' : `${nicks.join(' and ')} ${nicks.length === 1 ? 'is' : 'are'} typing`;
}

/** Reports "typing" (throttled) while the user writes a message, and "stopped" once the draft is empty or a slash command. */
export function tellTyping(before: ChatModel, model: ChatModel): Updated {
  const { typed, time, connection } = model;
  const { name: room, draft, draftId } = model.current;
  if (draft === before.current.draft || draftId !== before.current.draftId || room === NO_ROOM) return noEffects(model);
  const on = /^(?!\/)\s*\S|^\/(reply|me) /.test(draft);
  const sinceMs = typed?.room === room ? Math.abs(time - typed.time) : Number.POSITIVE_INFINITY;
  // Do not report "stopped typing" after the user has posted: the message itself clears the indicator for the others.
  const isNew = on ? sinceMs >= TYPING_AGAIN_MS : sinceMs < TYPING_MS && model.posts === before.posts;
  const next = { ...model, typed: !on ? undefined : isNew ? { room, time } : typed };
  return { model: next, effects: isNew && connection.state === 'online' ? [{ type: 'typing', room, on }] : [] };
}
