/** Slash commands that query the servers: about people, rooms, past messages, and the log itself. */

import { count, optional, text } from '../../lib/schema';
import type { Query } from '../session/queries';
import { type Action, bareNick, inRoom, problem, sendQuery, window } from './actions';
import { type CommandEntry, jsonForm } from './entry';
import { PEOPLE } from './people';

/** Max messages that one query may request. */
export const MAX_HISTORY = 500;
/** The default number of results per page of a search. */
const DEFAULT_FOUND = 20;

export const QUERY_COMMANDS: readonly CommandEntry[] = [
  {
    name: 'inbox',
    usage: '',
    help: 'list your mentions and unread direct messages',
    action: () => sendQuery({ type: 'inbox' }),
    json: jsonForm('inbox', {}, () => sendQuery({ type: 'inbox' })),
  },
  {
    name: 'names',
    usage: '[ROOM]',
    help: 'list who is in a room',
    action: (other, _, room) => inRoom(other || room, (name) => sendQuery({ type: 'query', what: 'names', name })),
    json: jsonForm('names', { room: optional(text) }, (_, name) => sendQuery({ type: 'query', what: 'names', name })),
  },
  PEOPLE,
  {
    name: 'rooms',
    usage: '[archived]',
    help: 'list all rooms, or the archived ones',
    action: (which) =>
      which === '' || which === 'archived'
        ? sendQuery({ type: 'query', what: which || 'rooms', name: '' })
        : problem('/rooms takes no argument, or the word archived'),
    json: jsonForm('rooms', {}, () => sendQuery({ type: 'query', what: 'rooms', name: '' })),
  },
  {
    name: 'whois',
    usage: 'NICK',
    help: "show somebody's profile",
    action: (nick) => sendQuery({ type: 'query', what: 'whois', name: bareNick(nick) }),
    json: jsonForm('whois', { nick: text }, ({ nick }) => sendQuery({ type: 'query', what: 'whois', name: nick })),
  },
  {
    name: 'search',
    usage: '[TEXT]',
    help: 'search messages: words, "a phrase", from:NICK, in:ROOM, before:DAY, after:DAY, has:file, has:link',
    action: (text) => (text === '' ? window({ type: 'found' }) : sendQuery(searchFor(text))),
    json: jsonForm(
      'search',
      { text, room: optional(text), before: optional(count), limit: optional(count) },
      ({ text, room = '', ...fields }) => sendQuery({ type: 'search', room, text, ...pageOf(fields, DEFAULT_FOUND) }),
    ),
  },
  {
    name: 'why',
    usage: '[POSITION|#INDEX]',
    help: 'show the round and ballot of a message: this one, the one that /goto found, or the last one',
    action: (place, _, room) => queryWhy(place, room),
    json: jsonForm(
      'why',
      { room: optional(text), index: optional(count), position: optional(count) },
      ({ index = 0, position = 0 }, room) => sendQuery({ type: 'why', room, index, position }),
    ),
  },
  {
    name: 'status',
    usage: '',
    help: 'show the state of the servers, and how many may fail',
    action: () => sendQuery({ type: 'cluster' }),
    json: jsonForm('cluster', {}, () => sendQuery({ type: 'cluster' })),
  },
];

export function searchFor(text: string, before = 0): Query {
  return { type: 'search', room: '', text, before, limit: DEFAULT_FOUND };
}

/** The `--json` request with which programs page through a room. It has no slash command, because people scroll instead. */
export const HISTORY_JSON = jsonForm(
  'history',
  { room: optional(text), before: optional(count), limit: optional(count) },
  (fields, room) => sendQuery({ type: 'history', room, ...pageOf(fields, MAX_HISTORY) }),
);

/** @param place a log position (`1042`), the index of a message (`#12`), or '' */
function queryWhy(place: string, room: string): Action {
  const [, mark, digits] = /^(#?)([1-9]\d{0,14})$/.exec(place) ?? [];
  if (place !== '' && digits === undefined)
    return problem('/why takes a log position, such as 1042, or a message number, such as #12');
  const number = Number(digits ?? 0);
  const [index, position] = mark === '#' ? [number, 0] : [0, number];
  return inRoom(room, (name) => sendQuery({ type: 'why', room: name, index, position }));
}

/** Applies the default page size if `limit` is missing, and clamps the size to between 1 and `MAX_HISTORY`. */
function pageOf(
  { before = 0, limit }: { readonly before?: number | undefined; readonly limit?: number | undefined },
  messages: number,
) {
  return { before, limit: Math.min(Math.max(1, limit ?? messages), MAX_HISTORY) };
}
