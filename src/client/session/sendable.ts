/** Checks that a command can be sent, and estimates its size. */

import { Command, type CommandOf, carriedBy } from '../../chat/commands';
import { MAX_STRING_BYTES } from '../../chat/limits';
import { isLongerThan, utf8Length } from '../../chat/messages/text';
import { isConversation, isService, nicksIn } from '../../chat/names';
import { isTimeZone } from '../../chat/notifications/quiet-hours';
import { nameIn } from '../../chat/rooms/address';
import { isSendableName } from '../../config/client-limits';
import { fromRow, SchemaError, toRow } from '../../lib/schema';
import type { Refusal } from './events';

/** Bytes that a command takes on the wire in addition to its text. */
const COMMAND_OVERHEAD_BYTES = 16;

/** Bytes that a `once` or `advance` command takes in addition to the commands that it wraps. */
const WRAPPER_BYTES = 96;

/** Commands with nested fields. Their size is measured as JSON, because adding up their top-level strings would miss data. */
const NESTED_COMMANDS: readonly Command['type'][] = ['subscribe', 'add-notification', 'pushed'];

const NO_SERVICES = {
  code: 'no-such-nick',
  message: 'Synod has no services such as NickServ; the message was not sent',
};

/** Validates a command: returns why it cannot be sent, or undefined if it can. The servers check the rules of the chat. */
export function refusalOf(command: Command, textBytes: number): Refusal | undefined {
  if (command.type === 'once' || command.type === 'advance') return refusalOfWrapper(command, textBytes);
  if (NESTED_COMMANDS.includes(command.type)) return refuseMalformed(command);
  const name = namesIn(command).find((one) => !isSendableName(one));
  if (name !== undefined) {
    const code = 'room' in command ? 'bad-room' : 'bad-nick';
    return { code, message: `${name.slice(0, 32).toWellFormed()}… is not a valid name` };
  }
  // IRC users send passwords to services such as NickServ. Refuse here, as even a command that servers refuse stays in the log.
  const room = command.type === 'say' ? nameIn(command.room) : '';
  if (isConversation(room) && nicksIn(room).some(isService)) return NO_SERVICES;
  if ('timeZone' in command && command.timeZone && !isTimeZone(command.timeZone))
    return { code: 'bad-text', message: 'there is no such time zone; use a name such as Europe/Paris' };
  for (const text of textsIn(command)) {
    if (isLongerThan(text, textBytes)) {
      const message = `the text has ${utf8Length(text)} bytes, at most ${textBytes} are allowed`;
      return { code: 'text-too-long', message };
    }
    if (!text.isWellFormed()) return { code: 'bad-text', message: 'the text is not valid Unicode' };
  }
  return isPlainMessage(command) ? undefined : refuseMalformed(command);
}

function refusalOfWrapper(command: CommandOf<'once' | 'advance'>, textBytes: number): Refusal | undefined {
  const carried = carriedBy(command);
  const refusal = carried.map((one) => refusalOf(one, textBytes)).find(Boolean) ?? refuseMalformed(command);
  // The wrapped commands are sent in one frame, so their total size is limited too.
  if (refusal || carried.length < 2 || bytesOf(command) <= MAX_STRING_BYTES) return refusal;
  return { code: 'text-too-long', message: `the responses to one event exceed ${MAX_STRING_BYTES} bytes in total` };
}

/** Validates a command against its schema, because a server would refuse the whole group for one malformed command. */
function refuseMalformed(command: Command): Refusal | undefined {
  try {
    fromRow(Command, toRow(Command, command), 'command');
    return undefined;
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    return { code: 'bad-text', message: error.message };
  }
}

export function bytesOf(command: Command): number {
  if (NESTED_COMMANDS.includes(command.type)) return utf8Length(JSON.stringify(command));
  if (command.type === 'once' || command.type === 'advance')
    return carriedBy(command).reduce((sum, one) => sum + bytesOf(one), WRAPPER_BYTES);
  return [...namesIn(command), ...textsIn(command)].reduce(
    (sum, text) => sum + utf8Length(text),
    COMMAND_OVERHEAD_BYTES,
  );
}

function isPlainMessage(command: Command): command is CommandOf<'say'> {
  return command.type === 'say' && (command.tags ?? command.target) === undefined;
}

/** All strings of a command besides its type, room name and nicks. */
function textsIn(command: Command): readonly string[] {
  if (isPlainMessage(command)) return [command.text];
  const others = Object.entries(command).filter(([field]) => !['type', 'room', 'nick', 'who'].includes(field));
  return others.flatMap(([, value]) => (typeof value === 'string' ? [value] : []));
}

function namesIn(command: Command): readonly string[] {
  const { room, nick, who }: Readonly<Record<string, unknown>> = command;
  return [room, nick, who].filter((name) => typeof name === 'string');
}
