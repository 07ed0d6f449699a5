/** Bundles the page (src/page) into a folder, each file also compressed. `node scripts/build-page.js FOLDER` */
'use strict';
const { readdirSync, readFileSync, writeFileSync } = require('node:fs');
const path = require('node:path');
const { brotliCompressSync, gzipSync } = require('node:zlib');
const { minifySync } = require('@swc/core');
const esbuild = require('esbuild');

const page = path.join(__dirname, '../src/page');
const filesIn = (folder) => readdirSync(folder).map((name) => path.join(folder, name));
const INSTEAD = new Map(filesIn(path.join(page, 'instead')).map((file) => [path.parse(file).name, file]));
/** These only make schemas and tables, so a call whose result the page does not use is left out. */
const PURE = ['union', 'typed', 'record', 'oneOf', 'textLike', 'madeOf', 'indexed'];

/** Takes the files in `instead` for those of the same name, and leaves out modules of which nothing is used. */
const forBrowsers = {
  name: 'for browsers',
  setup(build) {
    // Otherwise package.json makes it CommonJS, and esbuild wraps every module in a function.
    build.onResolve({ filter: /main\.tsx$/ }, (entry) => ({ path: entry.path }));
    build.onResolve({ filter: /^node:|^string-width$/ }, () => ({ external: true, sideEffects: false }));
    build.onResolve({ filter: /^\.[./]*[\w/-]+$|^msgpackr$/ }, async ({ path: name, kind, resolveDir, pluginData }) => {
      if (pluginData) return undefined;
      const found = await build.resolve(name, { kind, resolveDir, pluginData: true });
      return { path: INSTEAD.get(path.basename(name)) ?? found.path, sideEffects: false };
    });
  },
};

async function buildPage(outdir) {
  const { metafile } = await esbuild.build({
    entryPoints: [path.join(page, 'main.tsx'), ...filesIn(path.join(page, 'static'))],
    entryNames: '[name]',
    loader: { '.html': 'copy', '.svg': 'copy', '.json': 'copy' },
    plugins: [forBrowsers],
    // esbuild reads no tsconfig.json for a file whose path comes from a plugin.
    jsx: 'automatic',
    jsxImportSource: 'preact',
    bundle: true,
    minifySyntax: true,
    minifyWhitespace: true,
    charset: 'utf8',
    target: 'es2022',
    metafile: true,
    outdir,
  });
  const missing = Object.values(metafile.outputs).flatMap(({ imports }) => imports.map((one) => one.path));
  if (missing.length > 0) throw new Error(`the page uses ${missing.join(', ')}, which it does not have`);
  // This is 4 % smaller than what esbuild makes.
  const main = path.join(outdir, 'main.js');
  const compress = { pure_funcs: PURE, sequences: false };
  const { code } = minifySync(readFileSync(main, 'utf8'), { compress, mangle: true, ecma: 2022 });
  // With this hint, Chromium compiles everything on another thread while it loads.
  writeFileSync(main, `//# allFunctionsCalledOnLoad\n${code}`);
  for (const file of filesIn(outdir)) {
    writeFileSync(`${file}.br`, brotliCompressSync(readFileSync(file)));
    writeFileSync(`${file}.gzip`, gzipSync(readFileSync(file), { level: 9 }));
  }
}

void buildPage(process.argv[2]);
