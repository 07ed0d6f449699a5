export { BIN } from './real-cluster';

/** A generous timeout: tests wait for events, so only a failing test waits this long. */
export const PATIENCE_MS = 60_000;

/** Options for the Node processes that a test starts. They save processor time in processes that run only for seconds. */
export const V8_FLAGS: readonly string[] = require('../jest/v8-flags');
