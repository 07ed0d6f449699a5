/** Notification levels of rooms, the inbox, and typing indicators. Pure. */

import { fold, isConversation } from '../chat/values/names';
import { type Level, usualLevel } from '../chat/values/notification-levels';
import { countUnread } from '../chat/values/sidebar-row';
import type {
  AnswerEvent,
  ClientEvent,
  InboxEvent,
  ListedMessage,
  MessageEvent,
  TypingEvent,
} from '../client/session/events';
import { answerLines } from '../client/text/events';
import { linkTo } from '../client/text/history-location';
import { type Author, nameOf } from '../client/text/names';
import { concerns, isIgnored } from '../client/text/relevance';
import { TYPING_AGAIN_MS, TYPING_MS } from '../config/client-limits';
import { andThen, noEffects, queryFor, sendCommand, type Updated } from './effects';
import { goToPlace } from './goto';
import type { ChatModel } from './model';
import type { RoomModel } from './room-model';
import { changeRooms, errorNotice, findRoom, NO_ROOM, notice, openRoom, roomsOf, showRoom } from './rooms';
import { lastIndexOf } from './unread';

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

// ---- The inbox ----------------------------------------------------------------------------------------------------

/** A direct conversation or followed thread with unread messages, or a message that notifies the user. */
export type InboxItem = InboxEvent['conversations' | 'later' | 'threads'][number];

/** The number on the inbox: mentions, direct messages, and what is saved for later and due. */
export function inboxCount(model: ChatModel): number {
  const due = model.reminders.filter(({ due }) => due).length;
  return roomsOf(model).reduce((sum, room) => sum + countsOf(room).mentions, due);
}

/** The minimum interval between two queries for an open inbox. */
const INBOX_INTERVAL_MS = 1000;

/** Fetches the open inbox if something that it lists has changed since the last query. */
export function refreshInbox(before: ChatModel, model: ChatModel, cause?: ClientEvent): Updated {
  const { list, time, inboxQuery } = model;
  if (list !== 'inbox') return noEffects(inboxQuery ? { ...model, inbox: undefined, inboxQuery: undefined } : model);
  // The terminal opens the list only when the answer to `/inbox` arrives, so that answer need not be fetched again.
  const last = inboxQuery ?? { time: 0, isOutdated: cause?.type !== 'inbox', isPending: false, lastRevision: 0 };
  // Only members get a room's edits as events. For the other rooms, rows.ts subscribes to `revisions`.
  const revisions = cause?.type === 'answer' && cause.what === 'revisions' ? cause.rows : [];
  const lastRevision = Math.max(last.lastRevision, ...revisions.map(({ position }) => position));
  const isOutdated = last.isOutdated || lastRevision > last.lastRevision || outdatesInbox(before, model, cause);
  if (!isOutdated || last.isPending || Math.abs(time - last.time) < INBOX_INTERVAL_MS)
    return noEffects({ ...model, inboxQuery: { ...last, isOutdated, lastRevision } });
  const effects = [queryFor({ type: 'inbox' }, { type: 'inbox' })];
  return { model: { ...model, inboxQuery: { time, isOutdated: false, isPending: true, lastRevision } }, effects };
}

function outdatesInbox(before: ChatModel, model: ChatModel, cause?: ClientEvent): boolean {
  if (cause?.type === 'message') return concerns(cause);
  // An edit may add a mention, or remove one that was read and so changes no count.
  if (cause?.type === 'room-event' && cause.event === 'edit')
    return Boolean(cause.notifies || model.inbox?.messages.some(({ index }) => index === cause.target));
  const summaryOf = (one: ChatModel) =>
    String(roomsOf(one).map((room) => [room.name, room.level, room.isKicked, !room.preview, countsOf(room).mentions]));
  if (model.reminders !== before.reminders) return true;
  if (cause?.type === 'status' || model.followed !== before.followed || model.settings !== before.settings) return true;
  return model.rooms !== before.rooms && summaryOf(model) !== summaryOf(before);
}

export function onInboxResponse(before: ChatModel, event: ClientEvent): ChatModel {
  const model = { ...before, inboxQuery: before.inboxQuery && { ...before.inboxQuery, isPending: false } };
  if (event.type === 'error') return errorNotice(model, event.message);
  return event.type === 'inbox' ? onInbox(model, event) : model;
}

