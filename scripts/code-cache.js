/**
 * A cache of V8's compiled code for the files that `synod post` loads (docs/adr/0042-the-program-is-bundled.md).
 *
 * Only the build writes it, beside each file. So whoever can change the cache can change the program anyway, and runs of the program
 * share nothing that they write. A cache that is missing, damaged or from another version of Node is ignored.
 *
 * The build copies this file to the start of the program's main.js, so it may require only Node's own modules.
 */
'use strict';
const { readFileSync } = require('node:fs');
const Module = require('node:module');
const path = require('node:path');
const { Script } = require('node:vm');
const { crc32 } = require('node:zlib');

const CHECKSUM_BYTES = 4;
/** A release is copied to other hosts, and V8 notices neither another kind of processor nor Node's patches to V8. */
const RUNTIME = [process.version, process.versions.v8, process.platform, process.arch].join(' ');

module.exports = { cacheFileOf, replaceCompiler, seal, useCodeCache };

/** Makes Node take the modules in `folder` from their caches. */
function useCodeCache(folder) {
  let isUsable = true;
  replaceCompiler(folder, (source, filename) => {
    const cachedData = isUsable && readCache(source, filename);
    if (!cachedData) return undefined;
    const script = new Script(source, { filename, cachedData });
    // V8 rejects the code of another version, or of other flags. The other files' code would be rejected too.
    isUsable = !script.cachedDataRejected;
    return script;
  });
}

/** @param compile returns the `Script` of a module's wrapped source, or undefined to leave the module to Node */
function replaceCompiler(folder, compile) {
  const { _compile: compileByNode } = Module.prototype;
  Module.prototype._compile = function (source, filename, ...rest) {
    const script = path.dirname(filename) === folder && compile(Module.wrap(source), filename);
    if (!script) return compileByNode.call(this, source, filename, ...rest);
    const run = script.runInThisContext();
    return run.call(this.exports, this.exports, Module.createRequire(filename), this, filename, folder);
  };
}

function cacheFileOf(filename) {
  return `${filename}.cache`;
}

/** Puts a checksum of the source and its code before the code. V8 checks only the source's length, and would run damaged code. */
function seal(source, code) {
  return Buffer.concat([checksumOf(source, code), code]);
}

function checksumOf(source, code) {
  return Buffer.from(Uint32Array.of(crc32(code, crc32(RUNTIME + source))).buffer);
}

function readCache(source, filename) {
  try {
    const sealed = readFileSync(cacheFileOf(filename));
    const code = sealed.subarray(CHECKSUM_BYTES);
    return checksumOf(source, code).equals(sealed.subarray(0, CHECKSUM_BYTES)) ? code : undefined;
  } catch {
    return undefined;
  }
}
