const BAD_TOKEN = 'the token is wrong, or was replaced or revoked; ask its owner or an admin to renew it';

/**
 * The class of all errors of this library. `code` is one of these:
 *
 *   bad-option     an option or an argument is missing or invalid
 *   bad-token      the token is incomplete, or unknown to the cluster
 *   bad-key        the key file or your identity file cannot be used
 *   unreachable    no server was reached before the timeout
 *   aborted        the option `signal` was aborted; `cause` has the reason
 *   unconfirmed    the chat ended, and it is unknown whether the post was committed
 *   closed         the connection to the chat is closed, so nothing more can be posted
 *   too-slow       the buffer of unread events overflowed
 *   too-late       a consumer answered an event after its loop had moved on
 *   lease-over     as the abort reason of a lock's signal: no renewal was confirmed in time
 *   log-rolled-back the cluster was restored from a backup (`other-log` if it was recreated). This ends the chat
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

/** @internal Converts a session's error event to a `SynodError`. */
export function errorOf({ code, message }: { readonly code: string; readonly message: string }): SynodError {
  // A token is sent as an invitation code, and the library sends no other invitation codes, so `bad-code` means a bad token.
  if (code === 'bad-code') return new SynodError('bad-token', BAD_TOKEN);
  return new SynodError(code === 'ended' ? 'closed' : code, message);
}
