/** The documents agree with the code: generated tables are current, hand-written ones are complete, and all links resolve. */

import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import Ajv from 'ajv';
import { z } from 'zod';
import { parseJsonInput } from '../../src/client/commands/input';
import { clusterSchema } from '../../src/config/schema';
import { OPERATIONS } from '../../src/gateway/api/operations';
import { EXIT } from '../../src/lib/exit';
import { ClientRequest, ServerMessage } from '../../src/protocol/wire/client';
import { FromClient, OLDEST_VERSION, PROTOCOL_VERSION, ToClient } from '../../src/protocol/wire/frames';
import { FORMAT } from '../../src/store/journal/folder';
import { ChatRecord, readRecords } from '../../src/tools/export/records';
import { tableOf, tableOfKinds } from '../support/described';
import { LAYERS } from './architecture';
import * as references from './references';

const { filesIn, read, root } = references;
const DOCUMENTS = ['README.md', 'CONTRIBUTING.md', 'CHANGELOG.md', ...filesIn('docs', '.md')];

/** The messages with which a client opens a session, posts and reads. The protocol reference describes only these. */
const BASIC_MESSAGES = [
  ...['greet', 'open', 'submit', 'read', 'history', 'query'],
  ...['challenge', 'welcome', 'refused', 'acks', 'failed', 'deliver', 'page', 'answer', 'error', 'state', 'slowed'],
];

/**
 * The generated tables in the documentation. Each entry has the document, the name in the marker comment above the table, and a function
 * that takes the table's current text and returns the correct text.
 */
const GENERATED: readonly (readonly [string, string, (present: string) => string])[] = [
  ['reference/commands', 'slash commands', references.slashCommands],
  ['reference/commands', 'keys', references.keys],
  ['reference/command-line', 'command line', references.commandLineCommands],
  ['reference/command-line', 'common options', references.commonOptions],
  ['reference/settings', 'numeric settings', references.numericSettings],
  ['reference/limits', 'limits', references.limits],
  ['reference/http-api', 'operations', references.operations],
  ['reference/http-api', 'other operations', references.otherOperations],
  ['adr/README', 'decisions', references.decisions],
  ['reference/protocol', 'routing frames from a client', () => tableOf(FromClient)],
  ['reference/protocol', 'routing frames to a client', () => tableOf(ToClient)],
  ['reference/protocol', 'requests', () => tableOf(ClientRequest, BASIC_MESSAGES)],
  ['reference/protocol', 'messages to a client', () => tableOf(ServerMessage, BASIC_MESSAGES)],
  ['reference/protocol', 'kinds of events', () => tableOfKinds()],
];

test.each(GENERATED)(
  'the generated table in docs/%s.md (%s) matches the code; run with SYNOD_REWRITE=1 to update it',
  (name, table, generate) => {
    const file = `docs/${name}.md`;
    const marker = `<!-- generated: ${table} -->`;
    const [before, after] = read(file).split(marker);
    if (after === undefined) throw new Error(`${file} lacks ${marker}`);
    const present = /^\n(\n[|-].*)+/.exec(after)?.[0] ?? '';
    const right = generate(present.trim()).trim();
    if (process.env.SYNOD_REWRITE)
      writeFileSync(path.join(root, file), `${before}${marker}\n\n${right}${after.slice(present.length)}`);
    else expect(present.trim()).toBe(right);
  },
);

/** Events that only the terminal window receives, and that `--json` does not print. */
const NOT_PRINTED = ['sidebar-rows', 'typing', 'upload', 'sent', 'restored', 'cancelled'];

test('docs/reference/json.md lists exactly the differences between the input types of --json and the operations of the HTTP API', () => {
  const { action } = parseJsonInput('{"type":"?"}', 'lobby');
  const allowed = 'message' in action ? action.message.split('allowed: ')[1]?.split(', ') : undefined;
  expect(allowed?.length).toBeGreaterThan(10);
  const part = read('docs/reference/json.md').split('\n## ')[1];
  const operations = OPERATIONS.map(({ name }) => name);
  const exceptions = /except for\s(.*)/.exec(part ?? '')?.[1]?.match(/(?<=`)[\w-]+(?=`)/g);
  expect(exceptions).toEqual(operations.filter((name) => !allowed?.includes(name)));
  for (const type of allowed ?? []) if (!operations.includes(type)) expect(part).toContain(`\`${type}\``);
});

test('docs/reference/json.md has each type of event', () => {
  const types = [...read('src/client/session/events.ts').matchAll(/^ {2}readonly type: '([a-z-]+)'/gm)].map(
    ([, type]) => type as string,
  );
  expect(types.length).toBeGreaterThan(15);
  const part = read('docs/reference/json.md').split('## Events')[1];
  for (const type of types) if (!NOT_PRINTED.includes(type)) expect(part).toContain(`\`${type}\``);
});

