/**
 * All errors of this library. `code` is one of these:
 *
 *   bad-option     an option of `connect` is missing or has a wrong value
 *   bad-key        the key file, or the file with your identity, cannot be used
 *   unreachable    no server was there in time
 *   aborted        the option `signal` was aborted before the room was joined; `cause` has the reason
 *   unconfirmed    the chat ended, and nobody knows whether the post is in the log
 *   closed         the chat has ended, so nothing more can be posted
 *   too-slow       too many messages waited to be read
 *   removed        you were removed from the room or from the chat, or the room was deleted
 *
 * Other codes come from the servers: `nick-in-use`, `text-too-long`, `muted`, `slow-mode`, …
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
