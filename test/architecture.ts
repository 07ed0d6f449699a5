/**
 * Who may import what in src/. The linter cannot check this, because it does not tell an import of types from one that runs. It has the
 * other rules (biome.jsonc).
 */
import path from 'node:path';
import ts from 'typescript';

/** A file of src/: its path below it, with slashes, and its text. */
export interface SourceFile {
  readonly path: string;
  readonly text: string;
}

/** What a part may import of another: all of it, its types, or some files of it. A name that ends with a slash is a folder. */
type Grant = 'all' | 'types' | readonly string[];

/** The files of chat that define commands, texts and events, without the code that applies them. */
const WHAT_IS_SAID: readonly string[] = [
  'commands',
  'ids',
  'messages/text',
  'messages/events',
  'messages/event-kinds',
  'queries',
  'subscriptions',
  'limits',
  'state/digest',
  'log/log-id',
  'log/epochs',
  'messages/erasure',
  'messages/scrub',
  'messages/replies',
  'rooms/address',
  'rooms/sidebar-row',
  'refusals',
  'log/cluster',
  'notifications/notification-levels',
  'messages/attachments',
  'notifications/mentions',
  'messages/search-query',
  'messages/search-words',
  'features/settings',
  'notifications/quiet-hours',
  'people/display-names',
  'people/usernames',
  'features/profiles',
];
const NAMES_AND_SAID: readonly string[] = ['names', ...WHAT_IS_SAID];

/** The parts of the client that also run in a browser. */
const SHARED_CLIENT: readonly string[] = ['session/', 'model/', 'commands/', 'text/'];
/** Other parts may import the types of any file of a part of which they may import some files. */
const TYPES_COUNT: readonly string[] = ['balancer', 'web'];

/** The folders of src/, from the bottom. No import runs upward. */
export const LAYERS: readonly string[] = [
  'lib',
  'paxos',
  'chat',
  'protocol',
  'store',
  'config',
  'balancer',
  'server',
  'client',
  'web',
  'gateway',
  'monitor',
  'backup',
  'cli',
  'main.ts',
];

