/** The tables in docs/ that are generated from the code. documents.test.ts compares them with the pages, or rewrites the pages. */

import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { Command } from 'commander';
import { z } from 'zod';
import { MAX_EXPORTS } from '../../src/chat/features/accounts/exports';
import { MAX_HEARTBEATS } from '../../src/chat/state/heartbeats';
import { MAX_ALERT_CARDS, MAX_ALERTS } from '../../src/chat/values/alerts';
import { JOIN_LINKS, PAGER_SETUPS, TIMELINE_ENTRIES, URGENT_PER_HOUR } from '../../src/chat/values/limits';
import { commandLine } from '../../src/cli/program';
import { COMMANDS, helpOf } from '../../src/client/commands/table';
import { DEFAULT_LIMITS, defaultLimits, LIMIT_SETTINGS, TIMEOUT_SETTINGS } from '../../src/config/limits';
import { clusterSchema } from '../../src/config/schema';
import { EVENTS_FIELDS, OPERATIONS, UPLOAD_FIELDS } from '../../src/gateway/api/operations';
import { isRequired } from '../../src/gateway/http/json-schema';
import type { Fields } from '../../src/lib/schema';
import { KEYS } from '../../src/terminal/view/help';

export const root = path.join(__dirname, '../..');
export const read = (file: string) => readFileSync(path.join(root, file), 'utf8');

/** The paths, from the root, of the files below `folder` that end with `suffix`. */
export function filesIn(folder: string, suffix: string): readonly string[] {
  const names = readdirSync(path.join(root, folder), { recursive: true, encoding: 'utf8' });
  return names.flatMap((name) => (name.endsWith(suffix) ? [`${folder}/${name}`] : [])).sort();
}

type Row = readonly string[];

function table(head: Row, rows: readonly Row[]): string {
  const line = (row: Row) => `|${row.map((cell) => (cell ? ` ${cell.replaceAll('|', '\\|')} |` : ' |')).join('')}`;
  return [head, head.map(() => '---'), ...rows].map(line).join('\n');
}