test('docs/reference/export.md has each field of each record, and an example that can be read', () => {
  const lines = read('docs/reference/export.md').split('\n');
  for (const { type, ...fields } of ChatRecord.options.map(({ shape }) => shape)) {
    const row = lines.find((line) => line.startsWith(`| \`${type.value}\``));
    for (const field of Object.keys(fields)) expect(row).toContain(`\`${field}\``);
  }
  const example = lines.filter((line) => line.startsWith('{'));
  expect([...readRecords('the example', example)]).toHaveLength(3);
});

describe('docs/reference/settings.md', () => {
  interface Described {
    readonly properties?: Readonly<Record<string, Described>>;
    readonly items?: Described;
  }

  /** Lists the setting keys, such as `servers[].id`. `balancer` has the same keys as `balancers`, which the table does not repeat. */
  function keysOf({ properties, items }: Described, key = ''): readonly string[] {
    if (items?.properties) return keysOf(items, `${key}[]`);
    if (!properties || key === 'balancer') return [key];
    return Object.entries(properties).flatMap(([name, inner]) => keysOf(inner, key ? `${key}.${name}` : name));
  }

  test('lists exactly the keys that a configuration can have', () => {
    const tables = read('docs/reference/settings.md').split('## Environment variables')[0] ?? '';
    const listed = (tables.match(/^\| `[^|]*/gm) ?? []).flatMap((cell) => cell.match(/[\w$.[\]]+/g) ?? []);
    expect(listed.sort()).toEqual(keysOf(z.toJSONSchema(clusterSchema, { io: 'input' }) as Described).toSorted());
  });
});

describe('ops/cluster.schema.json', () => {
  const FILE = 'ops/cluster.schema.json';
  const EXAMPLE = JSON.parse(read('config/cluster-3.json'));

  /** Where a validator in its strict mode finds mistakes in a configuration, and of which kind. */
  function mistakesIn(config: unknown): readonly string[] {
    const validate = new Ajv({ strict: true }).compile(JSON.parse(read(FILE)));
    return validate(config) ? [] : (validate.errors ?? []).map((error) => `${error.instancePath}: ${error.keyword}`);
  }

  test('is current; SYNOD_REWRITE=1 writes it', () => {
    const right = `${JSON.stringify(references.clusterJsonSchema(), null, 2)}\n`;
    if (process.env.SYNOD_REWRITE) writeFileSync(path.join(root, FILE), right);
    else expect(read(FILE)).toBe(right);
  });

  test('gives the default and the description of a setting', () => {
    const { backup, limits, balancer } = JSON.parse(read(FILE)).properties;
    expect(backup.properties.keepDays).toMatchObject({ default: 7, description: expect.stringContaining('3650') });
    expect(limits.properties.rooms).toMatchObject({ default: 100_000, description: expect.stringContaining('rooms') });
    expect(balancer.properties.clients.description).toContain('clients');
  });

  test.each(filesIn('config', '.json'))('accepts %s, also with a reference to the schema', (file) => {
    const config = JSON.parse(read(file));
    expect([config, { $schema: './cluster.schema.json', ...config }].flatMap(mistakesIn)).toEqual([]);
  });

  test.each([
    [{ acess: 'open' }, ': additionalProperties'],
    [{ storage: 'tape' }, '/storage: enum'],
    [{ limits: { textBytes: 1 } }, '/limits/textBytes: minimum'],
    [{ gateway: { port: '6667' } }, '/gateway/port: type'],
    [{ backup: {} }, '/backup: required'],
    [{ backup: { to: '~/backup' } }, '/backup/to: pattern'],
  ])('refuses %j, as the program does', (wrong, mistake) => {
    expect(mistakesIn({ ...EXAMPLE, ...wrong })).toEqual([mistake]);
    expect(clusterSchema.safeParse({ ...EXAMPLE, ...wrong }).success).toBe(false);
  });
});

test('docs/reference/command-line.md has each exit status', () => {
  const part = read('docs/reference/command-line.md').split('## Exit statuses')[1];
  for (const status of Object.values(EXIT)) expect(part).toContain(`| ${status} |`);
});

test('the documents state the current protocol and data format versions', () => {
  const upgrade = read('docs/how-to/upgrade.md');
  expect(upgrade).toContain(`protocol (now ${PROTOCOL_VERSION})`);
  expect(upgrade).toContain(`data format (now ${FORMAT})`);
  expect(read('docs/reference/protocol.md')).toContain(`\`version\` ${OLDEST_VERSION}`);
  expect(read('CHANGELOG.md')).toContain(`Protocol version ${PROTOCOL_VERSION}, data format ${FORMAT}.`);
});

test('every file that the documents name exists', () => {
  const folders = ['.', 'src', 'test'];
  // Skip the changelog and the decision records, which also name files that no longer exist.
  for (const document of DOCUMENTS.filter((file) => !/^CHANGELOG|\/adr\//.test(file))) {
    const named = [...read(document).matchAll(/`([\w./-]+\/[\w.-]+\.[jt]s)`/g)].map(([, file]) => file as string);
    const missing = named.filter((file) => !folders.some((folder) => existsSync(path.join(root, folder, file))));
    expect({ document, missing }).toEqual({ document, missing: [] });
  }
});

describe("the README's claims", () => {
  const readme = read('README.md');

  test('each promise links to a test', () => {
    const promises = readme
      .split('## What it promises')[1]
      ?.split('\n## ')[0]
      ?.match(/^- .*(\n {2}.*)*/gm);
    expect(promises?.filter((promise) => !/\]\(test\/\S+\.test\.ts\)/.test(promise))).toEqual([]);
  });

  test("the testing guide's table quotes only what the README says, and names a test or benchmark in each row", () => {
    const rows = read('docs/how-to/test.md').match(/^\| ".*/gm) ?? [];
    const quotes = rows.flatMap((row) => row.match(/"[^"]+"/g) ?? []).map((quote) => quote.slice(1, -1));
    expect(quotes.filter((quote) => !readme.replace(/\s+/g, ' ').includes(quote))).toEqual([]);
    expect(rows.filter((row) => !/`(test|bench)\/\S+\.ts`/.test(row))).toEqual([]);
  });
});

test('the architecture document lists the folders in the order of their layers', () => {
  const listed = read('docs/explanation/architecture.md').match(/(?<=^\| `src\/)\w+/gm);
  expect([...(listed ?? []), 'main.ts']).toEqual(LAYERS);
});

test('every relative link leads to a file, and to a heading if it has an anchor', () => {
  const withoutBlocks = (file: string) => read(file).replace(/^ *```[\s\S]*?^ *```/gm, '');
  const anchorsOf = (file: string) =>
    (withoutBlocks(file).match(/(?<=^#+ ).*/gm) ?? []).map((heading) =>
      heading
        .toLowerCase()
        .replace(/[^\w -]/g, '')
        .replaceAll(' ', '-'),
    );
  const broken = DOCUMENTS.flatMap((document) =>
    (withoutBlocks(document).match(/(?<=\]\(|src=")[^)"\s]+/g) ?? [])
      .filter((link) => {
        if (/^\w+:/.test(link)) return false;
        const [target, anchor] = link.split('#');
        const file = target ? path.join(path.dirname(document), target) : document;
        return !existsSync(path.join(root, file)) || (anchor !== undefined && !anchorsOf(file).includes(anchor));
      })
      .map((link) => `${document}: ${link}`),
  );
  expect(broken).toEqual([]);
});

test('the code names only documents that exist', () => {
  const files = ['src', 'scripts', 'bench', 'ops'].flatMap((folder) =>
    ['.ts', '.js', '.conf'].flatMap((suffix) => filesIn(folder, suffix)),
  );
  const named = files.flatMap((file) => read(file).match(/docs\/[\w/-]+\.md/g) ?? []);
  expect(named.filter((file) => !existsSync(path.join(root, file)))).toEqual([]);
});

test('the code cites only decision records that exist', () => {
  const numbers = filesIn('docs/adr', '.md').map((file) => Number.parseInt(path.basename(file), 10));
  const cited = filesIn('src', '.ts').flatMap((file) => read(file).match(/(?<=ADR )\d+/g) ?? []);
  expect(cited.filter((number) => !numbers.includes(Number(number)))).toEqual([]);
});

test('each row of the table of disk faults quotes the titles of tests that exist', () => {
  const table = read('docs/explanation/safety.md').split('## Disk faults')[1]?.split('\n## ')[0] ?? '';
  const rows = table.match(/^\| .*/gm)?.slice(2) ?? [];
  const tests = filesIn('test', '.test.ts').map(read).join();
  const quotes = rows.map((row) =>
    Array.from(
      row
        .split('|')
        .at(-2)
        ?.matchAll(/"([^"]+)"/g) ?? [],
      ([, quote = '']) => quote,
    ),
  );
  expect([rows.length > 10, quotes.some(({ length }) => length === 0)]).toEqual([true, false]);
  expect(quotes.flat().filter((quote) => !tests.includes(quote))).toEqual([]);
});
