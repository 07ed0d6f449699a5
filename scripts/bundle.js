/**
 * Joins the modules of the program into few files, because Node takes longer to find and read a small module than to run it. Each
 * module is in one file only, and a command loads only the files that it needs (docs/adr/0042-the-program-is-bundled.md).
 */
'use strict';
const { spawnSync } = require('node:child_process');
const { createHash } = require('node:crypto');
const { readFileSync, renameSync, writeFileSync } = require('node:fs');
const path = require('node:path');
const { buildSync } = require('esbuild');
const { dependencies } = require('../package.json');
const { licencesOf } = require('./licences');

const root = path.join(__dirname, '..');
/**
 * The dependencies that are bundled, because they have many files. Most commands load commander and zod, and a server
 * pauses while it loads SimpleWebAuthn. Unused code is dropped.
 */
const INCLUDED = ['@simplewebauthn/server', 'commander', 'zod'];

/**
 * The entry points, by output path. The search worker must be beside the main program, which looks for it there. The bundles of the
 * client library and the Paxos library replace the unbundled files that the compiler has written at the same paths.
 */
const ENTRIES = {
  'program/main': 'src/main.ts',
  'program/worker': 'src/store/search/worker.ts',
  'client/library/index': 'src/client/library/index.ts',
  'paxos/index': 'src/paxos/index.ts',
};

/** The exit status of `synod` for a wrong configuration. */
const EXIT_CONFIG = 78;

module.exports = { bundle };

/** Bundles the program into `outdir`, the folder to which the compiler has already written its output. */
function bundle(outdir) {
  const both = {
    absWorkingDir: root,
    outdir,
    platform: 'node',
    target: 'node26',
    sourcemap: true,
    sourcesContent: false,
  };
  // esbuild can split only ES modules, which Node loads more slowly. So a second step turns them into CommonJS.
  const { metafile } = buildSync({
    ...both,
    entryPoints: ENTRIES,
    // Put chunks at the same folder depth as src/lib, so that paths relative to `__dirname` still lead to the root.
    chunkNames: 'program/[name]-[hash]',
    external: Object.keys(dependencies).filter((name) => !INCLUDED.includes(name)),
    // Prefer a package's ES modules, from which unused code can be dropped.
    mainFields: ['module', 'main'],
    bundle: true,
    splitting: true,
    metafile: true,
    format: 'esm',
  });
  const files = Object.keys(metafile.outputs).filter((name) => name.endsWith('.js'));
  for (const name of files) if (!metafile.outputs[name].entryPoint) exportValues(path.join(root, name));
  buildSync({
    ...both,
    entryPoints: files,
    allowOverwrite: true,
    format: 'cjs',
    supported: { 'dynamic-import': false },
    // Export plain values, because getters would slow down every call between files. So no module may use `export let`.
    footer: { js: 'module.exports = { ...module.exports };' },
  });
  writeFileSync(
    path.join(outdir, 'program/LICENSES.txt'),
    licencesOf(Object.keys(metafile.inputs).map((file) => path.join(root, file))),
  );
  startFromCodeCache(path.join(outdir, 'program'));
  recordCodeCache(outdir);
}

/** Makes main.js install the code cache before it loads the program. It names the program by a hash, so it still identifies the build. */
function startFromCodeCache(folder) {
  const main = path.join(folder, 'main.js');
  const name = `main-${createHash('sha256').update(readFileSync(main)).digest('hex').slice(0, 16)}.js`;
  renameSync(main, path.join(folder, name));
  const cache = readFileSync(path.join(__dirname, 'code-cache.js'), 'utf8');
  writeFileSync(main, `${cache}\nuseCodeCache(__dirname);\nrequire('./${name}');\n`);
}

/** Runs `synod post` to cache its compiled code. Its configuration does not exist, so it ends once it has loaded its files. */
function recordCodeCache(outdir) {
  const post = [path.join(outdir, 'program/main.js'), 'post', '--config', path.join(outdir, 'none.json'), 'text'];
  const args = ['--require', path.join(__dirname, 'record-code-cache.js'), ...post];
  const { status, stderr } = spawnSync(process.execPath, args, {
    env: { ...process.env, NODE_OPTIONS: '', SYNOD_TOKEN: '' },
  });
  if (status !== EXIT_CONFIG) throw new Error(`cannot cache the compiled code of synod post: ${stderr}`);
}

/** Rewrites a shared chunk's export list as a plain object. Otherwise esbuild would define two getters per name, which slows startup. */
function exportValues(file) {
  const toObject = (list) => list.replace('export', 'module.exports =').replace(/([\w$]+) as ([\w$]+)/g, '$2: $1');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^export \{[^}]*\};$/m, toObject));
}
