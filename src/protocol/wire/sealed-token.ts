/**
 * The first login of a token that the log knows only by the hash of its secret (ADR 97). The client encrypts the secret with that
 * hash, which the real chat has and a stranger at a former address does not. The server can then check the secret, as the hash alone
 * must not be enough to log in.
 */

import { createCipheriv } from 'node:crypto';
import { hashOfCode, lookupIdOf } from '../../chat/values/codes';
import { keyOfToken, signerOfKey } from '../../lib/secret-keys';
import { keyText } from '../../lib/signer';

const SEALED = /^sealed:([0-9a-f]{32}):([0-9a-f]+)$/;

/** The `code` of a login with this token. */
export function sealToken(secret: string): string {
  const hash = hashOfCode(secret);
  return `sealed:${lookupIdOf(hash)}:${crypt(hash, Buffer.from(secret)).toString('hex')}`;
}

/**
 * @param key the key that logs in. Anybody can repeat a sealed secret, so it counts only with the key that is derived from it
 * @param hashWithId finds the hash of an unused token
 * @returns the secret; undefined if `code` is not the sealed secret of this key
 */
export function unsealToken(code: string, key: Uint8Array, hashWithId: (id: string) => string | undefined) {
  const [, id, encrypted = ''] = SEALED.exec(code) ?? [];
  const hash = id && hashWithId(id);
  if (!hash) return undefined;
  const secret = crypt(hash, Buffer.from(encrypted, 'hex')).toString();
  return isKeyOfToken(key, secret) ? secret : undefined;
}

export function isKeyOfToken(key: Uint8Array, secret: string): boolean {
  return keyText(signerOfKey(keyOfToken(secret)).key) === keyText(key);
}

/** Encrypts or decrypts. The counter may start at zero, because a hash only ever encrypts its own secret. */
function crypt(hash: string, bytes: Uint8Array): Buffer {
  return createCipheriv('aes-128-ctr', Buffer.from(hash, 'hex'), Buffer.alloc(16)).update(bytes);
}
