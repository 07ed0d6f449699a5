/** The table of all slash commands, in the order of `/help`, and their aliases. `input.ts` parses input with this table. */

import { optional, text } from '../../lib/schema';
import { type Action, problem } from './actions';
import { BOTS_AND_LOCKS } from './bots-and-locks';
import { DEVICES } from './devices';
import { type CommandEntry, jsonForm } from './entry';
import { LOCAL } from './local';
import { MESSAGING, UNSENT_MESSAGES } from './messaging';
import { ON_CALL } from './on-call';
import { PICTURES } from './pictures';
import { QUERY_COMMANDS } from './queries';
import { ROOM_OPTIONS } from './room-options';
import { SETTINGS } from './settings';

export const COMMANDS: readonly CommandEntry[] = [
  ...MESSAGING,
  ...QUERY_COMMANDS,
  ...ON_CALL,
  ...UNSENT_MESSAGES,
  DEVICES,
  ...ROOM_OPTIONS,
  ...PICTURES,
  ...BOTS_AND_LOCKS,
  ...SETTINGS,
  ...LOCAL,
  {
    name: 'help',
    usage: '[COMMAND|admins]',
    help: 'show this list, one command, or the commands for admins',
    action: (rest) => {
      const about = rest.replace(/^\//, '').toLowerCase();
      return about === '' || about === ADMINS || findCommand(about) ? { type: 'help', about } : unknown(about);
    },
  },
  {
    name: 'quit',
    usage: '[TEXT]',
    help: 'quit; you stay in your rooms',
    action: () => ({ type: 'quit' }),
    json: jsonForm('quit', { text: optional(text) }, () => ({ type: 'quit' })),
  },
];

/** The commands that the interactive clients offer as actions on a message. */
export const MESSAGE_COMMANDS = COMMANDS.flatMap(({ name, onMessage, action }) =>
  onMessage ? [{ ...onMessage, name, action }] : [],
);
export type MessageCommand = (typeof MESSAGE_COMMANDS)[number];

export const EDIT_COMMAND = MESSAGE_COMMANDS.find(({ name }) => name === 'edit') as MessageCommand;

/** The `/help` topic that lists the admins' commands. No command may have this name. */
export const ADMINS = 'admins';

/**
 * Command aliases: abbreviations, and names familiar from other chats. An alias may expand to a command with arguments, in which
 * `$` stands for the first argument that the user typed.
 */
const ALIASES: Readonly<Record<string, string>> = {
  j: 'join',
  part: 'leave',
  close: 'leave',
  q: 'msg',
  query: 'msg',
  w: 'whois',
  list: 'rooms',
  who: 'names',
  members: 'names',
  lastlog: 'search',
  exit: 'quit',
  invited: 'invite',
  favorite: 'favourite',
  away: 'status',
  dnd: 'pause',
  theme: 'set theme',
  since: 'goto unread',
  private: 'options private',
  announcements: 'options announcements',
  autojoin: 'options autojoin',
  archive: 'options archived on',
  unarchive: 'options archived off',
  unreact: 'react $ off',
  unignore: 'ignore $ off',
  deop: 'op $ off',
  unsilence: 'silence $ off',
  unmute: 'mute off',
};

/** Resolves an alias to the command's canonical name. Any other word is returned unchanged. */
function canonicalName(name: string): string {
  return expandAlias(name).split(' ')[0] as string;
}

/** Expands an alias to its command, including any arguments. Any other word is returned unchanged. */
export function expandAlias(name: string): string {
  return (Object.hasOwn(ALIASES, name) && ALIASES[name]) || name;
}

/** Finds a slash command by its name or by one of its aliases. */
export function findCommand(name: string): CommandEntry | undefined {
  return COMMANDS.find((command) => command.name === canonicalName(name));
}

/** A command's help text, followed by its aliases. */
export function helpOf({ name, help }: CommandEntry): string {
  const others = Object.keys(ALIASES).filter((alias) => canonicalName(alias) === name);
  return others.length === 0 ? help : `${help}; also ${others.map((alias) => `/${alias}`).join(', ')}`;
}

export function unknown(name: string): Action {
  return problem(
    `there is no command /${name.slice(0, 32)}; /help lists the commands; to post it as text, begin with //`,
  );
}
