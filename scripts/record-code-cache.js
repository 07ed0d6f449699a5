/** Preloaded by the build (`node --require`). Caches the code of the modules that the program loads from its own folder (code-cache.js). */
'use strict';
const { realpathSync, writeFileSync } = require('node:fs');
const path = require('node:path');
const { setFlagsFromString } = require('node:v8');
const { Script } = require('node:vm');
const { cacheFileOf, replaceCompiler, seal } = require('./code-cache');

/**
 * Smaller files are compiled in full, because this run ends before it uses most of their functions. Of larger ones a command uses
 * little, and loading all their code would take longer than compiling that part.
 */
const MAX_EAGER_BYTES = 200_000;

const compiled = [];
process.once('exit', () => {
  for (const { source, filename, script } of compiled)
    writeFileSync(cacheFileOf(filename), seal(source, script.createCachedData()));
});

replaceCompiler(path.dirname(realpathSync(process.argv[1])), (source, filename) => {
  if (source.length <= MAX_EAGER_BYTES) setFlagsFromString('--no-lazy');
  // Stack traces show the name that is saved with the code, and the program will not run from this folder.
  const script = new Script(source, { filename: `dist/program/${path.basename(filename)}` });
  // Restore the default, because V8 accepts a cache only under the flags with which it was saved.
  setFlagsFromString('--lazy');
  compiled.push({ source, filename, script });
  return script;
});
