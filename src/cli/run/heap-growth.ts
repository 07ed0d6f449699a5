/**
 * Limits the growth of a server's heap. A server starts with a V8 flag that lets the heap quadruple between full
 * garbage collections. That saves time while the heap is small, but would waste memory once it is large.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

/** Must equal the value in `NODE_FLAGS` (supervise.ts), or the growth is never limited. */
const MAX_PERCENT = 300;
const MIN_PERCENT = 40;
/** How much the heap should grow at most between two full garbage collections. V8's growth percentage is derived from this. */
const GROWTH_BYTES = 64 * 2 ** 20;
const CHECK_MS = 1000;

const flagOf = (percent: number) => `--heap-growing-percent=${percent}`;

/** Lowers the growth factor as the heap gets larger, unless the operator has started Node with another factor. */
export function limitHeapGrowth(): void {
  if (!process.execArgv.includes(flagOf(MAX_PERCENT))) return;
  let present = MAX_PERCENT;
  setInterval(() => {
    // Buffers outside the heap count too, so that a server that holds many messages collects its garbage sooner.
    const { used_heap_size, external_memory } = getHeapStatistics();
    const fitting = Math.round((100 * GROWTH_BYTES) / (used_heap_size + external_memory));
    const percent = Math.max(MIN_PERCENT, Math.min(MAX_PERCENT, fitting));
    if (percent !== present) setFlagsFromString(flagOf(percent));
    present = percent;
  }, CHECK_MS).unref();
}
