/** The description of a slash command: its syntax, its `--json` form, its help text and its action. */
import type { Fields, ValuesOf } from '../../lib/schema';
import type { MessageEvent } from '../session/events';
import type { Action } from './actions';

export type Mode = 'window' | 'plain' | 'json';

export interface CommandEntry {
  readonly name: string;
  /**
   * The arguments after the name, one word each; optional ones are in brackets. TEXT, WHY, VALUE, PLACE and PATH may be many words.
   * If there is a choice (`on|off`), the command itself checks the argument.
   */
  readonly usage: string;
  readonly help: string;
  /** Set if only admins may use the command. `/help` lists such commands separately. */
  readonly admins?: true;
  /** Set if the command is unavailable with `--plain` and `--json`: the advice to show in those modes instead. */
  readonly onlyInWindow?: string;
  /**
   * @param first,second the arguments; '' if one was left out
   * @param room the current room, '' for none
   */
  action(first: string, second: string, room: string): Action;
  /** The equivalent JSON request for `synod chat --json`. Omitted if it is generated from the command's schema in `src/chat`. */
  readonly json?: JsonForm;
  readonly onMessage?: MessageAction;
}

/** How the terminal offers a command as an action on a message. The index 0 stands for the selected message. */
export interface MessageAction {
  /** The label of the action's button. */
  readonly title: string;
  /** The letter of the shortcut, pressed together with Alt. */
  readonly key: string;
  /** Returns the text with which to prefill the draft. If undefined, the command runs at once, or starts an edit. */
  readonly start?: (message: MessageEvent) => string;
  /**
   * Restricts the messages that the action applies to. With `own`, it defaults to the user's last message if none is
   * selected. With `alert`, the message must be a firing alert. With `paged`, it is offered for any alert or urgent message,
   * and with `open` for one that can still be acknowledged.
   */
  readonly of?: 'own' | 'alert' | 'paged' | 'open';
}

export interface JsonForm {
  readonly type: string;
  readonly fields: Fields;
  /** Builds the action from the request's validated `fields`. `room` is the room that they name, or else the current room. */
  action(fields: Readonly<Record<string, unknown>>, room: string): Action;
}

/** Defines a `--json` request type. `action` receives the validated fields with their inferred types. */
export function jsonForm<const Described extends Fields>(
  type: string,
  fields: Described,
  action: (fields: ValuesOf<Described>, room: string) => Action,
): JsonForm {
  return { type, fields, action: action as JsonForm['action'] };
}
