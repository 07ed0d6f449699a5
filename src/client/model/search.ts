/** The state and results of the latest search. Pure. */

import { linkTo } from '../commands/history-location';
import { searchFor } from '../commands/queries';
import type { ErrorEvent, FoundEvent, FoundMessage } from '../session/events';
import { withoutIgnored } from '../text/relevance';
import { noEffects, sendQuery, type Updated } from './effects';
import { goToPlace } from './goto';
import type { ChatModel } from './model';

export interface Search extends Omit<FoundEvent, 'type' | 'id'> {
  /** Whether a query is pending. */
  readonly isRequested: boolean;
}

/** Max results kept for one search. */
const MAX_MESSAGES = 1000;

/** The query ID for one page of results. It includes the text and position, so that stale answers can be ignored. */
function idOf({ text, before }: Pick<Search, 'text' | 'before'>): string {
  return `search ${before} ${text}`;
}

export function startSearch(model: ChatModel, text: string): Updated {
  const search = { text, room: '', messages: [], before: 0, isRequested: true };
  return { model: { ...model, search }, effects: [sendQuery(searchFor(text), idOf(search)), { type: 'found' }] };
}

export function hasMore({ before, messages }: Search): boolean {
  return before > 0 && messages.length < MAX_MESSAGES;
}

/** Fetches the next page of older results, if there may be one. */
export function continueSearch(model: ChatModel): Updated {
  const { search } = model;
  if (!search || search.isRequested || !hasMore(search)) return noEffects(model);
  const effects = [sendQuery(searchFor(search.text, search.before), idOf(search))];
  return { model: { ...model, search: { ...search, isRequested: true } }, effects };
}

export function onFound(model: ChatModel, { type, id, ...found }: FoundEvent): ChatModel {
  const { search } = model;
  if (!search?.isRequested || id !== idOf(search)) return model;
  const messages = [...search.messages, ...found.messages];
  return { ...model, search: { ...search, ...found, messages, isRequested: false } };
}

/** Discards the current search if the error is the failure of its query. */
export function onSearchError(model: ChatModel, { id }: ErrorEvent): ChatModel {
  return model.search && id === idOf(model.search) ? { ...model, search: undefined } : model;
}

export function foundItems({ search, settings }: ChatModel): readonly FoundMessage[] {
  return withoutIgnored(settings.ignored, search?.messages ?? []);
}

/** Jumps to a search result in its room. */
export function openFound(model: ChatModel, { room, position }: FoundMessage): Updated {
  return goToPlace(model, linkTo(room, position, model.nick));
}
