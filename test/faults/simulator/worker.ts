/** A thread that runs seeds, one after the other, as they are given to it. */
import { parentPort } from 'node:worker_threads';
import { type PlanOptions, planOf } from './plan';
import { type Shrunk, shrink } from './shrink';
import { type RunResult, simulate } from './simulation';

export interface Job {
  readonly seed: number;
  readonly options: PlanOptions;
  /** Whether to return the run's result, the result with its trace, or a shrunk run with the same failure. */
  readonly wants: 'result' | 'trace' | 'shrunk';
}

export type JobResult<Wants extends Job['wants']> = Wants extends 'shrunk' ? Shrunk : RunResult;

parentPort?.on('message', ({ seed, options, wants }: Job) => {
  const plan = planOf(seed, options);
  const answer = wants === 'shrunk' ? shrink(plan) : simulate(plan, wants === 'trace');
  void answer.then((done: Shrunk | RunResult) => parentPort?.postMessage(done));
});
