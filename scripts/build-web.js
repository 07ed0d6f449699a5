/** Bundles the web app (src/web) into a folder, each file also compressed. `node scripts/build-web.js FOLDER` */
'use strict';
const { createHash } = require('node:crypto');
const { readdirSync, readFileSync, writeFileSync } = require('node:fs');
const path = require('node:path');
const { promisify } = require('node:util');
const { brotliCompress, gzipSync } = require('node:zlib');
const esbuild = require('esbuild');
const ts = require('typescript');

const page = path.join(__dirname, '../src/web');
const filesIn = (folder) => readdirSync(folder).map((name) => path.join(folder, name));

/** A shared module may import Node for functions that the web app does not call. Such an import is left out. */
const withoutNode = {
  name: 'without Node',
  setup: (build) => build.onResolve({ filter: /^node:/ }, () => ({ external: true, sideEffects: false })),
};

/** What the Markdown parser would bring, and messages do not use: all HTML entities, its own ways to find and write links, and punycode. */
const UNUSED = {
  entities: 'export const decodeHTMLStrict = (text) => text;',
  'linkify-it': 'export class LinkifyIt {}',
  mdurl: 'export const [parse, format, encode, decode] = [];',
  'punycode.js': 'export default {};',
  // Browsers have these Unicode categories built in.
  'uc.micro': String.raw`export const [P, S] = [/\p{P}/u, /\p{S}/u];`,
};
/** Nor do they use these of its rules. In its lists, each name comes before its function. */
const UNUSED_RULES =
  /(\[\s*"(?:table|code|hr|reference|html_block|l?heading|linkify|replacements|smartquotes|image|autolink|html_inline|entity|newline|escape|inline|strip_references|text_join)",\s*)[\w$.]+/g;
/** Its presets other than `zero`, and the methods that messages replace or never call. */
const UNUSED_MEMBERS =
  /^\t(?:(?:default|commonmark):|(?:validateLink|normalizeLink\w*|use|render\w*|parseInline|attr(?:Push|Set|Join))\(.*\)) \{\n[\s\S]*?^\t\},?/gm;
/** The helpers that it offers to plugins. */
const PLUGIN_HELPERS = /(?<="utils",\s*)utils_exports/;
/** Its compiler's emulation of class fields, for which an assignment is enough here. */
const FIELD_DEFINITION = /(?<=^function _defineProperty\(e, r, t\) \{)[\s\S]*?(?=^\})/m;
/** The parser's HTML renderer. The web app draws the tokens itself. */
const RENDERER = /\/\/#region src\/renderer\.ts.*?\/\/#endregion/s;
/** The patterns by which the parser would recognize HTML. A bundler cannot tell that making them has no side effects. */
const HTML_PATTERNS = /\/\/#region src\/(common\/html_(blocks|re)|rules_block\/html_block)\.ts.*?\/\/#endregion/gs;
/** How msgpackr decodes extension types, such as dates. `scan` refuses these types first. */
const EXTENSION_DECODERS = /^currentExtensions\[0x\w+\] = .*\{\n[\s\S]*?^\};/gm;
/** How it encodes dates, errors and patterns, which no frame has, and what only the options that we leave off would call. */
const UNUSED_ENCODERS =
  /^\tpack\((?:date|error|regex),.*\n[\s\S]*?^\t\}|^function (?:writeExtBuffer|insertIds|writeBundles)\(.*\n[\s\S]*?^\}/gm;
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
        .replace(FIELD_DEFINITION, 'e[r] = t;')
        .replace(HTML_PATTERNS, ''),
    }));
    build.onLoad({ filter: /msgpackr\/unpack\.js$/ }, ({ path: file }) => ({
      contents: readFileSync(file, 'utf8').replace(EXTENSION_DECODERS, ''),
    }));
    build.onLoad({ filter: /msgpackr\/pack\.js$/ }, ({ path: file }) => ({
      contents: readFileSync(file, 'utf8').replace(UNUSED_ENCODERS, ''),
    }));
  },
};

