/** The browser implementation of `#crypto`. Web Crypto's SHA-256 is asynchronous, but a session needs its ID synchronously. */
import { sha256 as hash } from '@noble/hashes/sha2.js';
import { hexOf } from '../../lib/format';

/** The PKCS#8 encoding of an Ed25519 private key is this prefix followed by the seed (RFC 8410). */
const PKCS8_HEAD = [48, 46, 2, 1, 0, 48, 5, 6, 3, 43, 101, 112, 4, 34, 4, 32];

export function randomBytes(count: number): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(count));
}

export function sha256(bytes: Uint8Array): string {
  return hexOf(hash(bytes));
}

/** Derives the same key as `keyOfToken` in lib/secret-keys.ts. Without a key, the token is made with the hash of its secret. */
export function publicKeyOfToken(secret: string): Promise<string | undefined> {
  const pkcs8 = Uint8Array.of(...PKCS8_HEAD, ...hash(new TextEncoder().encode(`synod token ${secret}`)));
  return crypto.subtle
    .importKey('pkcs8', pkcs8, 'Ed25519', true, ['sign'])
    .then(async (key) => (await crypto.subtle.exportKey('jwk', key)).x)
    .catch(() => undefined);
}
