/** A histogram of durations with fixed buckets. Recording a value allocates no memory. */

const BOUNDS_MS = [0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 10_000, Number.POSITIVE_INFINITY];

export class Durations {
  count = 0;
  sumMs = 0;
  private readonly counts = new Float64Array(BOUNDS_MS.length);

  add(ms: number): void {
    let bucket = 0;
    while (ms > (BOUNDS_MS[bucket] as number)) bucket += 1;
    this.counts[bucket] = (this.counts[bucket] as number) + 1;
    this.count += 1;
    this.sumMs += ms;
  }

  /** Cumulative buckets, as in Prometheus: how many durations were at most `boundMs`. The last bound is infinite. */
  buckets(): readonly { readonly boundMs: number; readonly count: number }[] {
    let count = 0;
    return BOUNDS_MS.map((boundMs, bucket) => {
      count += this.counts[bucket] as number;
      return { boundMs, count };
    });
  }
}
