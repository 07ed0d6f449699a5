/** Creates a signer with a new key pair, so that a client can log in as a new user. */
import { generateKeyPairSync } from 'node:crypto';
import { type Signer, signerOf } from '../../src/lib/signer';

export function newSigner(): Signer {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  return signerOf(privateKey, publicKey);
}
