/** What other programs rely on is in the documents: every JSON object that goes in or comes out, and every exit status. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { z } from 'zod';
import { ChatRecord, readRecords } from '../src/backup/export/records';
import { Entry, GroupCommand } from '../src/chat/commands';
import { QueryResult } from '../src/chat/queries';
import { parseJsonInput } from '../src/client/commands/input';
import { LIMIT_SETTINGS, TIMEOUT_SETTINGS } from '../src/config/limits';
import { clusterSchema } from '../src/config/schema';
import { EXIT } from '../src/lib/exit';
import { ClientRequest, ServerMessage } from '../src/protocol/wire/client';
import {
  FromClient,
  FromServer,
  OLDEST_VERSION,
  PROTOCOL_VERSION,
  ToClient,
  ToServer,
} from '../src/protocol/wire/frames';
import { PeerMessage } from '../src/protocol/wire/peer';
import { FORMAT } from '../src/store/journal/folder';
import { tableOf, tableOfKinds } from './described';

const root = path.join(__dirname, '..');
const read = (file: string) => readFileSync(path.join(root, file), 'utf8');
const bots = read('docs/BOTS.md');

/** Steps of a post, which only the window is told. */
const NOT_PRINTED = ['typing', 'upload', 'sent', 'restored', 'cancelled'];

test('docs/BOTS.md has each type of JSON input', () => {
  const { action } = parseJsonInput('{"type":"?"}', 'lobby');
  const allowed = 'message' in action ? action.message.split('allowed: ')[1]?.split(', ') : undefined;
  expect(allowed?.length).toBeGreaterThan(10);
  const part = bots.slice(bots.indexOf('## What you can send'), bots.indexOf('## What you get'));
  for (const type of allowed ?? []) expect(part).toContain(`\`${type}\``);
});

test('docs/BOTS.md has each type of event', () => {
  const types = [...read('src/client/session/events.ts').matchAll(/^ {2}readonly type: '([a-z-]+)'/gm)].map(
    ([, type]) => type as string,
  );
  expect(types.length).toBeGreaterThan(15);
  const part = bots.slice(bots.indexOf('## What you get'));
  for (const type of types) if (!NOT_PRINTED.includes(type)) expect(part).toContain(`\`${type}\``);
});

test('docs/EXPORT.md has each field of each record, and an example that can be read', () => {
  const lines = read('docs/EXPORT.md').split('\n');
  for (const { type, ...fields } of ChatRecord.options.map(({ shape }) => shape)) {
    const row = lines.find((line) => line.startsWith(`| \`${type.value}\``));
    for (const field of Object.keys(fields)) expect(row).toContain(`\`${field}\``);
  }
  const example = lines.filter((line) => line.startsWith('{'));
  expect([...readRecords('the example', example)]).toHaveLength(3);
});

describe('the table in docs/CONFIGURATION.md', () => {
  const table = read('docs/CONFIGURATION.md').split('\n## ')[1] ?? '';

  interface Described {
    readonly properties?: Readonly<Record<string, Described>>;
    readonly items?: Described;
  }

  /** Such as `servers[].id`. `balancer` has the keys of `balancers`, which the table does not repeat. */
  function keysOf({ properties, items }: Described, key = ''): readonly string[] {
    if (items?.properties) return keysOf(items, `${key}[]`);
    if (!properties || key === 'balancer') return [key];
    return Object.entries(properties).flatMap(([name, inner]) => keysOf(inner, key ? `${key}.${name}` : name));
  }

  test('has each key of a configuration, and no other', () => {
    const listed = (table.match(/^\| `[^|]*/gm) ?? []).flatMap((cell) => cell.match(/[\w.[\]]+/g) ?? []);
    expect(listed.sort()).toEqual(keysOf(z.toJSONSchema(clusterSchema, { io: 'input' }) as Described).toSorted());
  });

  test('has the default and the range of each timeout and limit', () => {
    for (const [section, settings] of Object.entries({ timeouts: TIMEOUT_SETTINGS, limits: LIMIT_SETTINGS })) {
      for (const [name, numbers] of Object.entries<readonly number[]>(settings)) {
        const [min, max, fallback] = numbers.map((number) => number.toLocaleString('en'));
        expect(table).toContain(`| \`${section}.${name}\` | ${fallback} | ${min} to ${max} |`);
      }
    }
  });
});

test('docs/OPERATIONS.md has each exit status', () => {
  const part = read('docs/OPERATIONS.md').split('## Exit statuses')[1];
  for (const status of Object.values(EXIT)) expect(part).toContain(`| ${status} |`);
});

const TABLES: readonly (readonly [string, string])[] = [
  ['routing frames from a client', tableOf(FromClient)],
  ['routing frames to a client', tableOf(ToClient)],
  ['routing frames from a server', tableOf(FromServer)],
  ['routing frames to a server', tableOf(ToServer)],
  ['requests', tableOf(ClientRequest)],
  ['messages to a client', tableOf(ServerMessage)],
  ['answers to queries', tableOf(QueryResult)],
  ['kinds of events', tableOfKinds()],
  ['messages between servers', tableOf(PeerMessage)],
  ['entries of the log', tableOf(Entry)],
  ['commands', tableOf(GroupCommand)],
];

test.each(TABLES)('docs/PROTOCOL.md has all %s as they travel; SYNOD_REWRITE=1 writes them there', (_, table) => {
  const page = read('docs/PROTOCOL.md');
  // A table is known by its head and the name in its first row.
  const start = page.indexOf(table.slice(0, table.indexOf('` |') + 3));
  if (process.env.SYNOD_REWRITE && start >= 0 && !page.includes(table)) {
    const rest = page.slice(start).replace(/^(\|.*\n)+/, '');
    writeFileSync(path.join(root, 'docs/PROTOCOL.md'), `${page.slice(0, start)}${table}\n${rest}`);
  }
  expect(read('docs/PROTOCOL.md')).toContain(table);
});

test('the documents have the versions of the protocol and of the data', () => {
  const operations = read('docs/OPERATIONS.md');
  expect(operations).toContain(`protocol (now ${PROTOCOL_VERSION})`);
  expect(operations).toContain(`data format (now ${FORMAT})`);
  expect(read('docs/PROTOCOL.md')).toContain(`\`version\` ${OLDEST_VERSION}`);
  expect(read('CHANGELOG.md')).toContain(`Protocol version ${PROTOCOL_VERSION}, data format ${FORMAT}.`);
});

test('the documents name files that there are', () => {
  const folders = ['.', 'src', 'test', 'src/client'];
  for (const document of [
    'README.md',
    'CONTRIBUTING.md',
    'docs/ARCHITECTURE.md',
    'docs/TESTING.md',
    'docs/LIBRARY.md',
    'docs/PROTOCOL.md',
  ]) {
    const named = [...read(document).matchAll(/`([\w./-]+\/[\w.-]+\.[jt]s)`/g)].map(([, file]) => file as string);
    const missing = named.filter((file) => !folders.some((folder) => existsSync(path.join(root, folder, file))));
    expect({ document, missing }).toEqual({ document, missing: [] });
  }
});
