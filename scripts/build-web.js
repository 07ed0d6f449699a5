/**
 * Bundles the web app (src/web) into a folder, with a compressed copy of each file.
 * Usage: `node scripts/build-web.js FOLDER`
 *
 * The build never changes or replaces the source of a module, so that browsers run the code that the unit tests run. To
 * make the first load smaller, load a module with `import()`, or move a declaration into a module of its own.
 */
'use strict';
const { createHash } = require('node:crypto');
const { readdirSync, readFileSync, writeFileSync } = require('node:fs');
const path = require('node:path');
const { promisify } = require('node:util');
const { brotliCompress, gzipSync } = require('node:zlib');
const esbuild = require('esbuild');
const { licencesOf } = require('./licences');

const page = path.join(__dirname, '../src/web');
const filesIn = (folder) => readdirSync(folder).map((name) => path.join(folder, name));

/**
 * Declares Node's modules as external and free of side effects, so that esbuild drops an unused import of one. A module
 * that is shared with the servers may have such an import. `bundle` fails if the web app does use it.
 */
const withoutNode = {
  name: 'without Node',
  setup: (build) => build.onResolve({ filter: /^node:/ }, () => ({ external: true, sideEffects: false })),
};

/**
 * Puts all code of the first load into one file. esbuild has no option for that: it makes a file for each set of entry points
 * that share code, which would give the first load over 40 files and a tenth more bytes. So each lazily loaded module gets an
 * entry point that also imports the main one.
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

/** Runs esbuild with the options that all parts of the web app share. @returns its list of inputs and outputs */
async function bundle({ plugins = [], ...options }) {
  const { metafile } = await esbuild.build({
    bundle: true,
    metafile: true,
    minify: true,
    charset: 'utf8',
    target: 'es2022',
    plugins: [withoutNode, ...plugins],
    ...options,
  });
  const imports = Object.values(metafile.outputs).flatMap((output) => output.imports);
  const missing = imports.filter((one) => one.external).map((one) => one.path);
  if (missing.length > 0) throw new Error(`the web app uses ${missing.join(', ')}, which browsers do not have`);
  return metafile;
}

/**
 * Builds the web app. Each module that is loaded with `import()` becomes a separate file, as does the code that they
 * share.
 */
async function buildWebApp(outdir) {
  const app = await bundle({
    entryPoints: [path.join(page, 'main.tsx')],
    chunkNames: 'part-[hash]',
    format: 'esm',
    splitting: true,
    // A lazily loaded module imports its style sheet as a text, so that the styles arrive together with the code.
    loader: { '.css': 'text' },
    plugins: [oneFirstPart],
    // With this hint, Chromium compiles everything on another thread while it loads.
    banner: { js: '//# allFunctionsCalledOnLoad' },
    outdir,
  });
  const standalone = ['theme.ts', 'syntax-worker.ts'].map((name) => path.join(page, name));
  const others = await bundle({
    entryPoints: [...standalone, ...filesIn(path.join(page, 'static'))],
    entryNames: '[name]',
    loader: { '.html': 'copy', '.svg': 'copy', '.png': 'copy', '.json': 'copy' },
    outdir,
  });
  const [, main] = Object.entries(app.outputs).find(([file]) => path.basename(file) === 'main.js');
  preload(outdir, main.imports);
  const worker = await buildWorker(outdir);
  await Promise.all(
    filesIn(outdir)
      .filter((file) => !file.endsWith('.png'))
      .map(compress),
  );
  const sources = [app, others, worker].flatMap(({ inputs }) => Object.keys(inputs));
  writeFileSync(path.join(outdir, 'LICENSES.txt'), licencesOf(sources));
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
  return bundle({
    entryPoints: [path.join(page, 'worker/main.ts')],
    define: { WEB_APP: JSON.stringify({ version: hash.digest('base64url'), files }) },
    outfile: path.join(outdir, 'service-worker.js'),
  });
}

async function compress(file) {
  const content = readFileSync(file);
  writeFileSync(`${file}.br`, await promisify(brotliCompress)(content));
  writeFileSync(`${file}.gzip`, gzipSync(content, { level: 9 }));
}

void buildWebApp(process.argv[2]);
