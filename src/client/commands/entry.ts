/** How a command is described: how it is typed, its object in `--json`, its help, and what it does. */
import type { Action } from './actions';

export type Mode = 'window' | 'plain' | 'json';

export interface CommandEntry {
  readonly name: string;
  /**
   * The arguments after the name, one word each; optional ones are in brackets. TEXT, WHY, VALUE and PLACE may be many words.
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
  /** The command as an object of `--json`. If it has none, `{"type":"command","text":"/…"}` runs it. */
  readonly json?: JsonForm;
}

/** What a field of a JSON object may be. A field with a question mark may be left out. */
type FieldKind = 'text' | 'flag' | 'count' | 'text?' | 'flag?' | 'count?';
type ValueOf<Kind> = Kind extends `text${string}` ? string : Kind extends `flag${string}` ? boolean : number;
export type FieldsOf<Kinds> = {
  readonly [Name in keyof Kinds]: Kinds[Name] extends `${string}?`
    ? ValueOf<Kinds[Name]> | undefined
    : ValueOf<Kinds[Name]>;
};

export interface JsonForm {
  readonly type: string;
  readonly fields: Readonly<Record<string, FieldKind>>;
  /** @param fields checked fields @param room the room that the fields name, or else the current one */
  action(fields: Readonly<Record<string, unknown>>, room: string): Action;
}

/** Describes a JSON object. `action` gets its fields with their types. */
export function jsonForm<const Kinds extends JsonForm['fields']>(
  type: string,
  fields: Kinds,
  action: (fields: FieldsOf<Kinds>, room: string) => Action,
): JsonForm {
  return { type, fields, action: action as JsonForm['action'] };
}

export function onlyInWindow(instead: string): Pick<CommandEntry, 'missing'> {
  return { missing: { in: ['plain', 'json'], instead } };
}
