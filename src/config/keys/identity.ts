/**
 * The key of a person: an Ed25519 key pair in a file that only its owner can read. It is created on first use. The
 * format is PKCS#8 in PEM, as `openssl genpkey -algorithm ed25519` writes it.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject, randomBytes } from 'node:crypto';
import { existsSync, linkSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { makeFolder } from '../../lib/directories';
import { errorCode, fileName, xdgFolder } from '../../lib/files';
import { type Signer, signerOf } from '../../lib/signer';
import { ConfigError } from '../problems';
import { OWNER_ONLY, requireOwnerOnly, textOf } from './text-file';

/** Only the owner can open the folder that is created for the key. */
const REMEDY = 'choose another file with --identity or SYNOD_IDENTITY';

/**
 * SYNOD_IDENTITY, or else `synod/identity.pem` in the data folder of the XDG Base Directory Specification.
 * @param nick for a second person on this device: `identity-NICK.pem` beside that file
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
  const text = textOf(file, 'it was deleted just now; start again');
  const secret = parse(text);
  if (secret?.asymmetricKeyType !== 'ed25519')
    throw new ConfigError([`${file}: not an Ed25519 private key in PEM; ${REMEDY}`]);
  requireOwnerOnly(file);
  return signerOf(secret, createPublicKey(secret));
}

/** Gives the file of a key a second name, unless there is a file with that name. */
export function shareIdentity(file: string, other: string): void {
  try {
    linkSync(file, other);
  } catch (error) {
    // All clients of a person see a nick change at the same moment, so a check before the link would race.
    if (errorCode(error) !== 'EEXIST' && errorCode(error) !== 'ENOENT') throw error;
  }
}

/** A key that is kept nowhere. */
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

/** If two processes do this at the same time, the first key stays. */
function makeIdentity(file: string): void {
  const next = `${file}.${randomBytes(4).toString('hex')}`;
  try {
    makeFolder(path.dirname(file));
    const { privateKey } = generateKeyPairSync('ed25519');
    try {
      const pem = privateKey.export({ format: 'pem', type: 'pkcs8' });
      // The key must be durable before it is used, because everything that belongs to it would be lost with it.
      writeFileSync(next, pem, { mode: OWNER_ONLY, flag: 'wx', flush: true });
      linkSync(next, file);
    } finally {
      rmSync(next, { force: true });
    }
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === 'EEXIST') return;
    throw new ConfigError([`${file}: cannot create your key there (${code}); ${REMEDY}`], { cause });
  }
}
