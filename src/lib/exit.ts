/**
 * The exit statuses of all `synod` commands. Most are those of sysexits.h. A process that a signal ended exits with 128
 * + the signal's number.
 */
export const EXIT = {
  ok: 0,
  /** Any other failure. `chat`: a line was refused, or the nick is taken. `status --check`: a server is missing. */
  failure: 1,
  /** The command line was wrong. */
  usage: 2,
  /**
   * A data folder is damaged or missing, or belongs to another cluster, server or log. `verify`: or the servers do not
   * agree. Also for a backup, and for a file that cannot be imported.
   */
  data: 65,
  /** No server could be reached. */
  unreachable: 69,
  /** A bug in Synod: an unexpected error, or a broken invariant. */
  invariant: 70,
  /** The system refused something: a port is in use, or a permission is missing. */
  system: 71,
  /** ZeroMQ used more memory than it should need, so the server or balancer ended before the system would kill it. */
  memory: 72,
  /** Another process is using the data folder. */
  locked: 73,
  /** The disk failed or is full, or standard output cannot be written to. */
  disk: 74,
  /** A post was not confirmed in time. */
  unconfirmed: 75,
  /** More than f servers lost their data. Somebody must reset the cluster. */
  reset: 76,
  /** The balancer refused this server: it is of another cluster or version, or another running server has its id. */
  refused: 77,
  /** The configuration is wrong. */
  config: 78,
  /** This server is not in the cluster any more. Nothing should start it again. */
  removed: 79,
} as const;

export type ExitStatus = (typeof EXIT)[keyof typeof EXIT];

/**
 * An expected failure that ends the process. `main.ts` prints the message as one line to standard error and exits with
 * the status. The message says what failed, where, and what to do.
 */
export class ExitError extends Error {
  override readonly name = 'ExitError';
  constructor(
    readonly status: number,
    message: string,
    options?: { cause?: unknown },
  ) {
    super(message, options);
  }
}
