// Runs a command under `supervise` in its own process: supervisor.js PROGRAM ARGUMENTS…
'use strict';
require('../typescript');
const { supervise } = require('../../../../src/cli/common/supervise');

process.stdout.write(`${JSON.stringify({ event: 'supervising', pid: process.pid })}\n`);
supervise(['the', 'child'], process.argv.slice(2)).then((status) => {
  if (process.env.LATE_SIGNAL) process.kill(process.pid, process.env.LATE_SIGNAL);
  process.exit(status);
});
