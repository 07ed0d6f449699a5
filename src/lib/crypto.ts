/** Node's version of `#crypto`, the cryptography that clients need. Browsers get web/core/crypto.ts (`imports` in package.json). */
import { createHash } from 'node:crypto';
import { keyOfToken } from './secret-keys';

export { randomBytes } from 'node:crypto';

/** The SHA-256 digest, in hexadecimal. */
export function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}

/** Derives the public key from a token's secret, in base64url. The browser version is asynchronous, and yields undefined on failure. */
export function publicKeyOfToken(secret: string): string | undefined | Promise<string | undefined> {
  return keyOfToken(secret).split('.')[1];
}