const code = (text: string) => `\`${text}\``;
/** Escapes what Markdown would interpret in a help text. */
const prose = (text: string) => text.replace(/[<*`]/g, '\\$&');
const number = (value: number) => value.toLocaleString('en');

export function slashCommands(): string {
  const rows = COMMANDS.map((one) => [
    code(`/${one.name} ${one.usage}`.trim()),
    `${one.admins ? 'for admins: ' : ''}${prose(helpOf(one))}`,
  ]);
  return table(['command', 'what it does'], rows);
}

export function keys(): string {
  return table(
    ['keys', 'what they do'],
    Object.values(KEYS)
      .flat()
      .map((row) => row.map(prose)),
  );
}

/** The visible commands below `parent` that can be run, with their full names. */
function commandsOf(parent: Command, prefix = 'synod'): readonly (readonly [string, Command])[] {
  return parent.commands
    .filter((command) => command.description() !== '')
    .flatMap((command) => {
      const name = `${prefix} ${command.name()}`;
      return command.commands.length > 0 ? commandsOf(command, name) : [[name, command] as const];
    });
}

const CLI_COMMANDS = commandsOf(commandLine(() => {}));
const optionsOf = (command: Command) => command.options.filter(({ hidden }) => !hidden);

/** The reference explains these options once, and leaves them out of each command's row. */
const COMMON_OPTIONS = ['--config', '--connect', '--key', '--identity', '--json'];

export function commandLineCommands(): string {
  const rows = CLI_COMMANDS.map(([name, command]) => [
    code(`${name} ${command.usage()}`.replace(' [options]', '').trim()),
    prose(command.description()),
    optionsOf(command)
      .flatMap(({ long = '' }) => (COMMON_OPTIONS.includes(long) ? [] : [code(long)]))
      .join(' '),
  ]);
  return table(['command', 'what it does', 'further options'], rows);
}

/** The common options, as `synod history` describes them. */
export function commonOptions(): string {
  const [, history] = CLI_COMMANDS.find(([name]) => name === 'synod history') as [string, Command];
  const help = history.createHelp();
  const rows = optionsOf(history)
    .filter(({ long = '' }) => COMMON_OPTIONS.includes(long))
    .map((option) => [code(option.flags), prose(help.optionDescription(option))]);
  return table(['option', 'meaning'], rows);
}

/** The HTTP API operations that the reference page describes in full. It only names the others, and leaves them to the OpenAPI document. */
const MAIN_OPERATIONS = [
  ...['post', 'edit', 'delete', 'react', 'topic', 'join', 'acknowledge', 'set-group', 'alert'],
  ...['add-consumer', 'advance', 'lock', 'renew', 'unlock'],
  ...['invite-person', 'remove-person', 'retain', 'set-chat-retention'],
  ...['me', 'history', 'thread', 'search', 'inbox', 'rooms', 'names', 'alerts'],
];

export function otherOperations(): string {
  const others = OPERATIONS.filter(({ name }) => !MAIN_OPERATIONS.includes(name));
  const namesOf = (method: string) =>
    others.flatMap((one) => (one.method === method ? [code(one.name)] : [])).toSorted();
  return ['POST', 'GET'].map((method) => `- **${method}:** ${namesOf(method).join(', ')}`).join('\n');
}

export function operations(): string {
  const fieldsOf = (fields: Fields, more: object = {}) => [
    ...Object.entries(fields).map(([name, one]) => (isRequired(one) ? code(name) : `[${code(name)}]`)),
    ...Object.keys(more).map(code),
  ];
  const main = MAIN_OPERATIONS.flatMap((name) => OPERATIONS.filter((one) => one.name === name));
  const rows = main.map(({ method, name, fields, more, summary }) => [
    code(`${method} ${name}`),
    fieldsOf(fields, more).join(' '),
    prose(summary),
  ]);
  return table(
    ['operation', 'fields', 'summary'],
    [
      ...rows,
      [code('GET events'), fieldsOf(EVENTS_FIELDS).join(' '), 'open an [event stream](#event-streams)'],
      [code('POST upload'), fieldsOf(UPLOAD_FIELDS).join(' '), 'post a file; the fields are in the query string'],
    ],
  );
}

/** The table of numeric settings. Each description is taken from the setting's doc comment. */
export function numericSettings(): string {
  const source = read('src/config/limits.ts');
  const rows = Object.entries({ timeouts: TIMEOUT_SETTINGS, limits: LIMIT_SETTINGS }).flatMap(([section, settings]) =>
    Object.entries<readonly number[]>(settings).map(([name, values]) => {
      const [min, max, fallback = ''] = values.map(number);
      const meaning = new RegExp(`/\\*\\* (.*) \\*/\\n  ${name}: \\[`).exec(source)?.[1];
      if (!meaning) throw new Error(`the setting ${name} needs a doc comment of one line`);
      return [code(`${section}.${name}`), fallback, `${min} to ${max}`, meaning];
    }),
  );
  return table(['key', 'default', 'allowed', 'meaning'], rows);
}

/**
 * The JSON Schema of cluster.json. Types, bounds and defaults come from the zod schema, and the descriptions from the
 * tables of docs/reference/settings.md. It uses draft 7, which more editors support than the later drafts.
 */
export function clusterJsonSchema(): object {
  const descriptions = new Map<string, string>();
  for (const row of read('docs/reference/settings.md').match(/^\| `.*/gm) ?? []) {
    const cells = row.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1').split('|');
    const [, keys = '', , allowed = '', meaning = ''] = cells.map((cell) => cell.trim());
    const description = `${meaning.replace(/\.$/, '')}.${allowed && ` Allowed: ${allowed}.`}`;
    for (const key of keys.match(/[\w$.[\]]+/g) ?? []) descriptions.set(key, description);
  }

  function described(schema: z.core.JSONSchema.JSONSchema, key: string): object {
    const { properties, items } = schema;
    const propertyOf = ([name, inner]: [string, unknown]) => [
      name,
      described(inner as typeof schema, key ? `${key}.${name}` : name),
    ];
    return {
      // The page describes the keys of `balancer` only as those of `balancers`.
      description: descriptions.get(key.replace(/^balancer\./, 'balancers[].')),
      ...schema,
      properties: properties && Object.fromEntries(Object.entries(properties).map(propertyOf)),
      items: items && described(items as typeof schema, `${key}[]`),
    };
  }

  const schema = z.toJSONSchema(clusterSchema, { io: 'input', target: 'draft-7' });
  return { title: 'The configuration of a Synod cluster', ...described(schema, '') };
}

