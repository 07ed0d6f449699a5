/** What a command of IRC is. */

import { conversationName } from '../../../chat/names';
import type { ErrorEvent } from '../../../client/session/events';
import type { Connection } from '../connection';
import type { Tags } from '../message';
import { ERR } from '../numerics';
import type { Reply } from '../reply';

/** A command as a client sent it. */
export interface Call {
  readonly params: readonly string[];
  readonly tags: Tags;
  readonly reply: Reply;
}

export interface CommandEntry {
  /** How it is used, in a line, for HELP. */
  readonly help: string;
  /** How many parameters it needs, at least. */
  readonly min?: number;
  /** Whether a client may send it before it is in. */
  readonly early?: true;
  /** Whether it posts lines: then the next command need not wait for the outcome. */
  readonly posts?: true;
  run(connection: Connection, call: Call): void | Promise<void>;
}

export type Commands = Readonly<Record<string, CommandEntry>>;

/** The numbers that IRC has for refusals of the chat. */
const REFUSALS: Readonly<Record<string, string>> = {
  'bad-nick': ERR.ERRONEUSNICKNAME,
  'nick-in-use': ERR.NICKNAMEINUSE,
  'no-such-nick': ERR.NOSUCHNICK,
  'no-such-person': ERR.NOSUCHNICK,
  'bad-room': ERR.BADCHANMASK,
  'not-in-room': ERR.NOTONCHANNEL,
  'too-many-rooms': ERR.TOOMANYCHANNELS,
  'invite-only': ERR.INVITEONLYCHAN,
  'room-renamed': ERR.NOSUCHCHANNEL,
  archived: ERR.CANNOTSENDTOCHAN,
  'already-in-room': ERR.USERONCHANNEL,
  'missing-role': ERR.CHANOPRIVSNEEDED,
  muted: ERR.CANNOTSENDTOCHAN,
  'text-too-long': ERR.INPUTTOOLONG,
  'bad-text': ERR.NOTEXTTOSEND,
};

/** Why the chat refused a command. */
export type Refusal = Pick<ErrorEvent, 'code' | 'message'>;

/** @param about what the command was about, as the client wrote it */
export function refuse(reply: Reply, { code, message }: Refusal, ...about: string[]): void {
  reply.numeric(REFUSALS[code] ?? ERR.UNKNOWNERROR, ...about, message);
}

/** The parts of a list with commas. */
export function listOf(text = ''): readonly string[] {
  return text.split(',').filter((part) => part !== '');
}

/** The targets in a list, with a reply for each that is one too many. */
export function targetsIn(reply: Reply, text: string, max: number): readonly string[] {
  const all = listOf(text);
  for (const target of all.slice(max)) {
    reply.numeric(ERR.TOOMANYTARGETS, target, `Left out: one command can name ${max}`);
  }
  return all.slice(0, max);
}

/** The room that a client names, without the `#`; `@bob,carol` for `#bob+carol`; undefined: the name is no channel. */
export function roomIn(target: string): string | undefined {
  if (/^#[^+]+(\+[^+]+)+$/.test(target)) return conversationName(target.slice(1).split('+'));
  return target.startsWith('#') && target.length > 1 ? target.slice(1) : undefined;
}

/** The chat's name for the target of a message: a room, or the conversation with a nick. */
export function roomOrNickIn(target: string): string {
  return roomIn(target) ?? `@${target}`;
}
