/** Makes clients post in round-robin order at a fixed total rate, without waiting for acknowledgements. */

const TICK_MS = 5;

export class Pacer {
  private posted = 0;
  private readonly timer: NodeJS.Timeout;

  /** `perSec` is the total rate of all posters together. */
  constructor(posters: readonly { postStamped(): void }[], perSec: number) {
    const startedAt = performance.now();
    this.timer = setInterval(() => {
      const due = Math.floor(((performance.now() - startedAt) * perSec) / 1000);
      for (; this.posted < due; this.posted += 1) posters[this.posted % posters.length]?.postStamped();
    }, TICK_MS);
  }

  stop(): void {
    clearInterval(this.timer);
  }
}
