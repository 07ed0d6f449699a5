/** Shrinks a failing run to a shorter one that fails in the same way, with fewer faults, fewer clients and less time. */
import type { Plan } from './plan';
import { type RunResult, simulate } from './simulation';

export interface Shrunk {
  readonly plan: Plan;
  /** The result of the shrunk run, including its trace. */
  readonly result: RunResult;
  readonly tried: number;
}

/** The most runs that shrinking may try. */
const MAX_TRIES = 120;

export async function shrink(plan: Plan): Promise<Shrunk> {
  const shrinking = new Shrinking(plan, await simulate(plan));
  await shrinking.all();
  return { plan: shrinking.best, result: await simulate(shrinking.best, true), tried: shrinking.tried };
}

class Shrinking {
  tried = 0;

  constructor(
    public best: Plan,
    private readonly first: RunResult,
  ) {}

  async all(): Promise<void> {
    await this.try({ ...this.best, minEvents: 0 });
    await this.fewerFaults();
    for (const servers of [1, 3, 5]) {
      if (servers < this.best.servers && (await this.try({ ...this.best, servers }))) break;
    }
    await this.try({ ...this.best, lasting: [] });
    await this.try({ ...this.best, staleAnswers: false });
    await this.try({ ...this.best, oldAnswers: false });
    while (this.best.clients > 1 && (await this.try({ ...this.best, clients: this.best.clients - 1 })));
    await this.fewerFaults();
    for (const share of [0.25, 0.5, 0.75]) {
      const durationMs = Math.round(this.best.durationMs * share);
      const faults = this.best.faults.filter(({ atMs }) => atMs < durationMs);
      if (await this.try({ ...this.best, durationMs, faults })) break;
    }
    while (this.best.postEveryMs < 2000 && (await this.try({ ...this.best, postEveryMs: 2 * this.best.postEveryMs })));
  }

  /**
   * Tries to remove half of the faults, then a quarter, and so on. This is delta debugging (Zeller, Hildebrandt: Simplifying and Isolating
   * Failure-Inducing Input, 2002).
   */
  private async fewerFaults(): Promise<void> {
    for (let size = Math.ceil(this.best.faults.length / 2); size >= 1; size = Math.floor(size / 2)) {
      for (let at = 0; at < this.best.faults.length;) {
        const { faults } = this.best;
        const fewer = [...faults.slice(0, at), ...faults.slice(at + size)];
        if (!(await this.try({ ...this.best, faults: fewer }))) at += size;
      }
    }
  }

  /**
   * Runs a candidate plan, and keeps it as the best so far if it fails in the same way with no more events. @returns whether it was kept
   */
  private async try(plan: Plan): Promise<boolean> {
    if (this.tried >= MAX_TRIES) return false;
    this.tried += 1;
    const result = await simulate(plan);
    if (kindOf(result) !== kindOf(this.first) || result.events > this.first.events) return false;
    this.best = plan;
    return true;
  }
}

/** The violation's message with names and numbers removed, so that two runs that hit the same bug usually give the same text. */
function kindOf({ violation }: RunResult): string {
  if (!violation) return '';
  const [line = ''] = violation.message.split('\n');
  return `${violation.check}: ${line.replace(/[0-9]+/g, '#')}`;
}
