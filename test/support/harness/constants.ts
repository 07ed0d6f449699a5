export { BIN } from './real-cluster';

/** A generous timeout: tests wait for events, so only a failing test waits this long. */
export const PATIENCE_MS = 60_000;
