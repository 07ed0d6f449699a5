/** All commands, in the order of `/help`, and their other names. `input.ts` reads lines by this table. */
import { optional, text } from '../../lib/schema';
import { type Action, problem } from './actions';
import { FOR_ADMINS } from './admin';
import { DEVICES } from './devices';
import { type CommandEntry, jsonForm } from './entry';
import { LOCAL } from './local';
import { PROGRAMS } from './programs';
import { LOOK_UPS } from './queries';
import { ROOM_OPTIONS } from './room-options';
import { OWN_POSTS, TALK } from './talk';

export const COMMANDS: readonly CommandEntry[] = [
  ...TALK,
  ...LOOK_UPS,
  ...OWN_POSTS,
  ...DEVICES,
  ...ROOM_OPTIONS,
  ...PROGRAMS,
  ...FOR_ADMINS,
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
    help: 'leave the window; you stay in your rooms',
    action: () => ({ type: 'quit' }),
    json: jsonForm('quit', { text: optional(text) }, () => ({ type: 'quit' })),
  },
];

/** The commands that windows offer for a line. */
export const LINE_COMMANDS = COMMANDS.flatMap(({ onLine, action }) => (onLine ? [{ ...onLine, action }] : []));
export type LineCommand = (typeof LINE_COMMANDS)[number];

/** The one that a title names. */
export function lineCommand(title: string): LineCommand {
  return LINE_COMMANDS.find((one) => one.title === title) as LineCommand;
}

/** The topic of `/help` about the commands for operators. No command has this name. */
export const ADMINS = 'admins';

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
  private: 'options private',
  moderated: 'options moderated',
  freetopic: 'options freetopic',
  autojoin: 'options autojoin',
  archive: 'options archived on',
  unarchive: 'options archived off',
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
