/** What the model wants done. The terminal or the page carries it out, in order. */

import type { Attachment } from '../../chat/attachments';
import type { Command } from '../../chat/commands';
import type { Preferences } from '../../config/preferences';
import type { Client } from '../session/client';
import type { Invitation } from '../session/invitations';
import type { Query } from '../session/queries';
import type { ChatModel } from './model';

export type Effect = SessionEffect | ViewEffect;

/** `passToSession` carries these out, the same for every view. */
type SessionEffect =
  | { readonly type: 'post'; readonly command: Command; readonly id: string }
  /** `id` comes back in the answer, or in an error. */
  | { readonly type: 'query'; readonly query: Query; readonly id: string }
  /** A room has been read up to an index. */
  | { readonly type: 'read'; readonly room: string; readonly index: number }
  /** The person writes in a room, or has stopped. */
  | { readonly type: 'typing'; readonly room: string; readonly on: boolean }
  /** Take back a post that was never sent, or an upload. */
  | { readonly type: 'cancel'; readonly id: string }
  /** Make a code for a new device. */
  | { readonly type: 'invite'; readonly invitation: Invitation }
  /** End the session once every post is confirmed. */
  | { readonly type: 'close' };

type ViewEffect =
  /** Change a preference where it is stored, and pass the result to `onPreferenceSet`. */
  | { readonly type: 'set-preference'; readonly key: string; readonly text: string }
  /** Ring the bell, or show a notification. Both texts are one line each, and safe to print. */
  | { readonly type: 'notify'; readonly how: Preferences['notify']; readonly title: string; readonly text: string }
  /** Put a text on the clipboard, and say so. */
  | { readonly type: 'copy'; readonly text: string }
  /** Show what the search finds. */
  | { readonly type: 'found' }
  /** Read a file, and give it to the session. `path`: as it was typed. */
  | { readonly type: 'upload'; readonly room: string; readonly path: string }
  | { readonly type: 'save'; readonly file: Attachment; readonly path: string }
  /** Open a link in the browser. */
  | { readonly type: 'open-link'; readonly address: string }
  /** List the commands: those for operators, or all others. */
  | { readonly type: 'help'; readonly operators: boolean }
  /** The room was scrolled to its highlighted message, which is now the last visible one. A view may move it further up. */
  | { readonly type: 'reveal'; readonly room: string };

export interface Updated<Model = ChatModel, Wanted = Effect> {
  readonly model: Model;
  readonly effects: readonly Wanted[];
}

export function noEffects<Model>(model: Model): Updated<Model, never> {
  return { model, effects: [] };
}

/** Adds a second update, which starts from the model of the first. The effects of both come in order. */
export function andThen<Model, First, Second>(
  updated: Updated<Model, First>,
  next: (model: Model) => Updated<Model, Second>,
): Updated<Model, First | Second> {
  const { model, effects } = next(updated.model);
  return { model, effects: effects.length === 0 ? updated.effects : [...updated.effects, ...effects] };
}

/** @param create false: not if there is no such room */
export function joinRoom(room: string, create?: false): Effect {
  return { type: 'post', command: { type: 'join', room, create }, id: joinId(room) };
}

/** The id of a join that the model makes by itself. */
export function joinId(room: string): string {
  return `join ${room}`;
}

/** @param id comes back in the answer, or in an error */
export function sendQuery(query: Query, id = ''): Extract<Effect, { readonly type: 'query' }> {
  return { type: 'query', query, id };
}

export type SessionOfView = Pick<Client, 'post' | 'cancel' | 'markRead' | 'typing' | 'sendQuery' | 'invite' | 'close'>;

/** Does nothing for effects that are not for the session. */
export function passToSession(session: SessionOfView, effect: Effect): void {
  switch (effect.type) {
    case 'post':
      return session.post(effect.command, effect.id);
    case 'cancel':
      return session.cancel(effect.id);
    case 'read':
      return session.markRead(effect.room, effect.index);
    case 'typing':
      return session.typing(effect.room, effect.on);
    case 'query':
      return session.sendQuery(effect.query, { id: effect.id, line: 0 });
    case 'invite':
      return session.invite(effect.invitation);
    case 'close':
      return session.close();
  }
}