/** What each part may import of those below it. Anything else is not allowed; a part may always import itself. */
const MAY_IMPORT: Readonly<Record<string, Readonly<Record<string, Grant>>>> = {
  lib: {},
  paxos: { lib: 'all' },
  'lib/generated': {},
  chat: { lib: 'all', 'lib/generated': ['name-data'] },
  'protocol/wire': {
    lib: 'all',
    paxos: ['ballot', 'messages'],
    chat: [...WHAT_IS_SAID, 'features/push', 'features/people'],
  },
  'store/search': { lib: 'all', chat: NAMES_AND_SAID, 'store/history': ['block'] },
  'protocol/transport': { lib: 'all' },
  'store/journal': { lib: 'all', paxos: ['ballot', 'messages'] },
  // The limits of every part are made in one place, from one file.
  config: {
    lib: 'all',
    'protocol/wire': ['limits'],
    paxos: ['options'],
    chat: ['limits', 'access/access'],
    'protocol/transport': 'types',
  },
  'config/keys': { lib: 'all', config: 'all', 'protocol/wire': 'types', 'protocol/transport': ['security'] },
  'store/history': { lib: 'all', chat: WHAT_IS_SAID, 'store/journal': ['storage', 'file-tasks'] },
  balancer: {
    lib: 'all',
    'protocol/wire': ['frames', 'frame-rate', 'bundles'],
    'protocol/transport': 'types',
    config: ['balancer-limits', 'schema'],
  },
  'store/data-folder': {
    lib: 'all',
    paxos: ['ballot'],
    chat: 'all',
    'protocol/wire': 'all',
    'store/history': 'all',
    'store/journal': ['storage', 'file-tasks'],
  },
  server: {
    lib: 'all',
    'store/data-folder': 'all',
    paxos: 'all',
    chat: 'all',
    'protocol/wire': 'all',
    'store/history': 'all',
    'store/search': ['tasks'],
    'protocol/transport': 'types',
    'store/journal': ['storage', 'file-tasks'],
    config: 'types',
  },
  // A client may not know how the state machine works, but what a name and a text may be.
  client: {
    'lib/generated': 'all',
    lib: 'all',
    'protocol/wire': 'all',
    paxos: ['ballot'],
    'protocol/transport': 'types',
    config: ['preferences', 'client-limits'],
    chat: NAMES_AND_SAID,
  },
  // Each of a gateway's people is a client. What gateways share knows no protocol, and IRC and the web do not know each other.
  gateway: {
    lib: 'all',
    config: 'types',
    client: ['session/chat-session', 'session/client', 'session/invitations', 'session/balancers'],
    chat: ['names'],
    'config/keys': ['token'],
    'protocol/wire': 'types',
  },
  'gateway/multiplexer': {
    lib: 'all',
    config: 'types',
    client: ['session/session', 'session/retry', 'session/balancers'],
    'protocol/wire': ['frames', 'frame-rate', 'client', 'proof', 'relay'],
    'protocol/transport': 'types',
  },
  'gateway/sign-in': {
    lib: 'all',
    config: ['problems', 'provider-presets', 'schema'],
    'protocol/wire': ['sign-in'],
    chat: ['limits', 'messages/text'],
    client: 'types',
    gateway: 'all',
    'gateway/http': 'all',
  },
  'gateway/slack': {
    lib: 'all',
    'lib/generated': ['slack-emoji-names'],
    chat: [...NAMES_AND_SAID, 'people/people'],
    config: ['client-limits'],
    client: ['session/', 'text/', 'commands/history-location'],
    'client/library': ['arguments'],
    gateway: 'all',
    'gateway/http': 'all',
    'gateway/webhooks': 'all',
  },
  'gateway/push': {
    lib: 'all',
    client: ['session/', 'text/notifications'],
    chat: ['messages/events'],
    'protocol/wire': ['pushes'],
  },
  'gateway/irc': {
    lib: 'all',
    gateway: 'all',
    'gateway/push': ['web-message'],
    client: ['session/chat-session', 'commands/devices', 'commands/input', 'text/'],
    'protocol/wire': 'types',
    chat: [...NAMES_AND_SAID, 'features/'],
  },
  'gateway/http': {
    lib: 'all',
    config: 'types',
    gateway: 'all',
    client: ['session/', 'commands/'],
    chat: [
      'messages/attachments',
      'commands',
      'messages/event-kinds',
      'features/pictures',
      'limits',
      'notifications/notified',
      'people/people',
      'queries',
      'messages/replies',
      'rooms/address',
      'rooms/sidebar-row',
    ],
    'config/keys': ['token'],
    'gateway/webhooks': 'all',
    'gateway/slack': ['errors', 'service'],
    'protocol/wire': ['client', 'frames', 'greeting', 'proof', 'ticket'],
    'protocol/transport': 'types',
  },
  web: {
    lib: 'all',
    'protocol/wire': ['sign-in', 'greeting', 'proof', 'ticket'],
    client: SHARED_CLIENT,
    chat: [
      'names',
      'ids',
      'commands',
      'notifications/notification-levels',
      'limits',
      'messages/attachments',
      'queries',
      'messages/replies',
      'people/display-names',
      'notifications/quiet-hours',
      'features/profiles',
      'rooms/address',
    ],
    config: ['preferences', 'client-limits'],
    'lib/generated': ['emoji-names', 'emoji-groups'],
    'protocol/transport': 'types',
  },
  // Looks at the other parts from outside.
  monitor: {
    lib: 'all',
    'protocol/wire': ['client', 'frames'],
    'config/keys': ['holders', 'public-keys'],
    client: ['text/cluster'],
    chat: ['log/log-id', 'features/alerts'],
    config: ['schema'],
    'protocol/transport': ['lookup', 'names', 'security', 'transport'],
    server: 'types',
    balancer: 'types',
  },
  backup: {
    lib: 'all',
    paxos: ['ballot'],
    chat: 'all',
    'protocol/wire': 'all',
    'store/history': 'all',
    'store/journal': 'all',
    'protocol/transport': 'types',
    config: ['json', 'problems'],
    'gateway/irc': ['text'],
    'store/data-folder': 'all',
    server: ['reports/backup-requests', 'peers/peer-requests', 'round-error'],
  },
  'gateway/webhooks': {
    lib: ['format'],
    gateway: ['http-error'],
    chat: ['messages/text', 'notifications/mentions'],
    client: ['text/emoji', 'text/folding', 'text/markdown', 'text/sanitize'],
  },
  'backup/import': {
    lib: 'all',
    'gateway/webhooks': ['slack-message'],
    chat: 'all',
    'store/history': 'all',
    backup: 'all',
    'store/journal': ['file-tasks'],
    config: ['problems'],
    'store/data-folder': 'types',
    'gateway/irc': ['text'],
    client: ['text/emoji', 'session/photo-location', 'session/invitations', 'commands/history-location'],
    'protocol/wire': ['frames', 'proof'],
  },
  cli: {
    backup: 'all',
    'backup/import': 'all',
    lib: 'all',
    monitor: 'all',
    gateway: 'all',
    'gateway/irc': 'all',
    'gateway/http': 'all',
    'gateway/push': 'all',
    'gateway/multiplexer': 'all',
    'gateway/sign-in': 'all',
    'gateway/slack': ['ids'],
    'store/data-folder': 'all',
    config: 'all',
    'config/keys': 'all',
    'protocol/wire': 'all',
    paxos: ['ballot'],
    'store/history': 'all',
    'protocol/transport': 'all',
    'store/journal': 'all',
    server: 'all',
    'store/search': ['thread'],
    balancer: 'all',
    client: 'all',
    'client/library': ['transport', 'connect', 'chat'],
    chat: NAMES_AND_SAID,
  },
  // What other programs import.
  'client/library': {
    lib: 'all',
    config: ['limits', 'client-limits', 'problems'],
    'config/keys': ['identity', 'key-file', 'known-addresses', 'token'],
    'protocol/transport': ['zeromq'],
    client: ['session/'],
    chat: NAMES_AND_SAID,
  },
  'main.ts': { cli: 'all', lib: 'all' },
};