/** Regenerates the table of limits. Each row names the constants that define a limit, and this fills in their current values. */
export function limits(present: string): string {
  const cellsOf = (line: string) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim());
  const [head = [], , ...rows] = present.split('\n').map(cellsOf);
  const sources = filesIn('src', '.ts').map((file) => [file, read(file)] as const);
  const configured: Readonly<Record<string, object>> = {
    ...defaultLimits(),
    limits: DEFAULT_LIMITS,
    JOIN_LINKS,
    URGENT_PER_HOUR,
    PAGER_SETUPS,
    TIMELINE_ENTRIES,
    MAX_ALERTS,
    MAX_ALERT_CARDS,
    MAX_HEARTBEATS,
    MAX_EXPORTS,
  };

  /**
   * Finds the value of a constant in the source code. `source` is `NAME`, or `file/NAME` if several files define that name. The constant's
   * definition must be a product of numbers and other constants.
   */
  function constant(source: string): number {
    const [name, file] = source.split('/').reverse();
    const declaration = new RegExp(`^(?:export )?const ${name} = ([\\w *]+);`, 'm');
    const found = sources.filter(([other, text]) => (!file || other.endsWith(`/${file}.ts`)) && declaration.test(text));
    if (found.length !== 1) throw new Error(`${found.length} constants in src match ${source}`);
    const [[home, text]] = found as [[string, string]];
    const factors = declaration.exec(text)?.[1]?.split(' * ') ?? [];
    const sourceOf = (one: string) => (text.includes(`const ${one} =`) ? `${path.basename(home, '.ts')}/${one}` : one);
    const value = (one: string) => (/^\d/.test(one) ? Number(one.replaceAll('_', '')) : constant(sourceOf(one)));
    return factors.reduce((product, factor) => product * value(factor), 1);
  }

  function formatted(source: string): string {
    const [section = '', name] = source.split('.');
    const value: unknown = name ? Reflect.get(configured[section] ?? {}, name) : constant(source);
    if (typeof value !== 'number') throw new Error(`there is no limit ${source}`);
    const units = /Ms$|_MS$/.test(source) ? TIME_UNITS : /bytes|quota|work/i.test(source) ? SIZE_UNITS : [];
    const unit = units.find(([, size]) => value % size === 0);
    return unit ? `${number(value / unit[1])} ${unit[0]}` : number(value);
  }

  const valuesOf = (cell: string) => (cell.match(/[\w./-]+/g) ?? []).map(formatted).join('; ');
  return table(
    head,
    rows.map(([limit = '', , source = '', beyond = '']) => [limit, valuesOf(source), source, beyond]),
  );
}

const SIZE_UNITS = Object.entries({ GiB: 2 ** 30, MiB: 2 ** 20, KiB: 1024, bytes: 1 });
const TIME_UNITS = Object.entries({ days: 86_400_000, min: 60_000, s: 1000, ms: 1 });

export function decisions(): string {
  const rows = filesIn('docs/adr', '.md').flatMap((file) => {
    if (file.endsWith('README.md')) return [];
    const title = /^# (\d+\. .*)/.exec(read(file))?.[1];
    if (!title) throw new Error(`${file} needs a numbered title`);
    return [`- [${title}](${path.basename(file)})`];
  });
  return rows.join('\n');
}
