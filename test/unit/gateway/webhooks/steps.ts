import type { Steps } from '../../../../src/gateway/http/pacer';

/** Takes all steps of a conversion at once. */
export function allOf<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}
