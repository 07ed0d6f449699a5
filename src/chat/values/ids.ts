/** The identifiers of sessions, people and rooms. */

import { count, record, textLike, textTo } from '../../lib/schema';
import { PERSON_KEY } from '../../lib/signer';
import { MAX_NAME_UNITS } from './limits';

export const ID = /^[0-9a-f]{16}$/;

/** Identifies a client across reconnects: 16 hexadecimal digits, derived from its device key and bytes that the client chose. */
export const SessionId = textLike(ID, 'a session id');
export type SessionId = string;
/**
 * Locates a session that a gateway hosts: the gateway's own session, and the channel number within its connection (ADR
 * 41).
 */
export const Via = record({ gateway: SessionId, channel: count });
/** The session of events that no command caused. */
export const NO_SESSION: SessionId = '0000000000000000';

/**
 * Returns the author fields for an event that no command caused.
 * @param number the person's numeric ID; 0 for nobody
 */
export function withoutCommand(nick: string, number = 0) {
  return { session: NO_SESSION, seq: 0, nick, number };
}

/** An Ed25519 public key, as 43 characters of base64url. Such keys identify both devices and people (people.ts). */
export const PersonKey = textLike(PERSON_KEY, "a person's key");
export type PersonKey = string;

/**
 * Generates an account ID that is shaped like a public key, but has no private key.
 * @param step distinguishes several IDs that one session creates in the same round
 */
export function syntheticKey(
  kind: 'anon' | 'link' | 'read' | 'bot' | 'host',
  session: SessionId,
  round: number,
  step: number,
): PersonKey {
  const digits = (number: number, length: number) => number.toString(36).padStart(length, '0');
  // End with `0`: only some base64url characters are valid as the last one of a key.
  return `${session}${digits(round, 10)}${digits(step, 11)}${kind.padStart(5, '-')}0`;
}

/** Whether a key has the form that `syntheticKey` gives, and so must not be registered as a browser's key. */
export function isSynthetic(key: PersonKey): boolean {
  return /-(anon|link|read|-bot|host)0$/.test(key);
}

/** The key of the host admin, the account that an operator uses by presenting a server's key (host-admin.ts). */
export const HOST_ADMIN: PersonKey = syntheticKey('host', NO_SESSION, 0, 0);

/**
 * The key of `_synod`, which sends health notices to admins as direct messages
 * (chat/features/alerts/health-notices.ts). It has no account.
 */
export const NOTICE_SENDER: PersonKey = syntheticKey('host', NO_SESSION, 0, 1);

/** Whether this is the placeholder key of a read-only session, which has no person (`Visit` in commands.ts). */
export function isReader(key: PersonKey): boolean {
  return key.endsWith('-read0');
}

/** Matches the hash of a one-time code that admits a new device (protocol/wire/proof.ts). */
export const CODE_HASH = /^[0-9a-f]{32}$/;

/** Any name on the wire, such as a room name or nick. The state machine enforces the lower limit `nameChars`. */
export const Name = textTo(MAX_NAME_UNITS);

/** Refers to a person, either by their numeric ID or by a nick that somebody has typed (ADR 31). */
export type PersonRef = string | number;