/** Each third-party package has one home. */
const HOMES: Readonly<Record<string, readonly string[]>> = {
  zeromq: ['protocol/transport/'],
  uqr: ['cli/chat/invite.ts', 'web/dialogs/secret.tsx'],
  'node-sqlite3-wasm': ['store/search/database.ts'],
  msgpackr: ['protocol/wire/'],
  'fs-native-extensions': ['store/journal/'],
  yauzl: ['backup/import/archive.ts'],
  zod: ['config/', 'backup/'],
  'neo-blessed': ['client/terminal/'],
  'string-width': ['client/terminal/'],
  'markdown-it': ['client/text/markdown.ts'],
  preact: ['web/'],
  'highlight.js/': ['web/view/highlighter.tsx'],
  'preact/hooks': ['web/'],
  '@noble/hashes/sha2.js': ['web/'],
  'prom-client': ['monitor/endpoint.ts'],
  'web-push': ['gateway/push/deliver.ts'],
  ws: ['gateway/websockets.ts', 'client/library/transport.ts'],
  hono: ['gateway/http/', 'gateway/sign-in/', 'gateway/slack/'],
  'openid-client': ['gateway/sign-in/provider.ts'],
  '@hono/node-server': ['gateway/http/'],
  '@hono/node-server/utils/response': ['gateway/http/'],
  '@fastify/busboy': ['gateway/http/'],
  commander: ['cli/', 'main.ts'],
};

/** One line for each rule that the file violates. */
export function violationsOf(file: SourceFile): readonly string[] {
  const found = importsOfFile(file).flatMap((one) => [...layering(file, one), ...packages(file, one)]);
  return found.map((what) => `${file.path}: ${what}`);
}

function isIn(file: Pick<SourceFile, 'path'>, places: readonly string[]): boolean {
  return places.some((place) => file.path === place || (place.endsWith('/') && file.path.startsWith(place)));
}

// ---- Imports ------------------------------------------------------------------------------------------------------

interface Import {
  readonly from: string;
  readonly typesOnly: boolean;
}

/** Several rules need the imports of a file, and parsing it is slow. */
const knownImports = new WeakMap<SourceFile, readonly Import[]>();

function importsOfFile(file: SourceFile): readonly Import[] {
  const imports = knownImports.get(file) ?? importsOf(parse(file));
  knownImports.set(file, imports);
  return imports;
}

function parse({ path: name, text }: SourceFile): ts.SourceFile {
  return ts.createSourceFile(
    name,
    text,
    { languageVersion: ts.ScriptTarget.ES2022, jsDocParsingMode: ts.JSDocParsingMode.ParseNone },
    true,
  );
}

function importsOf(node: ts.Node, found: Import[] = []): readonly Import[] {
  if (ts.isImportDeclaration(node)) {
    found.push({ from: literal(node.moduleSpecifier), typesOnly: importsTypes(node.importClause) });
  } else if (ts.isExportDeclaration(node) && node.moduleSpecifier) {
    found.push({ from: literal(node.moduleSpecifier), typesOnly: node.isTypeOnly });
  } else if (ts.isExternalModuleReference(node)) {
    found.push({ from: literal(node.expression), typesOnly: false });
  } else if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)) {
    found.push({ from: literal(node.argument.literal), typesOnly: true });
  } else if (ts.isCallExpression(node) && ['import', 'require'].includes(node.expression.getText())) {
    const [from] = node.arguments;
    if (from) found.push({ from: literal(from), typesOnly: false });
  }
  ts.forEachChild(node, (child) => void importsOf(child, found));
  return found;
}

