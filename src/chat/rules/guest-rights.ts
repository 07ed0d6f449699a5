/**
 * The commands and queries that guests may use. Everything else is refused before its handler runs, so a new feature is closed to
 * guests until it is listed here. What is listed must check rooms with `mayRead` and people with `maySee`, and treat hidden ones
 * exactly like those that do not exist. test/unit/chat/guests.test.ts checks that.
 */
import { CREDENTIAL_COMMANDS } from '../values/scopes';

/** Posting in a room needs no entry. `nick` is left out, because its refusal would reveal who has an account. */
export const GUEST_COMMANDS: ReadonlySet<string> = new Set([
  ...['tags', 'edit', 'delete', 'react', 'pin', 'unpin', 'topic', 'upload', 'cancel-upload', 'share'],
  ...['join', 'leave', 'close', 'depart', 'away', 'set-picture', 'remove-photo', 'set-profile'],
  ...['read', 'mark-unread', 'close-conversation', 'follow', 'read-thread', 'add-consumer', 'remove-consumer'],
  ...['settle', 'later'],
  ...['level', 'favourite', 'keyword', 'ignore', 'pause', 'quiet-hours', 'subscribe', 'unsubscribe'],
  ...CREDENTIAL_COMMANDS,
]);

export const GUEST_QUERIES: ReadonlySet<string> = new Set([
  ...['rooms', 'archived', 'room-directory', 'settings', 'pins', 'similar', 'branding', 'erasures', 'revisions'],
  ...['names', 'people', 'whois', 'directory', 'absent', 'profile', 'profiles', 'find-profiles'],
  ...['conversations', 'markers', 'notifications', 'threads', 'reminders', 'consumers'],
  ...['levels', 'sign-on', 'own-settings', 'devices', 'made-with', 'additions', 'terminal', 'sign-in-methods', 'push'],
]);
