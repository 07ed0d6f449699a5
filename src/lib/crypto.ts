/** `#crypto` in Node: the cryptography that clients need. `imports` in package.json gives a browser web/crypto.ts. */
import { createHash } from 'node:crypto';

export { randomBytes } from 'node:crypto';

/** In hexadecimal. */
export function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}
