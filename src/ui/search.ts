/** The state and results of the latest search. Pure. */

import { MAX_QUERIED_ROOMS } from '../chat/values/limits';
import { isConversation } from '../chat/values/names';
import { searchFor } from '../client/commands/queries';
import type { AnswerEvent, ClientEvent, ListedMessage } from '../client/session/events';
import { withoutIgnored } from '../client/text/relevance';
import { type Effect, noEffects, type PurposeOf, queryFor, type Updated } from './effects';
import type { ChatModel, Search } from './model';
import { errorNotice, roomOf } from './rooms';

/** Max results kept for one search. */
const MAX_MESSAGES = 1000;

function queryPage({ text, before }: Search): Effect {
  return queryFor({ type: 'search', text, before }, searchFor(text, before));
}

export function startSearch(model: ChatModel, text: string): Updated {
  const revisions = { unjoinedRooms: [], lastRevision: 0, checkedThrough: model.position };
  const search = { text, room: '', messages: [], before: 0, isRequested: true, ...revisions };
  return { model: { ...model, search }, effects: [queryPage(search), { type: 'found' }] };
}

export function hasMore({ before, messages }: Search): boolean {
  return before > 0 && messages.length < MAX_MESSAGES;
}

/** Fetches the next page of older results, if there may be one. */
export function continueSearch(model: ChatModel): Updated {
  const { search } = model;
  if (!search || search.isRequested || !hasMore(search)) return noEffects(model);
  return requestPage(model, search);
}

function requestPage(model: ChatModel, search: Search): Updated {
  return { model: { ...model, search: { ...search, isRequested: true } }, effects: [queryPage(search)] };
}

/** Fetches the loaded results again, page by page, after an edit or deletion in a room that the user is not in. */
export function refreshSearch(model: ChatModel): Updated {
  const { search } = model;
  const newest = search?.messages[0];
  const oldest = search?.messages.at(-1);
  if (!search || search.isRequested || !newest || !oldest) return noEffects(model);
  const isHalfDone = oldest.position < search.before;
  if (isHalfDone) return requestPage(model, search);
  if (search.lastRevision <= search.checkedThrough) return noEffects(model);
  return requestPage(model, { ...search, before: newest.position + 1, checkedThrough: search.lastRevision });
}

/**
 * Applies the answer of the query `revisions` to the search results from rooms that the user has not joined. It removes
 * the results that retention has deleted, and those from rooms that the answer no longer lists.
 */
export function onRevisions(model: ChatModel, { args, rows }: AnswerEvent<'revisions'>): ChatModel {
  const { search } = model;
  if (!search) return model;
  const messages = search.messages.flatMap((one) => {
    if (!args.ids.includes(one.roomId ?? 0)) return one;
    const row = rows.find(({ id }) => id === one.roomId);
    return row && one.index > row.floor ? { ...one, room: row.name } : [];
  });
  const lastRevision = Math.max(0, ...rows.map(({ position }) => position));
  return { ...model, search: { ...search, messages, lastRevision } };
}

/** Adds or replaces a page of results, unless it belongs to an earlier search. An error ends the search. */
export function onFound(model: ChatModel, { text, before }: PurposeOf<'search'>, event: ClientEvent): ChatModel {
  const { search } = model;
  if (!search?.isRequested || text !== search.text || before !== search.before) return model;
  if (event.type === 'error') return errorNotice({ ...model, search: undefined }, event.message);
  if (event.type !== 'found') return model;
  const newer = search.messages.filter(({ position }) => position >= before);
  const older = search.messages.filter(({ position }) => position < event.before);
  const messages = [...newer, ...event.messages, ...older];
  const ids = new Set([...search.unjoinedRooms, ...unjoinedRoomsOf(model, event.messages)]);
  const unjoinedRooms = [...ids].slice(0, MAX_QUERIED_ROOMS);
  return { ...model, search: { ...search, ...event, messages, unjoinedRooms, isRequested: false } };
}

/** The IDs of the messages' rooms of which the user is not a member, and whose events therefore do not arrive. */
export function unjoinedRoomsOf(model: ChatModel, messages: readonly ListedMessage[]): readonly number[] {
  const unjoined = messages.filter((one) => !isConversation(one.room) && !isMember(model, one));
  return [...new Set(unjoined.flatMap(({ roomId }) => roomId ?? []))];
}

function isMember(model: ChatModel, message: ListedMessage): boolean {
  const room = roomOf(model, message);
  return room !== undefined && !room.isKicked && !room.preview;
}

/** Drops the results in a room that the user has just lost or left. */
export function dropLostResults(before: ChatModel, model: ChatModel): ChatModel {
  const { search } = model;
  const isKept = (one: ListedMessage) => isConversation(one.room) || isMember(model, one) || !isMember(before, one);
  if (!search || search.messages.every(isKept)) return model;
  return { ...model, search: { ...search, messages: search.messages.filter(isKept) } };
}

export function foundItems({ search, settings }: ChatModel): readonly ListedMessage[] {
  return withoutIgnored(settings.ignored, search?.messages ?? []);
}
