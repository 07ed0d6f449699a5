#!/usr/bin/env node
// The `synod` executable. Runs the built program when it is there and not older than its source, else the source
// itself: so it works right after a clone, after an edit, and from a package that holds no source.
'use strict';
const fs = require('node:fs');
const { constants } = require('node:os');
const path = require('node:path');

// The system does not end the first process of a container by a signal that it does not listen to: it would go on starting.
if (process.pid === 1) {
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
    });
  }
}

const root = path.join(__dirname, '..');
const source = path.join(root, 'src', 'main.ts');

if (!fs.existsSync(source) || require('../scripts/build').isBuilt()) {
  require('../dist/program/main');
} else {
  require('ts-node').register({ swc: true, project: path.join(root, 'tsconfig.json') });
  require(source);
}