function literal(node: ts.Node): string {
  return ts.isStringLiteralLike(node) ? node.text : node.getText();
}

function importsTypes(clause: ts.ImportClause | undefined): boolean {
  if (!clause || clause.isTypeOnly) return clause !== undefined;
  const names = clause.namedBindings;
  return !clause.name && !!names && ts.isNamedImports(names) && names.elements.every((name) => name.isTypeOnly);
}

/** The path below src/ of what a relative import names, without its ending. */
function target(file: SourceFile, from: string): string {
  return path.posix.join(path.posix.dirname(file.path), from);
}

/** The part that a path is in, and the path below it. A folder inside of a part is a part of its own if it has rules. */
function partOf(name: string): readonly [string, string] {
  const names = name.split('/');
  const depth = names.slice(0, 2).join('/') in MAY_IMPORT ? 2 : 1;
  return [names.slice(0, depth).join('/'), names.slice(depth).join('/')];
}

function layering(file: SourceFile, { from, typesOnly }: Import): readonly string[] {
  if (!from.startsWith('.')) return [];
  const [part] = partOf(file.path);
  const [other, rest] = partOf(target(file, from));
  const layerOf = (name: string) => LAYERS.indexOf(name.replace(/\/.*/, ''));
  if (layerOf(other) > layerOf(part)) return [`${part} may not import ${other}, which is above it (${from})`];
  if (other === part) return part === 'client' ? sharedClient(file, rest, from) : [];
  const grant = MAY_IMPORT[part]?.[other];
  if (grant === undefined) return [`${part} may not import ${other} (${from})`];
  if (grant === 'all' || (typesOnly && (grant === 'types' || !TYPES_COUNT.includes(part)))) return [];
  if (grant === 'types') return [`${part} may import only types of ${other} (${from})`];
  return isIn({ path: rest }, grant) ? [] : [`${part} may import only ${grant.join(', ')} of ${other} (${from})`];
}

function sharedClient(file: SourceFile, imported: string, from: string): readonly string[] {
  const isShared = (name: string) => isIn({ path: name }, SHARED_CLIENT);
  return isShared(partOf(file.path)[1]) && !isShared(imported)
    ? [`what the web app shares may not import ${from}`]
    : [];
}

function packages(file: SourceFile, { from }: Import): readonly string[] {
  if (from.startsWith('.') || from.startsWith('node:') || from.startsWith('#')) return [];
  const homes = HOMES[from] ?? HOMES[from.replace(/\/.*/, '/')];
  if (!homes) return [`${from} is no package of this project's`];
  return isIn(file, homes) ? [] : [`${from} lives in ${homes.join(' and ')}`];
}

/** The packages that are loaded with a file, by itself or by what it imports. */
export function packagesBehind(start: string, files: readonly SourceFile[]): ReadonlySet<string> {
  const byPath = new Map(files.map((file) => [file.path, file]));
  const found = new Set<string>();
  const visited = new Set<string>();
  const visit = (name: string) => {
    const file = byPath.get(name);
    if (!file || visited.has(name)) return;
    visited.add(name);
    for (const { from, typesOnly } of importsOfFile(file)) {
      if (typesOnly) continue;
      if (!from.startsWith('.')) found.add(from);
      else for (const ending of ['.ts', '/index.ts']) visit(target(file, from) + ending);
    }
  };
  visit(start);
  return found;
}

/** The import cycles among these files, each as `a.ts → b.ts → a.ts`. Imports of types count. */
export function cyclesAmong(files: readonly SourceFile[]): readonly string[] {
  const byPath = new Map(files.map((file) => [file.path, file]));
  const cycles: string[] = [];
  const done = new Set<string>();
  const visit = (name: string, trail: readonly string[]) => {
    const file = byPath.get(name);
    if (!file || done.has(name)) return;
    if (trail.includes(name)) return void cycles.push([...trail.slice(trail.indexOf(name)), name].join(' → '));
    for (const { from } of importsOfFile(file)) {
      if (from.startsWith('.'))
        for (const ending of ['.ts', '/index.ts']) visit(target(file, from) + ending, [...trail, name]);
    }
    done.add(name);
  };
  for (const name of byPath.keys()) visit(name, []);
  return cycles;
}
