/** Parses user input, typed or JSON, into actions, and builds the text of `/help`. */

import { type Command, PUBLIC_COMMANDS } from '../../chat/api/commands';
import { PUBLIC_QUERIES } from '../../chat/api/queries';
import type { Card } from '../../chat/values/cards';
import type { ByName } from '../../chat/values/room-address';
import { clipped } from '../../chat/values/text';
import { attempt } from '../../lib/attempt';
import {
  count,
  countFrom,
  flag,
  fromExactJson,
  fromJson,
  optional,
  SchemaError,
  text,
  type ValuesOf,
} from '../../lib/schema';
import { CONTENT, EDIT_FIELDS, editCommandOf, TEXT_OR_CARDS } from '../session/content';
import { type Action, inRoom, needs, post, problem, queryRows, say, sendQuery } from './actions';
import { BOTS_JSON } from './bots-and-locks';
import { type CommandEntry, type JsonForm, jsonForm, type Mode } from './entry';
import { PEOPLE_FOR_ADMINS, PEOPLE_JSON } from './people';
import { HISTORY_JSON } from './queries';
import { ADMINS, COMMANDS, expandAlias, findCommand, helpOf, unknown } from './table';

/** The placeholders in a command's usage whose value may contain spaces. */
const MANY_WORDS = /^(TEXT|USERNAMES|WHY|VALUE|PLACE|PATH)$/;

/** Matches a word after a leading slash that suggests a path, a regex or a code comment. Such input is posted as text. */
const NO_COMMAND = /[^a-z?-]|^(bin|boot|dev|etc|home|lib|mnt|opt|proc|root|run|srv|sys|tmp|usr|var)$/i;

/** Parses one line of typed input. `room` is the current room or conversation, or '' if there is none. */
export function parseInput(line: string, room: string, mode: Mode): Action {
  if (/^\/\/[^\s/]/.test(line)) return say(room, line.slice(1), 'message');
  const [name, typed] = split(line.slice(1));
  if (!line.startsWith('/') || NO_COMMAND.test(name)) return say(room, line, 'message');
  const entry = findCommand(name.toLowerCase());
  if (!entry) return unknown(name);
  const missing = whyUnavailable(entry, mode);
  if (missing !== undefined) return problem(missing);
  const [, before] = split(expandAlias(name.toLowerCase()));
  const [first, rest] = split(typed);
  if (before.includes('$') && first === '') return needs(name, entry.usage.replace(/\W*(\w+).*/, '$1'));
  const all = before.includes('$') ? `${before.replace('$', () => first)} ${rest}` : `${before} ${typed}`;
  const action = withArguments(entry, all.trim(), room);
  const isAgain = action.type === 'window' && action.command.type === 'found';
  return isAgain && mode !== 'window' ? needs(name, 'TEXT') : action;
}

/** Whether a line is a command, and not just a text that begins with a slash. */
export function isCommand(line: string): boolean {
  const [name] = split(line.slice(1));
  return line.startsWith('/') && findCommand(name.toLowerCase()) !== undefined;
}

function withArguments(entry: CommandEntry, typed: string, room: string): Action {
  const { name, usage } = entry;
  if (usage.includes('|') || usage.startsWith('[#INDEX] ')) return entry.action(typed, '', room);
  const wanted = usage.split(' ').filter((word) => word !== '');
  const last = wanted.at(-1)?.replace(/[[\]]/g, '') ?? '';
  // Do not split after a PATH. It may contain spaces, so only the code that reads the file can tell where it ends.
  const [first, second] = wanted.length < 2 || wanted[0] === 'PATH' ? [typed, ''] : split(typed);
  const given = [first, second].filter((argument) => argument !== '').length;
  if (given < wanted.filter((word) => !word.startsWith('[')).length) return needs(name, usage);
  const isTooMuch = !MANY_WORDS.test(last) && typed !== '' && typed.split(/\s+/).length > wanted.length;
  if (!isTooMuch) return entry.action(first, second, room);
  return problem(`/${name} takes ${usage === '' ? 'no arguments' : `${usage} and nothing more`}`);
}

/** Splits a text into its first word and the rest. */
function split(text: string): readonly [string, string] {
  const trimmed = text.trim();
  const space = trimmed.search(/\s/);
  return space < 0 ? [trimmed, ''] : [trimmed.slice(0, space), trimmed.slice(space).trim()];
}

// ---- JSON -------------------------------------------------------------------------------------------------------

export interface JsonRequest {
  readonly action: Action;
  /** The caller's request ID, echoed in the response; '' for none. */
  readonly id: string;
}

/** Max length of a request ID, in UTF-16 units. It is bounded because the ID is kept until the response arrives. */
export const MAX_ID_UNITS = 256;
const MAX_QUOTED_UNITS = 33;

const HOW_TO_POST = {
  action: optional(flag),
  notice: optional(flag),
  urgent: optional(flag),
  target: optional(countFrom(1)),
  inRoom: optional(flag),
};