/** A call that builds a schema. It has no side effects, so the schemas that only servers use can be left out. */
const SCHEMA_CALL =
  /(?<=[=:, ] |\()(union|flatListOf|record|nested|typed|checked|listOf|oneOf|textTo|textLike|optional|withDefault|rebuilt|converted|countTo|countFrom)\(/g;

/** Of the log's entries, a client encodes only the first kind: its groups of commands. */
const ENTRIES_OF_SERVERS = /(?<=const Entry = union\(\s+Group,).*?(?=\n\);)/s;

/** What is left of the properties that only servers read. */
const EMPTIED_PROPERTIES =
  /\b(?:summary|advice|answer|scope|abridged|tables|triggers|access|timedWork):(?:undefined|\{\}),?/g;

/** What `--plain` and `--json` say about a command that they lack. */
const PLAIN_ADVICE = /^ +onlyInWindow: '.*',$/gm;

/** The web app needs the fields and words of the features. Only servers carry out commands, answer queries and keep tables, so that code is left out. */
const withoutRules = {
  name: 'without the rules of the chat',
  setup: (build) =>
    build.onLoad({ filter: /src\/(chat|client\/commands|protocol\/wire)\/[\w/-]+\.ts$/ }, ({ path: file }) => {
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
          .replace(SCHEMA_CALL, '/* @__PURE__ */ $&'),
        loader: 'ts',
      };
    }),
};

/** Messages that only gateways exchange with servers. They keep their places in the unions, but need no fields. */
const withoutGatewayMessages = {
  name: 'without the messages of gateways',
  setup: (build) =>
    build.onLoad({ filter: /src\/protocol\/wire\/(relay|pushes)\.ts$/ }, ({ path: file }) => {
      const messages = readFileSync(file, 'utf8').match(/^export const \w+ = typed\('\w+'/gm);
      return {
        contents: `import { typed } from '../../lib/schema'; ${messages.map((one) => `${one}, {});`).join('')}`,
      };
    }),
};

/** The properties of declarations that the web app does not read. */
const SERVER_ONLY = new Map([
  ['query', ['summary', 'advice', 'answer', 'scans', 'scope', 'abridged']],
  ['feature', ['tables', 'triggers', 'access', 'timedWork']],
]);

const SERVER_CONSTANTS = [
  // Only servers check rights and make refusals. The web app gets their codes and words.
  ...['REFUSAL_TEXTS', 'CODES', 'Refusal'],
  ...['GUEST_COMMANDS', 'GUEST_QUERIES', 'WEBHOOK_COMMANDS', 'WEBHOOK_QUERIES'],
  ...['ACCOUNT_COMMANDS', 'CREDENTIAL_COMMANDS'],
  // The layouts of the replicated state, and the forms of `--json` input.
  ...['RoomFields', 'Marks', 'JoinLink', 'PersonalSettings', 'Subscription'],
  ...['Subscriber', 'PushNotification', 'NEW_NOTIFICATION', 'NOTIFIED_MESSAGE', 'Letter', 'MailService'],
  ...['ChatLimits', 'PresentLimits', 'FIRST_LIMITS', 'CHAT_BOUNDS', 'BLANK_CREDENTIAL', 'JSON_FORMS'],
];

/** The fields of a command must stay an object, also if a constant has them. */
function replacementOf(rule) {
  if (isGatewayQuery(rule.parent)) return '{ row: {}, isForGateways: true }';
  const isFields = rule.parent.expression?.text === 'gatewayCommand' && rule === rule.parent.arguments[1];
  return isFields || ts.isObjectLiteralExpression(rule) ? '{}' : 'undefined';
}

function isGatewayQuery(node) {
  const isQuery = ts.isCallExpression(node) && node.expression.text === 'query';
  return isQuery && node.arguments.at(-1).properties.some(({ name }) => name?.text === 'isForGateways');
}

/** The expressions that the web app does not need, such as the handler of each command, in the order of the text. */
function rulesIn(node) {
  if (ts.isVariableDeclaration(node) && SERVER_CONSTANTS.includes(node.name.text)) return [node.initializer];
  const name = ts.isCallExpression(node) && node.expression.text;
  if (name === 'gatewayCommand' || isGatewayQuery(node)) return node.arguments.slice(1);
  if (/^(\w+C|c)ommand$/.test(name) && node.arguments.length === 3 && ts.isArrowFunction(node.arguments[2]))
    return [node.arguments[2]];
  if (name === 'roomChange') return [node.arguments[2]];
  // The web app keeps no tables, and reads no `--json` input.
  if (['table', 'singleRow', 'jsonForm'].includes(name)) return [node];
  if (ts.isCallExpression(node) && node.expression.name?.text === 'publish')
    return [...rulesIn(node.expression), node.arguments[0]];
  if (SERVER_ONLY.has(name))
    return node.arguments
      .at(-1)
      .properties.flatMap(({ name: key, initializer }) =>
        initializer && SERVER_ONLY.get(name).includes(key.text) ? [initializer] : [],
      );
  const found = [];
  node.forEachChild((child) => void found.push(...rulesIn(child)));
  return found;
}

/**
 * Makes each lazily loaded module import the entry point. Then all code of the first load is shared by the same modules, so
 * esbuild puts it into one file, which compresses better than several.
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

/** A script gets a style sheet as its minified text, so that the styles of a lazily loaded part are loaded with it. */
const stylesAsText = {
  name: 'styles as text',
  setup: (build) =>
    build.onLoad({ filter: /styles\/(dialogs|cards)\.css$/ }, async ({ path: file }) => {
      const { code } = await esbuild.transform(readFileSync(file), { loader: 'css', minify: true });
      return { contents: code, loader: 'text' };
    }),
};

const COMMON = { bundle: true, metafile: true, minify: true, charset: 'utf8', target: 'es2022' };

/** What `import()` loads becomes a part of its own, and so does what parts share. */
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

/** Of the packages that these files belong to. */
function licencesOf(files) {
  const folders = new Set(files.flatMap((file) => /.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []));
  const licences = [...folders].flatMap((folder) => filesIn(folder).filter((file) => /\/licen[cs]e[^/]*$/i.test(file)));
  return licences.map((file) => `${file.replace(/.*node_modules\//, '')}\n\n${readFileSync(file, 'utf8')}`).join('\n');
}

/** So the browser asks for all that the first load needs at once. */
function preload(outdir, imports) {
  const index = path.join(outdir, 'index.html');
  const links = imports
    .filter(({ kind }) => kind === 'import-statement')
    .map((part) => `  <link rel="modulepreload" href="${path.basename(part.path)}">\n  `);
  writeFileSync(index, readFileSync(index, 'utf8').replace('</head>', `${links.join('')}</head>`));
}

/** A browser installs the worker anew when its text changes, so that has a hash of the web app. */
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
