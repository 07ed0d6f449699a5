/** All commands, in the order of `/help`, and their other names. `input.ts` reads lines by this table. */
import { optional, text } from '../../lib/schema';
import { type Action, problem } from './actions';
import { FOR_OPERATORS } from './admin';
import { DEVICES } from './devices';
import { type CommandEntry, jsonForm } from './entry';
import { LOCAL } from './local';
import { PROGRAMS } from './programs';
import { LOOK_UPS } from './queries';
import { ROOM_RULES } from './room-options';
import { OWN_POSTS, TALK } from './talk';

export const COMMANDS: readonly CommandEntry[] = [
  ...TALK,
  ...LOOK_UPS,
  ...OWN_POSTS,
  ...DEVICES,
  ...ROOM_RULES,
  ...PROGRAMS,
  ...FOR_OPERATORS,
  ...LOCAL,
  {
    name: 'help',
    usage: '[COMMAND|operators]',
    help: 'show this list, one command, or the commands for operators',
    action: (rest) => {
      const about = rest.replace(/^\//, '').toLowerCase();
      return about === '' || about === OPERATORS || findCommand(about) ? { type: 'help', about } : unknown(about);
    },
  },
  {
    name: 'quit',
    usage: '[TEXT]',
    help: 'leave the window; you stay in your rooms',
    action: () => ({ type: 'quit' }),
    json: jsonForm('quit', { text: optional(text) }, () => ({ type: 'quit' })),
  },
];

/** The commands that windows offer for a line. */
export const MESSAGE_COMMANDS = COMMANDS.flatMap(({ onMessage, action }) => (onMessage ? [{ ...onMessage, action }] : []));
export type MessageCommand = (typeof MESSAGE_COMMANDS)[number];

/** The one that a title names. */
export function messageCommand(title: string): MessageCommand {
  return MESSAGE_COMMANDS.find((one) => one.title === title) as MessageCommand;
}

/** The topic of `/help` about the commands for operators. No command has this name. */
export const OPERATORS = 'operators';

/** Other names of commands: short ones, and those that people know from other chats. Some stand for a command
 * with arguments: `$` is the first word that was typed. */
const ALIASES: Readonly<Record<string, string>> = {
  j: 'join',
  part: 'leave',
  close: 'leave',
  q: 'msg',
  query: 'msg',
  w: 'whois',
  list: 'rooms',
  who: 'names',
  lastlog: 'search',
  exit: 'quit',
  invited: 'invite',
  theme: 'set theme',
  since: 'goto unread',
  private: 'rules private',
  moderated: 'rules moderated',
  freetopic: 'rules freetopic',
  autojoin: 'rules autojoin',
  archive: 'rules archived on',
  unarchive: 'rules archived off',
  unreact: 'react $ off',
  unignore: 'ignore $ off',
  devoice: 'voice $ off',
  deop: 'op $ off',
  unmute: 'mute $ off',
};

/** The command's own name. @param name a name of it, or any other word, which is returned as it is */
export function ownName(name: string): string {
  return meaningOf(name).split(' ')[0] as string;
}

/** What a name stands for, maybe with arguments. */
export function meaningOf(name: string): string {
  return (Object.hasOwn(ALIASES, name) && ALIASES[name]) || name;
}

/** @param name its own name or another one */
export function findCommand(name: string): CommandEntry | undefined {
  return COMMANDS.find((command) => command.name === ownName(name));
}

/** What the command does, and which other names it has. */
export function helpOf({ name, help }: CommandEntry): string {
  const others = Object.keys(ALIASES).filter((alias) => ownName(alias) === name);
  return others.length === 0 ? help : `${help}; also ${others.map((alias) => `/${alias}`).join(', ')}`;
}

export function unknown(name: string): Action {
  return problem(`there is no command /${name.slice(0, 32)}; /help lists all, and a second / in front posts it`);
}
