/** Derives the same key from a token's secret as `keyOfToken` in lib/secret-keys.ts. It is loaded when a token is made. */
import { sha256 } from '@noble/hashes/sha2.js';

/** The PKCS#8 encoding of an Ed25519 private key is this prefix followed by the seed (RFC 8410). */
const PKCS8_HEAD = [48, 46, 2, 1, 0, 48, 5, 6, 3, 43, 101, 112, 4, 34, 4, 32];

export async function derivePublicKey(secret: string): Promise<string | undefined> {
  const pkcs8 = Uint8Array.of(...PKCS8_HEAD, ...sha256(new TextEncoder().encode(`synod token ${secret}`)));
  const key = await crypto.subtle.importKey('pkcs8', pkcs8, 'Ed25519', true, ['sign']);
  return (await crypto.subtle.exportKey('jwk', key)).x;
}
