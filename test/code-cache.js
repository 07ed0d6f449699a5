/**
 * Lets the processes of one test run share V8's bytecode of `dist/program`. Tests start the program about a thousand times, and
 * this saves a quarter of each start. `own-data.ts` has Node load this file first. An installed package is loaded as usual.
 */
'use strict';
const { existsSync, readFileSync, renameSync, statSync, writeFileSync } = require('node:fs');
const { createRequire, wrap } = require('node:module');
const path = require('node:path');
const { Script } = require('node:vm');

const PROGRAM = path.join(__dirname, '../dist/program');
const FOLDER = process.env.SYNOD_TEST_HOMES;
const load = require.extensions['.js'];

require.extensions['.js'] = (module, filename) => {
  // Some tests start the program without the variables `SYNOD_*`.
  if (module.path !== PROGRAM || !FOLDER) return load(module, filename);
  const cache = cacheOf(filename);
  const cachedData = existsSync(cache) ? readFileSync(cache) : undefined;
  const script = new Script(wrap(readFileSync(filename, 'utf8')), { filename, cachedData });
  // V8 compiles a function at its first call, so the cache is written after all modules have run.
  if (!cachedData) setImmediate(() => save(cacheOf(filename), script));
  script.runInThisContext()(module.exports, createRequire(filename), module, filename, PROGRAM);
};

/** Bytecode is valid only for one build and one set of V8 options. */
function cacheOf(filename) {
  const parts = [path.basename(filename), statSync(filename).mtimeMs, require('node:v8').cachedDataVersionTag()];
  return path.join(FOLDER, parts.join('-'));
}

/** Other processes may read or write the same cache meanwhile, so it appears as a whole. */
function save(cache, script) {
  const own = `${cache}.${require('node:crypto').randomUUID()}`;
  writeFileSync(own, script.createCachedData());
  renameSync(own, cache);
}
