/** `#crypto` in a browser. The browser's own SHA-256 only gives a promise, and the session needs its id at once. */
import { sha256 as hash } from '@noble/hashes/sha2.js';
import { hexOf } from '../lib/format';

export function randomBytes(count: number): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(count));
}

export function sha256(bytes: Uint8Array): string {
  return hexOf(hash(bytes));
}
