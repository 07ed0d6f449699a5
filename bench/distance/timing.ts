/** Times are in milliseconds. */
import { TICK_MS } from '../hosts/clients';

export async function timed(act: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await act();
  return performance.now() - startMs;
}

/** Starts a probe in each tick until the work is done. @returns the longest time that one of them reported */
export async function slowestDuring(work: Promise<unknown>, probe: () => Promise<number>): Promise<number> {
  const probes = [probe()];
  const timer = setInterval(() => probes.push(probe()), TICK_MS);
  await work.finally(() => clearInterval(timer));
  return Math.max(...(await Promise.all(probes)));
}
