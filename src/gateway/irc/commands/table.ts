/** The table of all supported IRC commands. */

import type { Connection } from '../connection';
import { ERR, RPL } from '../numerics';
import type { Call, CommandEntry, Commands } from './handler';
import { HISTORY_COMMANDS } from './history';
import { LOGIN_COMMANDS } from './login';
import { MESSAGE_COMMANDS } from './messages';
import { NONSTANDARD_COMMANDS } from './nonstandard';
import { PEOPLE_COMMANDS } from './people';
import { ROOM_COMMANDS } from './rooms';
import { SERVER_INFO_COMMANDS } from './server-info';

const COMMANDS: Commands = {
  ...LOGIN_COMMANDS,
  ...MESSAGE_COMMANDS,
  ...ROOM_COMMANDS,
  ...PEOPLE_COMMANDS,
  ...HISTORY_COMMANDS,
  ...NONSTANDARD_COMMANDS,
  ...SERVER_INFO_COMMANDS,
  HELP: { help: 'HELP [command]: the commands, or one of them', run: help },
  HELPOP: { help: 'HELPOP [command]: the same as HELP', run: help },
};

/**
 * Looks up the handler of an IRC command.
 * @param name the command's name, in upper case
 */
export function findCommand(name: string): CommandEntry | undefined {
  return Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
}

function help(_: Connection, { params: [requested], reply }: Call): void {
  const subject = requested?.split(' ')[0]?.toUpperCase();
  const entry = subject === undefined ? undefined : findCommand(subject);
  if (subject !== undefined && !entry) return reply.numeric(ERR.HELPNOTFOUND, subject, 'There is no such command');
  const lines = entry ? [entry.help] : Object.values(COMMANDS).map((each) => each.help);
  const [first = '', ...rest] = lines;
  const about = subject ?? '*';
  reply.numeric(RPL.HELPSTART, about, first);
  for (const line of rest) reply.numeric(RPL.HELPTXT, about, line);
  reply.numeric(RPL.ENDOFHELP, about, 'End of HELP');
}
