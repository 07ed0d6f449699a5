/** What a line of input asks for, and the helpers with which commands make that. */

import type { Command } from '../../chat/commands';
import type { MessageKind } from '../../chat/features/messages';
import { isConversation } from '../../chat/names';
import type { Invitation } from '../session/invitations';
import type { Question } from '../session/queries';

/** What a line of input asks for. */
export type Action =
  /** A command for the log. */
  | { readonly type: 'command'; readonly command: Command }
  /** Switch to a room that is open, or to a conversation. */
  | { readonly type: 'switch'; readonly room: string }
  /** A question to the server. */
  | { readonly type: 'ask'; readonly question: Question }
  /** Own posts. `which`: '' for the last one, `all`, or a number counted from the last one. */
  | { readonly type: 'retry' | 'cancel'; readonly which: string }
  /** Help. `about`: the name of a command, `operators` for their commands, or '' for all others. */
  | { readonly type: 'help'; readonly about: string }
  | { readonly type: 'window'; readonly command: WindowCommand }
  /** Make a code for a new device. */
  | { readonly type: 'invite'; readonly invitation: Invitation }
  | { readonly type: 'quit' }
  /** The line is wrong. The message says why. */
  | { readonly type: 'problem'; readonly message: string };

/** A command for the window itself. Line modes only know `ignore` and `unignore`. */
export type WindowCommand =
  /** Changes a setting. The value '' shows it; the key '' shows all. */
  | { readonly type: 'set'; readonly key: string; readonly value: string }
  /** Adds a nick to the ignored ones; '' lists them. */
  | { readonly type: 'ignore'; readonly nick: string }
  | { readonly type: 'unignore'; readonly nick: string }
  | { readonly type: 'clear' }
  /** Shows again what the last search has found. */
  | { readonly type: 'found' }
  /** Sends a file to this room. `path`: as it was typed. */
  | { readonly type: 'upload'; readonly path: string }
  /** Saves the file of a line. `index` 0: the one that is meant. `path`: '' for the folder of downloads. */
  | { readonly type: 'save'; readonly index: number; readonly path: string }
  /** Shows a place in the past. `place`: as it was typed. */
  | { readonly type: 'goto'; readonly place: string }
  /** Opens a link of this room, counted from its end. */
  | { readonly type: 'open'; readonly back: number }
  /** Copies a line, or shows all or less of a long one. `index` 0: the one that is meant. */
  | { readonly type: 'copy' | 'fold'; readonly index: number };

export const JOIN_FIRST = 'join a room first: /join NAME';

/** Posts a text in a room or, for `@nick` or `@bob,carol`, to these people. @param target the line that it answers; 0: the one that is meant */
export function say(room: string, text: string, kind: MessageKind, target?: number): Action {
  const said = { text, kind, ...(target !== undefined && { target }) };
  if (isConversation(room)) return post({ type: 'direct', nick: room.slice(1), ...said });
  return inRoom(room, (name) => post({ type: 'say', room: name, ...said }));
}

export function post(command: Command): Action {
  return { type: 'command', command };
}

export function invite(invitation: Invitation): Action {
  return { type: 'invite', invitation };
}

export function ask(question: Question): Action {
  return { type: 'ask', question };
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

/** @param what the thing that a room has and a conversation has not */
export function ofRoom(what: string, room: string, action: (room: string) => Action): Action {
  return isConversation(room) ? problem(`a conversation has no ${what}`) : inRoom(room, action);
}

/** A nick without the `@` that people may write before it. */
export function bareNick(nick: string): string {
  return nick.replace(/^@/, '');
}

/** For a command that `off` takes back. @param typed the word after its other arguments */
export function onOrOff(name: string, typed: string, action: (on: boolean) => Action): Action {
  return typed === '' || typed === 'off'
    ? action(typed === '')
    : problem(`/${name} takes a NICK, and off to take it back`);
}

/** A room without the `#` that people may write before it. */
export function bareRoom(room: string): string {
  return room.startsWith('#') ? room.slice(1) : room;
}
