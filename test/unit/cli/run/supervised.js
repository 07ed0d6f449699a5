// A child for the tests of `supervise`. Prints what happens to it, one JSON object per line.
//   supervised.js exit STATUS | serve | dawdle
'use strict';
const { writeSync } = require('node:fs');

const say = (event) => writeSync(1, `${JSON.stringify({ event, pid: process.pid })}\n`);
const [what, status] = process.argv.slice(2);

say('started');
if (what === 'exit') process.exit(Number(status));
// A real server takes longer to load its code.
if (what === 'dawdle') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
require('../typescript');
require('../../../../src/cli/common/supervise').exitWithParent();
setInterval(() => {}, 1000);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(signal, () => {
    say(signal);
    // Delays the exit, so that a second signal would still be seen.
    if (signal !== 'SIGHUP') setTimeout(() => process.exit(3), 300);
  });
}
say('ready');
