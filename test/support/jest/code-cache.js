/**
 * Loaded into each Node process that a test starts (own-data.ts). Tests start `synod` thousands of times, and a third of a start
 * is spent compiling it. With this, only the first start of each command compiles. Node 20 lacks `NODE_COMPILE_CACHE`, which does the same.
 */
'use strict';

/** When to save the cache. By then a server has compiled most of its functions, and a test has rarely killed it yet. */
const SAVE_AFTER_MS = 1500;

const folder = process.env.SYNOD_TEST_CODE_CACHE;
if (folder && process.argv[1]?.endsWith('/src/bin.js')) useCache(encodeURIComponent(process.argv[2]));

function useCache(command) {
  const { readFileSync, renameSync, writeFileSync } = require('node:fs');
  const Module = require('node:module');
  const { cachedDataVersionTag } = require('node:v8');
  const { Script } = require('node:vm');
  const { crc32 } = require('node:zlib');
  const { _compile: compile } = Module.prototype;
  const unsaved = [];

  Module.prototype._compile = function (source, filename, ...rest) {
    if (!filename.includes('/dist/program/')) return compile.call(this, source, filename, ...rest);
    // V8 checks only the length of the source, and refuses code that was compiled with other flags.
    const flags = cachedDataVersionTag();
    const file = `${folder}/${command}-${flags}-${source.length}-${crc32(source)}`;
    const cachedData = unlessFailed(() => readFileSync(file));
    const wrapped = `(function (exports, require, module, __filename, __dirname) {${source}\n})`;
    const script = new Script(wrapped, { filename, cachedData });
    if (!cachedData) unsaved.push({ file, flags, script });
    this.compiled = script.runInThisContext();
    return compile.call(this, 'return module.compiled.apply(this, arguments)', filename, ...rest);
  };

  const save = () => {
    for (const { file, flags, script } of unsaved.splice(0)) {
      if (flags !== cachedDataVersionTag()) continue;
      // Write the file atomically, because other processes may read it meanwhile.
      unlessFailed(() => {
        writeFileSync(`${file}.${process.pid}`, script.createCachedData());
        renameSync(`${file}.${process.pid}`, file);
      });
    }
  };
  setTimeout(save, SAVE_AFTER_MS).unref();
  process.once('exit', save);
}

/** Ignores errors, because the cache is optional: some tests run as another user, or with a file size limit. */
function unlessFailed(act) {
  try {
    return act();
  } catch {
    return undefined;
  }
}
