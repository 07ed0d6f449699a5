/** Loaded before a server (`node --require`), it adds to the time of day the milliseconds in the file WRONG_CLOCK_FILE. */
const { readFileSync } = require('node:fs');

const { now } = Date;
let aheadMs = 0;

setInterval(() => {
  aheadMs = Number(readFileSync(process.env.WRONG_CLOCK_FILE, 'utf8'));
}, 250).unref();

Date.now = () => now() + aheadMs;
