/**
 * Preloaded into a server (`node --require`) to skew its clock. It adds the milliseconds in the file WRONG_CLOCK_FILE to the wall clock,
 * and also to the monotonic clock if WRONG_CLOCK_MONOTONIC is set.
 */
const { readFileSync } = require('node:fs');

const { now } = Date;
const read = () => Number(readFileSync(process.env.WRONG_CLOCK_FILE, 'utf8'));
let aheadMs = read();

setInterval(() => {
  aheadMs = read();
}, 250).unref();

Date.now = () => now() + aheadMs;
if (process.env.WRONG_CLOCK_MONOTONIC) {
  const monotonic = performance.now.bind(performance);
  performance.now = () => monotonic() + aheadMs;
}
