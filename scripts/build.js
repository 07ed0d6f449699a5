/**
 * `npm run build`: compiles and bundles `src` into `dist`, unless that is up to date. A cluster may run from `dist` meanwhile, and
 * start a server from it at any moment: so this writes a new folder and puts it in the place of the old one as a whole. It checks
 * no types; `npm run typecheck` does.
 *
 * `dist` also has each module as a file of its own, for scripts in a checkout such as test/e2e/irctest. The package leaves those out.
 */
'use strict';
const { existsSync, readdirSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } = require('node:fs');
const path = require('node:path');

const root = path.join(__dirname, '..');
const dist = path.join(root, 'dist');
const inputs = ['src', 'scripts', 'package.json', 'tsconfig.json'].map((name) => path.join(root, name));
/** Its time says when the build began. */
const MAIN = 'program/main.js';

module.exports = { isBuilt };

// `npx synod` in a checkout asks for a build before it runs: src/bin.js does without, and a cluster may be running.
if (require.main === module && process.env.npm_command !== 'exec' && !isBuilt()) build();

/** Whether `dist` has what is in the source now. */
function isBuilt() {
  const main = path.join(dist, MAIN);
  return existsSync(main) && statSync(main).mtimeMs >= Math.max(...inputs.map(newest));
}

/** The newest change of a file, or of any below a folder, milliseconds since the epoch. */
function newest(name) {
  const stats = statSync(name);
  if (!stats.isDirectory()) return stats.mtimeMs;
  return Math.max(...readdirSync(name).map((entry) => newest(`${name}/${entry}`)));
}

/** Node takes `imports` from the nearest package.json. Those of the root name sources, so `dist` gets its own. */
function writeImports(folder) {
  const built = ([name, files]) => [name, files.default.replace(/^\.\/src(.*)\.ts$/, '.$1.js')];
  const imports = Object.fromEntries(Object.entries(require('../package.json').imports).map(built));
  writeFileSync(path.join(folder, 'package.json'), JSON.stringify({ type: 'commonjs', imports }));
}

function build() {
  const { spawnSync } = require('node:child_process');
  const began = new Date();
  const next = path.join(root, `dist-${process.pid}`);
  const last = `${next}-last`;
  try {
    const compiler = [
      path.join(root, 'node_modules/typescript-native/bin/tsc'),
      '-p',
      root,
      '--noCheck',
      '--outDir',
      next,
    ];
    for (const step of [compiler, [path.join(__dirname, 'build-web.js'), path.join(next, 'web')]]) {
      process.exitCode = spawnSync(process.execPath, step, { stdio: 'inherit' }).status ?? 1;
      if (process.exitCode !== 0) return;
    }
    require('./bundle').bundle(next);
    writeImports(next);
    utimesSync(path.join(next, MAIN), began, began);
    if (existsSync(dist)) renameSync(dist, last);
    renameSync(next, dist);
  } finally {
    for (const folder of [next, last]) rmSync(folder, { recursive: true, force: true });
  }
}
