/** The inbox: keeps its list current, announces what becomes due, and opens or finishes an item. Pure. */

import { clockOf, formatDay } from '#local-times';
import { queryOf } from '../chat/api/queries';
import { isPaused } from '../chat/features/settings/quiet-hours';
import { acknowledgementOf, revisionOf } from '../chat/values/acknowledgement';
import { isConversation } from '../chat/values/names';
import { DELETED_TEXT } from '../chat/values/retention';
import type { WhichMessage } from '../chat/values/room-address';
import type { AnswerEvent, ClientEvent, InboxEvent, InboxItem } from '../client/session/events';
import { expiredMessage } from '../client/session/inbox';
import { messageQuery } from '../client/session/queries';
import { withMentionNames } from '../client/text/names';
import { noteOf } from '../client/text/notifications';
import { concerns, isIgnored } from '../client/text/relevance';
import { sanitizeLine } from '../client/text/sanitize';
import { has } from '../lib/range-set';
import { countsOf } from './attention';
import { andThen, type Effect, noEffects, type PurposeOf, queryFor, sendCommand, type Updated } from './effects';
import { goToMessage } from './goto';
import type { ChatModel, Escalation } from './model';
import { errorNotice, findRoom, notice, openRoom, roomsOf, showRoom } from './rooms';
import { lastIndexOf } from './unread';

/** The queries to which the model subscribes, so that it notices when the inbox changes. */
export const INBOX_QUERIES = [queryOf('threads'), queryOf('reminders')];

/** The number on the inbox's badge: unread mentions and direct messages, unacknowledged pages, and due reminders. */
export function inboxCount(model: ChatModel): number {
  const due =
    dueItems(model).length - model.escalations.filter((escalation) => isCountedAsUnread(model, escalation)).length;
  return roomsOf(model).reduce((sum, room) => sum + countsOf(room).mentions, due);
}

function isCountedAsUnread(model: ChatModel, { room: name, index }: Escalation): boolean {
  const room = findRoom(model, name);
  if (!room || countsOf(room).mentions === 0) return false;
  return isConversation(name) ? has(room.unreadSet.ranges, index) : room.unreadSet.mentions.includes(index);
}

/** Unacknowledged pages and due reminders. They stay in the inbox even if their rooms have been read. */
export function dueItems({ escalations, reminders }: ChatModel): readonly WhichMessage[] {
  return [...escalations, ...reminders.filter(({ due }) => due)];
}

/** The minimum interval between two queries for an open inbox. */
const INBOX_INTERVAL_MS = 1000;

/** Fetches the open inbox if something that it lists has changed since the last query. */
export function refreshInbox(before: ChatModel, model: ChatModel, cause?: ClientEvent): Updated {
  const { list, time, inboxQuery } = model;
  if (list !== 'inbox') return noEffects(inboxQuery ? { ...model, inbox: undefined, inboxQuery: undefined } : model);
  // The terminal opens the inbox only after the answer to `/inbox` has arrived. That answer is fresh, so do not fetch it again.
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
  // Check edits separately, because an edit can add or remove a mention without changing any unread count.
  if (cause?.type === 'room-event' && cause.event === 'edit')
    return Boolean(cause.notifies || model.inbox?.some(({ message }) => message?.index === cause.target));
  const summaryOf = (one: ChatModel) =>
    String(roomsOf(one).map((room) => [room.name, room.level, room.isKicked, !room.preview, countsOf(room).mentions]));
  if (model.reminders !== before.reminders || (cause?.type === 'answer' && cause.what === 'urgent-messages'))
    return true;
  if (cause?.type === 'status' || model.followed !== before.followed || model.settings !== before.settings) return true;
  return model.rooms !== before.rooms && summaryOf(model) !== summaryOf(before);
}

export function onInboxResponse(before: ChatModel, event: ClientEvent): ChatModel {
  const model = { ...before, inboxQuery: before.inboxQuery && { ...before.inboxQuery, isPending: false } };
  if (event.type === 'error') return errorNotice(model, event.message);
  return event.type === 'inbox' ? onInbox(model, event) : model;
}

export function onInbox(model: ChatModel, { items }: InboxEvent): ChatModel {
  const saved = new Set(items.flatMap((item) => (item.reason === 'saved' ? item.message.position : [])));
  const inbox = items
    .map((item) => ({ ...item, unread: unreadOf(model, item) }))
    .filter(({ reason, message, unread }) => {
      if (reason === 'conversation') return unread > 0;
      // Hide a thread that an ignored person began. Its replies are listed individually instead.
      if (reason === 'thread') return !isIgnored(model.settings.ignored, message);
      return reason !== 'notified' || !saved.has(message.position);
    });
  return { ...model, inbox };
}

