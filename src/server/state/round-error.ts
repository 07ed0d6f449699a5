import { InvariantError } from '../../lib/assert';

/**
 * An error caused by a bug while applying a round of the log. Such a bug crashes every server, and does so again after
 * each restart, so the error message explains how to recover.
 */
export class RoundError extends InvariantError {
  constructor(server: number, round: number, cause: unknown) {
    const what = `round ${round} cannot be applied (${cause instanceof Error ? `${cause.name}: ${cause.message}` : cause})`;
    const backup = `synod backup FOLDER --id ${server} --before ${round}`;
    super(`${what}; please report it. If it crashes all servers, stop them, run ${backup}, and restore that backup`, {
      cause,
    });
    if (cause instanceof Error && cause.stack) this.stack = cause.stack;
  }
}
