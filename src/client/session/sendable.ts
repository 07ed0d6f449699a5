/** Checks that a command or query can be sent, and measures commands. */

import { Command, type CommandOf, carriedBy, type Group, toGroupCommands } from '../../chat/api/commands';
import { isTimeZone } from '../../chat/features/settings/quiet-hours';
import { MAX_STRING_BYTES } from '../../chat/values/limits';
import { isConversation, isService, nicksIn } from '../../chat/values/names';
import { nameIn } from '../../chat/values/room-address';
import { isLongerThan, utf8Length } from '../../chat/values/text';
import { isSendableName } from '../../config/client-limits';
import { fromRow, SchemaError, toRow } from '../../lib/schema';
import { decodeGroup, encodeEntry } from '../../protocol/wire/batch';
import { type ClientRequest, createClientCodec, refuseSize } from '../../protocol/wire/client';
import { type Bad, pack } from '../../protocol/wire/msgpack';
import type { Refusal } from './events';

/** Bytes that a command takes on the wire in addition to its text. */
const COMMAND_OVERHEAD_BYTES = 16;

/** Requests are measured with the longest header and cluster name, so that the result holds for every session. */
const LARGEST_HEADER = { type: 'group', session: '0'.repeat(16), firstSeq: 2 ** 33, settled: 2 ** 32 } as const;
const LARGEST_CODEC = createClientCodec('x'.repeat(64));

/** Commands whose strings are neither names nor messages, so that the limits for those do not apply. */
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

/** Validates a command as a server decodes it, because a server would refuse the whole group for one malformed command. */
function refuseMalformed(command: Command): Refusal | undefined {
  try {
    fromRow(Command, toRow(Command, command), 'command');
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    return { code: 'bad-text', message: error.message };
  }
  const group = encodeEntry({ ...LARGEST_HEADER, commands: toGroupCommands([command]) });
  return refuseRequest({ type: 'submit', group }) ?? refuseBad(decodeGroup(group));
}

/**
 * Refuses a request that is too large or malformed for a server to decode. The server's error could not identify the
 * request, so the client would retry it for ever.
 */
export function refuseRequest(request: ClientRequest): Refusal | undefined {
  const payload = LARGEST_CODEC.encodeRequest(request);
  return refuseSize(payload) ?? refuseBad(LARGEST_CODEC.decodeRequest(payload));
}

function refuseBad(decoded: ClientRequest | Group | Bad): Refusal | undefined {
  return 'bad' in decoded ? { code: 'bad-text', message: `the request cannot be sent: ${decoded.bad}` } : undefined;
}

/** The size of a command on the wire. For a plain message it is estimated, which is faster than encoding it. */
export function bytesOf(command: Command): number {
  if (!isPlainMessage(command)) return COMMAND_OVERHEAD_BYTES + pack(toRow(Command, command)).length;
  return COMMAND_OVERHEAD_BYTES + utf8Length(nameIn(command.room)) + utf8Length(command.text);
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
