/** `/search -all`: asks about each room, and lists what was found together. Pure. */
import { JOIN_FIRST } from '../commands/actions';
import { DEFAULT_FOUND } from '../commands/look-ups';
import type { FoundEvent } from '../session/events';
import { showListing } from './changes';
import { ask, noEffects, type Updated } from './effects';
import type { ChatModel } from './model';
import { NO_ROOM, notice, roomsOf } from './rooms';

/** The last search in all rooms. */
export interface SearchInAll extends Pick<FoundEvent, 'text' | 'lines' | 'before'> {
  /** How many rooms have no answer yet. */
  readonly waiting: number;
}

/** The most rooms that are searched. */
const MAX_ROOMS = 100;
const ID = 'search all ';

export function searchAll(model: ChatModel, text: string): Updated {
  const names = roomsOf(model)
    .map(({ name }) => name)
    .filter((name) => name !== NO_ROOM);
  const asked = names.slice(0, MAX_ROOMS);
  if (asked.length === 0) return noEffects(notice(model, JOIN_FIRST));
  const question = { type: 'search', text, before: 0, limit: DEFAULT_FOUND, once: true } as const;
  return {
    model: { ...model, search: { text, lines: [], before: 0, waiting: asked.length } },
    effects: asked.map((room) => ask({ ...question, room }, ID + text)),
  };
}

/**
 * A room was searched, or could not be.
 * @param event without lines if it could not be
 * @returns undefined if the question did not come from here
 */
export function onFoundInOne(
  model: ChatModel,
  { id = '', lines = [], before = 0 }: Partial<FoundEvent>,
): ChatModel | undefined {
  const { search } = model;
  if (!id.startsWith(ID)) return undefined;
  if (!search || search.waiting === 0 || id !== ID + search.text) return model;
  const all = [...search.lines, ...lines].sort((one, other) => one.position - other.position);
  const next = {
    ...search,
    lines: all.slice(-DEFAULT_FOUND),
    before: Math.max(search.before, before, all.length - DEFAULT_FOUND),
    waiting: search.waiting - 1,
  };
  const done = { ...model, search: next };
  if (next.waiting > 0) return done;
  return showListing(done, { type: 'found', room: NO_ROOM, ...next });
}
