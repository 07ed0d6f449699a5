/**
 * The state that the next process needs to resume this session. It keeps the session's ID and sequence numbers, so the servers
 * deduplicate the commands that it resends.
 */

import { Command } from '../../chat/api/commands';
import { Name, PersonKey, SessionId } from '../../chat/values/ids';
import { MAX_STRING_BYTES } from '../../chat/values/limits';
import { LogId } from '../../chat/values/log-id';
import { MAX_LISTED_COMMANDS } from '../../config/client-limits';
import { hexOf } from '../../lib/format';
import { checked, converted, count, listOf, type Of, record, textLike } from '../../lib/schema';
import { SALT_BYTES } from '../../protocol/wire/proof';
import { refusalOf } from './sendable';

const MAX_ROOMS = 4096;

const isSendable = (command: Command) => refusalOf(command, MAX_STRING_BYTES) === undefined;
const SavedCommand = checked(Command, isSendable, 'cannot be sent');

const hex = textLike(new RegExp(`^[0-9a-f]{${2 * SALT_BYTES}}$`), 'a salt');

export const SavedSession = checked(
  record({
    /** The key of the device that opened the session. */
    device: PersonKey,
    /** The user's nick as of `position`. */
    nick: Name,
    /** The session's ID is derived from this salt and the device key. */
    salt: converted(
      hex,
      (digits): Uint8Array => Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16)),
      hexOf,
    ),
    /** The id of the log that has the session; '' until a server has opened the session, before which no command is sent. */
    logId: LogId,
    /** The last position seen, and its epoch (chat/values/epochs.ts); '' when the epoch is not known. */
    position: count,
    epoch: Name,
    rooms: listOf(Name, MAX_ROOMS),
    /** All commands up to this sequence number have been confirmed or refused. */
    settled: count,
    /** All commands up to this sequence number may have been sent. */
    sent: count,
    /** The sequence numbers above `settled` whose commands were confirmed or refused out of order. */
    done: listOf(count, MAX_LISTED_COMMANDS),
    /** All commands above `settled`, in order. */
    commands: listOf(SavedCommand, MAX_LISTED_COMMANDS),
    /**
     * The commands that a previous session sent, and that may have been committed. `seq` is a command's sequence number
     * in that previous session, and `at` is its sequence number in the current one.
     */
    earlier: listOf(record({ at: count, session: SessionId, seq: count }), MAX_LISTED_COMMANDS),
  }),
  ({ logId, settled, sent, done, commands }) =>
    sent >= settled &&
    sent <= settled + commands.length &&
    done.every((seq) => seq > settled && seq <= sent) &&
    (logId !== '' || sent === 0),
  'its sequence numbers are inconsistent',
);
export type SavedSession = Of<typeof SavedSession>;

/** Where the session is saved. */
export interface Outbox {
  readonly file: string;
  /** The session that an earlier process left. */
  readonly saved: SavedSession | undefined;
  /**
   * Overwrites the saved session synchronously.
   * @param session undefined if there is nothing left to resume
   * @returns a one-line error message; '' on success
   */
  save(session: SavedSession | undefined): string;
}
