/** Bundles the page (src/page) into a folder, each file also compressed. `node scripts/build-page.js FOLDER` */
'use strict';
const { readdirSync, readFileSync, writeFileSync } = require('node:fs');
const path = require('node:path');
const { brotliCompressSync, gzipSync } = require('node:zlib');
const esbuild = require('esbuild');
const ts = require('typescript');

const page = path.join(__dirname, '../src/page');
const filesIn = (folder) => readdirSync(folder).map((name) => path.join(folder, name));

/** A shared module may import Node for functions that the page does not call. Such an import is left out. */
const withoutNode = {
  name: 'without Node',
  setup: (build) => build.onResolve({ filter: /^node:/ }, () => ({ external: true, sideEffects: false })),
};

/** What the Markdown parser would bring, and messages do not use: all HTML entities, its own way to find links, and punycode. */
const UNUSED = {
  entities: 'export const decodeHTMLStrict = (text) => text;',
  'linkify-it': 'export class LinkifyIt {}',
  'punycode.js': 'export default {};',
};
const withoutUnused = {
  name: 'without what is unused',
  setup: (build) => {
    const filter = new RegExp(`^(${Object.keys(UNUSED).join('|')})$`);
    build.onResolve({ filter }, ({ path: name }) => ({ path: name, namespace: 'unused' }));
    build.onLoad({ filter, namespace: 'unused' }, ({ path: name }) => ({ contents: UNUSED[name] }));
  },
};

/** The page needs the fields and words of the features. Only servers carry out commands and answer queries, so that code is left out. */
const withoutRules = {
  name: 'without the rules of the chat',
  setup: (build) =>
    build.onLoad({ filter: /src\/chat\/features\/[\w-]+\.ts$/ }, ({ path: file }) => {
      let contents = readFileSync(file, 'utf8');
      const rules = rulesIn(ts.createSourceFile(file, contents, ts.ScriptTarget.Latest));
      for (const { pos, end } of rules.reverse()) contents = `${contents.slice(0, pos)}undefined${contents.slice(end)}`;
      return { contents, loader: 'ts' };
    }),
};

/** The `apply` of each command and the `answer` of each query, in the order of the text. */
function rulesIn(node) {
  const called = ts.isCallExpression(node) && node.expression.text;
  if (called === 'command' || called === 'operatorCommand') return [node.arguments[2]];
  if (called === 'query') return [node.arguments[2].properties.find(({ name }) => name.text === 'answer').initializer];
  const found = [];
  node.forEachChild((child) => void found.push(...rulesIn(child)));
  return found;
}

async function buildPage(outdir) {
  const { metafile } = await esbuild.build({
    entryPoints: [path.join(page, 'main.tsx'), ...filesIn(path.join(page, 'static'))],
    entryNames: '[name]',
    loader: { '.html': 'copy', '.svg': 'copy', '.json': 'copy' },
    plugins: [withoutNode, withoutUnused, withoutRules],
    bundle: true,
    metafile: true,
    minify: true,
    // With this hint, Chromium compiles everything on another thread while it loads.
    banner: { js: '//# allFunctionsCalledOnLoad' },
    charset: 'utf8',
    target: 'es2022',
    outdir,
  });
  const missing = Object.values(metafile.outputs).flatMap(({ imports }) => imports.map((one) => one.path));
  if (missing.length > 0) throw new Error(`the page uses ${missing.join(', ')}, which it does not have`);
  for (const file of filesIn(outdir)) {
    writeFileSync(`${file}.br`, brotliCompressSync(readFileSync(file)));
    writeFileSync(`${file}.gzip`, gzipSync(readFileSync(file), { level: 9 }));
  }
}

void buildPage(process.argv[2]);
