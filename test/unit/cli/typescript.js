// Lets a plain script load the TypeScript source. Starts faster than ts-node.
'use strict';
const { readFileSync } = require('node:fs');
const { processCached } = require('../../support/jest/compile');

require.extensions['.ts'] = (module, file) => {
  module._compile(processCached(readFileSync(file, 'utf8'), file).code, file);
};
