/** Timing helpers. All times are in milliseconds. */

export async function timed(act: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await act();
  return performance.now() - startMs;
}

/** Starts a probe at each interval until the work is done. @returns the longest time that one of them reported */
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
