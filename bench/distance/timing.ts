/** Timing helpers. All times are in milliseconds. */

export async function timed(act: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await act();
  return performance.now() - startMs;
}

/** Calls `probe` at a fixed interval until `work` is done. Each call returns a duration. @returns the longest of these durations */
export async function slowestDuring(
  work: Promise<unknown>,
  everyMs: number,
  probe: () => Promise<number>,
): Promise<number> {
  const probes = [probe()];
  const timer = setInterval(() => probes.push(probe()), everyMs);
  await work.finally(() => clearInterval(timer));
  return Math.max(...(await Promise.all(probes)));
}