export const JSON_FORMS: readonly JsonForm[] = [
  jsonForm('post', { ...CONTENT, room: optional(text), ...HOW_TO_POST }, ({ text, cards, ...how }, room) => {
    if (cards && text === undefined) return postCards(room, cards, how);
    if (cards || text === undefined) return problem(TEXT_OR_CARDS);
    if (how.urgent && (how.action || how.notice)) return problem('an urgent post cannot be an action or a notice');
    const kind = how.urgent ? 'urgent' : how.action ? 'action' : how.notice ? 'notice' : 'message';
    return say(room, text, kind, how.target, how.inRoom);
  }),
  jsonForm('edit', EDIT_FIELDS, (fields) => {
    const command = editCommandOf(fields);
    return command ? post(command) : problem(TEXT_OR_CARDS);
  }),
  jsonForm('command', { text, room: optional(text) }, ({ text }, room) => parseInput(text, room, 'json')),
  ...PUBLIC_COMMANDS.map(({ type, fields }) =>
    jsonForm(type, fields, (values) => post({ type, ...values } as ByName<Command>)),
  ),
  ...PUBLIC_QUERIES.map(({ what, args }) =>
    // A query that requires a room is about the current one by default.
    args.room?.holds.kind === 'text'
      ? jsonForm(what, { ...args, room: optional(text) }, (values, room) => queryRows(what, { ...values, room }))
      : jsonForm(what, args, (values) => queryRows(what, values)),
  ),
  ...COMMANDS.flatMap(({ json }) => json ?? []),
  HISTORY_JSON,
  ...PEOPLE_JSON,
  ...BOTS_JSON,
  jsonForm('sidebar', { room: optional(text) }, ({ room }) => sendQuery({ type: 'sidebar', room })),
  jsonForm('place', { time: count, room: optional(text) }, ({ time }, room) =>
    sendQuery({ type: 'place', room, time, position: 0 }),
  ),
];

function postCards(room: string, cards: readonly Card[], how: ValuesOf<typeof HOW_TO_POST>): Action {
  const { action, notice, urgent = false, target, inRoom: alsoInRoom } = how;
  if (action || notice) return problem('cards cannot be an action or a notice');
  return inRoom(room, (name) => post({ type: 'post-cards', room: name, cards, urgent, target, inRoom: alsoInRoom }));
}

/** Parses a line of `--json` input: a JSON object, or else ordinary typed input. `room` is the current room. */
export function parseJsonInput(line: string, room: string): JsonRequest {
  if (!line.trimStart().startsWith('{')) return { action: parseInput(line, room, 'json'), id: '' };
  const value: Readonly<Record<string, unknown>> | undefined = attempt(() => JSON.parse(line));
  if (!value) return refuse('a line that begins with { has to be a JSON object');
  const { type, id: rawId = '', ...fields } = value;
  if (typeof rawId !== 'string' && typeof rawId !== 'number') return refuse('id has to be a string or a number');
  const id = String(rawId);
  if (id.length > MAX_ID_UNITS) return refuse(`id has more than ${MAX_ID_UNITS} characters`);
  const form = JSON_FORMS.find((each) => each.type === type);
  if (!form) {
    const found = type === undefined ? 'missing' : clipped(JSON.stringify(type), MAX_QUOTED_UNITS);
    return refuse(`type is ${found}; allowed: ${JSON_FORMS.map((each) => each.type).join(', ')}`, id);
  }
  const allowed = ['type', 'id', ...Object.keys(form.fields)];
  const other = Object.keys(fields).find((name) => !allowed.includes(name));
  try {
    const values = (other === undefined ? fromExactJson : fromJson)(form.fields, fields);
    if (other !== undefined)
      return refuse(`unknown field ${clipped(other, MAX_QUOTED_UNITS)}; allowed: ${allowed.join(', ')}`, id);
    return { action: form.action(values, typeof fields.room === 'string' ? fields.room : room), id };
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    return refuse(error.message, id);
  }
}

function refuse(message: string, id = ''): JsonRequest {
  return { action: problem(message), id };
}

// ---- Help -------------------------------------------------------------------------------------------------------

/** A row of help: a command or a key, and its description. */
export type HelpRow = readonly [what: string, does: string];

/** Returns the text of `/help`. `about` is a command's name, `admins` for the admin commands, or '' for all other commands. */
export function helpLines(about: string, mode: Mode): readonly string[] {
  const entry = findCommand(about);
  if (entry) return [withUsage(entry), `  ${whyUnavailable(entry, mode) ?? helpOf(entry)}`];
  const { rows, last } = helpOn(about === ADMINS, mode);
  const width = Math.max(...rows.map(([command]) => command.length));
  return [...rows.map(([command, help]) => `${command.padEnd(width)}  ${help}`), last];
}

/** Returns the command list of `/help` and its footer: the admin commands if `admins` is true, and otherwise all other commands. */
export function helpOn(admins: boolean, mode: Mode): { readonly rows: readonly HelpRow[]; readonly last: string } {
  const shown = COMMANDS.filter((each) => (each.admins ?? false) === admins && !whyUnavailable(each, mode));
  return {
    rows: [...(admins ? PEOPLE_FOR_ADMINS : []), ...shown.map((entry) => [withUsage(entry), helpOf(entry)] as const)],
    last: admins
      ? 'Admins can also /silence USERNAME everywhere, and do what moderators can in any room that they join.'
      : 'Anything else is posted in the current room, also a /path/to/a/file; //text posts "/text".',
  };
}

export function withUsage({ name, usage }: CommandEntry): string {
  return `/${name} ${usage}`.trimEnd();
}

/** The error text for a command that is unavailable in this mode; undefined if it is available. */
function whyUnavailable({ name, onlyInWindow }: CommandEntry, mode: Mode): string | undefined {
  return onlyInWindow && mode !== 'window' ? `there is no /${name} here: ${onlyInWindow}` : undefined;
}
