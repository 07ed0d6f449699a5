/** The actions that user input is parsed into, and helpers that construct them. */

import type { Command } from '../../chat/api/commands';
import { type ArgsParameter, type QueryKind, queryOf } from '../../chat/api/queries';
import type { PictureUse } from '../../chat/features/files/pictures';
import type { PostKind } from '../../chat/features/messages/messages';
import { isConversation } from '../../chat/values/names';
import type { ByName } from '../../chat/values/room-address';
import type { Invitation } from '../session/invitations';
import type { Query } from '../session/queries';

/** The result of parsing one line of input. */
export type Action =
  /**
   * Post a command to the log. `toggles`: the command mutes the current room, but should unmute it if it is already
   * muted. `mayEnd`: the command sets a status whose text may end in an expiry such as "for 2h" (`withStatusEnd`).
   */
  | { readonly type: 'command'; readonly command: ByName<Command>; readonly toggles?: boolean; readonly mayEnd?: true }
  /** Post several commands, each of which succeeds or fails by itself. */
  | { readonly type: 'commands'; readonly commands: readonly ByName<Command>[] }
  /** Show a room or a conversation. A public room is not joined. */
  | { readonly type: 'switch'; readonly room: string }
  /** Send a query to the server. */
  | { readonly type: 'query'; readonly query: ByName<Query> }
  | ScheduleInput
  /** Retry or cancel the user's posts. `which`: '' for the last one, `all`, or a number counted back from the last one. */
  | { readonly type: 'retry' | 'cancel'; readonly which: string }
  /** Show help. `about`: the name of a command, `admins` for the admin commands, or '' for all other commands. */
  | { readonly type: 'help'; readonly about: string }
  | { readonly type: 'window'; readonly command: WindowCommand }
  /** Create an invitation code for a new device. */
  | { readonly type: 'invite'; readonly invitation: Invitation }
  | { readonly type: 'quit' }
  /** The input is invalid, and `message` says why. */
  | { readonly type: 'problem'; readonly message: string };

/** `/schedule` or `/cover` with its arguments. `parseScheduleInput` turns it into another action, once the schedules are fetched. */
export interface ScheduleInput {
  readonly type: 'schedule';
  readonly name: 'schedule' | 'cover';
  readonly typed: string;
}

/** A command that the UI handles locally. */
export type WindowCommand =
  /** Changes a setting. An empty value shows the setting, and an empty key shows all settings. */
  | { readonly type: 'set'; readonly key: string; readonly value: string }
  | { readonly type: 'clear' | 'latest' | 'read-all' }
  /** Shows the results of the last search again. */
  | { readonly type: 'found' }
  /** Uploads a file to the current room. `path` is as the user typed it, and the terminal splits that into `parts`. */
  | { readonly type: 'upload'; readonly path: string; readonly parts?: Readonly<{ path: string; caption: string }> }
  | { readonly type: 'picture'; readonly use: PictureUse; readonly path: string }
  /** Saves a message's attachment. Index 0 means the selected or latest attachment. An empty path means the downloads folder. */
  | { readonly type: 'save'; readonly index: number; readonly path: string }
  /** Saves a message for later. `when` is as the user typed it. */
  | { readonly type: 'later'; readonly index: number; readonly when: string }
  /** Jumps to a message in the history. `place` is as the user typed it. */
  | { readonly type: 'goto'; readonly place: string }
  /** Opens a link posted in the current room. `back` is 1 for the latest link, 2 for the one before it, and so on. */
  | { readonly type: 'open'; readonly back: number }
  /** Copies a message, or expands or collapses a long one. `index` 0: the selected message, or the last suitable one. */
  | { readonly type: 'copy' | 'fold'; readonly index: number };

export const JOIN_FIRST = 'join a room first: /join NAME';

/**
 * Creates the action that posts to a room, or to a conversation such as `@nick` or `@bob,carol`.
 * @param target the index of the message to reply to, or 0 for the selected or last message
 */
export function say(room: string, text: string, kind: PostKind, target?: number, alsoInRoom = false): Action {
  const content = { text, kind, ...(target !== undefined && { target, ...(alsoInRoom && { inRoom: true }) }) };
  return inRoom(room, (name) => post({ type: 'say', room: name, ...content }));
}

export function post(command: ByName<Command>): Action {
  return { type: 'command', command };
}

export function invite(invitation: Invitation): Action {
  return { type: 'invite', invitation };
}

export function sendQuery(query: ByName<Query>): Action {
  return { type: 'query', query };
}

/** Sends one of the queries that the server answers with rows. */
export function queryRows<What extends QueryKind>(what: What, ...[args]: ArgsParameter<What>): Action {
  return sendQuery(queryOf(what, args));
}

export function problem(message: string): Action {
  return { type: 'problem', message };
}

export function needs(name: string, usage: string): Action {
  return problem(`/${name} needs ${usage}`);
}

export function window(command: WindowCommand): Action {
  return { type: 'window', command };
}

export function inRoom(room: string, action: (room: string) => Action): Action {
  return room === '' ? problem(JOIN_FIRST) : action(bareRoom(room));
}

/** Builds an action that needs a room rather than a direct conversation. `what` names the feature in the error message. */
export function roomOnly(what: string, room: string, action: (room: string) => Action): Action {
  return isConversation(room) ? problem(`a direct message has no ${what}`) : inRoom(room, action);
}

/** A nick without the `@` that people may write before it. */
export function bareNick(nick: string): string {
  return nick.replace(/^@/, '');
}

/** Parses the optional word `off`, which reverses a command. `typed` is the word after the command's other arguments. */
export function onOrOff(name: string, typed: string, action: (on: boolean) => Action): Action {
  return typed === '' || typed === 'off'
    ? action(typed === '')
    : problem(`/${name} takes USERNAME, or USERNAME off to undo it`);
}

/** A room without the `#` that people may write before it. */
export function bareRoom(room: string): string {
  return room.startsWith('#') ? room.slice(1) : room;
}
