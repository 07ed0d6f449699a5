/** Texts that carry a timestamp, so that a reader in the same process can measure the delivery latency. */

/** The prefix of a timestamped text. No other text of a benchmark begins with it. */
const MARK = '@';
const RADIX = 36;

/** Returns a text of `size` bytes that begins with the current time. The size must be at least ten. */
export function stamped(size: number): string {
  const microseconds = Math.round(performance.now() * 1000);
  return `${MARK}${microseconds.toString(RADIX)}`.padEnd(size, '.');
}

/** The time since the text was posted; undefined if it has no timestamp. */
export function ageMs(text: string): number | undefined {
  if (!text.startsWith(MARK)) return undefined;
  return performance.now() - Number.parseInt(text.slice(1), RADIX) / 1000;
}
