/**
 * The key of a person: an Ed25519 key pair in a file that only its owner can read. It is created on first use. The
 * format is PKCS#8 in PEM, as `openssl genpkey -algorithm ed25519` writes it.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { existsSync, linkSync } from 'node:fs';
import path from 'node:path';
import { makeFolder } from '../../lib/directories';
import { errorCode, fileName, xdgFolder } from '../../lib/files';
import { type Signer, signerOf } from '../../lib/signer';
import { ConfigError } from '../problems';
import { createSecretFile, requireOwnerOnly, textOf } from './text-file';

/** The advice in error messages about an unusable identity file. */
const REMEDY = 'choose another file with --identity or SYNOD_IDENTITY';

/**
 * The path of the user's key file: SYNOD_IDENTITY, or else `synod/identity.pem` in the XDG data folder.
 * @param nick for a second person on this device, whose key is `identity-NICK.pem` beside that file
 */
export function identityFile(nick = '', environment: NodeJS.ProcessEnv = process.env): string {
  const { SYNOD_IDENTITY: named } = environment;
  const file = named || path.join(xdgFolder(environment, 'XDG_DATA_HOME', '.local/share'), 'synod', 'identity.pem');
  if (nick === '') return file;
  const { dir, name, ext } = path.parse(file);
  return path.join(dir, `${name}-${fileName(nick)}${ext}`);
}

/** Reads the key, or creates one. @throws ConfigError if that fails, or if others may read the file */
export function readOrMakeIdentity(file: string): Signer {
  if (!existsSync(file)) makeIdentity(file);
  const text = textOf(file, 'it was deleted while being created; run the command again');
  const secret = parse(text);
  if (secret?.asymmetricKeyType !== 'ed25519')
    throw new ConfigError([`${file}: not an Ed25519 private key in PEM; ${REMEDY}`]);
  requireOwnerOnly(file);
  return signerOf(secret, createPublicKey(secret));
}

/** Hard-links a key file to the path `other`. Does nothing if `other` exists or `file` does not. */
export function shareIdentity(file: string, other: string): void {
  try {
    linkSync(file, other);
  } catch (error) {
    // Ignore these errors instead of checking first: all of a person's clients do this at once after a nick change.
    if (errorCode(error) !== 'EEXIST' && errorCode(error) !== 'ENOENT') throw error;
  }
}

/** A signer with a new key that exists only in memory. */
export function makeSigner(): Signer {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  return signerOf(privateKey, publicKey);
}

function parse(text: string): KeyObject | undefined {
  try {
    return createPrivateKey(text);
  } catch {
    return undefined;
  }
}

/** Creates the key file atomically. If two processes race, the first one's key is kept. */
function makeIdentity(file: string): void {
  try {
    makeFolder(path.dirname(file));
    const { privateKey } = generateKeyPairSync('ed25519');
    createSecretFile(file, privateKey.export({ format: 'pem', type: 'pkcs8' }));
  } catch (cause) {
    throw new ConfigError([`${file}: cannot create your key there (${errorCode(cause)}); ${REMEDY}`], { cause });
  }
}
