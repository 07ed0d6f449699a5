/**
 * A Jest environment (jestjs.io/docs/configuration#testenvironment-string) that gives each test file an ordinary global object.
 * Jest's own sends each use of a global, such as `Math`, through a proxy, which makes hashes and codecs many times slower.
 */
'use strict';
const { mkdtempSync } = require('node:fs');
const path = require('node:path');
const vm = require('node:vm');
const { ModernFakeTimers } = require('@jest/fake-timers');
const { ModuleMocker } = require('jest-mock');
const { installCommonGlobals } = require('jest-util');

// Jest recompiles each module for each test file. A compiled script can run in any context, so this cache lets a worker compile it once.
const scripts = new Map();
const { compileFunction } = vm;
vm.compileFunction = (source, parameters, options) => {
  if (!options?.parsingContext) return compileFunction(source, parameters, options);
  const { filename, parsingContext } = options;
  if (scripts.get(filename)?.source !== source) {
    const script = new vm.Script(`(function (${parameters}) {\n${source}\n})`, { filename, lineOffset: -1 });
    scripts.set(filename, { source, script });
  }
  return scripts.get(filename).script.runInContext(parsingContext);
};

module.exports = class {
  constructor({ projectConfig }) {
    // Give each test file its own home folder, because a client remembers the chat that it has joined.
    process.env.XDG_DATA_HOME = mkdtempSync(path.join(process.env.SYNOD_TEST_HOMES, 'home-'));
    process.env.XDG_STATE_HOME = process.env.XDG_DATA_HOME;
    this.global = newGlobal();
    installCommonGlobals(this.global, projectConfig.globals, 'off');
    this.context = this.global;
    this.moduleMocker = new ModuleMocker(this.global);
    this.fakeTimers = null;
    this.fakeTimersModern = new ModernFakeTimers({ config: projectConfig, global: this.global });
  }

  getVmContext() {
    return this.context;
  }

  exportConditions() {
    return ['node', 'node-addons'];
  }

  async setup() {}

  async teardown() {
    this.fakeTimersModern.dispose();
    this.context = null;
  }
};

/** A new context has only the globals of the language. This adds those of Node, such as `fetch`. */
function newGlobal() {
  const global = vm.createContext(vm.constants.DONT_CONTEXTIFY);
  for (const name of Object.getOwnPropertyNames(globalThis).filter((one) => !(one in global))) {
    const set = (value) => Object.defineProperty(global, name, { value, writable: true })[name];
    // Node loads some globals at their first use, and warns about experimental ones, so none is read before a test needs it.
    Object.defineProperty(global, name, { configurable: true, get: () => set(globalThis[name]), set });
  }
  // Bytes that come from Node's modules must pass `instanceof`.
  return Object.assign(global, { global, ArrayBuffer, Uint8Array });
}
