#!/usr/bin/env node
// The `synod` executable. Runs the build if it is up to date, and otherwise the TypeScript source through ts-node. So the command
// works in a fresh clone, after an edit, and in an installed package without source.
'use strict';

// Enforce `engines` of package.json, which npm does not. This check comes first, and this file avoids syntax that old
// Nodes lack.
if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error(`synod: Node ${process.version} is too old; install Node 26, as docs/how-to/install.md describes`);
  process.exit(1);
}

const fs = require('node:fs');
const { constants } = require('node:os');
const path = require('node:path');

// Linux ignores unhandled signals for PID 1, as in a container. Exit on them until the program installs its own handlers.
if (process.pid === 1) {
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
    });
  }
}

const root = path.join(__dirname, '..');
const source = path.join(root, 'src', 'main.ts');

if (!fs.existsSync(source) || require('../scripts/build').isBuilt()) {
  cacheCompiledCode(path.join(root, 'dist'));
  require('../dist/program/main');
} else {
  require('ts-node').register({ swc: true, project: path.join(root, 'tsconfig.json') });
  require(source);
}

/**
 * Lets Node keep the compiled code in the program's own folder, so that only a user who can change the program can change the cache.
 * Only the owner of that folder gets a cache, because the next build could not delete one that root had left there.
 */
function cacheCompiledCode(dist) {
  const cache = path.join(dist, 'compile-cache');
  try {
    if (fs.statSync(dist).uid !== process.getuid()) return;
    fs.mkdirSync(cache, { recursive: true, mode: 0o700 });
    require('node:module').enableCompileCache(cache);
  } catch {
    // In a read-only installation the program runs without a cache.
  }
}