export function onInbox(model: ChatModel, { conversations, messages: found, threads, later }: InboxEvent): ChatModel {
  // The servers' read markers may lag behind the local read position.
  const messages = found.map((one) => {
    const { unread, ...message } = one;
    const room = findRoom(model, one.room);
    const isReadWithRoom = !one.threadOnly && !room?.unreadSet.mentions.includes(one.index);
    return unread && isReadWithRoom && one.index <= (room?.readThrough ?? 0) ? message : one;
  });
  const waiting = conversations.flatMap((one) => {
    const room = findRoom(model, one.room);
    const unread = room ? countsOf(room).unread - countsOf(room).replies : one.unread;
    return unread > 0 ? { ...one, unread } : [];
  });
  const isNotSaved = ({ position }: MessageEvent) => !later.some((one) => one.position === position);
  // A thread that an ignored person began is listed by its replies instead.
  const shown = threads.filter(({ root }) => !isIgnored(model.settings.ignored, root));
  return { ...model, inbox: { conversations: waiting, messages: messages.filter(isNotSaved), threads: shown, later } };
}

/** The rows of the inbox: unread direct conversations and threads, saved messages, then mentions from newest to oldest. */
export function inboxItems({ inbox }: ChatModel): readonly InboxItem[] {
  if (!inbox) return [];
  // The replies of a thread share one row, so that a long thread does not bury the mentions.
  const listed = new Set(inbox.threads.map(({ room, root }) => `${root.index} ${room}`));
  const messages = inbox.messages.toReversed().filter(({ notifies, threadOnly, room, root, target }) => {
    if (notifies !== 'reply' || !threadOnly) return true;
    const thread = `${root ?? target} ${room}`;
    return !listed.has(thread) && listed.add(thread);
  });
  return [...inbox.conversations, ...inbox.threads, ...inbox.later, ...messages];
}

/** Settles a new mention. A message that is saved for later stays until it is marked as done. */
export function settleItem(model: ChatModel, { room, index, unread, remindAt }: ListedMessage): Updated {
  return { model, effects: unread && remindAt === undefined ? [sendCommand({ type: 'settle', room, index })] : [] };
}

export function markDone(model: ChatModel, item: InboxItem): Updated {
  const { room } = item;
  if (!('position' in item)) {
    const open = findRoom(model, room);
    const read =
      'root' in item ? ({ type: 'read-thread', root: item.root.index } as const) : ({ type: 'read' } as const);
    return open
      ? { model, effects: [sendCommand({ ...read, room, index: lastIndexOf(open) })] }
      : openItem(model, item);
  }
  const { index, remindAt } = item;
  if (remindAt === undefined) return settleItem(model, item);
  return { model, effects: [sendCommand({ type: 'later', room, index, at: 0, on: false })] };
}

/** Jumps to the conversation or message that the user selected in the inbox or another list. */
export function openItem(model: ChatModel, item: InboxItem): Updated {
  if ('position' in item)
    return andThen(settleItem(model, item), (next) => goToPlace(next, linkTo(item.room, item.position, model.nick)));
  if ('root' in item) return noEffects({ ...model, wantedThread: { room: item.room, index: item.root.index } });
  return noEffects(showRoom(openRoom(model, item.room), item.room));
}

// ---- People whom a message does not reach ---------------------------------------------------------------------------

export function onAbsent(model: ChatModel, event: AnswerEvent<'absent'>): ChatModel {
  const outside = event.rows.filter(({ why, room }) => why === 'outside' && !isConversation(room));
  const next = { ...model, outsiders: outside[0] && { room: outside[0].room, people: outside } };
  if (!model.hasButtons) return notice(next, answerLines(event).join('\n'));
  // The web app names the outsiders in a banner, and keeps unclear names at the input.
  const unclear = event.rows.filter(({ typed, room }) => typed && findRoom(model, room) === model.current);
  const rows = event.rows.filter((row) => !outside.includes(row) && !unclear.includes(row));
  const unnotified = { room: model.current.key, lines: answerLines({ ...event, rows: unclear }) };
  return notice({ ...next, unnotified }, ...answerLines({ ...event, rows }));
}

/** Adds the people whom the user's last message named to its room. */
export function addOutsiders(model: ChatModel): Updated {
  const { room = '', people = [] } = model.outsiders ?? {};
  const effects = people.map(({ person }) => sendCommand({ type: 'add-to-room', room, nick: person }));
  return { model: { ...model, outsiders: undefined }, effects };
}

// ---- Typing -------------------------------------------------------------------------------------------------------

export function onTyping(
  model: ChatModel,
  { room: name, nick, author, on }: Author & Pick<TypingEvent, 'room' | 'on'>,
): ChatModel {
  const [room, who] = [findRoom(model, name)?.key, { nick, author }];
  const others = model.typists.filter((one) => one.who.author !== author || one.room !== room);
  const isShown = on && !isIgnored(model.settings.ignored, who);
  return { ...model, typists: isShown ? [...others, { room, who, time: model.time }].slice(-MAX_TYPISTS) : others };
}

/** The text of the typing indicator for the current room; '' if nobody is typing. */
export function formatTyping({ typists, current, time, profiles }: ChatModel): string {
  // An absolute difference, because this machine's clock may have been set back.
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
