/** The state and results of the latest search. Pure. */

import { isConversation } from '../../chat/names';
import { searchFor } from '../commands/queries';
import type { ClientEvent, ListedMessage } from '../session/events';
import { withoutIgnored } from '../text/relevance';
import { type Effect, noEffects, type PurposeOf, queryFor, type Updated } from './effects';
import type { ChatModel, Search } from './model';
import { errorNotice, roomOf } from './rooms';

/** Max results kept for one search. */
const MAX_MESSAGES = 1000;

function queryPage({ text, before }: Search): Effect {
  return queryFor({ type: 'search', text, before }, searchFor(text, before));
}

export function startSearch(model: ChatModel, text: string): Updated {
  const search = { text, room: '', messages: [], before: 0, isRequested: true };
  return { model: { ...model, search }, effects: [queryPage(search), { type: 'found' }] };
}

export function hasMore({ before, messages }: Search): boolean {
  return before > 0 && messages.length < MAX_MESSAGES;
}

/** Fetches the next page of older results, if there may be one. */
export function continueSearch(model: ChatModel): Updated {
  const { search } = model;
  if (!search || search.isRequested || !hasMore(search)) return noEffects(model);
  return { model: { ...model, search: { ...search, isRequested: true } }, effects: [queryPage(search)] };
}

/** Adds a page of results, unless it belongs to an earlier search. An error ends the search. */
export function onFound(model: ChatModel, { text, before }: PurposeOf<'search'>, event: ClientEvent): ChatModel {
  const { search } = model;
  if (!search?.isRequested || text !== search.text || before !== search.before) return model;
  if (event.type === 'error') return errorNotice({ ...model, search: undefined }, event.message, 'error');
  if (event.type !== 'found') return model;
  return {
    ...model,
    search: { ...search, ...event, messages: [...search.messages, ...event.messages], isRequested: false },
  };
}

/** Drops the results in a room that the user has just lost or left. */
export function dropLostResults(before: ChatModel, model: ChatModel): ChatModel {
  const { search } = model;
  const isMember = (when: ChatModel, one: ListedMessage) => roomOf(when, one)?.isKicked === false;
  const isKept = (one: ListedMessage) => isConversation(one.room) || isMember(model, one) || !isMember(before, one);
  if (!search || search.messages.every(isKept)) return model;
  return { ...model, search: { ...search, messages: search.messages.filter(isKept) } };
}

export function foundItems({ search, settings }: ChatModel): readonly ListedMessage[] {
  return withoutIgnored(settings.ignored, search?.messages ?? []);
}
