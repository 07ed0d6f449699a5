/** Bundles the page (src/page) into a folder, each file also compressed. `node scripts/build-page.js FOLDER` */
'use strict';
const { readdirSync, readFileSync, writeFileSync } = require('node:fs');
const path = require('node:path');
const { brotliCompressSync, gzipSync } = require('node:zlib');
const esbuild = require('esbuild');

const page = path.join(__dirname, '../src/page');
const filesIn = (folder) => readdirSync(folder).map((name) => path.join(folder, name));

/** A shared module may import Node for functions that the page does not call. Such an import is left out. */
const withoutNode = {
  name: 'without Node',
  setup: (build) => build.onResolve({ filter: /^node:/ }, () => ({ external: true, sideEffects: false })),
};

/** The Markdown parser would bring a table of all HTML entities, 13 KB of each first load. Messages have no entities. */
const withoutEntities = {
  name: 'without entities',
  setup: (build) =>
    build.onLoad({ filter: /node_modules.entities.dist.index\.js$/ }, () => ({
      contents: 'export const decodeHTMLStrict = (text) => text;',
    })),
};

async function buildPage(outdir) {
  const { metafile } = await esbuild.build({
    entryPoints: [path.join(page, 'main.tsx'), ...filesIn(path.join(page, 'static'))],
    entryNames: '[name]',
    loader: { '.html': 'copy', '.svg': 'copy', '.json': 'copy' },
    plugins: [withoutNode, withoutEntities],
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
