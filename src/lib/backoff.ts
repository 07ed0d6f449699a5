/**
 * Exponential backoff: doubles `delay` the given number of times, but returns at most `max`. A caller that counts its
 * failures passes the first delay and that count. A caller that remembers its last delay passes only that delay.
 *
 * There is no jitter, because the replicated state machine uses this too, and all servers must get the same result.
 */
export function backoff(delay: number, max: number, doublings = 1): number {
  return Math.min(delay * 2 ** doublings, max);
}
