/** People's keys: Ed25519 (RFC 8032), written as 43 characters of base64url. */
import { createPublicKey, type KeyObject, sign, verify } from 'node:crypto';

export const KEY_BYTES = 32;
export const SIGNATURE_BYTES = 64;

/** Matches 32 bytes in base64url. The last character's two unused bits must be zero, so that each key has only one encoding. */
export const PERSON_KEY = /^[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]$/;

/** Signs data with the private key of a person's device. */
export interface Signer {
  /** The 32 bytes of the public key. */
  readonly key: Uint8Array;
  sign(bytes: Uint8Array): Uint8Array;
}

export function signerOf(privateKey: KeyObject, publicKey: KeyObject): Signer {
  const key = publicKey.export({ format: 'der', type: 'spki' }).subarray(-KEY_BYTES);
  return { key, sign: (bytes) => sign(null, bytes, privateKey) };
}

/** Whether the owner of the key signed these bytes. Takes about a fifth of a millisecond. */
export function isSignature(key: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean {
  // Node imports a key as JWK ten times as fast as in DER.
  const publicKey = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x: keyText(key) }, format: 'jwk' });
  return verify(null, bytes, publicKey, signature);
}

/** Encodes a public key as unpadded base64url, the form in which the log stores it and users see it. */
export function keyText(key: Uint8Array): string {
  return btoa(String.fromCharCode(...key))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');
}

/** Whether a text has the form of a public key. */
export function isKeyText(text: string): boolean {
  return PERSON_KEY.test(text);
}
