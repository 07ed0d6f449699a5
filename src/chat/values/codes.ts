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

/**
 * Returns the hash that the log stores for a token that was registered by its public key. The prefix differs from that
 * of codes, so only the holder of the private key can log in with it.
 */
export function hashOfKey(key: string): string {
  return hashOf(`synod token key ${key}`);
}

/**
 * Derives the ID by which a server looks up a token, without revealing the hash of its secret
 * (protocol/wire/sealed-token.ts).
 */
export function lookupIdOf(hash: string): string {
  return hashOf(`synod token id ${hash}`);
}

function hashOf(text: string): string {
  return sha256(new TextEncoder().encode(text)).slice(0, 32);
}
