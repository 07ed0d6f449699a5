/**
 * Bundles the web app (src/web) into a folder, with a compressed copy of each file.
 * Usage: `node scripts/build-web.js FOLDER`
 *
 * The web app's first load has a size limit. Most of this file consists of esbuild plugins that remove code which the
 * browser never runs: unused parts of libraries, and the servers' parts of the modules that it shares with them.
 */
'use strict';
const { createHash } = require('node:crypto');
const { readdirSync, readFileSync, writeFileSync } = require('node:fs');
const path = require('node:path');
const { promisify } = require('node:util');
const { brotliCompress, gzipSync } = require('node:zlib');
const esbuild = require('esbuild');
const ts = require('typescript');
const { licencesOf } = require('./licences');

const page = path.join(__dirname, '../src/web');
const filesIn = (folder) => readdirSync(folder).map((name) => path.join(folder, name));

/** Drops imports of Node's modules. A shared module may have them for functions that the web app never calls. */
const withoutNode = {
  name: 'without Node',
  setup: (build) => build.onResolve({ filter: /^node:/ }, () => ({ external: true, sideEffects: false })),
};

/**
 * Stubs for the dependencies of markdown-it that messages do not need: HTML entities, link detection, URL encoding and
 * punycode.
 */
const UNUSED = {
  entities: 'export const decodeHTMLStrict = (text) => text;',
  'linkify-it': 'export class LinkifyIt {}',
  mdurl: 'export const [parse, format, encode, decode] = [];',
  'punycode.js': 'export default {};',
  // Use the browser's built-in Unicode categories instead of this package's tables.
  'uc.micro': String.raw`export const [P, S] = [/\p{P}/u, /\p{S}/u];`,
};
/** Matches the entries for unused rules in markdown-it's rule lists, where each rule's name precedes its function. */
const UNUSED_RULES =
  /(\[\s*"(?:table|code|hr|reference|html_block|l?heading|linkify|replacements|smartquotes|image|autolink|html_inline|entity|newline|escape|inline|strip_references|text_join)",\s*)[\w$.]+/g;
/** Matches markdown-it's presets other than `zero`, and those of its methods that Synod replaces or never calls. */
const UNUSED_MEMBERS =
  /^\t(?:(?:default|commonmark):|(?:validateLink|normalizeLink\w*|use|render\w*|parseInline|attr(?:Push|Set|Join))\(.*\)) \{\n[\s\S]*?^\t\},?/gm;
/** Matches the object of helper functions that markdown-it exposes to plugins. */
const PLUGIN_HELPERS = /(?<="utils",\s*)utils_exports/;
/** Matches the statements that expose markdown-it's classes to plugins. */
const PLUGIN_CLASSES = /^_defineProperty\(MarkdownIt, .*$/gm;
/** Matches the body of the class field emulation in markdown-it's compiled code. A plain assignment can replace it. */
const FIELD_DEFINITION = /(?<=^function _defineProperty\(e, r, t\) \{)[\s\S]*?(?=^\})/m;
/** Matches markdown-it's HTML renderer, which is unused because the web app draws the parsed tokens itself. */
const RENDERER = /^var default_rules = .*?^var Renderer = class \{.*?^\};/ms;
/**
 * Matches markdown-it's regular expressions for HTML. esbuild keeps them, as it cannot tell that they have no side
 * effects.
 */
const HTML_PATTERNS = /^var html_blocks_default = .*?(?=^function html_block\()/ms;
/**
 * Matches msgpackr's decoders for extension types, such as dates. They never run, as `scan` rejects these types first.
 */
const EXTENSION_DECODERS = /^currentExtensions\[0x\w+\] = .*\{\n[\s\S]*?^\};/gm;
/**
 * Matches msgpackr's encoders for dates, errors and regular expressions, which no frame contains, and its functions for
 * options that Synod does not use.
 */
const UNUSED_ENCODERS =
  /^\tpack\((?:date|error|regex),.*\n[\s\S]*?^\t\}|^function (?:writeExtBuffer|insertIds|writeBundles)\(.*\n[\s\S]*?^\}/gm;
/**
 * Matches the bodies of msgpackr's functions that read maps, records and extension types, and of the one that reads
 * several values. `scan` lets none of those through.
 */
const UNUSED_READERS =
  /(?<=^(?:function (?:createStructureReader|readMap|readExt|readKey)|const recordDefinition = )\(.*\{\n)[\s\S]*?(?=^\})|^\t(?:unpackMultiple|_mergeStructures)\(.*\n[\s\S]*?^\t\}/gm;
/**
 * Matches msgpackr's code for a decode that begins inside another, which only an extension can cause, and for the details of
 * its errors, which Synod does not read.
 */
const NESTED_DECODES_AND_ERROR_DETAILS =
  /(?<=^\tunpack\(source, options\) \{\n)\t\tif \(src\) \{\n[\s\S]*?^\t\t\}|(?<=let jsonView;\n)[\s\S]*?^\t\t\t\}$|^\t\tclassifyIncomplete\(error\);/gm;
/**
 * Matches msgpackr's functions that write an object as a record, which the option `useRecords: false` turns off, and the one
 * that lets a getter or an extension pack a value in the middle of another. A frame consists of plain arrays.
 */
const RECORD_WRITERS =
  /(?<=^\t\tconst writeRecord = this\.useRecords === false \? writePlainObject :)[\s\S]*?^\t\t\};|(?<=^\t\tconst (?:newRecord|insertNewRecord|writeStruct|rebuildTransitions|resetStructures|saveState) =)[\s\S]*?^\t\t\};/gm;
const withoutUnused = {
  name: 'without what is unused',
  setup: (build) => {
    const filter = new RegExp(`^(${Object.keys(UNUSED).join('|')})$`);
    build.onResolve({ filter }, ({ path: name }) => ({ path: name, namespace: 'unused' }));
    build.onLoad({ filter, namespace: 'unused' }, ({ path: name }) => ({ contents: UNUSED[name] }));
    build.onLoad({ filter: /markdown-it\.mjs$/ }, ({ path: file }) => ({
      contents: readFileSync(file, 'utf8')
        .replace(UNUSED_RULES, '$1undefined')
        .replace(RENDERER, 'class Renderer {}')
        .replace(UNUSED_MEMBERS, '')
        .replace(PLUGIN_HELPERS, 'undefined')
        .replace(PLUGIN_CLASSES, '')
        .replace(FIELD_DEFINITION, 'e[r] = t;')
        .replace(HTML_PATTERNS, ''),
    }));
    build.onLoad({ filter: /msgpackr\/unpack\.js$/ }, ({ path: file }) => ({
      contents: readFileSync(file, 'utf8')
        .replace(EXTENSION_DECODERS, '')
        .replace(UNUSED_READERS, '')
        .replace(NESTED_DECODES_AND_ERROR_DETAILS, ''),
    }));
    build.onLoad({ filter: /msgpackr\/pack\.js$/ }, ({ path: file }) => ({
      contents: readFileSync(file, 'utf8').replace(UNUSED_ENCODERS, '').replace(RECORD_WRITERS, ' undefined;'),
    }));
  },
};

/**
 * Matches a call that builds a schema. It is marked as pure, so that esbuild drops the schemas that only servers use.
 */
const SCHEMA_CALL =
  /(?<=[=:, ] |\()(union|flatListOf|record|nested|typed|checked|listOf|oneOf|textTo|textLike|optional|withDefault|rebuilt|converted|countTo|countFrom)\(/g;

/** Matches a constant's value that is a product of numbers and units of time. esbuild drops an unused constant only if it is a literal. */
const PRODUCT = /(?<=^(?:export )?const [A-Z_]+ = )(?:[\d_]+ \* )+(?:[\d_]+|MINUTE_MS|HOUR_MS|DAY_MS)(?=;$)/gm;
const UNITS = { MINUTE_MS: 60_000, HOUR_MS: 3_600_000, DAY_MS: 86_400_000 };
const multiply = (product) =>
  product.split(' * ').reduce((all, one) => all * (UNITS[one] ?? one.replaceAll('_', '')), 1);

/** Matches the schemas of the log entries that only servers write. Clients encode only the first kind, `Group` (a batch of commands). */
const ENTRIES_OF_SERVERS = /(?<=const Entry = union\(\s+Group,).*?(?=\n\);)/s;

/**
 * Matches the server-only properties whose values `withoutRules` has emptied, so that their names can be removed too.
 */
const EMPTIED_PROPERTIES =
  /\b(?:summary|advice|answer|scope|abridged|tables|triggers|access|timedWork):(?:undefined|\{\}),?/g;

/** Matches the advice that `--plain` and `--json` print for a command that only the chat window has. */
const PLAIN_ADVICE = /^ +onlyInWindow: '.*',$/gm;

/**
 * Removes the servers' code from the chat's features: command handlers, query handlers and tables. The web app needs
 * only the features' field definitions and texts.
 */
const withoutRules = {
  name: 'without the rules of the chat',
  setup: (build) =>
    build.onLoad({ filter: /src\/(chat|client\/commands|protocol\/wire)\/[\w/.-]+\.ts$/ }, ({ path: file }) => {
      let contents = readFileSync(file, 'utf8');
      const rules = rulesIn(ts.createSourceFile(file, contents, ts.ScriptTarget.Latest, true));
      for (const rule of rules.reverse())
        contents = `${contents.slice(0, rule.pos)}${replacementOf(rule)}${contents.slice(rule.end)}`;
      return {
        contents: contents
          .replaceAll(/\.publish\(undefined,?\s*\)/g, '')
          .replace(ENTRIES_OF_SERVERS, '')
          .replace(EMPTIED_PROPERTIES, '')
          .replace(PLAIN_ADVICE, '')
          .replace(PRODUCT, multiply)
          .replace(SCHEMA_CALL, '/* @__PURE__ */ $&'),
        loader: 'ts',
      };
    }),
};

/**
 * Empties the schemas of messages that only gateways exchange with servers. They stay in their unions, whose order
 * gives the wire numbers.
 */
const withoutGatewayMessages = {
  name: 'without the messages of gateways',
  setup: (build) =>
    build.onLoad({ filter: /src\/protocol\/wire\/(relay|outbox|outbox-of-0\.5)\.ts$/ }, ({ path: file }) => {
      const messages = readFileSync(file, 'utf8').match(/^export const \w+ = typed\('\w+'/gm);
      return {
        contents: `import { typed } from '../../lib/schema'; ${messages.map((one) => `${one}, {});`).join('')}`,
      };
    }),
};

/** The properties of `query(…)` and `feature(…)` declarations that the web app never reads. */
const SERVER_ONLY = new Map([
  ['query', ['summary', 'advice', 'answer', 'scans', 'scope', 'abridged']],
  ['feature', ['tables', 'triggers', 'access', 'timedWork']],
]);

const SERVER_CONSTANTS = [
  // Only servers check permissions and build refusals. The web app receives each refusal's code and text from them.
  ...['REFUSAL_TEXTS', 'CODES', 'Refusal'],
  ...['GUEST_COMMANDS', 'GUEST_QUERIES', 'WEBHOOK_COMMANDS', 'WEBHOOK_QUERIES'],
  ...['ACCOUNT_COMMANDS', 'CREDENTIAL_COMMANDS'],
  // The layouts of the replicated state, and the forms of `--json` input.
  ...['RoomFields', 'Marks', 'JoinLink', 'PersonalSettings', 'ContactMethod', 'Pager', 'ServerUrl'],
  ...[
    'Contact',
    'QueuedNotification',
    'QueueEntry',
    'NEW_NOTIFICATION',
    'NOTIFIED_MESSAGE',
    'TransactionalMail',
    'MailService',
  ],
  ...['ChatLimits', 'PresentLimits', 'FIRST_LIMITS', 'CHAT_BOUNDS', 'BLANK_CREDENTIAL', 'JSON_FORMS'],
  // Parts of reports, log entries and the HTTP API, which only servers and gateways use.
  ...['BackupHealth', 'AnnounceAlerts', 'MEMBERS_KIND', 'HOST_ADMIN', 'PUBLIC_QUERIES'],
  ...['PUBLIC_COMMANDS', 'CHANNELS', 'CHANNEL_NAMES', 'NOTICE_SENDER', 'Open'],
  // Constants that the web app does not use. Their values are computed, so esbuild cannot tell that they are unused.
  ...['NAME_CHARACTERS', 'LONG_WORD', 'PageRecipients', 'FOLLOW_UP_MS', 'SEARCHED', 'WITH_ERASED_TEXT', 'BOTS_JSON'],
  ...['MAIL_TEST_RESULTS', 'MAX_METHODS_OF_ONE', 'PUSH_FAILURES', 'BURST', 'AUTHOR', 'EDIT_COMMAND'],
  ...['FIRST_ENTRIES', 'EVICTED_PART', 'HASH_RANGE', 'ONGOING', 'ANY_NUMBER', 'Padding'],
  // The web app shows a timeline in a dialog, which loads the wording on demand.
  ...['timelineLines', 'Timeline', 'TimelineEntry'],
  // What gateways and servers tell each other about notifications and outages.
  ...[
    'StandbyMethod',
    'StandbyPerson',
    'StandbyLevel',
    'StandbyWebhook',
    'STANDBY_LIST',
    'GapAlert',
    'GAP_REPORT',
    'Gap',
  ],
  ...['TIMING', 'HANDOVER_PLAN', 'Override', 'Schedule', 'ExtendSchedule', 'RESOLVED'],
  ...['HostName', 'NotificationKind', 'MAX_ON_CALL'],
];

/** The properties of a row of `PAGER_SERVICES` that the web app reads. The `pagers` query gives it everything else. */
const PAGER_PROPERTIES = ['title', 'addressName', 'canMakeUpAddress'];

/**
 * Returns the source text that replaces a removed server-only expression: usually `undefined`. An object literal, and the fields of a
 * gateway command in any form, are replaced with `{}`, because the remaining code expects an object.
 */
function replacementOf(rule) {
  if (rule.parent.name?.text === 'PAGER_SERVICE_ROWS') return pagerServicesOf(rule.expression);
  if (isGatewayQuery(rule.parent)) return '{ row: {}, isForGateways: true }';
  const isFields = rule.parent.expression?.text === 'gatewayCommand' && rule === rule.parent.arguments[1];
  return isFields || ts.isObjectLiteralExpression(rule) ? '{}' : 'undefined';
}

function pagerServicesOf(table) {
  const rows = table.properties.map(({ name, initializer }) => {
    const kept = initializer.properties.filter((one) => PAGER_PROPERTIES.includes(one.name.text));
    return `${name.getText()}: { ${kept.map((one) => one.getText())} }`;
  });
  return `{ ${rows} }`;
}

function isGatewayQuery(node) {
  const isQuery = ts.isCallExpression(node) && node.expression.text === 'query';
  return isQuery && node.arguments.at(-1).properties.some(({ name }) => name?.text === 'isForGateways');
}

/** Finds the expressions that the web app does not need, such as each command's handler, in source order. */
function rulesIn(node) {
  if (ts.isVariableDeclaration(node) && SERVER_CONSTANTS.includes(node.name.text)) return [node.initializer];
  if (ts.isVariableDeclaration(node) && node.name.text === 'PAGER_SERVICE_ROWS') return [node.initializer];
  const name = ts.isCallExpression(node) && node.expression.text;
  // A client sends `pushed` as its `PLACEHOLDER`, so that command keeps its fields.
  if (name === 'gatewayCommand' && node.arguments[0].text === 'pushed') return [node.arguments[2]];
  if (name === 'gatewayCommand' || isGatewayQuery(node)) return node.arguments.slice(1);
  if (/^(\w+C|c)ommand$/.test(name) && node.arguments.length === 3 && ts.isArrowFunction(node.arguments[2]))
    return [node.arguments[2]];
  if (name === 'roomChange') return [node.arguments[2]];
  // The web app keeps no tables, and reads no `--json` input.
  if (['table', 'singleRow', 'jsonForm'].includes(name)) return [node];
  if (ts.isCallExpression(node) && node.expression.name?.text === 'publish')
    return [...rulesIn(node.expression), node.arguments[0]];
  // The web app shows the pagers in a dialog, and never prints them.
  const isNeverPrinted = (key) => key === 'format' && node.arguments[0].text === 'pagers';
  if (SERVER_ONLY.has(name))
    return node.arguments
      .at(-1)
      .properties.flatMap(({ name: key, initializer }) =>
        initializer && (SERVER_ONLY.get(name).includes(key.text) || isNeverPrinted(key.text)) ? [initializer] : [],
      );
  const found = [];
  node.forEachChild((child) => void found.push(...rulesIn(child)));
  return found;
}

/**
 * An esbuild plugin that makes each lazily loaded module import the entry point. Without it, esbuild would split the code of the first page
 * load into several chunks, by which lazy modules share it. With it, all that code is in one file, which compresses better.
 */
const oneFirstPart = {
  name: 'one part for the first load',
  setup: (build) => {
    build.onResolve({ filter: /^\./ }, ({ kind, path: name, resolveDir }) =>
      kind === 'dynamic-import'
        ? { path: path.relative(page, path.join(resolveDir, name)), namespace: 'lazy' }
        : undefined,
    );
    build.onLoad({ filter: /./, namespace: 'lazy' }, ({ path: name }) => ({
      contents: `import './main'; export * from './${name}';`,
      resolveDir: page,
    }));
  },
};

/** An esbuild plugin that imports a style sheet as its minified text, so that a lazily loaded module carries its own styles. */
const stylesAsText = {
  name: 'styles as text',
  setup: (build) =>
    build.onLoad({ filter: /styles\/(dialogs|cards|on-call)\.css$/ }, async ({ path: file }) => {
      const { code } = await esbuild.transform(readFileSync(file), { loader: 'css', minify: true });
      return { contents: code, loader: 'text' };
    }),
};

const COMMON = { bundle: true, metafile: true, minify: true, charset: 'utf8', target: 'es2022' };

/**
 * Builds the web app. Each module that is loaded with `import()` becomes a separate file, as does the code that they
 * share.
 */
async function buildWebApp(outdir) {
  const { metafile } = await esbuild.build({
    ...COMMON,
    entryPoints: [path.join(page, 'main.tsx'), ...filesIn(path.join(page, 'static'))],
    entryNames: '[name]',
    chunkNames: 'part-[hash]',
    format: 'esm',
    splitting: true,
    loader: { '.html': 'copy', '.svg': 'copy', '.png': 'copy', '.json': 'copy' },
    plugins: [withoutNode, withoutUnused, withoutGatewayMessages, withoutRules, oneFirstPart, stylesAsText],
    // With this hint, Chromium compiles everything on another thread while it loads.
    banner: { js: '//# allFunctionsCalledOnLoad' },
    outdir,
  });
  const outputs = Object.entries(metafile.outputs);
  const missing = outputs.flatMap(([, { imports }]) => imports.filter((one) => one.external).map((one) => one.path));
  if (missing.length > 0) throw new Error(`the web app uses ${missing.join(', ')}, which it does not have`);
  const [, main] = outputs.find(([file]) => path.basename(file) === 'main.js');
  preload(outdir, main.imports);
  const standalone = ['theme.ts', 'syntax-worker.ts'].map((name) => path.join(page, name));
  const others = await esbuild.build({ ...COMMON, entryPoints: standalone, outdir });
  await buildWorker(outdir);
  await Promise.all(
    filesIn(outdir)
      .filter((file) => !file.endsWith('.png'))
      .map(compress),
  );
  writeFileSync(
    path.join(outdir, 'LICENSES.txt'),
    licencesOf(Object.keys({ ...metafile.inputs, ...others.metafile.inputs })),
  );
}

/** Adds preload links to index.html, so that the browser requests all scripts of the first load at once. */
function preload(outdir, imports) {
  const index = path.join(outdir, 'index.html');
  const links = imports
    .filter(({ kind }) => kind === 'import-statement')
    .map((part) => `  <link rel="modulepreload" href="${path.basename(part.path)}">\n  `);
  writeFileSync(index, readFileSync(index, 'utf8').replace('</head>', `${links.join('')}</head>`));
}

/**
 * Builds the service worker, with a hash of the web app in it, because a browser updates a worker only if its text
 * changes.
 */
function buildWorker(outdir) {
  const hash = createHash('sha256');
  for (const file of filesIn(outdir)) hash.update(readFileSync(file));
  const files = readdirSync(outdir).map((name) => name.replace('index.html', ''));
  return esbuild.build({
    ...COMMON,
    entryPoints: [path.join(page, 'worker/main.ts')],
    define: { WEB_APP: JSON.stringify({ version: hash.digest('base64url'), files }) },
    plugins: [withoutNode],
    outfile: path.join(outdir, 'service-worker.js'),
  });
}

async function compress(file) {
  const content = readFileSync(file);
  writeFileSync(`${file}.br`, await promisify(brotliCompress)(content));
  writeFileSync(`${file}.gzip`, gzipSync(content, { level: 9 }));
}

void buildWebApp(process.argv[2]);
