/** Jest's environment for Node, without the things that cost much time. Each test file still gets its own globals and modules. */
'use strict';
const { AsyncLocalStorage } = require('node:async_hooks');
const { mkdtempSync } = require('node:fs');
const path = require('node:path');
const { setFlagsFromString } = require('node:v8');
const vm = require('node:vm');
const { TestEnvironment } = require('jest-environment-node');

for (const flag of require('./v8-flags')) setFlagsFromString(flag);

const { createContext } = vm;

/** By file name. Jest would compile each module again for each test file, though it only has to run again. */
const scripts = new Map();

vm.compileFunction = (source, parameters, { filename, parsingContext }) => {
  if (scripts.get(filename)?.source !== source) {
    const script = new vm.Script(`(function (${parameters}) {\n${source}\n})`, { filename, lineOffset: -1 });
    scripts.set(filename, { source, script });
  }
  return scripts.get(filename).script.runInContext(parsingContext);
};

/** Jest makes one for each test file and leaves it on. Every promise of all later files would have to visit it. */
const storages = new Set();
const { run } = AsyncLocalStorage.prototype;

AsyncLocalStorage.prototype.run = function (...args) {
  storages.add(this);
  return run.apply(this, args);
};

module.exports = class extends TestEnvironment {
  constructor(config, context) {
    // A client remembers the chat that it has joined. That must not reach the tests of another file.
    process.env.XDG_DATA_HOME = mkdtempSync(path.join(process.env.SYNOD_TEST_HOMES, 'home-'));
    process.env.XDG_STATE_HOME = process.env.XDG_DATA_HOME;
    // An ordinary global object. Jest's own sends each use of a global, such as `Math`, through a proxy, which makes hashes and codecs
    // many times slower. Before Node 20.18 the constant is undefined: the tests pass as well, only slower.
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    try {
      super(config, context);
    } finally {
      vm.createContext = createContext;
    }
  }

  teardown() {
    for (const storage of storages) storage.disable();
    storages.clear();
    return super.teardown();
  }
};
