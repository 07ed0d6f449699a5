/** What identifies sessions, people and rooms. */
import { textLike, textTo } from '../lib/schema';
import { PERSON_KEY } from '../lib/signer';
import { MAX_NAME_UNITS } from './limits';

export const ID = /^[0-9a-f]{16}$/;

/**
 * Identifies a client across reconnects: 16 hexadecimal digits, derived from its person's key and bytes that it
 * chose.
 */
export const SessionId = textLike(ID, 'a session id');
export type SessionId = string;
/** The session of events that no command caused. */
export const NO_SESSION: SessionId = '0000000000000000';

/**
 * An Ed25519 public key, 43 characters of base64url. Each device has one. That of a person's first device identifies the person
 * (people.ts).
 */
export const PersonKey = textLike(PERSON_KEY, "a person's key");
export type PersonKey = string;

/** The name of a room, nick or epoch. The chat's own limit is lower (`nameChars`). */
export const Name = textTo(MAX_NAME_UNITS);
