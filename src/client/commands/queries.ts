/** Commands that ask the servers: about people and rooms, for earlier lines, and about the log itself. */

import { count, optional, text } from '../../lib/schema';
import type { Question } from '../session/queries';
import { type Action, ask, bareNick, inRoom, problem, window } from './actions';
import { type CommandEntry, jsonForm } from './entry';
import { PEOPLE } from './people';

/** The most lines that can be asked for at once. */
export const MAX_HISTORY = 500;
/** How many lines a search shows, unless it asks for another number. */
const DEFAULT_FOUND = 20;

export const LOOK_UPS: readonly CommandEntry[] = [
  {
    name: 'inbox',
    usage: '',
    help: 'list mentions of you, and unread conversations',
    action: () => ask({ type: 'inbox' }),
    json: jsonForm('inbox', {}, () => ask({ type: 'inbox' })),
  },
  {
    name: 'names',
    usage: '[ROOM]',
    help: 'list who is in a room',
    action: (other, _, room) => inRoom(other || room, (name) => ask({ type: 'query', what: 'names', name })),
    json: jsonForm('names', { room: optional(text) }, (_, name) => ask({ type: 'query', what: 'names', name })),
  },
  PEOPLE,
  {
    name: 'rooms',
    usage: '[archived]',
    help: 'list all rooms, or the archived ones',
    action: (which) =>
      which === '' || which === 'archived'
        ? ask({ type: 'query', what: which || 'rooms', name: '' })
        : problem('/rooms takes archived, or nothing'),
    json: jsonForm('rooms', {}, () => ask({ type: 'query', what: 'rooms', name: '' })),
  },
  {
    name: 'whois',
    usage: 'NICK',
    help: 'show who somebody is',
    action: (nick) => ask({ type: 'query', what: 'whois', name: bareNick(nick) }),
    json: jsonForm('whois', { nick: text }, ({ nick }) => ask({ type: 'query', what: 'whois', name: nick })),
  },
  {
    name: 'search',
    usage: '[TEXT]',
    help: 'find messages in all that you may read: words, "a phrase", from:NICK, in:ROOM, before:DAY, after:DAY, has:file, has:link',
    action: (text) => (text === '' ? window({ type: 'found' }) : ask(searchFor(text))),
    json: jsonForm(
      'search',
      { text, room: optional(text), before: optional(count), limit: optional(count) },
      ({ text, room = '', ...fields }) => ask({ type: 'search', room, text, ...pageOf(fields, DEFAULT_FOUND) }),
    ),
  },
  {
    name: 'why',
    usage: '[POSITION|#INDEX]',
    help: 'show the round and ballot of a message: this one, the one that /goto found, or the last one',
    action: (place, _, room) => askWhy(place, room),
    json: jsonForm(
      'why',
      { room: optional(text), index: optional(count), position: optional(count) },
      ({ index = 0, position = 0 }, room) => ask({ type: 'why', room, index, position }),
    ),
  },
  {
    name: 'status',
    usage: '',
    help: 'show how the servers are, and how many may fail',
    action: () => ask({ type: 'cluster' }),
    json: jsonForm('cluster', {}, () => ask({ type: 'cluster' })),
  },
];

export function searchFor(text: string, before = 0): Question {
  return { type: 'search', room: '', text, before, limit: DEFAULT_FOUND };
}

/** Programs page through a room with this. People scroll instead, so it has no slash command. */
export const HISTORY_JSON = jsonForm(
  'history',
  { room: optional(text), before: optional(count), limit: optional(count) },
  (fields, room) => ask({ type: 'history', room, ...pageOf(fields, MAX_HISTORY) }),
);

/** @param place a position (`1042`), the index of a line (`#12`), or '' */
function askWhy(place: string, room: string): Action {
  const [, mark, digits] = /^(#?)([1-9]\d{0,14})$/.exec(place) ?? [];
  if (place !== '' && digits === undefined)
    return problem('/why takes a position, as 1042, or the index of a message, as #12');
  const number = Number(digits ?? 0);
  const [index, position] = mark === '#' ? [number, 0] : [0, number];
  return inRoom(room, (name) => ask({ type: 'why', room: name, index, position }));
}

/** @param lines how many lines to ask for if `limit` is missing */
function pageOf(
  { before = 0, limit }: { readonly before?: number | undefined; readonly limit?: number | undefined },
  messages: number,
) {
  return { before, limit: Math.min(Math.max(1, limit ?? messages), MAX_HISTORY) };
}
