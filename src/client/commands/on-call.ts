/** Slash commands for groups, urgent messages and alerts. */

import { DEFAULT_FALLBACK_MINUTES, MAX_FALLBACK_MINUTES } from '../../chat/values/limits';
import { type Action, bareNick, needs, post, problem, queryRows, roomOnly, say } from './actions';
import type { CommandEntry } from './entry';
import { takingIndex } from './messaging';

const GROUP_USAGE =
  '/group NAME takes set, add, remove or managers with USERNAMES, fallback GROUP [MINUTES], fallback off, or delete';

export const ON_CALL: readonly CommandEntry[] = [
  {
    name: 'urgent',
    usage: 'TEXT',
    help: 'post a message that pages the people and groups it mentions, until one of them acknowledges it',
    action: (text, _, room) => say(room, text, 'urgent'),
  },
  {
    ...takingIndex('ack', (room, index) => post({ type: 'acknowledge', room, index })),
    help: 'acknowledge an urgent message; by default the selected one, or the one that pages you',
  },
  {
    name: 'alerts',
    usage: '',
    help: 'list the alerts that fire in this room',
    action: (_first, _second, room) => roomOnly('alerts', room, (name) => queryRows('alert-cards', { room: name })),
  },
  {
    ...takingIndex('resolve', (room, index) => post({ type: 'resolve-alert', room, index })),
    help: 'resolve the selected alert by hand; it fires again if its monitor repeats it',
    onMessage: { title: 'Resolve alert', key: 'g', of: 'alert', start: ({ index }) => `/resolve #${index}` },
  },
  {
    name: 'allow-urgent',
    usage: '[on|off]',
    help: 'choose whether urgent messages get through your pauses, quiet hours and muted rooms',
    action: (typed) => {
      if (typed === '') return queryRows('urgent-setting');
      if (typed !== 'on' && typed !== 'off') return needs('allow-urgent', 'on or off');
      return post({ type: 'allow-urgent', on: typed === 'on' });
    },
  },
  {
    name: 'groups',
    usage: '',
    help: 'list the groups, such as @oncall, with their members',
    action: () => queryRows('groups'),
  },
  {
    name: 'group',
    usage: 'NAME [TEXT]',
    help: 'show a group, or change it: set|add|remove|managers USERNAMES, fallback GROUP|off [MINUTES], delete',
    action: (name, typed) =>
      changeGroup(
        bareNick(name),
        typed
          .split(/[\s,]+/)
          .filter(Boolean)
          .map(bareNick),
      ),
  },
];

function changeGroup(group: string, [verb, ...nicks]: readonly string[]): Action {
  if (verb === undefined) return queryRows('groups', { group });
  if (verb === 'delete' && nicks.length === 0) return post({ type: 'remove-group', group });
  if (nicks.length === 0) return problem(GROUP_USAGE);
  // Emptying a group requires an explicit `-`, as clearing a topic does, so that a forgotten argument cannot do it.
  const all = nicks.join() === '-' ? [] : nicks;
  if (verb === 'set') return post({ type: 'set-group', group, nicks: all });
  if (verb === 'managers') return post({ type: 'set-group-managers', group, nicks: all });
  if (verb === 'add' || verb === 'remove') return post({ type: 'set-group', group, nicks, change: verb });
  if (verb !== 'fallback' || nicks.length > 2) return problem(GROUP_USAGE);
  const [fallback = '', minutes = DEFAULT_FALLBACK_MINUTES] = nicks;
  const afterMinutes = Number(String(minutes).replace(/m$/, ''));
  if (!Number.isInteger(afterMinutes) || afterMinutes < 1 || afterMinutes > MAX_FALLBACK_MINUTES)
    return needs('group NAME fallback', `a delay from 1 to ${MAX_FALLBACK_MINUTES} minutes`);
  return post({ type: 'set-group-fallback', group, fallback: fallback === 'off' ? '' : fallback, afterMinutes });
}
