/** The cryptography that clients need, from Node. The page has the same from the browser (page/instead). */
import { createHash } from 'node:crypto';

export { randomBytes } from 'node:crypto';

/** In hexadecimal. */
export function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}
