/** Slash commands that query the servers: about people, rooms, past messages, and the cluster itself. */

import { AUDIT_ROOM } from '../../chat/values/names';
import type { ByName } from '../../chat/values/room-address';
import { count, optional, text } from '../../lib/schema';
import type { Query } from '../session/queries';
import { bareNick, inRoom, post, problem, queryRows, sendQuery, window } from './actions';
import { type CommandEntry, jsonForm } from './entry';
import { PEOPLE } from './people';

/** Max messages that one query may request. */
export const MAX_HISTORY = 500;
/** The default number of results per page of a search. */
const DEFAULT_FOUND = 20;
const DEFAULT_AUDIT_MESSAGES = 50;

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
    action: (other, _, room) => inRoom(other || room, (name) => queryRows('names', { room: name })),
  },
  PEOPLE,
  {
    name: 'rooms',
    usage: '[archived]',
    help: 'list all rooms, or the archived ones',
    action: (which) =>
      which === '' || which === 'archived'
        ? queryRows(which || 'rooms')
        : problem('/rooms takes no argument, or the word archived'),
  },
  {
    name: 'whois',
    usage: 'USERNAME',
    help: "show somebody's profile",
    action: (nick) => queryRows('whois', { nick: bareNick(nick) }),
  },
  {
    name: 'search',
    usage: '[TEXT]',
    help: 'search messages: words, "a phrase", from:USERNAME, in:ROOM, before:DAY, after:DAY, has:file, has:link',
    action: (text) => (text === '' ? window({ type: 'found' }) : sendQuery(searchFor(text))),
    json: jsonForm(
      'search',
      { text, room: optional(text), before: optional(count), limit: optional(count) },
      ({ text, room = '', before, limit = DEFAULT_FOUND }) =>
        sendQuery({ type: 'search', room, text, ...pageOf(before, limit) }),
    ),
  },
  {
    name: 'cluster',
    usage: '[acknowledge|backups]',
    help: 'show the servers, and how many may fail; admins: acknowledge the disk events, or show the backups',
    action: (verb) => {
      if (verb === 'backups') return queryRows('backups', {});
      return verb === 'acknowledge' ? post({ type: 'acknowledge-incidents' }) : sendQuery({ type: 'cluster' });
    },
    json: jsonForm('cluster', {}, () => sendQuery({ type: 'cluster' })),
  },
  {
    name: 'audit',
    usage: '[COUNT]',
    admins: true,
    help: 'show the audit log of what admins did',
    action: (count) => {
      const limit = count === '' ? DEFAULT_AUDIT_MESSAGES : Number(count);
      const isCount = Number.isInteger(limit) && limit >= 1 && limit <= MAX_HISTORY;
      return isCount
        ? sendQuery({ type: 'history', room: AUDIT_ROOM, before: 0, limit })
        : problem(`/audit takes a number of entries from 1 to ${MAX_HISTORY}`);
    },
  },
];

export function searchFor(text: string, before = 0): ByName<Query> {
  return { type: 'search', room: '', text, before, limit: DEFAULT_FOUND };
}

/** The `--json` request with which programs page through a room. It has no slash command, because people scroll instead. */
export const HISTORY_JSON = jsonForm(
  'history',
  { room: optional(text), before: optional(count), limit: optional(count) },
  ({ before, limit }, room) => sendQuery({ type: 'history', room, ...pageOf(before, limit) }),
);

/** The paging fields of a query, with the page size clamped to between 1 and `MAX_HISTORY`. */
function pageOf(before = 0, limit = MAX_HISTORY) {
  return { before, limit: Math.min(Math.max(1, limit), MAX_HISTORY) };
}
