/** Device secret keys that are not stored in a key file: those for passwords, tokens and anonymous users. */
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, sign, type webcrypto } from 'node:crypto';
import { keyText, type Signer, signerOf } from './signer';

/** The PKCS#8 encoding of an Ed25519 private key is this prefix followed by the seed (RFC 8410). */
const PKCS8_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex');

/** Derives a secret key from a seed. The result is the seed and the public key in base64url, joined by a dot. */
export function keyOfSeed(seed: Uint8Array): string {
  const secret = createPrivateKey({ key: Buffer.concat([PKCS8_HEAD, seed]), format: 'der', type: 'pkcs8' });
  return `${keyText(seed)}.${keyText(signerOf(secret, createPublicKey(secret)).key)}`;
}

/** Generates a random secret key in the format of `keyOfSeed`, ten times as fast as deriving one from a seed. */
export function newKey(): string {
  // Node's type declarations lack the JWK output format, so the function is cast.
  const generate = generateKeyPairSync as unknown as (
    type: string,
    how: object,
  ) => { privateKey: webcrypto.JsonWebKey };
  const { d, x } = generate('ed25519', {
    privateKeyEncoding: { format: 'jwk' },
    publicKeyEncoding: { format: 'jwk' },
  }).privateKey;
  return `${d}.${x}`;
}

/**
 * Creates a signer from a secret key in the format of `keyOfSeed`. The public key is read from that string, because
 * deriving it is ten times slower, which matters when many clients reconnect at once.
 */
export function signerOfKey(key: string): Signer {
  const [d = '', x = ''] = key.split('.');
  const secret = createPrivateKey({ key: { kty: 'OKP', crv: 'Ed25519', d, x }, format: 'jwk' });
  return { key: Buffer.from(x, 'base64url'), sign: (bytes) => sign(null, bytes, secret) };
}

/** Derives the device's secret key from a token's secret. The secret is long and random, so a single hash is enough. */
export function keyOfToken(secret: string): string {
  return keyOfSeed(createHash('sha256').update(`synod token ${secret}`).digest());
}
