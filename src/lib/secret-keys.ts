/** Secret keys of devices that are kept in no file: those of passwords, tokens and guests. */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type JsonWebKey, sign } from 'node:crypto';
import { keyText, type Signer, signerOf } from './signer';

/** An Ed25519 private key in PKCS#8 is its seed behind these bytes (RFC 8410). */
const PKCS8_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex');

/** A secret key as text: its seed and its public key in base64url, with a dot between them. */
export function keyOfSeed(seed: Uint8Array): string {
  const secret = createPrivateKey({ key: Buffer.concat([PKCS8_HEAD, seed]), format: 'der', type: 'pkcs8' });
  return `${keyText(seed)}.${keyText(signerOf(secret, createPublicKey(secret)).key)}`;
}

/** A random one, ten times as fast as from a seed. */
export function newKey(): string {
  // Node's types lack this format.
  const generate = generateKeyPairSync as unknown as (type: string, how: object) => { privateKey: JsonWebKey };
  const { d, x } = generate('ed25519', {
    privateKeyEncoding: { format: 'jwk' },
    publicKeyEncoding: { format: 'jwk' },
  }).privateKey;
  return `${d}.${x}`;
}

/** Ten times as fast as from the seed alone. A gateway needs thousands at once when a crowd reconnects. */
export function signerOfKey(key: string): Signer {
  const [d = '', x = ''] = key.split('.');
  const secret = createPrivateKey({ key: { kty: 'OKP', crv: 'Ed25519', d, x }, format: 'jwk' });
  return { key: Buffer.from(x, 'base64url'), sign: (bytes) => sign(null, bytes, secret) };
}
