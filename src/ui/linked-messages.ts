/**
 * Fetches the messages that visible links point to, in order to preview them, and keeps them current (ADR 92). The
 * queries run with the reader's permissions, not the sender's. Pure.
 */

import { queryOf } from '../chat/api/queries';
import { isConversation } from '../chat/values/names';
import { clipped } from '../chat/values/text';
import type { ClientEvent, MessageEvent } from '../client/session/events';
import { messageQuery } from '../client/session/queries';
import { type Link, linkedRoom, parseLink, withoutChatUrl } from '../client/text/history-location';
import { linksOf, plainOf } from '../client/text/markdown';
import { withMentionNames } from '../client/text/names';
import { isIgnored } from '../client/text/relevance';
import { getOrInsert } from '../lib/multimap';
import { noEffects, queryFor, type Updated } from './effects';
import { readersOf } from './input-notes';
import { messagesInView } from './message-changes';
import type { ChatModel, LinkedMessage } from './model';
import { isUpToDate } from './rooms';
import { unjoinedRoomsOf } from './search';

/** Limits on the links that are resolved: per message, per view (counted from the bottom), and concurrently. */
const MAX_LINKS = { message: 3, view: 24, pending: 2 };
/**
 * How often a linked message is fetched again. Less often in the user's own rooms, whose changes also arrive as events.
 */
const RECHECK_MS = { ownRoom: 300_000, other: 15_000 };
const EXCERPT_UNITS = 512;
export const NOTES = { loading: 'Loading the linked message…', unavailable: 'The linked message is not available.' };

const parsed = new WeakMap<MessageEvent, readonly Link[]>();
const isSame = (a: Link, b: Link) => a.position === b.position && a.room === b.room;

function messageLinksOf({ chatUrls }: ChatModel, message: MessageEvent): readonly Link[] {
  return getOrInsert(parsed, message, ({ text, bot }) => {
    if (!text.includes('synod://')) return [];
    const places = new Set(linksOf(text, !bot, 'without code').map((address) => withoutChatUrl(address, chatUrls)));
    return [...places].flatMap((place) => parseLink(place) ?? []).slice(0, MAX_LINKS.message);
  });
}

/** What to show below a message for each of its links. All reasons why a message is unavailable look the same. */
export function linkedBy(model: ChatModel, from: MessageEvent): readonly (MessageEvent | keyof typeof NOTES)[] {
  return messageLinksOf(model, from).map((link) => {
    const { message, checkedAt } = model.linked.find((one) => isSame(one.link, link)) ?? {};
    if (message && !isIgnored(model.settings.ignored, message)) return message;
    return checkedAt === undefined ? 'loading' : 'unavailable';
  });
}

/** A label for the preview of a message that others in the room of `from` may not see; none if it is public. */
export function restrictionOf(model: ChatModel, linked: MessageEvent, from: MessageEvent): readonly string[] {
  return readersOf(model, linked.room, from.room) ? ['only its members see this'] : [];
}

/** The start of a linked message as plain text, after a note about its file or cards. It is untrusted. */
export function excerptOf({ profiles }: ChatModel, message: MessageEvent): string {
  const { file, cards } = message;
  const text = message.text === file?.name ? '' : withMentionNames(profiles, message).text;
  return (file ? `[file: ${file.name}] ` : cards ? '[card] ' : '') + plainOf(clipped(text, EXCERPT_UNITS));
}

/**
 * Resolves the links in view. A view calls this after `afterChange`. It is separate so that the web app can load this
 * module only when it meets the first link.
 */
export function updateLinked(model: ChatModel, cause?: ClientEvent): Updated {
  const wanted = [model.thread, model.current].flatMap((room) =>
    (room ? messagesInView(room) : []).flatMap((one) => messageLinksOf(model, one)).slice(0, MAX_LINKS.view),
  );
  const linked = model.linked
    .map((one) => (cause && 'purpose' in cause && cause.purpose === one.pending ? onResponse(model, one, cause) : one))
    .filter(({ link, pending }) => pending || wanted.some((one) => isSame(one, link)));
  for (const link of isUpToDate(model) ? wanted : []) {
    if (linked.filter(({ pending }) => pending).length >= MAX_LINKS.pending) break;
    const known = linked.find((one) => isSame(one.link, link));
    if (!known) linked.push(begin(model, { link }));
    else if (isDue(model, known)) linked[linked.indexOf(known)] = begin(model, known);
  }
  const changed = linked.filter((one) => !model.linked.includes(one));
  if (changed.length === 0 && linked.length === model.linked.length) return noEffects(model);
  const effects = changed.flatMap(({ pending }) => (pending ? queryFor(pending, pending.query) : []));
  return { model: { ...model, linked }, effects };
}

function isDue(model: ChatModel, { message, pending, checkedAt = 0 }: LinkedMessage): boolean {
  const isInOwnRoom = message && unjoinedRoomsOf(model, [message]).length === 0;
  return !pending && Math.abs(model.time - checkedAt) >= RECHECK_MS[isInOwnRoom ? 'ownRoom' : 'other'];
}

function begin(model: ChatModel, one: LinkedMessage): LinkedMessage {
  const { link, message } = one;
  if (message) return { ...one, pending: { type: 'link', query: messageQuery(message.room, message.index) } };
  const room = linkedRoom(link.room, model.nick);
  if (!room || isConversation(room)) return lookIn(model, one, room ? [room] : []);
  // First look up the link's room, because it may have been renamed, and another room may have its name now.
  return { ...one, pending: { type: 'link', query: queryOf('rooms', { room, position: link.position }) } };
}

/** Queries the first of these rooms for the index of the linked message. If no room is left, the message is unavailable. */
function lookIn({ time }: ChatModel, one: LinkedMessage, [room, ...rooms]: readonly string[]): LinkedMessage {
  if (!room) return { link: one.link, checkedAt: time };
  const query = { type: 'place', room, time: 0, position: one.link.position } as const;
  return { ...one, pending: { type: 'link', query, rooms } };
}

/**
 * Handles an answer while a link is resolved. That takes up to three queries: for the room, for the message's index,
 * and for the message.
 */
function onResponse(model: ChatModel, one: LinkedMessage, event: ClientEvent): LinkedMessage {
  const { link, pending } = one;
  if (event.type === 'place' && event.position === link.position)
    return { ...one, pending: { type: 'link', query: messageQuery(event.room, event.index) } };
  const message = event.type === 'history' && event.messages.find(({ position }) => position === link.position);
  if (message && message.type === 'message' && !message.deleted) return { link, message, checkedAt: model.time };
  const named = event.type === 'answer' && event.what === 'rooms' && event.rows.map(({ name }) => name);
  return lookIn(model, one, named || (pending?.rooms ?? []));
}
