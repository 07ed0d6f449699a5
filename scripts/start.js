/**
 * The build copies this to `dist/main.js`. It runs the bundled program with the bytecode that the build has saved, so that
 * nothing has to be compiled. Without bytecode for this Node, or for a file that was changed since, V8 compiles as usual.
 */
'use strict';
const { existsSync, readFileSync } = require('node:fs');
const { Script } = require('node:vm');

const folder = `${__dirname}/program`;
const bytecode = `${__dirname}/bytecode/${process.version}-${process.platform}-${process.arch}`;
const modules = new Map();

// V8 would refuse the bytecode if it has other flags. Only Node's own loader reads source maps, and shares what was preloaded.
const hasOptions = process.execArgv.length > 0 || Boolean(process.env.NODE_OPTIONS);
if (hasOptions || process.sourceMapsEnabled || !existsSync(bytecode)) require('./program/main');
else load('./main.js');

/** `require` for the files of the program. They name each other as `./name.js`, and never in a circle. */
function load(name) {
  if (!name.startsWith('./')) return require(name);
  if (!modules.has(name)) {
    const filename = folder + name.slice(1);
    const source = readFileSync(filename);
    // It begins with the source that it was made of. V8 compares only the length.
    const saved = readFileSync(bytecode + name.slice(1));
    const cachedData = source.equals(saved.subarray(0, source.length)) ? saved.subarray(source.length) : undefined;
    const module = { exports: {} };
    const code = `(function (module, require, __filename, __dirname) {${source}\n})`;
    new Script(code, { filename, cachedData }).runInThisContext()(module, load, filename, folder);
    modules.set(name, module.exports);
  }
  return modules.get(name);
}
