/** How secret codes are compared and stored. */

import { sha256 } from '#crypto';

export function plainCode(code: string): string {
  return code.toUpperCase().replace(/[^0-9A-Z]/g, '');
}

/** Hashes a device's invitation code, so that the log need not store the code itself. Ignores case and separators. */
export function hashOfCode(code: string): string {
  const plain = plainCode(code);
  return plain && hashOf(`synod device ${plain}`);
}

/** What the log stores of a token that was made with its public key. No code has this hash, so only the key itself can log in. */
export function hashOfKey(key: string): string {
  return hashOf(`synod token key ${key}`);
}

/** Names a token by the hash of its secret, without revealing that hash (protocol/wire/sealed-token.ts). */
export function lookupIdOf(hash: string): string {
  return hashOf(`synod token id ${hash}`);
}

function hashOf(text: string): string {
  return sha256(new TextEncoder().encode(text)).slice(0, 32);
}
