/**
 * `npm run build`: compiles and bundles `src` into `dist`, unless `dist` is up to date. It does not check types; `npm
 * run typecheck` does. A cluster may be running from `dist` and may start a server from it at any moment, so the build
 * writes a new folder and then swaps it with the old one.
 *
 * `dist` also has each module as a separate file, for scripts in a checkout such as test/e2e/irctest. The npm package
 * leaves those out.
 */
'use strict';
const { existsSync, readdirSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } = require('node:fs');
const path = require('node:path');

const root = path.join(__dirname, '..');
const dist = path.join(root, 'dist');
const inputs = ['src', 'scripts', 'package.json', 'tsconfig.json'].map((name) => path.join(root, name));
/**
 * The build sets this file's modification time to when it began, so that a source file changed during a build counts as
 * newer.
 */
const MAIN = 'program/main.js';

module.exports = { isBuilt };

// Skip the build that `npx synod` triggers in a checkout: src/bin.js does not need it, and a cluster may be running.
if (require.main === module && process.env.npm_command !== 'exec' && !isBuilt()) build();

/** Whether `dist` is up to date, that is, no source file has changed since the last build began. */
function isBuilt() {
  const main = path.join(dist, MAIN);
  return existsSync(main) && statSync(main).mtimeMs >= Math.max(...inputs.map(newest));
}

/** The latest modification time of a file, or of any file below a folder, in milliseconds since the epoch. */
function newest(name) {
  const stats = statSync(name);
  if (!stats.isDirectory()) return stats.mtimeMs;
  return Math.max(...readdirSync(name).map((entry) => newest(`${name}/${entry}`)));
}

/**
 * Writes a package.json into `dist`. Node resolves `#` imports by the nearest package.json, and the one in the root maps them to `src`.
 */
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
      // src/gateway/channels/load-pager.ts imports files by their `.ts` names.
      '--rewriteRelativeImportExtensions',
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
