/** Turns TypeScript into JavaScript, for Jest, `faults/simulator/loader.js` and `unit/cli/typescript.js`. */
'use strict';
const { createHash, randomUUID } = require('node:crypto');
const { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } = require('node:fs');
const path = require('node:path');
// Keep this import at the top level. Without it, test processes have crashed inside swc.
const { transformSync, version } = require('@swc/core');

const CACHE = path.join(__dirname, '../../../node_modules/.cache/synod');

const SWC = {
  jsc: { target: 'es2024', parser: { syntax: 'typescript' }, transform: { hidden: { jest: true } } },
  module: { type: 'commonjs' },
  sourceMaps: true,
};

/** Replaces a module's export getters, which slow down each call from another file, by plain values. */
const VALUES = "module.exports = Object.defineProperty({ ...module.exports }, '__esModule', { value: true });";

exports.process = (source, filename) => {
  const { code, map } = transformSync(source, { ...SWC, filename });
  return { code: /^export let /m.test(source) ? code : `${code}\n${VALUES}`, map };
};

const own = `${version} ${readFileSync(__filename, 'utf8')}`;

exports.getCacheKey = (source, filename) => createHash('sha1').update(`${own}\0${filename}\0${source}`).digest('hex');

/** Like `process`, with a cache for scripts outside of Jest, which has its own. `npm ci` empties it. */
exports.processCached = (source, filename) => {
  const file = path.join(CACHE, exports.getCacheKey(source, filename));
  if (existsSync(file)) return JSON.parse(readFileSync(file, 'utf8'));
  const compiled = exports.process(source, filename);
  // Write the file atomically, because other processes may read or write it meanwhile.
  const partial = `${file}.${randomUUID()}`;
  mkdirSync(CACHE, { recursive: true });
  writeFileSync(partial, JSON.stringify(compiled));
  renameSync(partial, file);
  return compiled;
};
