/**
 * Protects a token's secret at its first login (ADR 97). The log has only the hash of the secret, and knowing that hash must not be enough
 * to log in, so the client has to send the secret itself. It encrypts ("seals") the secret with the hash as the key. The real cluster can
 * decrypt and check it, but an impostor that has taken over one of the cluster's former addresses cannot.
 */

import { createCipheriv } from 'node:crypto';
import { hashOfCode, lookupIdOf } from '../../chat/values/codes';
import { keyOfToken, signerOfKey } from '../../lib/secret-keys';
import { keyText } from '../../lib/signer';

const SEALED = /^sealed:([0-9a-f]{32}):([0-9a-f]+)$/;

/** Encrypts a token's secret, for the `code` field of a login. */
export function sealToken(secret: string): string {
  const hash = hashOfCode(secret);
  return `sealed:${lookupIdOf(hash)}:${crypt(hash, Buffer.from(secret)).toString('hex')}`;
}

/**
 * @param key the public key of the login. A sealed secret can be replayed, so it is accepted only with the key derived from that secret
 * @param hashWithId finds the hash of an unused token by its lookup ID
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

/**
 * Encrypts or decrypts a token's secret, with its hash as the key. The cipher's counter can safely start at zero each
 * time, because each key only ever encrypts that one secret.
 */
function crypt(hash: string, bytes: Uint8Array): Buffer {
  return createCipheriv('aes-128-ctr', Buffer.from(hash, 'hex'), Buffer.alloc(16)).update(bytes);
}
