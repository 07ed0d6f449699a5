export { BIN } from '../harness/real-cluster';

/** Generous: what a test waits for comes as an event; this is only the bound at which it is given up. */
export const PATIENCE_MS = 60_000;
