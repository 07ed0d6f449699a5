/** The last search, and what it has found. Pure. */

import { linkTo } from '../commands/place';
import { searchFor } from '../commands/queries';
import type { FoundEvent, FoundMessage } from '../session/events';
import { withoutIgnored } from '../text/relevance';
import { ask, noEffects, type Updated } from './effects';
import { goToPlace } from './goto';
import type { ChatModel } from './model';

export interface Search extends Omit<FoundEvent, 'type' | 'id'> {
  /** Whether an answer is awaited. */
  readonly isAsked: boolean;
}

/** The most lines that are kept of one search. */
const MAX_MESSAGES = 1000;

/** The id of the question for the lines before a position. An answer to an earlier search has another one. */
function idOf({ text, before }: Pick<Search, 'text' | 'before'>): string {
  return `search ${before} ${text}`;
}

export function startSearch(model: ChatModel, text: string): Updated {
  const search = { text, room: '', messages: [], before: 0, isAsked: true };
  return { model: { ...model, search }, effects: [ask(searchFor(text), idOf(search)), { type: 'found' }] };
}

export function hasMore({ before, messages }: Search): boolean {
  return before > 0 && messages.length < MAX_MESSAGES;
}

/** Asks for older lines, if there may be any. */
export function searchOn(model: ChatModel): Updated {
  const { search } = model;
  if (!search || search.isAsked || !hasMore(search)) return noEffects(model);
  const effects = [ask(searchFor(search.text, search.before), idOf(search))];
  return { model: { ...model, search: { ...search, isAsked: true } }, effects };
}

export function onFound(model: ChatModel, { type, id, ...found }: FoundEvent): ChatModel {
  const { search } = model;
  if (!search?.isAsked || id !== idOf(search)) return model;
  return { ...model, search: { ...search, ...found, messages: [...search.messages, ...found.messages], isAsked: false } };
}

/** Ends the search if the error is about it. */
export function onSearchError(model: ChatModel, id: string): ChatModel {
  return model.search && id === idOf(model.search) ? { ...model, search: undefined } : model;
}

export function foundItems({ search, preferences }: ChatModel): readonly FoundMessage[] {
  return withoutIgnored(preferences.ignored, search?.messages ?? []);
}

/** Shows a line among those around it. */
export function openFound(model: ChatModel, { room, position }: FoundMessage): Updated {
  return goToPlace(model, linkTo(room, position, model.nick));
}
