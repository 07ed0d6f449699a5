/**
 * Loaded before a server (`node --require`), it adds to the time of day the milliseconds in the file WRONG_CLOCK_FILE. With
 * WRONG_CLOCK_MONOTONIC it adds them to the monotonic clock, too.
 */
const { readFileSync } = require('node:fs');

const { now } = Date;
let aheadMs = 0;

setInterval(() => {
  aheadMs = Number(readFileSync(process.env.WRONG_CLOCK_FILE, 'utf8'));
}, 250).unref();

Date.now = () => now() + aheadMs;
if (process.env.WRONG_CLOCK_MONOTONIC) {
  const monotonic = performance.now.bind(performance);
  performance.now = () => monotonic() + aheadMs;
}
