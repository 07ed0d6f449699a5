/** Types and helpers for the handlers of IRC commands. */

import { type ArgsParameter, type QueryKind, queryOf, type RowsOf } from '../../../chat/api/queries';
import { conversationName } from '../../../chat/values/names';
import type { Refusal } from '../../../client/session/events';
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
  /** A one-line usage text for HELP. */
  readonly help: string;
  /** The minimum number of parameters. */
  readonly min?: number;
  /** Whether the command is allowed before registration is complete. */
  readonly early?: true;
  /** Whether the command posts messages. Such commands are pipelined: each can start before the previous one has an outcome. */
  readonly posts?: true;
  run(connection: Connection, call: Call): void | Promise<void>;
}

export type Commands = Readonly<Record<string, CommandEntry>>;

export const HOW_TO_LOG_IN = 'if you have a password, log in with SASL or with PASS name:password';

/** The IRC numeric for each error code of the chat. */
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
  announcements: ERR.CANNOTSENDTOCHAN,
  muted: ERR.CANNOTSENDTOCHAN,
  'text-too-long': ERR.INPUTTOOLONG,
  'too-many-rows': ERR.TOOMANYMATCHES,
  'bad-text': ERR.NOTEXTTOSEND,
};

/**
 * Sends a chat error as a numeric reply.
 * @param about the command's targets, as the client wrote them
 */
export function refuse(reply: Reply, { code, message }: Refusal, ...about: string[]): void {
  reply.numeric(REFUSALS[code] ?? ERR.UNKNOWNERROR, ...about, message);
}

/** Queries a list for an IRC command. A failure is reported, so that it does not look like an empty list. */
export async function queryList<What extends QueryKind>(
  { session }: Connection,
  reply: Reply,
  command: string,
  what: What,
  ...[args]: ArgsParameter<What>
): Promise<RowsOf<What> | undefined> {
  const answer = await session.sendQuery(queryOf(what, args));
  if (answer.type === 'answer') return answer.rows as RowsOf<What>;
  if (answer.code !== 'not-found') refuse(reply, answer, command);
}

/** Looks up the owner of a nick; undefined if the user can see none. */
export async function findPerson({ session }: Connection, nick: string) {
  return (await session.query('whois', { nick }))?.[0];
}

/** Splits a comma-separated list, and drops empty items. */
export function listOf(text = ''): readonly string[] {
  return text.split(',').filter((part) => part !== '');
}

/** Splits a list of targets, and sends ERR_TOOMANYTARGETS for each one beyond the limit. */
export function targetsIn(reply: Reply, text: string, max: number): readonly string[] {
  const all = listOf(text);
  for (const target of all.slice(max)) {
    reply.numeric(ERR.TOOMANYTARGETS, target, `Too many targets: one command can name at most ${max}`);
  }
  return all.slice(0, max);
}

/** The room for an IRC channel: `lobby` for `#lobby`, `@bob,carol` for `#bob+carol`; undefined if the target is not a channel. */
export function roomIn(target: string): string | undefined {
  if (/^#[^+]+(\+[^+]+)+$/.test(target)) return conversationName(target.slice(1).split('+'));
  return target.startsWith('#') && target.length > 1 ? target.slice(1) : undefined;
}

/** The chat's name for the target of a message: a room, or the conversation with a nick. */
export function roomOrNickIn(target: string): string {
  return roomIn(target) ?? `@${target}`;
}
