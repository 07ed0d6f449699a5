/**
 * Device authentication by challenge and response. Each device has an Ed25519 key (RFC 8032). Whenever a client is assigned to a
 * server, the server issues a nonce. The client signs it together with the balancer's public key, the cluster name and the
 * session ID, so the signature cannot be replayed.
 *
 * A fake cluster could pass on the real cluster's nonce, and log in with the client's signature. Over CURVE, signing
 * the balancer's key prevents that, because the connection authenticates that key. Over a WebSocket, the gateway
 * merely states the key, so the client also signs the URL that it connected to (ADR 69).
 */

import { sha256 } from '#crypto';
import type { SessionId } from '../../chat/values/ids';
import { isSignature } from '../../lib/signer';

export { hashOfCode, plainCode } from '../../chat/values/codes';

export const SALT_BYTES = 16;
export const NONCE_BYTES = 32;

/** Domain separation prefixes. Nothing else that the key signs begins with one of them, so no other signature is valid here. */
const CONTEXTS = { withoutUrl: 'synod open 1\0', withUrl: 'synod open 2\0' };
const ENCODER = new TextEncoder();

/**
 * A session's id: the first 64 bits, in hexadecimal, of the SHA-256 of the device's key and a salt that the client chose. The
 * id is no secret: only the owner of the key can open the session, and nobody else can create a session with the same id.
 */
export function sessionOf(key: Uint8Array, salt: Uint8Array): SessionId {
  return sha256(Uint8Array.of(...key, ...salt)).slice(0, 16);
}

/**
 * The length in characters of each kind of secret, at 5 bits per character. Each kind has a different length, so the
 * length identifies the kind. Device, mail and recovery codes are short because people type them. The shortest, a
 * device code, is still safe because it expires in ten minutes and guesses are rate-limited.
 */
export const SECRET_CHARS = {
  deviceCode: 8,
  mailCode: 12,
  recoveryCode: 20,
  token: 26,
  link: 27,
  password: 28,
} as const;

/**
 * The challenge that a passkey signs in order to sign in the device with this public key. It is derived from the key
 * and the time, so any server can check it without storing pending sign-ins.
 */
export function passkeyChallenge(key: Uint8Array, time: number): Uint8Array {
  return ENCODER.encode(`synod sign-in ${sha256(key)} ${time}`);
}

/** The values that a device signs to open a session. */
export interface Proven {
  readonly nonce: Uint8Array;
  /** The public key of the balancer that the client reached, in Z85. '' if the cluster runs without encryption. */
  readonly balancer: string;
  readonly cluster: string;
  readonly session: SessionId;
  /** The URL of the gateway that the client has dialled, with a final slash. */
  readonly url?: string | undefined;
}

/** The device's signature of these values. */
export function proofOf<Signature>(signer: { sign(bytes: Uint8Array): Signature }, proven: Proven): Signature {
  return signer.sign(signedBytes(proven));
}

/** Verifies a signature made by `proofOf` against the device's public key. */
export function isProof(key: Uint8Array, signature: Uint8Array, proven: Proven): boolean {
  return isSignature(key, signedBytes(proven), signature);
}

/**
 * Encodes the values that a device signs. Each value but the last has a fixed length or is preceded by its length, so
 * different values never give the same bytes.
 */
function signedBytes({ nonce, balancer, cluster, session, url }: Proven): Uint8Array {
  const [context, address] = url === undefined ? [CONTEXTS.withoutUrl, ''] : [CONTEXTS.withUrl, new URL(url).href];
  const texts = [balancer, cluster, session].flatMap(withLength);
  return Uint8Array.of(...ENCODER.encode(context), ...nonce, ...texts, ...ENCODER.encode(address));
}

/** The text in UTF-8, at most 255 bytes, preceded by its length in one byte. */
function withLength(text: string): readonly number[] {
  const bytes = ENCODER.encode(text);
  return [bytes.length, ...bytes];
}
