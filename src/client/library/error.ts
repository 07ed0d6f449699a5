/**
 * All errors of this library. `code` is one of these:
 *
 *   bad-option     an option or an argument is missing or has a wrong value
 *   bad-token      the token is not whole, or the cluster does not know it
 *   bad-key        the key file, or the file with your identity, cannot be used
 *   unreachable    no server was there in time
 *   aborted        the option `signal` was aborted; `cause` has the reason
 *   unconfirmed    the chat ended, and nobody knows whether the post is in the log
 *   closed         the chat has ended, so nothing more can be posted
 *   too-slow       too many events waited to be read
 *   too-late       a consumer has answered an event after its loop went on
 *   lease-over     as the reason of a lock's signal: no renewal was confirmed in time
 *   log-put-back   the cluster was restored from a backup, or with `other-birth` set up anew. This ends the chat
 *
 * Other codes come from the servers: `nick-in-use`, `text-too-long`, `muted`, `locked`, `removed`, …
 */
export class SynodError extends Error {
  override readonly name = 'SynodError';
  constructor(
    readonly code: string,
    message: string,
    options?: { cause?: unknown },
  ) {
    super(message, options);
  }
}

/** @internal An error of the session. */
export function errorOf({ code, message }: { readonly code: string; readonly message: string }): SynodError {
  // The library has no other code than that of a token.
  if (code === 'bad-code') return new SynodError('bad-token', 'the token is wrong, or was replaced or revoked');
  return new SynodError(code === 'ended' ? 'closed' : code, message);
}
