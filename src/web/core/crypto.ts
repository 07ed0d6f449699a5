/** The browser implementation of `#crypto`. Web Crypto's SHA-256 is asynchronous, but a session needs its ID synchronously. */
import { sha256 as hash } from '@noble/hashes/sha2.js';
import { hexOf } from '../../lib/format';

export function randomBytes(count: number): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(count));
}

export function sha256(bytes: Uint8Array): string {
  return hexOf(hash(bytes));
}

/**
 * Derives the public key for a new API token. If that fails, returns undefined, and the token is registered by the hash
 * of its secret instead.
 */
export function publicKeyOfToken(secret: string): Promise<string | undefined> {
  return import('./token-key').then(({ derivePublicKey }) => derivePublicKey(secret)).catch(() => undefined);
}
