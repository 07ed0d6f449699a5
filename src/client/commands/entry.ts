/** How a command is described: how it is typed, its object in `--json`, its help, and what it does. */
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
  /** Only operators may use the command, so `/help` lists it separately. */
  readonly operators?: true;
  /** Modes without this command, and what to do there instead. */
  readonly missing?: { readonly in: readonly Mode[]; readonly instead: string };
  /**
   * @param first,second the arguments; '' if one was left out
   * @param room the current room, '' for none
   */
  action(first: string, second: string, room: string): Action;
  /** Its object in `--json`, unless that follows from a command of the chat. */
  readonly json?: JsonForm;
  readonly onMessage?: MessageAction;
}

/** How a command about one line is offered in windows. Its `index` 0 stands for the line that was picked. */
export interface MessageAction {
  /** What its button says. */
  readonly title: string;
  /** Alt and this letter begin it. */
  readonly key: string;
  /** What is typed for the person then; undefined: nothing has to be, and the command runs at once. */
  readonly start?: (message: MessageEvent) => string;
  /** Whose lines it is mostly for. With `own`, the person's last line is meant unless one was picked. */
  readonly of?: 'own';
}

export interface JsonForm {
  readonly type: string;
  readonly fields: Fields;
  /** @param fields checked fields @param room the room that the fields name, or else the current one */
  action(fields: Readonly<Record<string, unknown>>, room: string): Action;
}

/** Describes a JSON object. `action` gets its fields with their types. */
export function jsonForm<const Described extends Fields>(
  type: string,
  fields: Described,
  action: (fields: ValuesOf<Described>, room: string) => Action,
): JsonForm {
  return { type, fields, action: action as JsonForm['action'] };
}

export function onlyInWindow(instead: string): Pick<CommandEntry, 'missing'> {
  return { missing: { in: ['plain', 'json'], instead } };
}
