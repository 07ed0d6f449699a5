/**
 * Jest's environment for Node, with an ordinary global object. Jest's own sends each use of a global, such as `Math` or
 * `Uint8Array`, through a proxy. That makes hashes and codecs many times slower than they are outside of tests.
 */
'use strict';
const vm = require('node:vm');
const { TestEnvironment } = require('jest-environment-node');

const { createContext } = vm;

module.exports = class extends TestEnvironment {
  constructor(config, context) {
    // Jest has no option for it. Before Node 20.18 the constant is undefined: the tests pass as well, only slower.
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    try {
      super(config, context);
    } finally {
      vm.createContext = createContext;
    }
  }
};