/**
 * An inbox item's unread count, corrected by the local read position, because the servers' read markers may lag behind.
 */
function unreadOf(model: ChatModel, { reason, room: name, message, unread }: InboxItem): number {
  const room = findRoom(model, name);
  if (room && reason === 'conversation') return countsOf(room).unread - countsOf(room).replies;
  if (!room || reason !== 'notified') return unread;
  const isReadWithRoom = !message.threadOnly && !room.unreadSet.mentions.includes(message.index);
  return isReadWithRoom && message.index <= (room.readThrough ?? 0) ? 0 : unread;
}

/**
 * The inbox's items for display. All replies of a thread share one row, so that a long thread does not bury the
 * mentions.
 */
export function inboxItems({ inbox = [] }: ChatModel): readonly InboxItem[] {
  const listed = new Set<string>();
  return inbox.filter(({ reason, room, message }) => {
    if (reason === 'thread') return listed.add(`${message.index} ${room}`);
    if (reason !== 'notified' || message.notifies !== 'reply' || !message.threadOnly) return true;
    const thread = `${message.root ?? message.target} ${room}`;
    return !listed.has(thread) && listed.add(thread);
  });
}

/**
 * Marks an inbox item as done if it is an unread mention. Other items are not affected; a saved message, for example,
 * stays until the user explicitly marks it as done.
 */
export function settleItem(model: ChatModel, { reason, room, message, unread }: InboxItem): Updated {
  const isNew = reason === 'notified' && unread > 0;
  return { model, effects: isNew ? [sendCommand({ type: 'settle', room, index: message.index })] : [] };
}

export function markDone(model: ChatModel, item: InboxItem): Updated {
  const { reason, room, message } = item;
  if (reason === 'notified') return settleItem(model, item);
  if (reason === 'urgent')
    return { model, effects: [sendCommand(acknowledgementOf({ room, index: message.index }, revisionOf(message)))] };
  if (reason === 'saved')
    return { model, effects: [sendCommand({ type: 'later', room, index: message.index, at: 0, on: false })] };
  const open = findRoom(model, room);
  const read =
    reason === 'thread' ? ({ type: 'read-thread', root: message.index } as const) : ({ type: 'read' } as const);
  return open ? { model, effects: [sendCommand({ ...read, room, index: lastIndexOf(open) })] } : openItem(model, item);
}

/** Jumps to the conversation, thread or message of an item. */
export function openItem(model: ChatModel, item: InboxItem): Updated {
  const { reason, room, message } = item;
  if (reason === 'conversation') return noEffects(showRoom(openRoom(model, room), room));
  if (reason === 'thread') return noEffects({ ...model, wantedThread: { room, index: message.index } });
  return andThen(settleItem(model, item), (next) => goToMessage(next, message));
}

/** Stores the rows of the user's reminders, and fetches the messages of those that have just fired. Undefined for other answers. */
export function onDueRows(model: ChatModel, event: AnswerEvent): Updated | undefined {
  if (event.what !== 'reminders' || !event.isNews) return undefined;
  const waiting = model.reminders.filter(({ due }) => !due);
  const effects = event.rows
    .filter(
      ({ room, index, at, due }) =>
        due && waiting.some((one) => one.at === at && one.index === index && one.room === room),
    )
    .map(({ room, index, at }) => queryFor({ type: 'due', room, at, index }, messageQuery(room, index)));
  return { model: { ...model, reminders: event.rows }, effects };
}

/** Notifies the user of an item that has become due. */
export function onDueMessage(model: ChatModel, { room, at, index }: PurposeOf<'due'>, event: ClientEvent): Updated {
  if (event.type !== 'history') return noEffects(model);
  const message = event.messages.findLast((one) => one.type === 'message') ?? expiredMessage(room, index);
  const shown = message.deleted ? { ...message, text: DELETED_TEXT } : withMentionNames(model.profiles, message);
  const note = noteOf({ ...shown, time: at }, model.nick, true);
  const how = model.preferences.notify;
  const effect: Effect = { type: 'notify', how, title: sanitizeLine(note.title), text: note.body, note };
  const isSilent = how === 'off' || isPaused(model.settings, model.time);
  return {
    model: notice(model, `${note.title}. The message ${message.expired ? 'has expired' : 'is in your inbox'}`),
    effects: isSilent ? [] : [effect],
  };
}

/** What to tell the user once the servers have accepted a `later` command. */
export function laterConfirmation({ at, on }: { readonly at: number; readonly on: boolean }): string {
  if (!on) return 'Removed from your inbox';
  return at === 0
    ? 'Saved in your inbox'
    : `Saved in your inbox, with a reminder on ${formatDay(at)} at ${clockOf(at)}`;
}
