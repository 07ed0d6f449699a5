/** The state and results of the latest search. Pure. */

import { linkTo } from '../commands/history-location';
import { searchFor } from '../commands/queries';
import type { ClientEvent, FoundMessage } from '../session/events';
import { withoutIgnored } from '../text/relevance';
import { type Effect, noEffects, type PurposeOf, queryFor, type Updated } from './effects';
import { goToPlace } from './goto';
import type { ChatModel, Search } from './model';
import { errorNotice } from './rooms';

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

export function foundItems({ search, settings }: ChatModel): readonly FoundMessage[] {
  return withoutIgnored(settings.ignored, search?.messages ?? []);
}

/** Jumps to a search result in its room. */
export function openFound(model: ChatModel, { room, position }: FoundMessage): Updated {
  return goToPlace(model, linkTo(room, position, model.nick));
}
