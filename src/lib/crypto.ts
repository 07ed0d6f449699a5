/** Node's version of `#crypto`, the cryptography that clients need. Browsers get web/core/crypto.ts (`imports` in package.json). */
import { createHash } from 'node:crypto';

export { randomBytes } from 'node:crypto';

/** The SHA-256 digest, in hexadecimal. */
export function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}
