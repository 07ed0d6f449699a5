import type { Steps } from '../../../../src/gateway/http/pacer';

/** Runs a stepwise conversion to its end, and returns the result. */
export function allOf<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}
