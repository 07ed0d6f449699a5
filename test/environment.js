/**
 * A Jest environment (jestjs.io/docs/configuration#testenvironment-string) that gives each test file an ordinary global object.
 * Jest's own sends each use of a global, such as `Math`, through a proxy, which makes hashes and codecs many times slower.
 */
'use strict';
const { mkdtempSync } = require('node:fs');
const path = require('node:path');
const { setFlagsFromString } = require('node:v8');
const { constants, createContext } = require('node:vm');
const { ModernFakeTimers } = require('@jest/fake-timers');
const { ModuleMocker } = require('jest-mock');
const { installCommonGlobals } = require('jest-util');

for (const flag of require('./v8-flags')) setFlagsFromString(flag);

module.exports = class {
  constructor({ projectConfig }) {
    // A client remembers the chat that it has joined. That must not reach the tests of another file.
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
  const global = createContext(constants.DONT_CONTEXTIFY);
  for (const name of Object.getOwnPropertyNames(globalThis).filter((one) => !(one in global))) {
    const set = (value) => Object.defineProperty(global, name, { value, writable: true })[name];
    // Node loads some globals at their first use, and warns about experimental ones, so none is read before a test needs it.
    Object.defineProperty(global, name, { configurable: true, get: () => set(globalThis[name]), set });
  }
  // Bytes that come from Node's modules must pass `instanceof`.
  return Object.assign(global, { global, ArrayBuffer, Uint8Array });
}
